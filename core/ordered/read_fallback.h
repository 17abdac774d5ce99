// ReadFallback: serves a stalled linearizable read through the log.
//
// A Byzantine leader can give one voter entries that nobody else gets, and answer no
// read round itself. Then no quorum ever names applied entries (reads.h). So the node
// proposes a no-op, which the leader must order like any write. Every write that was
// acknowledged before the no-op was signed precedes it in the log. Once it is applied,
// the reads that had begun by then are served.
//
// For ten seconds after that has helped, reads take both paths at once.
//
// Invariant: at most one no-op is in flight.

#ifndef DISTDB_CORE_ORDERED_READ_FALLBACK_H_
#define DISTDB_CORE_ORDERED_READ_FALLBACK_H_

#include <cstdint>
#include <optional>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proposer.h"
#include "core/ordered/reads.h"

namespace distdb::ordered {

// The proposal that stalled reads wait for.
struct ReadBarrier {
  uint32_t session = 0;
  Seq seq;
  uint64_t ticket = 0;  // Of the last read that it serves.

  void Fields(auto& archive) { archive(session, seq, ticket); }
};

class ReadFallback {
 public:
  ReadFallback(const NodeState& node, Reads* reads, Proposer* proposer)
      : node_(node), reads_(*reads), proposer_(*proposer) {}

  Time NextDeadline() const;
  void Tick(Effects& effects);
  // A client's write takes the place of a no-op that is due, as it may fill the window.
  void NoteProposed(Seq seq);
  void NoteApplied();

  void Fields(auto& archive) { archive(barrier_, eager_until_); }

 private:
  Time DueAt() const;

  const NodeState& node_;
  Reads& reads_;
  Proposer& proposer_;
  std::optional<ReadBarrier> barrier_;
  Time eager_until_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_READ_FALLBACK_H_
