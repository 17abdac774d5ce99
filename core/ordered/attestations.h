// Attestations: the checkpoints that other nodes claim to have (VOUCH).
//
// A checkpoint that f + 1 voters attest is the state of a correct node.

#ifndef DISTDB_CORE_ORDERED_ATTESTATIONS_H_
#define DISTDB_CORE_ORDERED_ATTESTATIONS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/ordered/node_state.h"

namespace distdb::ordered {

struct Attestation {
  Index index = 0;
  uint64_t pieces =
      0;          // The sender can transfer it in this many; 0 if it cannot.
  Payload state;  // The encoding of a State (proofs.h).

  void Fields(auto& archive) { archive(index, pieces, state); }
};

class Attestations {
 public:
  explicit Attestations(const NodeState& node)
      : node_(node), peers_(static_cast<size_t>(node.config.nodes)) {}

  // Returns null unless `peer` attests a checkpoint at that index.
  const Attestation* Find(NodeId peer, Index index) const;
  // The other voters that attest exactly this checkpoint.
  NodeSet AttestersOf(Index index, const Payload& state) const;
  // Whether any node attests a checkpoint past this node's commit index.
  bool IsAnyAhead() const;
  // Whether f + 1 voters do, and so a correct one.
  bool IsCorrectVoterAhead() const;
  // The other voters that attest a checkpoint past `index`.
  NodeSet VotersAfter(Index index) const;
  // The latest checkpoint past the commit index that f + 1 attest and one can send, or null.
  const Attestation* FindBest() const;
  // Whether f + 1 voters agree on a different state at that index.
  bool Contradict(Index index, const Payload& state) const;
  Index CompactedBy(NodeId peer) const {
    return peers_[peer.value()].compacted;
  }
  // Whether f + 1 voters have compacted entries that this node lacks.
  bool AreNeededEntriesCompacted() const;

  // Replaces an earlier attestation for the index. Returns whether no other one
  // is past this node's commit index, but at most once per retry interval.
  bool Add(NodeId from, Attestation attestation);
  void NoteCompacted(NodeId from, Index index) {
    peers_[from.value()].compacted = index;
  }
  void Forget(NodeId peer) { peers_[peer.value()] = {}; }
  void Clear() { peers_.assign(peers_.size(), {}); }

  void Fields(auto& archive) { archive(InPlace{peers_}, quiet_until_); }

 private:
  struct Peer {
    std::vector<Attestation> latest;
    Index compacted = 0;

    void Fields(auto& archive) { archive(latest, compacted); }
  };

  bool IsTrusted(const Attestation& attestation) const;

  const NodeState& node_;
  std::vector<Peer> peers_;  // By node.
  Time quiet_until_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ATTESTATIONS_H_
