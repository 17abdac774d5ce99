// Streams: the writes that a mode carries, by the node where they began, as a part of
// Replicator (replicator.h): how far each node has them, and how one goes on that has
// lost some or was away for too long (transfer/recovery.h).
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_CORE_PROTOCOL_STREAMS_H_
#define DISTDB_CORE_PROTOCOL_STREAMS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"

namespace distdb {

// What an operator sees of one peer's stream of acknowledgements.
struct PeerView {
  bool up = false;
  // Per origin: durably delivered there, as far as the peer ever told. 0: not told.
  std::vector<Seq> watermarks;
  // What it told last, which is less where it has lost its data. Empty: not known.
  std::vector<Seq> latest = {};

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(up, watermarks, latest);
  }
};

// What a snapshot is of.
struct SnapshotPoint {
  Seq number;  // Of the one under way, or of the last one.
  // It says how the store stood after the write with this Delivery::position, or
  // before all writes: 0. Not set: of each entry, what it was at some time since
  // the snapshot began.
  std::optional<uint64_t> position = {};
};

// Where a replicator has the payload of an instance.
struct KeptPayload {
  Payload payload;  // Absent where it is not in memory.
  Token token;      // The durable record that has it; 0: there is none yet.
};

// How far a stream is, and where that lies in the unit of the mode.
struct StreamPoint {
  Seq seq;
  uint64_t position = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(seq, position);
  }
};

// What others know of a node, that it may have forgotten itself.
struct Known {
  // By origin: the last instance in which it has voted, or that it has delivered.
  std::vector<Seq> votes;
  // Whether it had records before it last started.
  bool had_another_life = false;
};

class Streams {
 public:
  virtual ~Streams() = default;

  // The durably delivered prefix of `origin`'s stream at this node.
  virtual Seq Watermark(NodeId /*origin*/) const { return Seq(0); }
  // As far as the store has it, which may be further (Effects::decided).
  virtual Seq Seen(NodeId origin) const { return Watermark(origin); }
  virtual PeerView View(NodeId /*peer*/) const { return {}; }
  // Where it has what was delivered here, for members that lack it, and what it
  // has itself proposed. Requires an origin that is a member. For checkers: a
  // mode that claims PayloadsKept has it.
  virtual KeptPayload Kept(const InstanceId&) const { return {}; }

  // What this node has proposed and not yet delivered, as the records say from
  // which it was built, ascending by seq. Asked before the first event.
  virtual std::vector<Proposal> Undelivered() const { return {}; }
  // After a start: own writes that may have been decided before, without a record of it.
  virtual std::vector<Proposal> MaybeDecided() const { return {}; }

  // May have a position from the step on that delivers the write there.
  virtual SnapshotPoint SnapshotOf() const { return {}; }
  // Whether a snapshot is being written.
  virtual bool IsWritingSnapshot() const { return false; }

  // Writes a few bytes for the caller to the log, in the place of earlier ones. Note()
  // has them once they are on disk, also after a restart.
  virtual void WriteNote(Payload /*note*/, Effects&) {}
  virtual Payload Note() const { return Payload(); }

  // --- In modes in which a node may skip a part of a stream ---

  // Whether this is such a mode: a node may take entries of the store from its peers
  // (transfer/transfer.h), as nothing depends on the order of writes.
  virtual bool MaySkip() const { return false; }
  // Where the `seq`-th instance of the stream ends; not set where that is not
  // known here any more, or not yet.
  virtual std::optional<uint64_t> PositionAt(NodeId /*origin*/,
                                             Seq /*seq*/) const {
    return std::nullopt;
  }
  // Where nobody needs this node's votes: as far as enough members say that they keep
  // the stream no more, so that enough correct ones have what was in it; and as far as
  // this node casts none (Abstain).
  virtual Seq GoneUpTo(NodeId /*origin*/) const { return Seq(0); }
  virtual Seq SilentUpTo(NodeId /*origin*/) const { return Seq(0); }
  // The caller has all that was written up to `points`, by origin. The next
  // snapshot says so. When that is on disk, Effects::skipped has the streams that
  // were behind, and they go on from there.
  virtual void SkipTo(std::vector<StreamPoint> /*points*/, Effects&) {}
  // From SkipTo on until then, or until the streams need it no more.
  virtual bool IsSkipping() const { return false; }
  // Whether the snapshot that WantsEntries is the one for that.
  virtual bool SnapshotSkips() const { return false; }
  // Whether the payload of an instance would be taken as its origin's SEND, which has
  // not come.
  virtual bool LacksSend(const InstanceId&) const { return false; }
  // The number of the instance that Propose would begin, and whether somebody has
  // voted in it.
  virtual Seq NextOwn() const { return Seq(0); }
  virtual bool HasVotesAhead() const { return false; }
  // Of any node, also this one.
  virtual Known KnownOf(NodeId /*node*/) const { return {}; }
  // This node may have voted up to there, by origin, and does not know for what.
  // It does not vote there, but for its own proposals.
  virtual void Abstain(const std::vector<Seq>& /*votes*/) {}
  // Whether the store may lack some of what has been delivered. Snapshots that
  // begin then say so, and so does a replicator that is built from one.
  virtual void SetDoubtful(bool) {}
  virtual bool IsDoubtful() const { return false; }
  // Whether the last complete snapshot says so, or the one under way.
  virtual bool IsLogDoubtful() const { return false; }
  // No writes may come for a while. Begins a snapshot that is due, and asks peers for what they
  // have beyond this node, unless retransmission brings that anyway.
  virtual void Settle(Effects&) {}
  // Begins a snapshot as soon as possible, however short the log is.
  virtual void RequestSnapshot(Effects&) {}
  // Sets the payload of the end mark, just before the last entries of a snapshot are appended.
  virtual void SetSnapshotTrailer(Payload) {}
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_STREAMS_H_
