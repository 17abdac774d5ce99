#include "node/run/signal_watch.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/types.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

// nohup leaves the signal ignored. Blocked as it is here, it comes all the
// same.
bool IgnoresHangup() {
  struct sigaction action {};
  return sigaction(SIGHUP, nullptr, &action) == 0 &&
         action.sa_handler == SIG_IGN;
}

// Whether the process has a terminal from which it is controlled.
bool HasTerminal() {
  return UniqueFd(open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)).is_open();
}

}  // namespace

std::string ReloadAnswerSocket(pid_t asker) {
  return absl::StrCat("@distdb.reload.", asker);
}

absl::StatusOr<std::unique_ptr<SignalWatch>> SignalWatch::Create(
    EventLoop* loop) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGHUP);
  sigaddset(&signals, SIGUSR1);
  sigaddset(&signals, SIGUSR2);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  UniqueFd fd(signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC));
  if (!fd.is_open()) {
    return absl::UnavailableError(
        absl::StrCat("cannot watch for signals: ", std::strerror(errno)));
  }
  std::unique_ptr<SignalWatch> watch(new SignalWatch(std::move(fd), loop));
  absl::Status added =
      loop->Add(watch->fd_.get(), Interest{true, false}, watch.get());
  if (!added.ok()) return added;
  return watch;
}

SignalWatch::SignalWatch(UniqueFd fd, EventLoop* loop)
    : fd_(std::move(fd)),
      loop_(loop),
      heeds_terminal_(HasTerminal() && !IgnoresHangup()),
      parent_(getppid()) {}

SignalWatch::~SignalWatch() { loop_->Remove(fd_.get()); }

void SignalWatch::OnReady(Interest) {
  signalfd_siginfo signal;
  if (read(fd_.get(), &signal, sizeof(signal)) != sizeof(signal)) return;
  if (signal.ssi_signo == SIGUSR1 || signal.ssi_signo == SIGUSR2) {
    debug_ = signal.ssi_signo == SIGUSR1;
  } else if (signal.ssi_signo != SIGHUP) {
    ++stops_;
  } else if (IsHangup(signal)) {
    hung_up_ = true;
  } else {
    reload_ = true;
    reloader_ = static_cast<pid_t>(signal.ssi_pid);
  }
}

bool SignalWatch::IsHangup(const signalfd_siginfo& signal) const {
  if (!heeds_terminal_) return false;
  if (signal.ssi_code == SI_KERNEL) return true;
  // Others who send it when the terminal has gone ask for the keys.
  const auto sender = static_cast<pid_t>(signal.ssi_pid);
  const bool shell = sender == getsid(0) || sender == parent_;
  return shell && !HasTerminal();
}

}  // namespace distdb
