// Players: liars that run replicas of their own (puppet.h). Unlike an Adversary they need the time.

#ifndef DISTDB_SIM_ADVERSARY_PLAYERS_H_
#define DISTDB_SIM_ADVERSARY_PLAYERS_H_

#include "core/base/types.h"
#include "core/protocol/message.h"

namespace distdb::sim {

class Players {
 public:
  virtual ~Players() = default;

  // As those of the Coalition, for the liars that they play.
  virtual void HandleTurn(Time now, NodeId liar) = 0;
  virtual void HandleMessage(Time now, NodeId liar, NodeId from,
                             const Message& message) = 0;
  virtual void HandlePeerUp(Time now, NodeId liar, NodeId peer) = 0;
  virtual void HandlePeerDown(Time now, NodeId liar, NodeId peer) = 0;
  // Time has come to wake_at().
  virtual void HandleWake(Time now) = 0;

  // When a replica wants its next Tick, or a round ends.
  virtual Time wake_at() const = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_PLAYERS_H_
