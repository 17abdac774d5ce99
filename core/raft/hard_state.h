// HardState: the term, the vote and the disk generation. Each change is written
// to disk as a ballot record.
//
// Raft assumes that this state and the log survive. A node with an empty disk
// may have voted in a term that is still current, and entries may be committed
// on its acknowledgement. So it has generation 0, and is part of no majority
// until it is readmitted. (election.h has the case of a new cluster.)
//
// It is readmitted by the entry e that opens its session. From e on, the leader
// ignores the node until it has e, so a majority M of the others commits e. The
// node then votes again, from the next term on. This is safe:
//   * Suppose that it had voted for candidate C in a later term. C campaigned
//     before the loss, so C lacks e. A node of M that voted for C would not have
//     taken e from an earlier leader, and one that has e does not vote for C. So
//     C has no majority, and a second vote in that term elects no second leader.
//   * An entry committed before the loss is on a majority, less this node. Until
//     e, leaders need a majority without this node, which includes one of these.
//     So M has the entry, and every later leader needs a vote from M.
//
// The same applies to a node that starts from an old copy of its disk, once it
// finds a later generation in the log, or its leader finds that it has less than
// it acknowledged. spec/Raft.tla models this as `LosesDisks`.
//
// Invariants: the term never decreases, there is at most one vote per term, and
// generation 0 casts none.

#ifndef DISTDB_CORE_RAFT_HARD_STATE_H_
#define DISTDB_CORE_RAFT_HARD_STATE_H_

#include <cstdint>
#include <optional>

#include "core/base/check.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/raft/messages.h"
#include "core/raft/wal.h"

namespace distdb::raft {

class HardState {
 public:
  // `wal` outlives this object.
  HardState(NodeId self, Wal* wal) : self_(self), wal_(*wal) {}
  void Restore(const BallotRecord& ballot) {
    term_ = ballot.term;
    vote_.reset();
    if (ballot.vote != 0) vote_ = NodeId(ballot.vote - 1);
    disk_ = static_cast<uint32_t>(ballot.disk);
  }

  Term term() const { return term_; }
  std::optional<NodeId> vote() const { return vote_; }
  uint32_t disk() const { return disk_; }
  // Whether the disk is admitted, and no crash can make the node forget that.
  bool IsAdmitted() const {
    return disk_ != 0 && wal_.durable_ballots() >= admission_record_;
  }
  uint32_t DurableDisk() const { return IsAdmitted() ? disk_ : 0; }
  BallotRecord Ballot() const {
    return {term_, vote_.has_value() ? vote_->value() + 1 : 0, disk_};
  }

  void AdvanceTerm(Term term, Effects& effects) {
    DISTDB_CHECK(term > term_, "the term never decreases");
    term_ = term;
    vote_.reset();
    Persist(effects);
  }
  void VoteFor(NodeId candidate, Effects& effects) {
    DISTDB_CHECK(!vote_.has_value(), "a node votes once per term");
    DISTDB_CHECK(disk_ != 0, "only an admitted disk votes");
    vote_ = candidate;
    Persist(effects);
  }
  void VoteForSelfInNextTerm(Effects& effects) {
    ++term_;
    vote_.reset();
    VoteFor(self_, effects);
  }

  void Admit(uint32_t generation, Effects& effects) {
    DISTDB_CHECK(disk_ == 0, "a disk is admitted once");
    disk_ = generation;
    // The lost disk may have voted in this term. Nobody votes in term 0.
    if (term_ > 0 && !vote_.has_value()) vote_ = self_;
    admission_record_ = Persist(effects);
  }
  void Revoke(Effects& effects) {
    disk_ = 0;
    Persist(effects);
  }

  void Fields(auto& archive) {
    archive(term_, vote_, disk_, admission_record_);
  }

 private:
  uint64_t Persist(Effects& effects) {
    return wal_.AppendBallot(Ballot(), effects);
  }

  const NodeId self_;
  Wal& wal_;
  Term term_ = 0;
  std::optional<NodeId> vote_;
  uint32_t disk_ = 0;
  uint64_t admission_record_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_HARD_STATE_H_
