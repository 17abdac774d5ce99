#include "node/command/restore_pipeline.h"

#include <time.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/command/database_client.h"
#include "node/redis/commands/history_commands.h"

namespace distdb {
namespace {

// A node starts no more writes of one connection at once.
constexpr size_t kWindowBytesMax = size_t{4} << 20;
constexpr size_t kWindowBatchesMax = 16;

// A node that has too much in flight is asked again after a while, so often.
constexpr int kTriesMax = 600;
constexpr int kTriesWhenFull = 50;  // It may be compacting its history.
constexpr int kTriesUntold = 20;
constexpr timespec kTryAgainAfter{0, 100 * kMillisecond};

size_t WindowBytesOf(const DatabaseClient::Requests& requests) {
  size_t bytes = 0;
  for (const std::vector<std::string>& words : requests) {
    for (const std::string& word : words) bytes += word.size();
  }
  return std::max(bytes, kWindowBytesMax / kWindowBatchesMax);
}

}  // namespace

absl::Status RestorePipeline::Add(Batch batch) {
  const size_t bytes = WindowBytesOf(batch.requests);
  while (MustWait(batch, bytes)) {
    if (absl::Status status = AwaitOldest(); !status.ok()) return status;
  }
  in_flight_.push_back({std::move(batch), bytes, EventLoop::ReadClock()});
  const absl::Status sent = client_.Send(in_flight_.back().batch.requests);
  return sent.ok() ? sent : Recover(sent);
}

absl::Status RestorePipeline::Flush() {
  while (!in_flight_.empty()) {
    if (absl::Status status = AwaitOldest(); !status.ok()) return status;
  }
  return absl::OkStatus();
}

// A node gives the writes of --force only the usual timeout, which one leader change can exceed.
absl::Status RestorePipeline::WriteAlone(
    const DatabaseClient::Requests& requests) {
  DISTDB_CHECK(in_flight_.empty(), "replies are matched by their order");
  const absl::Time deadline =
      absl::Now() + absl::Milliseconds(kRestoreTimeout / kMillisecond);
  for (int tries = 1;; ++tries) {
    absl::Status status = client_.WriteAll(requests);
    const bool may_pass =
        absl::StartsWith(status.message(), "TRYAGAIN") ||
        (absl::StartsWith(status.message(), "TIMEOUT") &&
         absl::Now() < deadline) ||
        // In a long pipeline, UNAVAILABLE stands for TRYAGAIN.
        ((absl::StartsWith(status.message(), "OOM") ||
          absl::StartsWith(status.message(), "UNAVAILABLE")) &&
         tries < kTriesWhenFull);
    if (!may_pass || tries == kTriesMax) {
      return status;
    }
    if (tries == kTriesUntold) {
      report_(absl::StrCat("still retrying: ", status.message()));
    }
    nanosleep(&kTryAgainAfter, nullptr);
  }
}

bool RestorePipeline::MustWait(const Batch& batch, size_t bytes) const {
  for (const Sent& sent : in_flight_) {
    bytes += sent.bytes;
    if (bytes > window_bytes_ ||
        std::ranges::any_of(batch.keys, [&](size_t key) {
          return sent.batch.keys.contains(key);
        }))
      return true;
  }
  return false;
}

absl::Status RestorePipeline::AwaitOldest() {
  const Sent& oldest = in_flight_.front();
  absl::Status status = client_.Receive(oldest.batch.requests);
  if (!status.ok()) return Recover(std::move(status));
  const bool is_slow = EventLoop::ReadClock() - oldest.at > slow_reply_;
  window_bytes_ =
      is_slow ? 0 : std::min(window_bytes_ + oldest.bytes, kWindowBytesMax);
  in_flight_.pop_front();
  return absl::OkStatus();
}

absl::Status RestorePipeline::Recover(absl::Status failure) {
  const std::deque<Sent> sent = std::exchange(in_flight_, {});
  window_bytes_ = 0;
  std::vector<const Batch*> failed;
  for (const Sent& each : sent) {
    if (!failed.empty() && absl::IsAborted(failure)) {
      absl::Status status = client_.Receive(each.batch.requests);
      if (status.ok()) continue;
      failure = std::move(status);
    }
    failed.push_back(&each.batch);
  }
  if (!absl::IsAborted(failure) && !client_.TurnToNext()) return failure;
  for (const Batch* const batch : failed) {
    if (absl::Status status = WriteAlone(batch->requests); !status.ok())
      return status;
  }
  return absl::OkStatus();
}

}  // namespace distdb
