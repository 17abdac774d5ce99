// Tamperer: a Byzantine adversary that knows no protocol, in the manner of ByzzFuzz.
// All that Byzantine nodes send and receive passes through it.
//
// It draws a rule for each kind of message and direction, which holds towards a subset
// of the nodes:
//
//   sent      withhold it, replay an earlier one, or change fields (field_mutator.h)
//             and sign again (forger.h); beside the true one or in its place
//   received  ignore it, or make a message of any kind from its fields. So a follower
//             or an observer also sends what only a leader should.
//   overheard between two other nodes: send its receiver a copy, changed or not, which
//             may arrive first. So it answers requests that it was never sent.
//
// A rule lasts for one message, for many, or for the whole run with all its views.
// The adversary stays active after the other faults have healed.

#ifndef DISTDB_SIM_ADVERSARY_TAMPERER_H_
#define DISTDB_SIM_ADVERSARY_TAMPERER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "sim/adversary/dice.h"
#include "sim/adversary/field_mutator.h"
#include "sim/adversary/forger.h"
#include "sim/choice/choice.h"
#include "sim/observe/fault_counters.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Tamperer {
 public:
  struct Reaction {
    bool is_ignored = false;
    NodeSet to;
    std::vector<Message> messages;
  };

  // None of the pointers is owned; all outlive this.
  Tamperer(const Plan* plan, Chooser* chooser, const Digester* digester,
           FaultCounters* faults);

  // The replicas of Byzantine nodes must use this one.
  const Digester* digester() const { return &forger_; }

  // What `liar` sends to `to` in place of `message`.
  std::vector<Message> Send(NodeId liar, NodeId to, const Message& message);
  Reaction Receive(Time now, NodeId liar, NodeId from, const Message& message);
  // What `liar` sends to `to`, as another node sends it `message`.
  std::vector<Message> Overhear(Time now, NodeId liar, NodeId to,
                                const Message& message);

 private:
  // A direction, a kind, and which of its numbers are 0. That tells a write from a
  // reconfiguration, or a request from an answer, where they share a kind.
  using Shape = std::tuple<Decision, MessageKind, uint32_t>;

  struct ActiveRule {
    Dice strategy;  // The same for all messages under the rule.
    Dice details;   // The same too, or new for each message.
    NodeSet victims;
    int64_t& forged;  // From messages of this shape, so far.
  };

  std::optional<ActiveRule> NextRule(Decision direction, NodeId liar,
                                     NodeId peer, const Message& message);
  bool MayForge(const ActiveRule& active) const;
  std::vector<Message> Forge(NodeId liar, MessageKind kind,
                             const MessageField& original, bool is_own,
                             ActiveRule& active);
  FieldMutator::Key KeyOf(NodeId liar) const;

  const Plan& plan_;
  Chooser& chooser_;
  FaultCounters& faults_;
  Forger forger_;
  FieldMutator mutator_;
  const uint64_t rule_length_;     // In messages of one kind on one link.
  const uint64_t kinds_per_rule_;  // One kind in so many is attacked.
  Time now_;
  std::map<Shape, int64_t> forged_;
  absl::flat_hash_map<std::tuple<Shape, uint32_t, uint32_t>,
                      uint64_t>
      counts_;  // not iterated
  std::map<std::pair<Shape, uint64_t>, uint64_t> rules_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_TAMPERER_H_
