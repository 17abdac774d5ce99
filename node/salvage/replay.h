// Builds a store from a snapshot and the writes after it, by the same functions as a replica.
//
// Unlike a replica, it goes on after a loss. A value that is computed from a damaged one is damaged
// too.

#ifndef DISTDB_NODE_SALVAGE_REPLAY_H_
#define DISTDB_NODE_SALVAGE_REPLAY_H_

#include <cstdint>
#include <vector>

#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/record.h"
#include "core/store/store.h"
#include "node/salvage/findings.h"
#include "node/salvage/stopped_log.h"

namespace distdb {

struct ReplayPlan {
  struct Write {
    Delivery delivery;
    uint32_t format = kLatestEntryFormat;
    bool is_committed = true;
    bool follows_loss = false;
  };

  std::vector<const Record*> runs;
  std::vector<Write> writes;
};

// `log` must outlive the result.
Store ReplayStore(const Config& config, const ReplayPlan& plan, StoppedLog& log,
                  Findings& findings);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_REPLAY_H_
