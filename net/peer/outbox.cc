#include "net/peer/outbox.h"

#include <algorithm>
#include <string>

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

void Outbox::Add(absl::string_view message, bool is_bulk) {
  const bool waits = is_bulk && (!waiting_.empty() ||
                                 short_bytes() + message.size() > kShortBytes);
  if (!waits) {
    if (batch_.size() + message.size() > kBatchBytes) CloseBatch();
    batch_.append(message.data(), message.size());
    batch_has_payload_ |= is_bulk;
    return;
  }
  const bool joins = joinable_ && waiting_.size() > (cut_ > 0 ? 1 : 0) &&
                     waiting_.back().size() + message.size() <= kPartBytes;
  if (!joins) waiting_.emplace_back();
  joinable_ = true;
  waiting_.back().append(message.data(), message.size());
  waiting_bytes_ += message.size();
}

void Outbox::Add(const Frame& frame) {
  CloseBatch();
  AppendToLine(EncodeFrame(frame));
}

void Outbox::AddLarge(const Frame& frame) {
  waiting_.push_back(EncodeFrame(frame));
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
  const std::string& frame = waiting_.front();
  size_t bytes = frame.size() - cut_;
  if (cut_ == 0 && bytes <= kPartBytes) {
    AppendToLine(frame);
  } else {
    bytes = std::min(bytes, kPartBytes);
    AppendToLine(EncodeFrame(Part{.bytes = frame.substr(cut_, bytes),
                                  .last = cut_ + bytes == frame.size()}));
  }
  payload_end_ = lined_;
  waiting_bytes_ -= bytes;
  cut_ += bytes;
  if (cut_ < frame.size()) return;
  waiting_.pop_front();
  cut_ = 0;
}

}  // namespace distdb
