#include "core/flow/in_transit.h"

#include <cstddef>

#include "absl/hash/hash.h"
#include "core/base/check.h"
#include "core/protocol/message.h"

namespace distdb::flow {

bool IsBulk(const Message& message) {
  // A view change over a long uncommitted log has larger messages.
  constexpr size_t kControlBytesMax = 16 * 1024;
  switch (message.kind) {
    case MessageKind::kAccept:
    case MessageKind::kAsk:
    case MessageKind::kLeft:
    case MessageKind::kChoice:
    case MessageKind::kSafe:
    case MessageKind::kBegun:
      return message.payload.size() > kControlBytesMax;
    // An empty one that overtook others would look like a gap in the log, or end an answer.
    case MessageKind::kAppend:
    case MessageKind::kValues:
      return true;
    default:
      return message.payload.size() > 0;
  }
}

size_t InTransit::Hash::operator()(const Message* message) const {
  constexpr size_t kHashedBytes = 64;
  return absl::HashOf(message->kind, message->instance.origin.value(),
                      message->instance.seq.value(), message->digest.bytes,
                      message->payload.size(),
                      message->payload.bytes().substr(0, kHashedBytes));
}

void InTransit::Add(const Message& message, size_t bytes) {
  DISTDB_CHECK(message.payload.values().empty(),
               "a slow link keeps no stored value from being deleted");
  queued_.push_back({message, bytes});
  bytes_ += bytes;
  const bool is_new = index_.insert(&queued_.back().message).second;
  DISTDB_CHECK(is_new, "a message is in transit at most once");
}

void InTransit::KeepLast(size_t bytes) {
  while (!queued_.empty() && bytes_ - queued_.front().bytes >= bytes) {
    bytes_ -= queued_.front().bytes;
    index_.erase(&queued_.front().message);
    queued_.pop_front();
  }
}

}  // namespace distdb::flow
