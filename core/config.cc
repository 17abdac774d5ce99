#include "core/config.h"

#include <cstdint>
#include <initializer_list>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/client/command.h"
#include "core/protocol/memory_use.h"
#include "core/store/batch.h"

namespace distdb {
namespace {

constexpr size_t kGibibyte = size_t{1} << 30;
// Far beyond any machine, and far from where sums overflow.
constexpr size_t kMemoryBytesMax = 1024 * kGibibyte;
constexpr size_t kDiskBytesMax = 1024 * kMemoryBytesMax;
constexpr size_t kWindowMax = 65'536;
constexpr size_t kPayloadBytesMax = 32 * 1024 * 1024;
constexpr Duration kDurationMax = 24 * 3600 * kSecond;

template <typename T>
struct Range {
  const char* field;
  T value;
  T low;
  T high;
};

template <typename T>
absl::Status CheckRanges(std::initializer_list<Range<T>> ranges) {
  for (const Range<T>& range : ranges) {
    if (range.value >= range.low && range.value <= range.high) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(range.field, " is ", range.value, ": must be between ",
                     range.low, " and ", range.high));
  }
  return absl::OkStatus();
}

absl::Status CheckCluster(const Config& config) {
  absl::Status status = CheckRanges<int64_t>(
      {{"nodes", config.nodes, 1, kNodesMax},
       {"uncommitted_entries", config.ordered.uncommitted_entries, 1,
        kWindowMax},
       {"fetch_bytes", static_cast<int64_t>(config.ordered.fetch_bytes), 1,
        kPayloadBytesMax},
       {"kept_digests", config.ordered.kept_digests, 0, kWindowMax},
       {"queued_votes", config.ordered.queued_votes, 1, kWindowMax},
       {"views", config.ordered.views, 2, OrderedLimits().views},
       {"self", config.self.value(), 0, int64_t{config.nodes} - 1}});
  if (!status.ok()) return status;
  const NodeSet numbers = NodeSet::FirstN(config.nodes);
  if ((config.members | numbers) != numbers) {
    return absl::InvalidArgumentError(
        absl::StrCat("members contains a node id above ", config.nodes - 1));
  }
  if (config.starts_under_grants &&
      (config.mode != Mode::kOrdered ||
       FirstEntryFormat(config) < kEntryFormat3)) {
    return absl::InvalidArgumentError(
        "starts_under_grants needs mode ordered with entry format 3 or later");
  }
  if (config.epoch == Epoch(0)) {
    return absl::InvalidArgumentError("epoch is 0: must be at least 1");
  }
  return absl::OkStatus();
}

absl::Status CheckSizes(const Config& config) {
  const size_t write =
      config.payload_bytes_max + kWaitingWriteBytes + kWaitingBatchBytes;
  const size_t read = 2 * kKeyBytesMax + 1 + kWaitingReadBytes;
  return CheckRanges<size_t>({
      {"window", config.window, 1, kWindowMax},
      {"window_bytes_max", config.window_bytes_max, 1, kMemoryBytesMax},
      {"entry_format", FirstEntryFormat(config), kFirstEntryFormat,
       LatestEntryFormat(config.mode)},
      {"value_bytes_max", config.value_bytes_max, kValueBytesMax,
       kValueBytesCeiling},
      {"payload_bytes_max", config.payload_bytes_max,
       kBatchHeaderBytes + MutationBytesMax(config.value_bytes_max),
       kPayloadBytesMax},
      {"waiting_bytes_max", config.waiting_bytes_max, write, kMemoryBytesMax},
      {"waiting_reads_bytes_max", config.waiting_reads_bytes_max, read,
       kMemoryBytesMax},
      {"retained_bytes_max", config.retained_bytes_max, 1, kDiskBytesMax},
      {"retained_memory_bytes_max", config.retained_memory_bytes_max, 0,
       kDiskBytesMax},
      {"snapshot_log_bytes", config.snapshot_log_bytes, 1, kDiskBytesMax},
      {"snapshot_chunk_bytes", config.snapshot_chunk_bytes, 1,
       kPayloadBytesMax},
  });
}

absl::Status CheckDurations(const Config& config) {
  absl::Status status = CheckRanges<Duration>({
      {"resend_interval", config.resend_interval, 1, kDurationMax},
      {"resend_interval_max", config.resend_interval_max, 1, kDurationMax},
      {"watermark_interval", config.watermark_interval, 1, kDurationMax},
      {"request_timeout", config.request_timeout, 1, kDurationMax},
  });
  if (!status.ok()) return status;
  status = CheckRanges<Duration>({
      {"raft.election_timeout", config.raft.election_timeout, 2, kDurationMax},
      {"raft.heartbeat_interval", config.raft.heartbeat_interval, 1,
       config.raft.election_timeout / 2},
  });
  if (!status.ok()) return status;
  return CheckRanges<Duration>(
      {{"resend_interval_max", config.resend_interval_max,
        config.resend_interval, kDurationMax}});
}

}  // namespace

absl::Status ValidateConfig(const Config& config) {
  absl::Status status = CheckCluster(config);
  if (status.ok()) status = CheckSizes(config);
  if (status.ok()) status = CheckDurations(config);
  if (status.ok() && config.digester == nullptr) {
    return absl::InvalidArgumentError("a digester is required");
  }
  return status;
}

}  // namespace distdb
