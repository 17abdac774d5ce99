#include "core/recording/effects_hash.h"

#include <cstddef>

#include "absl/strings/str_format.h"
#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/log/crc32c.h"
#include "core/protocol/record.h"
#include "core/protocol/value_fields.h"

namespace distdb {
namespace {

void PutPayload(FieldWriter& put, const Digest& digest,
                const Payload& payload) {
  put(payload.has_value(), payload.size());
  if (digest == Digest()) put(Crc32c(payload.bytes()));
}

void PutMessage(FieldWriter& put, const Envelope& envelope) {
  const Message& message = envelope.message;
  put(envelope.to, message.kind, message.instance, message.digest);
  // The digest of a COMPARE is not that of its payload.
  const bool has_both = message.kind == MessageKind::kCompare;
  PutPayload(put, has_both ? Digest() : message.digest, message.payload);
}

void PutReply(FieldWriter& put, const Reply& reply) {
  put(reply.client, reply.request, reply.status.raw_code(), reply.token,
      reply.existed, reply.more, reply.entries.size());
  put.PutBytes(reply.status.message());
  for (const KeyValue& entry : reply.entries) put(entry.key, entry.value);
  // Only transactions have any, so that all others keep their hashes.
  for (const Result& result : reply.results) {
    put(result.kind, result.integer, result.bytes, result.left);
  }
}

// The size of a field that effects had once. With it, recordings keep their
// hashes.
constexpr size_t kNoLaterReplies = 0;

void PutEffects(FieldWriter& put, const Effects& effects) {
  put(effects.persist.size(), effects.load, effects.send.size(),
      effects.send_after_persist.size(), effects.replies.size(),
      kNoLaterReplies, effects.delivered.size(), effects.faults);
  for (const Record& record : effects.persist) {
    put(record.token, record.kind, record.instance, record.digest);
    PutPayload(put, record.digest, record.payload);
  }
  for (const Envelope& envelope : effects.send) PutMessage(put, envelope);
  for (const Envelope& envelope : effects.send_after_persist) {
    PutMessage(put, envelope);
  }
  for (const Reply& reply : effects.replies) PutReply(put, reply);
  // Rare, so that all else keeps its hash.
  for (const Dot& dot : effects.skipped) put(dot);
  for (const std::string& key : effects.expired) put(key);
  for (const Delivery& delivery : effects.decided) put(delivery.instance);
  for (const Delivery& delivery : effects.delivered) {
    put(delivery.instance, delivery.digest);
    PutPayload(put, delivery.digest, delivery.payload);
  }
}

}  // namespace

void EffectsHash::Add(const Effects& effects) {
  mixer_.Add(effects.discard_before.value(),
             static_cast<uint64_t>(effects.next_deadline.value()));
  // Most steps set only deadlines: a request joins a batch, a vote completes
  // nothing.
  if (effects.empty()) return;
  bytes_.clear();
  FieldWriter put(&bytes_);
  PutEffects(put, effects);
  MixBytes(bytes_, mixer_);
}

std::string EffectsHash::Hex() const {
  return absl::StrFormat("%016x%016x", mixer_.High(), mixer_.Low());
}

}  // namespace distdb
