#include "core/ordered/entry_validator.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/apply/permits.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"
#include "core/base/types.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/legacy.h"
#include "core/ordered/proofs.h"
#include "core/protocol/members.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"

namespace distdb::ordered {
namespace {

// Each configuration allows this many more session numbers, so a Byzantine node
// cannot use up those of the machine that replaces it.
constexpr uint32_t kSessionsPerConfiguration = 1 << 20;

}  // namespace

bool EntryValidator::IsMalformed(const sequence::Entry& entry) const {
  const absl::string_view body = BodyOf(entry.payload.bytes());
  return body.size() > config_.payload_bytes_max ||
         (entry.IsWrite() && !well_formed_(body) && !IsWellFormedTick(body));
}

bool EntryValidator::IsTooLargeForOrigin(const sequence::Entry& entry) const {
  constexpr size_t kTickBytesMax = 1024 + 2 * sizeof(int64_t) * kTickLeasesMax;
  return entry.IsWrite() && entry.payload.size() > kTickBytesMax &&
         !configuration_.members().Serves(entry.instance.origin);
}

bool EntryValidator::IsBatch(absl::string_view body) const {
  // Earlier releases take a batch with accounts for malformed.
  const bool is_batch =
      well_formed_(body) &&
      (!legacy::IsReadOnly(configuration_) || !HasAccounts(body));
  if (legacy::HasLeaderTimestamps(configuration_)) return is_batch;
  return body.size() <= config_.payload_bytes_max &&
         (is_batch || IsWellFormedTick(body));
}

EntryValidator::Review EntryValidator::ReviewBatch(
    NodeId origin, absl::string_view body) const {
  // A leader orders whatever passes the review, so its followers must accept that.
  if (!IsBatch(body)) return {};
  const absl::StatusOr<BatchView> batch = DecodeOrderedBatch(body);
  if (!batch.ok()) return {};
  if (batch->tick.has_value() &&
      batch->tick->quorum != configuration_.quorums().faults + 1)
    return {};
  WriteReview review(configuration_.members(), origin, configuration_.format());
  review.Add(*batch);
  return {review.IsPermitted(), review.renews()};
}

bool EntryValidator::CanFollow(
    const sequence::Entry& entry,
    const std::vector<sequence::Session>& sessions) const {
  const InstanceId& id = entry.instance;
  if (id.epoch != config_.epoch ||
      id.origin.value() >= static_cast<uint32_t>(config_.nodes) ||
      entry.payload.size() < sizeof(Signature::bytes)) {
    return false;
  }
  if (entry.life == 0) return configuration_.IsNext(entry);
  if (entry.life / kSessionsPerConfiguration > configuration_.number())
    return false;
  const absl::string_view body = BodyOf(entry.payload.bytes());
  const sequence::Session& session = sessions[id.origin.value()];
  if (!session.IsNext(id.seq, entry.life)) return false;
  if (entry.IsWrite()) return IsBatch(body);
  return IsOpeningOf(entry.life,
                     configuration_.DiskVersionOf(id.origin, session), body);
}

Purpose EntryValidator::PurposeOf(Seq seq) const {
  return seq == Seq(0) || legacy::HasLeaderTimestamps(configuration_)
             ? Purpose::kWrite
             : Purpose::kStampedWrite;
}

bool EntryValidator::IsSigned(const sequence::Entry& entry) const {
  const absl::string_view bytes = entry.payload.bytes();
  ByteReader trailer(bytes.substr(BodyOf(bytes).size()));
  if (entry.ListsMembers())
    return IsAuthorized(entry.instance.origin, BodyOf(bytes),
                        ReadSignature(trailer));
  const InstanceId& id = entry.instance;
  const Purpose purpose = PurposeOf(id.seq);
  // In protocol 1, the origin signed the write before the leader added the timestamp.
  Payload proposed = entry.payload;
  if (entry.IsWrite() && purpose == Purpose::kWrite) {
    if (!IsPossible(TimestampOfBatch(bytes))) return false;
    proposed = Payload(WithTimestamp(bytes, Timestamp(0)));
  }
  // Recognizing an own proposal is cheaper than verifying it.
  const bool is_own = id.origin == config_.self &&
                      entry.life == proposals_.session() &&
                      proposals_.Find(id.seq) == proposed;
  if (!is_own &&
      !configuration_.notary().Verify(
          id.origin, purpose, entry.life,
          {id.seq.value(), BodyDigest(*config_.digester, id, proposed)},
          ReadSignature(trailer)))
    return false;
  return purpose != Purpose::kStampedWrite ||
         ReviewBatch(id.origin, BodyOf(bytes)).is_permitted;
}

bool EntryValidator::IsAuthorized(NodeId changed, absl::string_view members,
                                  const Signature& signature) const {
  const Members& current = configuration_.members();
  const std::string text = OperatorsText(config_.epoch, members);
  // A learner signs its own promotion, which proves that it is running.
  const bool is_by_learner =
      current.listeners.Contains(changed) &&
      members.size() <= WriteMembers(current).size() &&
      config_.signer->VerifyBy(current.machines.at(changed).key, text,
                               signature);
  const bool is_by_operator =
      config_.signer->Verify(kOperator, text, signature);
  if (!is_by_learner && !is_by_operator) return false;
  const std::optional<Members> next = ReadMembers(members);
  if (!next.has_value() || !MayFollow(current, *next)) return false;
  if (next->grants.has_value() && legacy::HasLeaderTimestamps(configuration_))
    return false;
  return OnlyLetsCount(current, *next) ? is_by_learner : is_by_operator;
}

}  // namespace distdb::ordered
