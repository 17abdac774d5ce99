#include "node/logging/service_manager.h"

#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/logging/datagram.h"

namespace distdb {
namespace {

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// How often the watchdog is fed: twice as often as it asks for. 0 where it is
// not for this process.
Duration WatchdogInterval() {
  int64_t microseconds = 0;
  int64_t pid = getpid();
  const std::string for_pid = Variable("WATCHDOG_PID");
  if (!for_pid.empty() && !absl::SimpleAtoi(for_pid, &pid)) return 0;
  if (pid != getpid() ||
      !absl::SimpleAtoi(Variable("WATCHDOG_USEC"), &microseconds)) {
    return 0;
  }
  return microseconds <= 0 ? 0 : microseconds * kMicrosecond / 2;
}

// After so long it is sent again.
constexpr Duration kRetryDelay = 100 * kMillisecond;

}  // namespace

ServiceManager::ServiceManager(EventLoop* loop)
    : loop_(loop), socket_(Variable("NOTIFY_SOCKET")) {
  if (!socket_.empty()) watchdog_interval_ = WatchdogInterval();
}

ServiceManager::~ServiceManager() {
  loop_->Cancel(watchdog_);
  loop_->Cancel(again_);
}

void ServiceManager::Ready(absl::string_view status) {
  Tell(absl::StrCat("READY=1\nSTATUS=", status, "\nMAINPID=", getpid()));
  if (watchdog_interval_ > 0) FeedWatchdog();
}

void ServiceManager::Starting(absl::string_view status) {
  Tell(absl::StrCat("STATUS=", status,
                    "\nEXTEND_TIMEOUT_USEC=", 60 * kSecond / kMicrosecond));
}

void ServiceManager::Stopping(absl::string_view status) {
  Tell(absl::StrCat("STOPPING=1\nSTATUS=", status));
}

void ServiceManager::FeedWatchdog() {
  // The next one would come when it is too late. One that waits is enough.
  constexpr absl::string_view kAlive = "WATCHDOG=1";
  if (!absl::StrContains(untold_, kAlive)) Tell(kAlive);
  watchdog_ = loop_->AddTimer(EventLoop::ReadClock() + watchdog_interval_,
                              [this] { FeedWatchdog(); });
}

void ServiceManager::Tell(absl::string_view state) {
  absl::StrAppend(&untold_, untold_.empty() ? "" : "\n", state);
  Send();
}

void ServiceManager::Send() {
  loop_->Cancel(again_);
  if (SendDatagram(socket_, untold_)) return untold_.clear();
  again_ =
      loop_->AddTimer(EventLoop::ReadClock() + kRetryDelay, [this] { Send(); });
}

}  // namespace distdb
