// Replicator: one replication mode, as a pure state machine.
//
// It carries payloads from the node where they were proposed to every node, and
// says by `Effects::delivered` what has become final here; all modes but the
// naive one deliver each origin's stream in order of seq and without a gap.
// Modes raft and ordered also read a payload as a batch, and may rewrite its timestamp.
//
// The caller (Replica) hands it each event of its driver and collects all
// effects in one Effects; the rules of event.h and effects.h apply unchanged.
// Recovery is construction: an implementation is built from the records that
// survived, and returns what they say was delivered (ModeRow::make).
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_CORE_REPLICATOR_H_
#define DISTDB_CORE_REPLICATOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/members.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/record.h"
#include "core/protocol/state_listener.h"
#include "core/protocol/streams.h"

namespace distdb {

class ValueFetcher;

// Of a mode in which one node leads.
struct Leadership {
  std::optional<NodeId> leader;  // Not set: none is known.
  uint64_t term = 0;             // Counts elections.

  friend bool operator==(const Leadership&, const Leadership&) = default;
};

class Replicator : public Streams {
 public:
  // OK, or why new writes are refused for the time being: ResourceExhausted
  // when a budget is full, Unavailable when the disk is.
  virtual absl::Status Admission() const { return absl::OkStatus(); }

  // Whether the word of `node`, which is up, counts, as far as that is known
  // here. That of a node which has lost its disk may not, for a while.
  virtual bool Counts(NodeId /*node*/) const { return true; }

  // Whether it decides a write after fewer message delays than usual, as it may where its
  // peers know of that way.
  virtual bool DecidesEarly() const { return false; }

  // Whether another instance may be in flight; if not, writes wait a moment.
  virtual bool HasRoom() const { return true; }

  // Starts the replication of `payload` as the next instance of the own stream.
  // Requires Admission().ok(), HasRoom() and
  // 1 <= payload.size() <= payload_bytes_max.
  // Only a mode whose clients have no writes does without it.
  virtual InstanceId Propose(Payload /*payload*/, Effects&) {
    DISTDB_CHECK(false, "a mode with writes proposes them");
    return {};
  }

  // In modes whose reads are linearizable: a number for a read, not less than
  // any before. It may be served once ReadableUpTo() is not less, and then sees
  // all writes that had been answered anywhere. What the read needs is asked of
  // others on the next Tick, which NextDeadline() wants at once.
  virtual uint64_t BeginRead() { return 0; }
  virtual uint64_t ReadableUpTo() const { return 0; }

  // In modes with a ModeRow::clients: a client asks in the mode's own words. Once the
  // answer is known, in this step or a later one, AnswerTo makes a reply of it for
  // Effects::replies. After Config::request_timeout the caller answers by itself that
  // it may or may not happen, and what comes later reaches nobody.
  virtual void HandleCall(CallId, const std::string& /*words*/, Effects&) {}

  virtual void HandleTick(Time now, Effects& effects) = 0;
  virtual void HandleMessage(NodeId from, const Message& message,
                             Effects& effects) = 0;
  virtual void HandlePersisted(Token token, Effects& effects) = 0;
  virtual void HandlePersistFailed(Token token, Effects& effects) = 0;
  // For modes that ask for records to be read back.
  virtual void HandleLoaded(const Record&, Effects&) {}
  // Also for modes that have snapshots: 0 asks for one (event.h).
  virtual void HandleLoadFailed(Token, Effects&) {}
  virtual void HandleReclaim(const Reclaim&, Effects&) {}
  virtual void HandlePeerUp(NodeId peer, Effects& effects) = 0;
  virtual void HandlePeerDown(NodeId peer) = 0;
  // Comes before each HandlePeerUp; see PeerUp.
  virtual void NoteTakesSlices(NodeId /*peer*/, bool /*takes*/) {}
  // For modes that send things again.
  virtual void HandleRoundTrip(NodeId /*peer*/, Duration /*time*/) {}
  virtual void HandleTransit(const Transit& /*transit*/) {}

