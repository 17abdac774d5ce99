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
  if (since == kNever || no_op_.has_value()) {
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
    no_op_ = {node_.proposals.session(), seq, reads_.last_ticket()};
  }
}

void ReadFallback::NoteApplied() {
  constexpr Duration kEagerFor = 10 * kSecond;
  if (!no_op_.has_value()) return;
  const Session& applied = node_.log.AppliedSession(node_.self());
  // In a later session, another process may have used that sequence number.
  if (applied.life != no_op_->session) return no_op_.reset();
  if (applied.seq < no_op_->seq) return;
  if (no_op_->ticket > reads_.readable()) eager_until_ = node_.now + kEagerFor;
  reads_.Release(no_op_->ticket);
  no_op_.reset();
}

}  // namespace distdb::ordered
