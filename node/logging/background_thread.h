// A thread for output that may hang, so that nobody joins it.

#ifndef DISTDB_NODE_LOGGING_BACKGROUND_THREAD_H_
#define DISTDB_NODE_LOGGING_BACKGROUND_THREAD_H_

#include <pthread.h>

#include <csignal>
#include <functional>
#include <thread>
#include <utility>

namespace distdb {

// `run` must own all that it uses.
inline void StartBackgroundThread(std::function<void()> run) {
  // The thread inherits the mask, and so takes no signal that is meant for the event loop.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::thread(std::move(run)).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_BACKGROUND_THREAD_H_
