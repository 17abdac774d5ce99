// Inspector: what tests and the simulator's checkers read of an engine.

#ifndef DISTDB_CORE_ORDERED_INSPECTOR_H_
#define DISTDB_CORE_ORDERED_INSPECTOR_H_

#include <algorithm>

#include "core/base/digest.h"
#include "core/ordered/chain.h"
#include "core/ordered/engine.h"
#include "core/replicator.h"

namespace distdb::ordered {

class Inspector {
 public:
  // Requires a replicator of this mode, which outlives the inspector.
  explicit Inspector(const Replicator& replicator)
      : engine_(static_cast<const Engine&>(replicator)) {}

  // To which the node has come, and the last one that has begun there.
  View view() const { return engine_.node_.view(); }
  const Beginning& begun() const { return engine_.node_.views.installed(); }
  Index window() const { return engine_.node_.Window(); }
  Duration timeout() const { return engine_.monitor_.Timeout(); }
  Notary notary() const { return engine_.node_.notary(); }
  const NormalCase& normal_case() const { return engine_.normal_case_; }
  const Reassembler& reassembler() const { return engine_.reassembler_; }
  const LogFetcher& fetcher() const { return engine_.fetcher_; }
  const StateTransfer& transfer() const { return engine_.transfer_; }
  const HeldWrites& held() const { return engine_.held_; }
  const VoteTally& votes() const { return engine_.node_.votes; }
  bool HasOpenSession() const { return engine_.node_.proposals.is_open(); }
  bool HasCommittedSession() const {
    return engine_.node_.HasSession(engine_.node_.self());
  }
  // Whether the log shows a session of this machine before the entry that last readmitted it.
  bool HadSessionBeforeReadmission() const {
    const NodeId self = engine_.node_.self();
    for (Index index = applied(); index > log().base(); --index) {
      const sequence::Entry& entry = log().At(index);
      if (!entry.LetsInDisk() || entry.instance.origin != self) continue;
      return engine_.node_.configuration.IsSessionOf(
          self, log().SessionsAt(index - 1)[self.value()].life);
    }
    return false;
  }
  bool IsAdmitted() const { return engine_.node_.disk.is_admitted(); }
  bool CanVote() const { return engine_.node_.CanVote(); }
  bool IsReconfiguring() const {
    return engine_.node_.configuration.pending().has_value();
  }
  bool IsLeading() const { return engine_.node_.IsLeading(); }
  const Chain& chain() const { return engine_.node_.log.chain(); }
  // In the view that has begun. These are void where the chain lacks that place.
  const Place& accepted() const {
    return engine_.node_.log.accepted_head().place;
  }
  Index locked() const { return engine_.node_.log.locked_index(); }
  // So much of the accepted log is still in the chain.
  Index accepted_index() const { return engine_.node_.log.accepted_index(); }
  Index decided() const { return engine_.node_.log.commit_index(); }
  Index durable_commit() const { return engine_.node_.wal.durable_commit(); }
  Index configuration_index() const {
    return engine_.node_.configuration.first_view().place.index;
  }
  Index stable_checkpoint() const {
    return engine_.checkpoints_.stable_index();
  }
  uint64_t checkpoint_interval() const {
    return engine_.node_.wal.snapshots().LogBytes();
  }
  Index applied() const { return engine_.node_.log.applied_index(); }
  const sequence::Log& log() const { return engine_.node_.log.entries(); }
  Index verified() const { return engine_.node_.log.verified_index(); }
  // A voter appends entries before it verifies them. This checks those after `trusted`.
  Index LastValid(Index trusted = 0) const {
    Index last = std::max(decided(), trusted);
    while (last < log().last() &&
           engine_.node_.validator.IsSigned(log().At(last + 1)))
      ++last;
    return last;
  }
  Delivery DeliveryOf(Index index) const {
    return engine_.node_.log.DeliveryOf(index,
                                        engine_.node_.configuration.shared());
  }

  // The digest at `index` of the log that ends at `end`, which may stand beside the node's own
  // log. Null where the node does not know it.
  const Digest* At(const Place& end, Index index) const {
    if (index > end.index) return nullptr;
    for (const Draft& draft : engine_.fetcher_.endorsed()) {
      if (draft.LastPlace() != end) continue;
      if (index <= draft.fork.index) return chain().At(index);
      return &draft.items[index - draft.fork.index - 1].digest;
    }
    return chain().Has(end) ? chain().At(index) : nullptr;
  }

 private:
  const Engine& engine_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_INSPECTOR_H_
