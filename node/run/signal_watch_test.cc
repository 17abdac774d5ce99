// What SIGHUP means, in processes of their own with a terminal of their own.

#include "node/run/signal_watch.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <memory>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

// What a process exits with.
enum Heard : int { kNothing, kReload, kStop, kBroken };

constexpr Duration kPatience = 60 * kSecond;

// By which one process tells another that it has come so far.
class Sign {
 public:
  Sign() {
    int ends[2];
    EXPECT_EQ(pipe2(ends, O_CLOEXEC), 0);
    in_ = UniqueFd(ends[0]);
    out_ = UniqueFd(ends[1]);
  }

  void Give() const { EXPECT_EQ(write(out_.get(), "!", 1), 1); }
  void Await() const {
    char byte = 0;
    EXPECT_EQ(read(in_.get(), &byte, 1), 1);
  }

 private:
  UniqueFd in_;
  UniqueFd out_;
};

// Gives the sign that it listens, and returns what it is told first.
Heard Listen(const Sign& listens) {
  const auto loop = EventLoop::Create();
  if (!loop.ok()) return kBroken;
  const auto watch = SignalWatch::Create(loop->get());
  if (!watch.ok()) return kBroken;
  listens.Give();
  const Time deadline = EventLoop::ReadClock() + kPatience;
  while (EventLoop::ReadClock() < deadline) {
    (*loop)->RunOnce(kSecond);
    if ((*watch)->stops() > 0) return kStop;
    if ((*watch)->TakeReload()) return kReload;
  }
  return kNothing;
}

class SignalWatchTest : public ::testing::Test {
 protected:
  SignalWatchTest() : terminal_(posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC)) {
    EXPECT_EQ(grantpt(terminal_.get()), 0);
    EXPECT_EQ(unlockpt(terminal_.get()), 0);
  }

  // Begins a session that the terminal controls, in a new process that exits
  // with what `run` says, and waits until somebody listens there.
  template <typename Run>
  void Start(Run run) {
    process_ = fork();
    if (process_ == 0) {
      setsid();
      const char* name = ptsname(terminal_.get());
      const UniqueFd side(open(name, O_RDWR | O_NOCTTY | O_CLOEXEC));
      ioctl(side.get(), TIOCSCTTY, 0);
      terminal_.Close();  // The test alone holds the other side.
      _exit(run());
    }
    listens_.Await();
  }

  static Heard ResultOf(pid_t process) {
    int status = 0;
    waitpid(process, &status, 0);
    return WIFEXITED(status) ? Heard{WEXITSTATUS(status)} : kBroken;
  }

  UniqueFd terminal_;
  Sign listens_;
  pid_t process_ = -1;
};

TEST_F(SignalWatchTest, AClosedTerminalEndsTheNode) {
  Start([&] { return Listen(listens_); });
  terminal_.Close();
  EXPECT_EQ(ResultOf(process_), kStop);
}

TEST_F(SignalWatchTest, AShellThatPassesItOnEndsTheNode) {
  Start([&] {
    sigset_t hangup;
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigprocmask(SIG_BLOCK, &hangup, nullptr);
    const pid_t job = fork();
    if (job == 0) {
      setpgid(0, 0);  // In the background, as a shell's job.
      _exit(Listen(listens_));
    }
    int signal = 0;
    sigwait(&hangup, &signal);
    kill(job, SIGHUP);
    return ResultOf(job);
  });
  terminal_.Close();
  EXPECT_EQ(ResultOf(process_), kStop);
}

TEST_F(SignalWatchTest, WhileTheTerminalIsThereItAsksForTheKeys) {
  Start([&] { return Listen(listens_); });
  kill(process_, SIGHUP);
  EXPECT_EQ(ResultOf(process_), kReload);
}

TEST_F(SignalWatchTest, WithNohupAClosedTerminalEndsNothing) {
  Start([&] {
    signal(SIGHUP, SIG_IGN);
    return Listen(listens_);
  });
  terminal_.Close();
  EXPECT_EQ(ResultOf(process_), kReload);
}

TEST_F(SignalWatchTest, WithoutATerminalItAsksForTheKeys) {
  Start([&] {
    const Sign serves;
    const pid_t service = fork();
    if (service == 0) {
      setsid();
      _exit(Listen(serves));
    }
    serves.Await();
    kill(service, SIGHUP);  // As a supervisor does, its parent.
    listens_.Give();
    return ResultOf(service);
  });
  EXPECT_EQ(ResultOf(process_), kReload);
}

}  // namespace
}  // namespace distdb
