#include "node/run/audit_log.h"

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/key_prefix.h"
#include "net/codec/json.h"
#include "node/logging/background_thread.h"
#include "node/run/audit_file.h"

namespace distdb {
namespace {

constexpr std::chrono::milliseconds kAuditInterval{100};
constexpr std::chrono::seconds kAuditPatience{2};

// An entry, or with an `operation` a line about the audit log itself.
struct AuditItem {
  size_t Bytes() const {
    size_t bytes = sizeof(AuditItem);
    for (const TracedWrite& write : entry.writes) {
      bytes += sizeof(write) + write.user.size();
      for (const std::string& key : write.keys)
        bytes += sizeof(std::string) + key.size();
      for (const TracedWrite::Range& range : write.ranges)
        bytes += sizeof(range) + range.key.size() + range.end.size();
    }
    return bytes;
  }

  TracedEntry entry;
  absl::string_view operation;
  absl::string_view reason;
  absl::Time applied = absl::Now();
};

AuditItem GapUpTo(uint64_t position, absl::string_view reason) {
  return {
      .entry = {.position = position}, .operation = "gap", .reason = reason};
}

std::string AuditTime(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
}

// The fields of an object, without its braces.
std::string FieldsOf(JsonObject&& json) {
  const std::string text = json.Finish();
  return text.substr(1, text.size() - 2);
}

// Begins a line. It is most of the cost, so only text from users goes through a JsonWriter.
void AppendWrite(const TracedWrite& write, std::string& lines) {
  lines += '{';
  if (write.revision != 0)
    absl::StrAppend(&lines, R"("revision":)", write.revision, ",");
  absl::StrAppend(&lines, R"("operation":")", write.operation, "\"");
  if (!write.keys.empty()) {
    JsonArray keys;
    for (const std::string& key : write.keys) keys.Add(JsonBytes{key});
    absl::StrAppend(&lines, R"(,"keys":)", keys.Finish());
  }
  if (!write.ranges.empty()) {
    JsonArray ranges;
    for (const TracedWrite::Range& range : write.ranges) {
      // The end of a prefix need not be text.
      const bool is_prefix = range.end == EndOfPrefix(range.key);
      JsonObject each(is_prefix ? "prefix" : "key", JsonBytes{range.key},
                      "count", range.count);
      if (!is_prefix && !range.end.empty())
        each.Add("end", JsonBytes{range.end});
      ranges.Add(std::move(each));
    }
    absl::StrAppend(&lines, R"(,"ranges":)", ranges.Finish());
  }
  if (write.lease != 0)
    absl::StrAppend(&lines, R"(,"lease":")", absl::Hex(write.lease), "\"");
  if (!write.user.empty()) {
    absl::StrAppend(&lines, ",",
                    FieldsOf(JsonObject("user", JsonBytes{write.user})));
  }
}

// Each line ends with `mark` and the entry's position.
void AppendLines(const AuditItem& item, absl::string_view mark,
                 std::string& lines) {
  const TracedEntry& entry = item.entry;
  const std::string end =
      absl::StrCat(R"(,"applied":")", AuditTime(item.applied), "\"", mark,
                   entry.position, "}\n");
  if (!item.operation.empty()) {
    JsonObject json("operation", item.operation);
    if (!item.reason.empty()) json.Add("reason", item.reason);
    return absl::StrAppend(&lines, "{", FieldsOf(std::move(json)), end);
  }
  const std::string time = absl::StrCat(
      R"(,"time":")",
      AuditTime(absl::FromUnixMillis(
          static_cast<int64_t>(entry.timestamp.value() / kMillisecond))),
      "\"");
  JsonObject writer("origin", entry.origin.value() + 1);
  if (!entry.grant.empty()) writer.Add("grant", entry.grant);
  const std::string origin = "," + FieldsOf(std::move(writer));
  for (const TracedWrite& write : entry.writes) {
    AppendWrite(write, lines);
    absl::StrAppend(&lines, write.is_expiry ? absl::string_view() : origin,
                    time, end);
  }
}

}  // namespace

class AuditLog::Writer {
 public:
  explicit Writer(const NodeConfig& config)
      : file_{config.audit_log(), config.audit_log_bytes(),
              config.audit_log_files()},
        data_dir_(config.data_dir()),
        mark_(absl::StrCat(R"(,"cluster":")",
                           absl::Hex(config.cluster_id(), absl::kZeroPad16),
                           R"(","index":)")) {}

  void Run();

  // The position up to which the file has this cluster's writes, or 0.
  uint64_t AwaitPosition() {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kAuditPatience,
                      [this] { return recovered_.has_value(); });
    return recovered_.value_or(0);
  }
  void Add(AuditItem item);
  void Close(AuditItem last) {
    Add(std::move(last));
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    changed_.notify_all();
    changed_.wait_for(lock, kAuditPatience, [this] { return has_ended_; });
  }
  std::optional<absl::Status> TakeNews() {
    if (!has_news_.exchange(false)) return std::nullopt;
    const std::lock_guard lock(mutex_);
    return status_;
  }

  std::atomic<bool> disk_is_short = false;

 private:
  uint64_t RecoverPosition() const;
  // Removes from `items` what it has written.
  absl::Status Write(std::deque<AuditItem>& items);
  void SetStatus(const absl::Status& status) {
    if (std::exchange(status_, status).ok() != status.ok()) has_news_ = true;
  }

  const AuditFile file_;
  const std::string data_dir_;
  const std::string mark_;
  std::atomic<size_t> queued_bytes_ = 0;  // With those that Run has taken.
  std::atomic<bool> has_news_ = false;

  std::mutex mutex_;  // Guards the rest.
  std::condition_variable changed_;
  std::deque<AuditItem> queue_;
  std::optional<uint64_t> recovered_;
  absl::Status status_;
  bool is_closed_ = false;
  bool has_ended_ = false;
};

