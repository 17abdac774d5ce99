// Tamperer: a Byzantine adversary that knows no protocol (`--tamper`), in the manner
// of ByzzFuzz. Everything that Byzantine nodes send passes through it.
//
// It draws a rule for each kind of message: leave it alone or, towards some of the
// receivers, withhold it, replay an earlier one of any sender, or change it. A
// change hits a number of the message's field list (core/numbers.h), its instance,
// or its payload (payload_editor.h). The true message may be sent as well.
//
// A rule lasts for one message, for many, or for the whole run with all its views.
// The adversary stays active after the other faults have healed, but changes
// fewer messages of a kind once it has sent hundreds of them.

#ifndef DISTDB_SIM_ADVERSARY_TAMPERER_H_
#define DISTDB_SIM_ADVERSARY_TAMPERER_H_

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "core/message.h"
#include "core/types.h"
#include "sim/adversary/payload_editor.h"
#include "sim/choice/choice.h"
#include "sim/observe/fault_counters.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Tamperer {
 public:
  // None of the pointers is owned; all outlive this.
  Tamperer(const Plan* plan, Chooser* chooser, const Digester* digester,
           FaultCounters* faults);

  // The replicas of Byzantine nodes must use this one.
  const Digester* digester() const { return &editor_; }

  void Remember(const Message& message);
  // What `from` sends to `to` in place of `message`.
  std::vector<Message> Apply(NodeId from, NodeId to, const Message& message);

 private:
  // The seed of the rule for the next such message, or 0.
  uint64_t NextRule(NodeId from, NodeId to, MessageKind kind);
  void Mutate(NodeId from, Message& message, const Message& other,
              Dice& dice) const;
  void SignAgain(Message& message) const;

  const Plan& plan_;
  Chooser& chooser_;
  FaultCounters& faults_;
  const PayloadEditor editor_;
  uint64_t rule_length_ = 1;  // In messages of one kind to one receiver.
  std::map<std::tuple<NodeId, NodeId, MessageKind>, uint64_t> sent_;
  std::map<std::pair<MessageKind, uint64_t>, uint64_t> rules_;
  std::map<MessageKind, std::vector<Message>> history_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_TAMPERER_H_
