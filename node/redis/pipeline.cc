#include "node/redis/pipeline.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/fifo.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/service/command_bytes.h"
#include "net/codec/byte_queue.h"
#include "net/resp/request_parser.h"
#include "node/api/refusal.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// A RequestId is the task's serial and the part within it.
constexpr int kPartBits = 21;
static_assert(kArgumentsMax < kBarrierPart && kBarrierPart < (1U << kPartBits));

constexpr absl::string_view kTryAgain = "-TRYAGAIN ";
constexpr absl::string_view kLoading = "-LOADING ";
constexpr absl::string_view kUnavailable = "-UNAVAILABLE ";

// The line in which all writes stand, with the reads that may look at any key.
constexpr uint64_t kAllKeys = 0;

// Of requests and keys: what so many leave behind is not worth giving back.
constexpr size_t kSmallPipeline = 16;

bool IsRead(const Task& task) {
  return task.access() == Access::kRead || task.access() == Access::kReadAlone;
}

bool MayWrite(const Pipeline::BackendRequest& request) {
  return request.job != nullptr ||
         (request.reader == nullptr && IsWrite(request.command));
}

}  // namespace

void Pipeline::Add(TaskPtr task, size_t bytes) {
  const uint64_t serial = first_serial_ + entries_.size();
  entries_.push_back({});
  has_been_large_ |= entries_.size() > kSmallPipeline;
  Entry& entry = At(serial);
  entry.task = std::move(task);
  entry.is_fenced_off = is_fenced_;
  if (entry.task->access() == Access::kNone) {
    // It knows its answer, and asks for nothing.
    entry.task->Start(parts_);
    return Finish(serial);
  }
  entry.bytes = bytes;
  entry.tells_values = IsRead(*entry.task) || entry.task->TellsValues();
  if (entry.task->access() == Access::kWriteAll) barriers_.push_back(serial);
  request_bytes_ += bytes;
  Join(serial, entry);
  if (!IsRead(*entry.task)) {
    writes_.push_back(serial);
  } else if (entry.waits == 0) {
    reads_.push(serial);
  }
}

void Pipeline::Join(uint64_t serial, Entry& entry) {
  const bool writes = !IsRead(*entry.task);
  entry.task->VisitKeys([&](absl::string_view key) {
    entry.lines.push_back(absl::Hash<absl::string_view>()(key));
  });
  has_been_large_ |= entry.lines.size() > kSmallPipeline;
  DISTDB_CHECK(!writes || !entry.lines.empty(),
               "a write names its keys: reads of them wait for it");
  entry.reads_keys = !writes && !entry.lines.empty();
  // Waiting for all earlier writes is cheaper than waiting for each of many keys.
  if (!writes && entry.lines.size() > kSmallPipeline) entry.lines.clear();
  if (writes || entry.lines.empty()) entry.lines.push_back(kAllKeys);
  const bool looks = writes && entry.task->LooksFirst();
  for (const uint64_t line : entry.lines) {
    if (!order_.Join(line, writes, serial, looks && line != kAllKeys)) {
      ++entry.waits;
    }
  }
}

bool Pipeline::AwaitsOnlyOneWrite() const {
  int writes = 0;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const Task& task = *entries_[i].task;
    if (task.done()) continue;
    if (task.access() != Access::kWrite || task.AsksFirst() ||
        task.LooksFirst())
      return false;
    ++writes;
  }
  return writes <= 1 && writes_.empty();
}

bool Pipeline::WriteMayStart(size_t unsent) const {
  if (writes_.empty() || write_bytes_in_flight_ >= write_bytes_max_) {
    return false;
  }
  const uint64_t serial = writes_.front();
  const Entry& next = At(serial);
  if (next.waits > 0) return false;
  if (next.task->access() == Access::kWriteAll && serial != first_serial_) {
    return false;
  }
  if (!barriers_.empty() && barriers_.front() < serial &&
      At(barriers_.front()).task->AsksFirst()) {
    return false;
  }
  return !next.tells_values || AnswerFits(serial, unsent);
}

bool Pipeline::ReadMayStart(size_t unsent) const {
  if (reads_.empty()) return false;
  const uint64_t serial = reads_.top();
  if (!barriers_.empty() && serial > barriers_.front()) return false;
  if (serial != first_serial_ && reads_in_flight_ > 0 &&
      (reads_alone_in_flight_ > 0 ||
       At(serial).task->access() == Access::kReadAlone)) {
    return false;
  }
  return AnswerFits(serial, unsent);
}

