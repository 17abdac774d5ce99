// RuleTable: which of a plan's rules decides about a message.
//
// Each rule counts the messages that it matches, whichever rule decides about
// them: a rule means the same when another one is taken away. Rules that match the
// same messages count together, and those that name a single link, kind and
// instance are found without a look at all the others. So a run may have a rule
// for each of its messages.

#ifndef DISTDB_SIM_WORLD_RULE_TABLE_H_
#define DISTDB_SIM_WORLD_RULE_TABLE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/types.h"
#include "core/protocol/message.h"
#include "sim/choice/about.h"
#include "sim/plan/action.h"

namespace distdb::sim {

class RuleTable {
 public:
  // Not owned; outlives the table.
  explicit RuleTable(const std::vector<Rule>* rules);

  // Of the rules that match a message sent `now`, the first one whose share it
  // falls into; or null. To be asked once per message.
  const Rule* Find(Time now, const About& message);

 private:
  struct Key {
    NodeId from;
    NodeId to;
    MessageKind kind;
    InstanceId instance;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  // Rules that match the same messages, by their indices.
  struct Group {
    size_t first = 0;
    uint64_t matched = 0;  // So many messages.
    // Those for a single message, by how many they skip; and the others.
    std::map<uint64_t, size_t> single;
    std::vector<size_t> others;
  };

  // A group of which this rule is the first one.
  void Add(size_t first);
  void Look(Group& group, Time now, const About& message, size_t& found) const;

  const std::vector<Rule>& rules_;
  std::vector<Group> groups_;
  // Indices of groups: whose rules name all of a Key, and of the others.
  std::map<Key, std::vector<size_t>> exact_;
  std::vector<size_t> broad_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_RULE_TABLE_H_