  // While it is paused, a mode adds nothing to Effects::delivered, and does all else as usual. Then
  // long writes are applied in slices. Returns false if the mode cannot pause.
  virtual bool PauseDelivery(bool /*is_paused*/, Effects&) { return false; }

  // Whether the disk is full and a snapshot on its way will free some of it:
  // until then nothing new is taken on.
  virtual bool IsMakingRoom() const { return false; }
  // The store has an MVCC history, and a snapshot of it would take at most so much.
  virtual void NoteStateBytes(size_t /*bytes*/) {}
  // The Delivery::position of the last complete snapshot; 0 if there is none, or no log.
  virtual uint64_t LastSnapshotPosition() const { return 0; }
  // Whether a snapshot under way waits for the next entries of the store. Only
  // one chunk is on its way to disk at a time.
  virtual bool WantsEntries() const { return false; }
  // Requires WantsEntries(). Entries as SnapshotOf() says, in chunks; each is
  // in one of them. `last`: none follow.
  virtual void AppendEntries(Payload, bool /*last*/, Effects&) {}
  // The snapshot has all entries up to this key by now.
  virtual void NotePassed(absl::string_view /*key*/) {}

  // In modes with stored values (snapshot/value_fetcher.h). Not owned.
  virtual ValueFetcher* value_fetcher() { return nullptr; }
  // The record of a run of the snapshot at `index`, which `peer` is downloading; 0: there is none.
  virtual Token RecordOfRun(NodeId /*peer*/, uint64_t /*index*/,
                            uint64_t /*run*/) {
    return Token(0);
  }

  // In modes with one order of all writes: which time a write gets in its batch
  // (store/batch.h) that this node gives its place from now on. Said on each
  // Tick, before HandleTick.
  virtual void NoteTime(WallTime) {}

  // In mode ordered, voters decide expiry by ticks (replica/expiry_voter.h).
  // Starts a barrier in place of any earlier one. It is passed once the writes that this
  // node holds for others now are applied, or cannot be.
  virtual void BeginBarrier() {}
  // Whether the barrier is passed, and ProposeTick may be called.
  virtual bool MayTick() const { return false; }
  // Ends the barrier. Clients' writes cannot take a tick's place in the window.
  virtual InstanceId ProposeTick(const Payload& /*tick*/, Effects&) {
    DISTDB_CHECK(false, "a mode with a barrier proposes ticks");
    return {};
  }

  // When HandleTick has something to do next.
  virtual Time NextDeadline() const = 0;

  // In modes whose log says who belongs to the cluster: who does, as of what this node has
  // applied, and as of the end of its log. Null: it is as the configuration says.
  virtual const Members* AppliedMembers() const { return nullptr; }
  virtual const Members* LastMembers() const { return nullptr; }
  // See event.h.
  virtual void HandleChangeMembers(const ChangeMembers&, Effects&) {}
  virtual void HandleLetLead(NodeId /*node*/, Effects&) {}

  // Not set in modes without a leader.
  virtual std::optional<Leadership> Leads() const { return std::nullopt; }
  // Whether leaders have changed so often that the operator should reconfigure.
  virtual bool LacksViews() const { return false; }
  // Cheap: counted as it changes.
  virtual MemoryUse Memory() const { return {}; }

  // What else it holds, where people want to look into it.
  virtual void Describe(StateListener&) const {}

  // All of its state but the configuration, so that another one of the same
  // configuration, made of no records, goes on exactly as this one would. What a
  // node of a mode without it has recorded cannot be replayed.
  virtual void Save(FieldWriter&) const {}
  // A state that does not fit the configuration makes `reader` fail.
  virtual void Load(FieldReader& reader) { reader.Fail(); }
};

// Whether a payload makes sense to its receivers: a pure function of the bytes
// and of what the members agree on.
struct WellFormed {
  bool (*check)(absl::string_view payload, size_t value_bytes_max) = nullptr;
  size_t value_bytes_max = 0;

  bool operator()(absl::string_view payload) const {
    return check(payload, value_bytes_max);
  }
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICATOR_H_