bool Pipeline::AnswerFits(uint64_t serial, size_t unsent) const {
  if (unsent >= kAnswersBytesMax) return false;
  // The request that all others wait for never waits for them.
  if (serial == first_serial_) return true;
  const size_t taken = unsent + answer_bytes_;
  if (taken >= kAnswersBytesMax) return false;
  return reads_in_flight_ < std::clamp((kAnswersBytesMax - taken) / read_bytes_,
                                       size_t{1}, kReadsInFlightMax);
}

void Pipeline::Start(size_t unsent, std::vector<BackendRequest>& requests) {
  while (true) {
    const bool write = WriteMayStart(unsent);
    const bool read = ReadMayStart(unsent);
    if (!write && !read) return;
    // The older one first.
    if (read && (!write || reads_.top() < writes_.front())) {
      const uint64_t serial = reads_.top();
      reads_.pop();
      StartOne(serial, requests);
    } else {
      const uint64_t serial = writes_.front();
      writes_.pop_front();
      StartOne(serial, requests);
    }
  }
}

void Pipeline::StartOne(uint64_t serial,
                        std::vector<BackendRequest>& requests) {
  Entry& entry = At(serial);
  request_bytes_ -= std::exchange(entry.bytes, 0);
  if (entry.tells_values) ++reads_in_flight_;
  if (entry.task->access() == Access::kReadAlone) {
    ++reads_alone_in_flight_;
  }
  parts_.clear();
  if (slow_log_ != nullptr) entry.task->note().set_started(slow_log_->turn());
  entry.task->Start(parts_);
  for (const PartRequest& part : parts_) {
    entry.bytes += BytesWritten(part.command);
  }
  write_bytes_in_flight_ += entry.bytes;
  PassOn(serial, requests);
  if (entry.task->done()) Finish(serial);
}

void Pipeline::PassOn(uint64_t serial, std::vector<BackendRequest>& requests) {
  bool has_get = false;
  for (PartRequest& part : parts_) {
    if (Get* const get = std::get_if<Get>(&part.command))
      get->is_joined = std::exchange(has_get, true);
    requests.push_back({RequestId((serial << kPartBits) | part.part),
                        std::move(part.command), std::move(part.job),
                        part.reader});
    if (!MayWrite(requests.back())) continue;
    Entry& entry = At(serial);
    DISTDB_CHECK(!entry.writing_part.has_value(),
                 "a task has one write in flight");
    entry.writing_part = part.part;
    entry.has_tried_to_write = true;
    ++writes_in_flight_;
  }
}

void Pipeline::HandleReply(Reply reply, std::vector<BackendRequest>& requests) {
  const uint64_t serial = reply.request.value() >> kPartBits;
  const auto part = static_cast<uint32_t>(reply.request.value() &
                                          ((uint64_t{1} << kPartBits) - 1));
  DISTDB_CHECK(
      serial >= first_serial_ && serial - first_serial_ < entries_.size(),
      "a reply answers a request, once");
  Entry& entry = At(serial);
  Task& task = *entry.task;
  DISTDB_CHECK(!task.done(), "a reply answers a request, once");
  if (entry.writing_part == part) {
    entry.writing_part.reset();
    --writes_in_flight_;
    if (!IsTransientRefusal(reply.status)) {
      entry.may_have_written = true;
      last_written_ = std::max(last_written_.value_or(0), serial);
    }
  }
  if (entry.reads_keys && part != kBarrierPart && reply.status.ok()) {
    counts_.hits += reply.entries.size();
    counts_.misses +=
        std::max<size_t>(reply.which_existed.size(), 1) - reply.entries.size();
  }
  parts_.clear();
  task.HandleReply(part, std::move(reply), parts_);
  PassOn(serial, requests);
  if (task.done()) Finish(serial);
}

