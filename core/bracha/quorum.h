// Quorums: how many votes Bracha's broadcast waits for, and why they suffice.
//
// n nodes, of which at most f = ⌊(n−1)/3⌋ are faulty (so n >= 3f + 1), one vote
// per node, phase and instance.
//
//   echo    = ⌊(n+f)/2⌋ + 1   READY a digest after this many ECHOs for it
//   ready   = f + 1           READY a digest after this many READYs for it
//   deliver = 2f + 1          deliver a digest after this many READYs for it
//
// *Two echo quorums share a correct node.* Two sets of ⌊(n+f)/2⌋ + 1 > (n+f)/2
// nodes overlap in more than (n+f) − n = f nodes, so in a correct one, which
// echoed once. Hence no two digests gather an echo quorum, and all correct
// READYs of an instance are for one digest (the first correct READY for any
// digest stands on an echo quorum, since f READYs of liars amplify nothing).
//
// *Correct nodes alone reach an echo quorum.* There are at least n − f of them,
// and n − f >= ⌊(n+f)/2⌋ + 1: 2(n−f) > n + f, because n > 3f. So a correct
// origin's broadcast is delivered (Validity).
//
// *A delivery reaches everyone.* Of 2f + 1 READYs at least f + 1 are correct;
// sent to all, they amplify at every correct node, whose READYs, n − f >=
// 2f + 1, deliver everywhere (Totality). Both delivery and READY are for the
// one digest, so no two correct nodes deliver differently (Agreement).
//
// A shorter way to a decision (Settings::early), on ECHOs alone. Support for
// a digest: the nodes other than the origin that have echoed it, or say that they
// have delivered it. So much of it decides:
//
//   f = 1:    support = ⌊(n−1)/2⌋ + 1    a majority of the others
//   f >= 2:   support = ⌊(n+f)/2⌋ + f
//
// With f = 1, if the origin lies, nobody else does. The others echo once each, so no
// second digest has a majority of them, nor an echo quorum: that would take
// ⌊(n+1)/2⌋ of them. They send each other their ECHOs, so all come to see the first
// one's majority. If the origin is correct, the one liar is no majority, and the
// n − 2 others are one.
//
// With f >= 2, if the origin lies, at most f − 1 others do. So behind the digest is an
// echo quorum of correct nodes, and Bracha's own way brings everyone there. If the
// origin is correct, there is one digest, and all correct nodes echo it. At n = 3f + 1
// such support takes all others, so this is the way of a healthy day.
//
// DELIVERED counts as an ECHO, too: who has delivered it says no other any more. And a
// node that decides so sends a READY, for those that wait for READYs. With f = 1 it
// sends none where all others have said that they wait for none.
//
// Released versions know nothing of this, and wait for f + 1 READYs. So a node decides so
// only once all other members but f have told that they know of it. If those f are
// faulty, the correct ones have all told each other, and decide alike. If not, at least
// f + 1 correct nodes decide so, and their READYs are enough. To some of these a liar
// may tell nothing: they decide so, too, where somebody has delivered the digest.
//
// spec/EchoDecides.tla is all of this, and refutes one vote less.
//
// kNMinus2F is the unsafe echo threshold n − 2f, kept so that the simulator
// and the model checker can refute it: two sets of n − 2f overlap in n − 4f
// nodes, which may be none or liars only. It is unsafe for every n > 3 but
// n = 6; never run it.
//
// Sources: G. Bracha, "Asynchronous Byzantine agreement protocols", Information
// and Computation 75 (1987), section 3. I. Abraham, L. Ren, Z. Xiang, "Good-case and
// bad-case latency of unauthenticated Byzantine broadcast" (2021).

#ifndef DISTDB_CORE_BRACHA_QUORUM_H_
#define DISTDB_CORE_BRACHA_QUORUM_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb::bracha {

enum class QuorumPolicy : int32_t {
  kSafe = 0,
  kNMinus2F = 1,  // Unsafe, for demonstration only.
};

struct Quorums {
  int n = 1;
  int f = 0;
  int echo = 1;
  int ready = 1;
  int deliver = 1;
  // 0: there is only Bracha's own way.
  int support = 0;
  NodeId origin;  // Which has no part in that.
  // Only where somebody has delivered it.
  bool support_follows = false;
  bool has_ready = true;  // Whether this node says READY.

  friend bool operator==(const Quorums&, const Quorums&) = default;
};

// The largest number of faulty nodes that n nodes survive; n >= 1.
constexpr int FaultBudget(int n) { return (n - 1) / 3; }

// Requires 1 <= n <= kNodesMax.
Quorums ComputeQuorums(int n, QuorumPolicy policy);

// The same with the shorter way, for the instances of `origin`. Where f = 0 there is
// none.
Quorums WithSupport(Quorums quorums, NodeId origin);

// How many of n nodes deliver a write without the others: each phase needs its
// votes, one per node.
int NodesNeeded(int n);

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_QUORUM_H_
