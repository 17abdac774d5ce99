// TombstoneHorizon: up to which time nobody will write any more, so that deleted keys can
// be forgotten.
//
// A delete leaves a tombstone, as an older write of the key may still be on its
// way. A node promises the others from time to time:
//
//   what I write behind instance n of my stream is later than t
//
// Its clock sees to that. Who has heard this votes for nothing else, and tells the
// others of it once that is on its disk. A later promise takes the place of an earlier
// one when all that it leaves out is delivered: until then both bind the origin, or a
// liar could write there what it has promised not to write.
//
//   an origin ── promise ──► each node ── all that it was promised ──► each node
//
// An older write needs an echo quorum. Where so many hold an origin to a promise
// that none is left without a correct one of them, and what the promise leaves
// out is delivered here, none can come. The horizon is the time up to which this
// holds for all origins. So a node that is away holds it up, and one of an earlier
// version does.
//
// The newest tombstone stays: it says how far the clock had come.
//
// While a snapshot is written, only those go whose horizon was known before it began. In
// the place of others an older write, which may stand in the log behind that beginning,
// would bring the key back after a start. Nothing can wait for a moment without a
// snapshot: under load one follows the other.
//
// A node that compares its store with this one must have delivered all that is as
// old as what this one has forgotten (collected.h), or it could take a key for new
// that is long gone. So a node promises nothing later than what it had when it last
// had all that peers told of.

#ifndef DISTDB_CORE_TRANSFER_TOMBSTONE_HORIZON_H_
#define DISTDB_CORE_TRANSFER_TOMBSTONE_HORIZON_H_

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/protocol/streams.h"
#include "core/store/hybrid_clock.h"
#include "core/store/store.h"
#include "core/transfer/collected.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

class Transfer;

// All behind `last` in a stream is later than `time`.
struct Promise {
  Seq last;
  Timestamp time;

  bool Allows(Seq seq, Timestamp written) const {
    return time == Timestamp(0) || seq <= last || written > time;
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(last, time);
  }
};

class TombstoneHorizon {
 public:
  // `config` outlives it.
  explicit TombstoneHorizon(const Config& config);

  // `applied`: the time of the latest write that is in the store. `is_whole`: whether
  // it has all that this node has delivered.
  void HandleTick(Time now, Timestamp applied, bool is_whole,
                  const Transfer& transfer, Streams& streams, Store& store,
                  Effects& effects);
  // DataLoss if the promises in the log are those of a cluster of another size.
  absl::Status CheckLog(const Streams& streams) const;
  // After a start: to what this node has held others.
  void Recover(const Streams& streams);
  // The store may lack these tombstones too.
  void NoteCollected(const Collected& collected) {
    collected_.Merge(collected);
  }
  bool is_on() const { return deadline_ != kNever; }
  // A node tells of them while it has deleted keys to forget. Later it answers who still
  // has some.
  void HandlePromises(NodeId from, const Message& message, const Store& store,
                      const Streams& streams, Effects& effects);
  // It may have lost its disk, and know of no promise any more.
  void HandlePeerUp(NodeId peer);
  Time NextDeadline() const { return deadline_; }

  // Whether the origin may write this, as far as it has promised something.
  bool Allows(const InstanceId& id, Timestamp time) const {
    const size_t origin = id.origin.value();
    return held_[config_.self.value()][origin].Allows(id.seq, time) &&
           later_[origin].Allows(id.seq, time);
  }
  // This node votes for nothing of the origin that is new and as old as this.
  Timestamp HeldTo(NodeId origin) const {
    return std::max(held_[config_.self.value()][origin.value()].time,
                    later_[origin.value()].time);
  }
  // Its floor names every origin.
  const Collected& collected() const { return collected_; }
  // Who has promised nothing of late, so that deleted keys stay. For an operator.
  NodeSet HeldUpBy(const Streams& streams) const;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(deadline_, held_, later_, kept_, told_, caught_up_, goal_,
            goal_time_, end_, snapshot_, collected_, next_);
  }

 private:
  // Those that leave out nothing which is not delivered here.
  std::vector<Promise> PromisesOf(NodeId origin, Seq delivered) const;
  // The origin has written nothing behind it that is as old as `end`, as enough
  // nodes hold it to that.
  Seq LastBefore(Timestamp end, NodeId origin, Seq delivered) const;
  // As enough nodes hold the origin to it.
  Timestamp PromisedBy(NodeId origin, Seq delivered) const;
  // Lets the later promise of the origin take the place of the one in force, if all
  // that it leaves out is delivered here.
  void MaybeReplace(NodeId origin, const Streams& streams);
  // Looks up to which time this node had all writes of which peers told.
  void NoteCaughtUp(Timestamp applied, const Transfer& transfer,
                    const Streams& streams);
  // Writes the own row, and tells what is on disk of it.
  void Tell(NodeSet knows, Streams& streams, Effects& effects);

  const Config& config_;
  const int needed_;  // Without so many no echo quorum is left.
  Time deadline_ = kNever;
  // By node, and by origin: to what that node holds this one.
  std::vector<std::vector<Promise>> held_;
  std::vector<Promise> later_;  // By origin: see MaybeReplace.
  std::vector<Promise> kept_;   // The own row, as it is on disk.
  // What this node has promised of late. By now others should have as much.
  std::vector<Timestamp> told_ = std::vector<Timestamp>(4);
  // See NoteCaughtUp. Where this node was behind: what peers had told then, and what
  // it had itself.
  Timestamp caught_up_;
  Floor goal_;
  Timestamp goal_time_;
  Timestamp end_;
  Seq snapshot_;  // The last one that had begun when that was found.
  Collected collected_;
  // From where on it goes on to look for what can be forgotten; not set: it is
  // through.
  std::optional<std::string> next_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_TOMBSTONE_HORIZON_H_