void Pipeline::Finish(uint64_t serial) {
  Entry& entry = At(serial);
  Count(*entry.task);
  Fence(serial);
  const size_t bytes = entry.task->reply().size();
  answer_bytes_ += bytes;
  write_bytes_in_flight_ -= std::exchange(entry.bytes, 0);
  if (entry.tells_values) --reads_in_flight_;
  if (entry.task->access() == Access::kReadAlone) {
    --reads_alone_in_flight_;
  } else if (entry.tells_values) {
    // Down in steps, so that one small value among large ones changes little.
    constexpr size_t kStep = 4;
    read_bytes_ = std::max({bytes, read_bytes_ / kStep, size_t{1}});
  }
  if (!barriers_.empty() && barriers_.front() == serial) barriers_.pop_front();
  released_.clear();
  for (const uint64_t line : entry.lines) order_.Leave(line, released_);
  for (const uint64_t next : released_) {
    Entry& released = At(next);
    if (--released.waits == 0 && IsRead(*released.task)) reads_.push(next);
  }
}

void Pipeline::Count(Task& task) {
  counts_.hits += task.hits();
  counts_.misses += task.misses();
  Duration took = 0;
  if (slow_log_ != nullptr && task.access() != Access::kNone) {
    took = slow_log_->Answered(client_, task.note());
  }
  if (stats_ == nullptr) return;
  const CommandStats::End end = task.is_error() ? CommandStats::End::kRejected
                                : absl::StartsWith(task.reply(), "-")
                                    ? CommandStats::End::kFailed
                                    : CommandStats::End::kDone;
  stats_->Note(task.note().name(), end, took);
}

void Pipeline::Fence(uint64_t serial) {
  Entry& entry = At(serial);
  const std::string& answer = entry.task->reply();
  // A script may return any error of its own.
  if (!absl::StartsWith(answer, "-") || entry.may_have_written) return;
  // Otherwise a client that keeps sending would renew the fence for ever.
  if (entry.is_fenced_off && entry.has_tried_to_write &&
      !absl::StartsWith(answer, kLoading))
    return;
  if (!absl::StartsWith(answer, kTryAgain) &&
      !absl::StartsWith(answer, kLoading) &&
      (!absl::StartsWith(answer, kUnavailable) || IsRead(*entry.task)))
    return;
  entry.is_refusal = is_fenced_ = true;
  ++refusals_;
  for (uint64_t later = serial + 1; later < first_serial_ + entries_.size();
       ++later)
    At(later).is_fenced_off = true;
}

bool Pipeline::IsFencedOff(const BackendRequest& request) const {
  return MayWrite(request) && At(request.id.value() >> kPartBits).is_fenced_off;
}

void Pipeline::LiftFence() {
  DISTDB_CHECK(!HasRefusal(), "the client cannot have seen the refusal");
  is_fenced_ = has_released_refusal_ = false;
}

void Pipeline::ReleaseRefusal(Tail tail) {
  --refusals_;
  const bool is_first = !std::exchange(has_released_refusal_, true);
  std::string& answer = entries_.front().task->reply();
  const bool is_loading = absl::StartsWith(answer, kLoading);
  // Nothing tells where the client's pipeline began, so for LOADING any earlier write counts.
  const bool may_be_repeated =
      is_loading ? tail == Tail::kComplete && !last_written_.has_value()
                 : (tail == Tail::kComplete || !is_first) &&
                       last_written_.value_or(0) <= first_serial_;
  if (may_be_repeated) return;
  answer_bytes_ -= answer.size();
  answer = absl::StrCat(kUnavailable, answer.substr(answer.find(' ') + 1));
  answer_bytes_ += answer.size();
}

void Pipeline::TakeAnswers(ByteQueue& output, Tail tail) {
  while (!entries_.empty() && entries_.front().task->done()) {
    if (entries_.front().is_refusal) {
      if (tail == Tail::kArriving || writes_in_flight_ > 0) break;
      ReleaseRefusal(tail);
    }
    const std::string& answer = entries_.front().task->reply();
    answer_bytes_ -= answer.size();
    counts_.errors += absl::StartsWith(answer, "-") ? 1 : 0;
    output.Append(answer);
    entries_.pop_front();
    ++first_serial_;
  }
  if (has_been_large_ && entries_.empty()) GiveBackMemory();
}

void Pipeline::GiveBackMemory() {
  entries_ = Fifo<Entry>();
  writes_ = Fifo<uint64_t>();
  barriers_ = Fifo<uint64_t>();
  order_ = KeyOrder();
  reads_ = decltype(reads_)();
  parts_ = std::vector<PartRequest>();
  released_ = std::vector<uint64_t>();
  has_been_large_ = false;
}

}  // namespace distdb
