// Equivocation: proof that a leader has signed two conflicting logs in one view.
//
// Anybody who has the leader's public key can check it. Unsigned votes, silence and two
// writes under one sequence number prove nothing to a third party.

#ifndef DISTDB_CORE_ORDERED_EQUIVOCATION_H_
#define DISTDB_CORE_ORDERED_EQUIVOCATION_H_

#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "core/ordered/choice.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {

struct Equivocation {
  // `notary` must have the key of `leader`, and the cluster's epoch.
  bool IsProven(const Notary& notary) const;

  // Nodes save these fields as a file, for `distdb verify`.
  void Fields(auto& archive) {
    archive(leader, view, shorter, rival, contents, signature);
  }

  NodeId leader;
  View view = 0;
  SignedPlace shorter;
  // The other log has this digest where the shorter one ends. It goes on with entries that have
  // these digests, and is signed after the last.
  Digest rival;
  std::vector<Digest> contents;
  Signature signature;
};

// Returns a proof if two of these view-change messages hold one.
std::optional<Equivocation> FindEquivocation(
    const Notary& notary, absl::Span<const Witness> witnesses);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_EQUIVOCATION_H_
