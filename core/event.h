// Event: everything that can happen to a replica. A closed set: what is not
// here does not exist for core.
//
// A driver owes the replica:
//   1. the time. A driver works in turns, as an event loop does, and all that
//      comes up in one turn comes at one time. A Tick tells it, before any other
//      event of the turn. Another one comes whenever time reaches
//      Effects::next_deadline: after the other events of a turn when that is
//      already due. owed_tick.h says when, and what the replica guarantees in
//      turn;
//   2. `Tick::now` that never goes back;
//   3. `Receive::from` from the channel, authenticated, never from the message;
//   4. `Persisted{t}` only when every record up to t is on disk, and none that
//      was handed over after that fsync began; `PersistFailed{t}` before any
//      other event, also before a Tick;
//   5. PeerUp when a channel to a peer opens (also after a restart of either
//      side), PeerDown when it closes. Messages may be lost, repeated and
//      reordered at any time; a channel that stays up and loses a message needs
//      no PeerUp. What was sent to an earlier process of a node does not reach a
//      later one.

#ifndef DISTDB_CORE_EVENT_H_
#define DISTDB_CORE_EVENT_H_

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/types.h"
#include "core/client/account.h"
#include "core/client/command.h"
#include "core/protocol/members.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/protocol/state_marks.h"

namespace distdb {

// Time has passed. `wall_now` stamps writes and may jump either way.
struct Tick {
  Time now;
  WallTime wall_now;
  // Only such a Tick goes on with a long write (Replica::IsApplying). A driver that passes false
  // before a turn's other events has one whole turn for its clients between two such writes.
  bool ends_turn = true;
};

struct Receive {
  NodeId from;
  Message message;
};

// `client` and `request` come back in the Reply and mean nothing to core. Nor does
// `came`, when the driver got it: that is for who measures how long requests take.
struct Request {
  ClientId client;
  RequestId request;
  Command command;
  Time came = {};
  // In place of Config::request_timeout, unless it is 0.
  Duration timeout = 0;
  // A write takes effect only if this account may make it at its place in the log. Requires entry
  // format 4.
  std::optional<Account> account = {};

  Duration TimeoutOr(Duration otherwise) const {
    return timeout > 0 ? timeout : otherwise;
  }
};
inline constexpr Duration kRequestTimeoutMax = 600 * kSecond;

struct Persisted {
  Token token;
};

// The disk took nothing from `token` on (it is full). Until the replica has
// issued those records again, nothing that was held back for them leaves.
struct PersistFailed {
  Token token;
  std::string why;
};

// The record asked for in Effects::load, read back.
struct Loaded {
  Record record;
};

// It cannot be read: the replica asks its peers instead. Token 0, which nobody
// asks for: some of what is in the log cannot be read any more, so the replica
// writes a snapshot that begins from now on. kRecoveredEntry: an entry that has stayed
// on disk since the start could not be sent.
struct LoadFailed {
  static constexpr Token kRecoveredEntry{~uint64_t{0}};

  Token token;
  std::string why;
};

struct PeerUp {
  NodeId peer;
  bool takes_slices = true;  // See ordered/disseminator.h.
};

struct PeerDown {
  NodeId peer;
};

// A message to `peer` and its answer took so long. A driver need not measure it;
// who knows it does not send again what is still on its way.
struct RoundTrip {
  NodeId peer;
  Duration time = 0;
};

// Whether payloads that this node has sent to `peer` are still on their way after a
// moment, and whether `peer` says so of those that it has sent. A driver need not
// tell it; one that does tells each change, and there are none as a channel opens.
// Nothing is asked for or sent again that may be among them.
struct Transit {
  NodeId peer;
  bool to_peer = false;
  bool from_peer = false;
  // Those to the peer take longer than its distance explains.
  bool is_backed_up = false;
};

// So late it is by the wall clock of `peer`, or was a moment ago. Comes as a channel opens,
// and then about once a second. Without these a replica that has peers does not know the time.
// `states`: what Replica::Marks returned there. Has no effects but Effects::differs and a deadline.
struct PeerClock {
  NodeId peer;
  WallTime wall_now;
  std::vector<StateMark> states = {};
  WallTime log_time = {};  // Replica::LogClock there; 0: it is not known.
  // By this node's monotonic clock, the report was not sent before then. kNever: it was sent just
  // now.
  Time sent_after = kNever;
  Duration uptime =
      0;  // What the monotonic clock shows there; 0: it is not known.
};

// An operator wants these members, who are one change away from those that there are. In a
// mode whose log says who they are. It may come to nothing, as when the leader falls silent:
// then it is to be said again.
struct ChangeMembers {
  Members next;
  // What the operator has signed of it, in modes that survive liars (signer.h).
  std::string signature = {};
};

// The same of a node that is to lead.
struct LetLead {
  NodeId node;
};

// In modes bracha and broadcast, while the operator ends the epoch (epoch/README.md). A sealed
// replica proposes nothing, casts no new ECHO, and drops the messages of `ignored` peers. Either
// way it then catches up on what would otherwise wait for the next write.
struct SealEpoch {
  bool is_sealed = false;
  NodeSet ignored;
};

// In modes raft and ordered, while a front end reads many keys in slices. A replica whose store is
// held finishes the entries that it is applying, and begins no others. It still installs snapshots.
struct HoldStore {
  bool is_held = false;
};

// Asks the replica to free disk space or memory. core/space/reclaimer.h decides when.
struct Reclaim {
  enum class Need : uint8_t {
    kNone,
    // Retain nothing for lagging members that a snapshot covers. They then need a state transfer.
    kShort,
    // No further snapshot fits, until a Reclaim names a lesser need.
    kOut,
    // The disk has long had no room, so do not wait for peers that download or attest a snapshot.
    kStuck,
  };

  Need need = Need::kNone;
  bool wants_snapshot = false;
  // The snapshot under way is about to need the reserve, so nothing may come between its records.
  bool is_urgent = false;

  bool is_short() const { return need != Need::kNone; }
};

using Event =
    std::variant<Tick, Receive, Request, Persisted, PersistFailed, Loaded,
                 LoadFailed, PeerUp, PeerDown, RoundTrip, Transit, PeerClock,
                 ChangeMembers, LetLead, SealEpoch, HoldStore, Reclaim>;

}  // namespace distdb

#endif  // DISTDB_CORE_EVENT_H_
