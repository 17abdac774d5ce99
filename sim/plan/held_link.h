// A held link keeps all its messages for a while, and then delivers them in order. It is a Rule,
// so scenarios express it and `shrink` removes it like any other.

#ifndef DISTDB_SIM_PLAN_HELD_LINK_H_
#define DISTDB_SIM_PLAN_HELD_LINK_H_

#include "sim/plan/action.h"

namespace distdb::sim {

// Whether all that `rule.from` sends to `rule.to` from `rule.from_time` on waits until
// `rule.arrives`.
inline bool HoldsLink(const Rule& rule) {
  return rule.arrives.has_value() && rule.from.has_value() &&
         rule.to.has_value() && !rule.message.has_value() &&
         !rule.instance.has_value() && rule.count == Rule().count;
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_HELD_LINK_H_
