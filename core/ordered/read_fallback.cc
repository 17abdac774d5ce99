#include "core/ordered/read_fallback.h"

#include <algorithm>

#include "core/store/batch.h"

namespace distdb::ordered {

Time ReadFallback::NextDeadline() const {
  const Time due = DueAt();
  if (due == kNever) return kNever;
  return proposer_.HasRoom() && node_.wal.snapshots().Admission().ok() ? due
                                                                       : kNever;
}

Time ReadFallback::DueAt() const {
  const Time since = reads_.waiting_since();
  if (since == kNever || barrier_.has_value()) {
    return kNever;
  }
  if (since < eager_until_) return since;
  // A round that was merely lost is repeated first.
  return since + std::max(node_.config.raft.election_timeout / 2,
                          2 * node_.RetryInterval());
}

void ReadFallback::Tick(Effects& effects) {
  if (node_.now < NextDeadline()) return;
  const Payload batch(EmptyBatch(Timestamp(0)));
  const InstanceId id = proposer_.Propose(batch, effects);
  effects.proposed.push_back({id, batch});
  NoteProposed(id.seq);
}

void ReadFallback::NoteProposed(Seq seq) {
  if (node_.now >= DueAt()) {
    barrier_ = {node_.proposals.session(), seq, reads_.last_ticket()};
  }
}

void ReadFallback::NoteApplied() {
  constexpr Duration kEagerFor = 10 * kSecond;
  if (!barrier_.has_value()) return;
  const Session& applied = node_.log.AppliedSession(node_.self());
  // In a later session, another process may have used that sequence number.
  if (applied.life != barrier_->session) return barrier_.reset();
  if (applied.seq < barrier_->seq) return;
  if (barrier_->ticket > reads_.readable())
    eager_until_ = node_.now + kEagerFor;
  reads_.Release(barrier_->ticket);
  barrier_.reset();
}

}  // namespace distdb::ordered