void AuditLog::Writer::Add(AuditItem item) {
  constexpr absl::string_view kDropped =
      "the file could not be written in time";
  const std::lock_guard lock(mutex_);
  if (queued_bytes_ >= kQueuedBytesMax) {
    if (!queue_.empty() && queue_.back().reason == kDropped) {
      queue_.back().entry.position = item.entry.position;
      return;
    }
    item = GapUpTo(item.entry.position, kDropped);
    SetStatus(status_.ok() ? absl::UnavailableError(file_.path +
                                                    ": the disk is too slow")
                           : status_);
  }
  queued_bytes_ += item.Bytes();
  queue_.push_back(std::move(item));
  if (queue_.size() == 1) changed_.notify_all();
}

uint64_t AuditLog::Writer::RecoverPosition() const {
  auto [line, was_torn] = file_.RecoverEnd();
  if (const std::string rotated = file_.path + ".1";
      line.empty() && access(rotated.c_str(), F_OK) == 0)
    line = AuditFile{rotated, UINT64_MAX}.RecoverEnd().last_line;
  const size_t at = line.rfind(mark_);
  uint64_t position = 0;
  if (at == std::string::npos ||
      !absl::SimpleAtoi(absl::StripSuffix(line.substr(at + mark_.size()), "}"),
                        &position))
    return 0;
  // The torn line may have been of the same entry.
  return was_torn && position > 0 ? position - 1 : position;
}

absl::Status AuditLog::Writer::Write(std::deque<AuditItem>& items) {
  if (disk_is_short && file_.SharesDiskWith(data_dir_))
    return absl::UnavailableError(file_.path +
                                  ": the node's disk is nearly full");
  const size_t chunk_bytes = std::min<uint64_t>(file_.bytes_max / 8, 256 << 10);
  for (std::string lines; !items.empty(); lines.clear()) {
    auto end = items.begin();
    size_t bytes = 0;
    for (; end != items.end() && lines.size() < chunk_bytes; ++end) {
      AppendLines(*end, mark_, lines);
      bytes += end->Bytes();
    }
    if (absl::Status status = file_.Append(lines); !status.ok()) return status;
    items.erase(items.begin(), end);
    queued_bytes_ -= bytes;
  }
  return absl::OkStatus();
}

void AuditLog::Writer::Run() {
  const uint64_t recovered = RecoverPosition();
  std::unique_lock lock(mutex_);
  recovered_ = recovered;
  changed_.notify_all();
  // A path that cannot be written is reported before the first write.
  lock.unlock();
  absl::Status status = file_.Append("");
  lock.lock();
  for (std::deque<AuditItem> taken; !has_ended_;) {
    SetStatus(status);
    changed_.wait(
        lock, [&] { return is_closed_ || !queue_.empty() || !taken.empty(); });
    changed_.wait_for(lock, kAuditInterval, [this] { return is_closed_; });
    if (taken.empty()) taken.swap(queue_);
    lock.unlock();
    status = Write(taken);
    lock.lock();
    has_ended_ = is_closed_ && (queue_.empty() || !status.ok());
  }
  changed_.notify_all();
}

AuditLog::AuditLog(const NodeConfig& config)
    : writer_(std::make_shared<Writer>(config)) {
  StartBackgroundThread([writer = writer_] { writer->Run(); });
  position_ = writer_->AwaitPosition();
}

// The last line spares the next start a gap, if a snapshot has passed only entries without writes.
AuditLog::~AuditLog() {
  writer_->Close({.entry = {.position = position_}, .operation = "stop"});
}

void AuditLog::OnApplied(TracedEntry entry) {
  position_ = entry.position;
  if (!entry.writes.empty()) writer_->Add({.entry = std::move(entry)});
}

void AuditLog::OnSnapshot(uint64_t position) {
  const bool is_transfer = std::exchange(has_started_, true);
  if (position <= position_) return;
  position_ = position;
  NoteGap(is_transfer ? "state transfer" : "restart");
}

void AuditLog::NoteLogEnd(uint64_t position) {
  if (position >= position_) return;
  position_ = position;
  NoteGap("the node has lost entries, so later lines may repeat earlier ones");
}

void AuditLog::NoteGap(absl::string_view reason) {
  writer_->Add(GapUpTo(position_, reason));
}

void AuditLog::SetDiskIsShort(bool is_short) {
  writer_->disk_is_short.store(is_short, std::memory_order_relaxed);
}

std::optional<absl::Status> AuditLog::TakeNews() { return writer_->TakeNews(); }

}  // namespace distdb
