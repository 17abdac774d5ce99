// Observer: whoever watches a run. Checkers, the chained hash, the lanes in the
// terminal and recordings are observers; none can change what happens.
//
// The world calls them in the order in which they were added, in the order of
// virtual time. References are valid during the call only; a Payload or Message
// may be copied. All times are virtual, from the start of the run; a node's own
// clock (in Tick) differs from it.

#ifndef DISTDB_SIM_OBSERVE_OBSERVER_H_
#define DISTDB_SIM_OBSERVE_OBSERVER_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"

namespace distdb {
class Replica;
}  // namespace distdb

namespace distdb::sim {

// What became of a message, or of a copy of it.
enum class Fate : uint8_t {
  kSent = 1,         // It is under way and is to arrive at `arrives`.
  kDuplicated = 2,   // A second copy of it, with a transit of its own.
  kLost = 3,         // The network lost it as it was sent.
  kCut = 4,          // A partition swallowed it, at either end.
  kChannelDown = 5,  // Sent while there was no channel to the receiver.
  kReceived = 6,     // It reached a replica (its Step follows) or a liar.
  kToCrashed = 7,    // It arrived, and the receiver or its channel was gone.
};

struct Transmission {
  Fate fate = Fate::kSent;
  // Names this copy: the same in kSent/kDuplicated and in kReceived, kCut,
  // kToCrashed. 0 for what was never under way.
  uint64_t transit = 0;
  NodeId from = {};
  NodeId to = {};
  // kSent and kDuplicated only. Where priorities decide what arrives
  // (arrival_order.h), another may do so at this time, and this one at another.
  Time arrives = {};
  // Said by a liar, on its own channel.
  bool lie = false;
};

// What a node has found on its disk, as its replica says.
struct Recovered {
  // In order; of what its last snapshot holds only some, or none.
  std::vector<Delivery> delivered;
  // By origin: how far it has delivered each stream.
  std::vector<Seq> watermarks;
  // What it has proposed beyond.
  std::vector<Proposal> undelivered;
  // Of these streams, up to here, it has only what peers have sent.
  std::vector<Dot> skipped;
};

// What befalls a node besides starts and crashes, and what ends it again.
enum class Incident : uint8_t {
  // It stops, and what comes for it queues. A crash ends that, too. With a `by` other than 0 its
  // machine is suspended.
  kPause,
  kGoesOn,
  kDiskFull,  // Its disk takes no more.
  kDiskHasRoom,
  kClockJump,
  kDiskForgets,  // What it had called durable is gone; the node is down.
  kMemoryFlips,  // A bit of a value that it holds.
};

// The replicas of a run, for observers that look into them.
class Replicas {
 public:
  // As it is now, in a step's OnStep after it; null while the node is down, and
  // for liars.
  virtual const Replica* replica(NodeId node) const = 0;

 protected:
  ~Replicas() = default;
};

class Observer {
 public:
  virtual ~Observer() = default;

  // Before all else. `replicas` is valid until the end of the run.
  virtual void OnBegin(const Replicas& replicas);

  // Whether OnTransmission does something. Most of what happens in a run are
  // transmissions, so that nobody is told of them in vain. Asked once, at the start.
  virtual bool WatchesTransmissions() const { return true; }

  // A replica handled `event`, and these are all its effects.
  virtual void OnStep(Time at, NodeId node, const Event& event,
                      const Effects& effects);
  // The same where a peer has told its clock, which has no effects.
  virtual void OnClock(Time at, NodeId node, const PeerClock& clock,
                       Time next_deadline);
  virtual void OnTransmission(Time at, const Transmission& transmission,
                              const Message& message);
  // A reply reached its client. (A reply that a crash overtook never does.)
  virtual void OnReply(Time at, NodeId node, const Reply& reply);
  // A replica was built from `records`, at the start or after a crash.
  virtual void OnStart(Time at, NodeId node, absl::Span<const Record> records);
  // Right after OnStart.
  virtual void OnRecovered(Time at, NodeId node, const Recovered& recovered);
  // A node lost its memory and the unsynced records from `lost_from` on (0:
  // none were lost).
  virtual void OnCrash(Time at, NodeId node, Token lost_from);
  // An fsync that covers everything up to `token` began; its completion is the
  // Persisted event.
  virtual void OnFsync(Time at, NodeId node, Token token);
  // Until the matching `begins == false`, messages between `side` and `rest`
  // vanish; `one_way`: only those that `side` sends.
  virtual void OnPartition(Time at, NodeSet side, NodeSet rest, bool begins,
                           bool one_way);
  // `by`: how far a wall clock jumps, and else 0.
  virtual void OnIncident(Time at, NodeId node, Incident incident, Duration by);
  // A step of an epoch change, as a sentence. `node` is kNobody for the operator's steps.
  virtual void OnEpochChange(Time at, NodeId node, absl::string_view text);
  // From now on there are no faults from outside; see Plan::heal_at.
  virtual void OnHeal(Time at);
  // The adversary has made `lie` of `original`. Its transmission follows, now or later.
  virtual void OnTampered(const Message& original, const Message& lie);
  // After the step in which a Decider (plan/declaration.h) has decided.
  virtual void OnDecision(Time at, NodeId node, absl::string_view slot,
                          absl::string_view value);
  // After the step in which a Decider has reported this part of its state, a JSON object. It comes
  // before the step's decisions, or before the crash that has kept its records.
  virtual void OnNodeState(Time at, NodeId node, absl::string_view state);
  // After all else: the replicas are as the run has left them.
  virtual void OnEnd();
};

// A printable name: "sent", "lost", …
absl::string_view FateName(Fate fate);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_OBSERVER_H_
