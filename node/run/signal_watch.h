// SignalWatch: SIGTERM, SIGINT and SIGHUP as events of the loop, so that a node
// ends, or reads its keys again, between two turns and never within one.
//
// SIGHUP says two things. From `kill -HUP` or systemd it asks for the keys to
// be read again. When the terminal closes in which the node runs, it ends the
// node like every other program, unless that was started with nohup. Then the
// kernel sends it, or a shell that passes it on.
//
// SIGUSR1 turns the debug log on, and SIGUSR2 turns it off.

#ifndef DISTDB_NODE_RUN_SIGNAL_WATCH_H_
#define DISTDB_NODE_RUN_SIGNAL_WATCH_H_

#include <sys/signalfd.h>
#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"

namespace distdb {

// Where a process that sends SIGHUP may wait for a datagram (node/logging/datagram.h): it says why
// the node has not taken what it read, or nothing where it has.
std::string ReloadAnswerSocket(pid_t asker);

class SignalWatch : private FdHandler {
 public:
  // Blocks these signals for this thread. `loop` outlives the watch.
  static absl::StatusOr<std::unique_ptr<SignalWatch>> Create(EventLoop* loop);
  ~SignalWatch() override;

  // How often the node was told to end; a terminal that closes counts once,
  // however often that is told.
  int stops() const { return stops_ + (hung_up_ ? 1 : 0); }
  // Whether the keys are to be read since this was last asked.
  bool TakeReload() { return std::exchange(reload_, false); }
  // The process that has asked for that last; 0: its number is not known here.
  pid_t reloader() const { return reloader_; }
  // Whether the debug log was last turned on or off, since this was last asked.
  std::optional<bool> TakeDebug() {
    return std::exchange(debug_, std::nullopt);
  }

 private:
  SignalWatch(UniqueFd fd, EventLoop* loop);
  void OnReady(Interest ready) override;
  // Whether this SIGHUP is from a terminal that has closed.
  bool IsHangup(const signalfd_siginfo& signal) const;

  UniqueFd fd_;
  EventLoop* loop_;
  // As it was started: whether its terminal can end it, and by whom.
  const bool heeds_terminal_;
  const pid_t parent_;
  int stops_ = 0;
  bool hung_up_ = false;
  bool reload_ = false;
  std::optional<bool> debug_;
  pid_t reloader_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_SIGNAL_WATCH_H_
