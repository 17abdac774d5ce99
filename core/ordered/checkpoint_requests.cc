#include "core/ordered/checkpoint_requests.h"

#include <algorithm>

#include "core/base/payload.h"
#include "core/ordered/proofs.h"
#include "core/store/batch.h"

namespace distdb::ordered {
namespace {

constexpr Timestamp kRequestTimestamp(1);
constexpr Duration kFirstPause = 10 * kSecond;

}  // namespace

bool IsCheckpointRequest(absl::string_view batch) {
  return batch.size() == kBatchHeaderBytes &&
         batch == EmptyBatch(kRequestTimestamp);
}

bool CheckpointRequests::Spend(int burst, Time& refilled_at) const {
  const Time next = std::max(refilled_at, node_.now) + kPeriod;
  if (next > node_.now + burst * kPeriod) return false;
  refilled_at = next;
  return true;
}

void CheckpointRequests::WantAndBackOff() {
  Want();
  paused_since_ = node_.now;
  pause_ = std::max(kFirstPause, 2 * pause_);
}

void CheckpointRequests::MaybePropose(Effects& effects) {
  if (!is_wanted_ || !proposer_.HasRoom() ||
      !node_.wal.snapshots().Admission().ok() ||
      !Spend(kBurst * 3 / 4, own_refilled_at_))
    return;
  is_wanted_ = false;
  const Payload batch(EmptyBatch(kRequestTimestamp));
  effects.proposed.push_back({proposer_.Propose(batch, effects), batch});
}

bool CheckpointRequests::NoteApplied(const Entry& entry) {
  const NodeId origin = entry.instance.origin;
  if (entry.payload.size() != kBatchHeaderBytes + sizeof(Signature::bytes) ||
      !entry.IsWrite() || !node_.quorums().voters.Contains(origin) ||
      !IsCheckpointRequest(BodyOf(entry.payload.bytes())))
    return false;
  return Spend(kBurst, refilled_at_[origin]);
}

}  // namespace distdb::ordered
