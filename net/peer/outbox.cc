#include "net/peer/outbox.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"

namespace distdb {
namespace {

// A frame of short messages is closed when it would grow beyond this.
constexpr size_t kBatchBytes = 64 * 1024;
// Kind, epoch, origin and seq take two bytes or more each.
constexpr size_t kMessageBytesMin = 8;
static_assert(kBatchBytes / kMessageBytesMin <= kBatchMessagesMax);
// A payload that is larger, or comes when so much is in the line, waits beside it.
constexpr size_t kShortBytes = 16 * 1024;
// At 1 Mbit/s a part takes an eighth of a second.
constexpr size_t kPartBytes = 16 * 1024;

}  // namespace

void Outbox::Add(absl::string_view head, const Payload& payload, bool is_bulk) {
  const size_t size = head.size() + payload.size();
  const bool waits =
      is_bulk && (!waiting_.empty() || short_bytes() + size > kShortBytes);
  if (!waits) {
    if (batch_.size() + size > kBatchBytes) CloseBatch();
    absl::StrAppend(&batch_, head, payload.bytes());
    batch_has_payload_ |= is_bulk;
    return;
  }
  const bool joins = joinable_ && waiting_.size() > (cut_ > 0 ? 1 : 0) &&
                     waiting_.back().size() + size <= kPartBytes;
  if (size > kPartBytes) {
    waiting_.push_back({std::string(head), payload});
  } else {
    if (!joins) waiting_.emplace_back();
    absl::StrAppend(&waiting_.back().head, head, payload.bytes());
  }
  joinable_ = true;
  waiting_bytes_ += size;
}

void Outbox::Add(const Frame& frame) {
  CloseBatch();
  AppendToLine(EncodeFrame(frame));
}

void Outbox::AddLarge(const Frame& frame) {
  waiting_.push_back({EncodeFrame(frame)});
  waiting_bytes_ += waiting_.back().size();
  joinable_ = false;
}

void Outbox::Fill(size_t bytes) {
  CloseBatch();
  while (line_.size() < bytes && !waiting_.empty()) MoveOne();
}

size_t Outbox::BulkBytesAfter(uint64_t arrived) const {
  return waiting_bytes_ + (batch_has_payload_ ? batch_.size() : 0) +
         (payload_end_ - std::min(payload_end_, arrived));
}

void Outbox::AppendToLine(absl::string_view frame) {
  AppendFramed(frame, line_.tail());
  lined_ += kFramePrefixBytes + frame.size();
}

void Outbox::CloseBatch() {
  if (batch_.empty()) return;
  AppendToLine(batch_);
  if (batch_has_payload_) payload_end_ = lined_;
  batch_.clear();
  batch_has_payload_ = false;
}

void Outbox::MoveOne() {
  const Waiting& frame = waiting_.front();
  size_t bytes = frame.size() - cut_;
  if (cut_ == 0 && bytes <= kPartBytes) {
    AppendToLine(frame.head);
  } else {
    bytes = std::min(bytes, kPartBytes);
    const size_t in_head = std::min(cut_, frame.head.size());
    const absl::string_view first =
        absl::string_view(frame.head).substr(in_head, bytes);
    const absl::string_view second =
        frame.payload.bytes().substr(cut_ - in_head, bytes - first.size());
    const bool last = cut_ + bytes == frame.size();
    const size_t before = line_.size();
    AppendFramed([&](std::string& to) { AppendPart(first, second, last, to); },
                 line_.tail());
    lined_ += line_.size() - before;
  }
  payload_end_ = lined_;
  waiting_bytes_ -= bytes;
  cut_ += bytes;
  if (cut_ < frame.size()) return;
  waiting_.pop_front();
  cut_ = 0;
}

}  // namespace distdb
