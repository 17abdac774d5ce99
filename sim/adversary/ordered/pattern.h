// Pattern: the patient adversary of mode ordered. It forges nothing, and signs only what its node
// may sign.
//
// It draws a few moves, and repeats them until the healing, at one victim after another. Each move
// is followed by a pause, or lasts until the victim suspects the leader. It also draws habits,
// which change what its replica sends throughout the run.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_PATTERN_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_PATTERN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/inspector.h"
#include "core/protocol/message.h"
#include "core/replica.h"
#include "sim/adversary/dice.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Pattern {
 public:
  // `replica` is the Byzantine node's own. It and `plan` outlive the pattern.
  Pattern(const Plan& plan, const Replica& replica, uint64_t seed);

  Time deadline() const { return move_at_ < plan_.heal_at ? move_at_ : kNever; }
  // These two return what the node sends, also to its own replica.
  std::vector<Envelope> Wake(Time now);
  std::vector<Envelope> Hear(Time now, NodeId from, const Message& message);
  // Applies the habits to a message of the replica. Returns its delay.
  Duration Alter(NodeId to, Message& message);

 private:
  enum class What : uint8_t {
    kOpenSession,
    kClaimLostDisk,
    kProposeNoOp,
    kOrderNoOps,
    kSuspect,
    kAskForCheckpoint,
    kRepeat,  // The replica's last message of a kind.
  };
  enum class Whom : uint8_t { kVictim, kLeader, kAll };
  struct Move {
    What what;
    Whom whom;
    MessageKind kind;  // For kRepeat.
    Duration pause;
    bool awaits_suspicion;
  };

  MessageKind DrawKind();
  NodeSet Receivers(Whom whom) const;
  std::vector<Message> MessagesOf(const Move& move);
  Message Opening(bool has_new_disk) const;
  Message Certificate(NodeId endorser, const Message& endorsement) const;
  InstanceId Sender() const;

  const Plan& plan_;
  const NodeId self_;
  const Replicator& replicator_;
  const ordered::Inspector engine_{replicator_};
  Dice dice_;
  std::vector<Move> moves_;
  size_t next_ = 0;
  Time move_at_{2 * kSecond};
  bool awaits_suspicion_ = false;
  NodeId victim_;
  std::map<MessageKind, Message> last_sent_;
  // The habits.
  bool hides_progress_;
  bool
      seconds_;  // It joins the votes and view changes of others, whatever its replica does.
  MessageKind delayed_;
  Duration delay_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_PATTERN_H_
