// Changes the keys of a prefix, runs `distdb undo`, and compares every field of those keys and of
// their neighbours with what the undo should have left.

#ifndef DISTDB_NODE_SIM_UNDO_CHECK_H_
#define DISTDB_NODE_SIM_UNDO_CHECK_H_

#include "node/sim/cluster.h"
#include "node/sim/operator.h"
#include "node/sim/plan.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// It writes at `server`. With `is_large` the prefix is that of the plan's bulk keys, which nothing
// else may write meanwhile.
void UndoAndCheck(const Plan& plan, Dice dice, bool is_large,
                  const Node& server, Operator& commands, Reference& reference,
                  Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_UNDO_CHECK_H_
