// Agenda: what is to come up in a run, and what time it is.
//
//   agenda.Push(at, Agenda::Kind::kTick, node);
//   …
//   const Agenda::Entry entry = agenda.Take(agenda.NextTime());
//
// Guarantees:
//   1. Virtual time never goes back: what is pushed for the past is due now.
//   2. What is due at one moment comes up in the order in which it was pushed.

#ifndef DISTDB_SIM_WORLD_AGENDA_H_
#define DISTDB_SIM_WORLD_AGENDA_H_

#include <algorithm>
#include <cstdint>
#include <limits>

#include "core/base/always_inline.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "sim/world/event_queue.h"

namespace distdb::sim {

class Agenda {
 public:
  enum class Kind : uint8_t {
    kArrival,        // number: of a message under way, as Traffic counts
    kTick,           // of node, in incarnation `number`
    kWrite,          // of node, in incarnation `number`
    kBeginFsync,     // of node, in incarnation `number`
    kCompleteFsync,  // of node, in incarnation `number`
    kCrash,          // of node, by chance, in incarnation `number`
    kHeldVote,       // of node is due, in incarnation `number`
    kLoad,           // of node; number: the token of the record
    kAction,         // number: index into the plan's actions
    kRestart,        // of node, from incarnation `number`
    kConnect,        // node and other get their latest channel
    kDisconnect,     // node notices that its channel `number` to other is gone
    kLie,            // node, a liar, says to other what lies in slot `number`
    kWakeLiars,
    kHeal,
    kRequest,  // of a client, at node; number: which, as Clients counts
    kClient,   // asks for something, wherever
    kLook,     // whether the run is over
    kPings,  // bring node the clocks of its peers; kNobody: all nodes, each second
    kTurn,        // node can go on with what waits for it
    kTransit,     // whether payloads are on their way from node to other
    kOperator,    // looks at its commands
    kCommand,     // of the operator, at node; number: which, as Operator counts
    kRelink,      // node updates its links; number: 1 for its old machine
    kOldMachine,  // of node has a deadline
    kEtcdClient,  // number: which
    kEtcdService,  // of node
    kUplink,       // of node is free
    kTransitNews,  // node learns what is in transit to and from other
    kOffer,        // the open-loop clients send their next write
    kOfferedWrite,  // or its cancellation reaches node; number: as OpenLoop counts
    kAdmit,         // node admits or refuses the writes that wait
    kCallback,      // at node, or kNobody; number: as EpochWorld counts
  };

  // Small, because many are under way: it names what is large.
  struct Entry {
    Kind kind = Kind::kLook;
    NodeId node;
    NodeId other;
    uint32_t number = 0;
  };

  Time now() const { return now_; }

  DISTDB_ALWAYS_INLINE void Push(Time at, Kind kind, NodeId node = NodeId(),
                                 NodeId other = NodeId(), uint64_t number = 0) {
    DISTDB_CHECK(number <= std::numeric_limits<uint32_t>::max(),
                 "what a run counts is below 2^32");
    queue_.Push(std::max(at, now_),
                Entry{.kind = kind,
                      .node = node,
                      .other = other,
                      .number = static_cast<uint32_t>(number)});
  }

  // When the next entry is due; kNever if there is none.
  DISTDB_ALWAYS_INLINE Time NextTime() {
    return queue_.empty() ? kNever : queue_.NextTime();
  }
  // Removes and returns the next entry, whose time it is now. `next` is what
  // NextTime() has just said, and not kNever.
  DISTDB_ALWAYS_INLINE Entry Take(Time next) {
    now_ = next;
    return queue_.PopAt(next);
  }
  // Time passes although nothing comes up; no further than to NextTime().
  void PassTo(Time at) { now_ = std::max(now_, at); }

 private:
  EventQueue<Entry> queue_;
  Time now_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_AGENDA_H_
