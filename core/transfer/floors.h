// Floors: up to where a node asks its peers what they have (transfer.h), and what it
// tries next where too few of them answer.
//
// As it compares all keys, one of these:
//
//   held         a window before what a correct peer has told, or what 2f + 1 have
//                told, or what f + 1 keep no more. f + 1 correct ones have all of that,
//                so nobody needs this node's votes there
//   told by k    as far as k of the peers that are up have come in each stream, from
//                most of them down to one more than may lie
//   a part       one stream of these, where each peer lacks something else. What comes
//                from the rest counts as newer, and the node has it or asks about it
//                next
//
// The streams should bring what peers have beyond the held floor. They do not where
// that was thrown away: then the others help.
//
// Who skips an instance votes in it no more, and says no DELIVERED. Others may need that,
// as f of the f + 1 that told of it may be liars which fall silent. So the others lie no
// further than
//
//   f = 1    as told. The correct one of the two and this node have it all, and these
//            are enough for everybody else to take it from
//   f >= 2   the held floor, or as far as this node does not vote in any case, since it
//            has lost its disk (vote_recovery.h). What lies behind that the streams bring:
//            either f + 1 correct peers still say that they have delivered it, or those
//            that lack it and this node vote
//
// What a correct node keeps no more, f + 1 correct ones have: it was collected
// (bracha/retention.h), or skipped by these rules. With f >= 1 nodes say so to who lacks
// that (Hello::Meaning::kKeepsNoMore). Where some keep it and some do not, and neither are f + 1,
// the node waits for more peers. That takes more than f that are down, lie or have lost
// their disks; or payloads so large that a window of them does not fit an origin's share
// (rule 5 there).
//
// As it asks about keys in doubt, its own watermarks, or a part of them.
//
// A floor that too few have told to have reached is passed over: they do not answer.
// What liars tell can make a floor lie too far ahead or behind. Then the next one helps.

#ifndef DISTDB_CORE_TRANSFER_FLOORS_H_
#define DISTDB_CORE_TRANSFER_FLOORS_H_

#include <cstddef>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/protocol/streams.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

// Of all streams.
Floor WatermarksOf(const Streams& streams, int nodes);
// Whether the node abstains in an open instance, because it may have voted there before it lost its
// disk. It then counts as faulty.
bool HasLostVotes(const Config& config, const Streams& streams);

class Floors {
 public:
  // `config` outlives it. `proof`: one more than may lie.
  Floors(const Config& config, int proof)
      : config_(config),
        proof_(proof),
        is_best_effort_(config.mode == Mode::kBroadcast),
        others_(MembersOf(config).Without(config.self)) {}

  // As far as a correct peer is in each stream, or this node.
  Floor Told(const Streams& streams) const {
    return ToldBy(proof_, streams, ViewsOf(streams));
  }

  // As far as this node may skip what the streams do not bring.
  Floor Furthest(const Streams& streams) const {
    return Bounded(Told(streams), streams);
  }

  // A comparison begins, or a check of keys in doubt.
  void Begin(bool checks, const Streams& streams);
  // The one to ask about.
  Floor Get(const Streams& streams) const;
  // Too few have answered.
  void Change(const Streams& streams);
  // Peers have not told where the last one lies.
  void TryAnother();
  // What was lacking has come.
  void Reset() { try_.told_by = 0; }

  bool is_held() const { return try_.told_by == 0; }
  bool is_part() const { return try_.is_part; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(checks_, try_);
  }

 private:
  struct Try {
    int told_by = 0;  // 0: it is the held floor.
    bool is_part = false;
    size_t stream = 0;  // Which the last part was about.

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(told_by, is_part, stream);
    }
  };

  Floor ToldBy(int peers, const Streams& streams,
               const std::vector<PeerView>& views) const;
  // What each of the others has told.
  std::vector<PeerView> ViewsOf(const Streams& streams) const;
  Seq ToldBy(int peers, NodeId origin,
             const std::vector<PeerView>& views) const;
  Floor Held(const Streams& streams) const;
  // No further than where nobody needs this node's votes.
  Floor Bounded(Floor floor, const Streams& streams) const;
  // What one of the peers has that have more than this node.
  Floor OfOne(const Floor& own, const Streams& streams) const;
  Floor Whole(const Streams& streams) const;
  bool HaveEnoughReached(const Streams& streams) const;
  void Step(const Streams& streams);

  const Config& config_;
  const int proof_;
  const bool is_best_effort_;  // What one node has may come to no other one.
  const int most_ = 2 * proof_ - 1;  // Among so many enough are correct.
  const NodeSet others_;

  bool checks_ = false;
  Try try_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_FLOORS_H_
