// What mode bracha alone is told, as a part of Config.

#ifndef DISTDB_CORE_BRACHA_SETTINGS_H_
#define DISTDB_CORE_BRACHA_SETTINGS_H_

#include <cstdint>

#include "core/base/types.h"
#include "core/bracha/quorum.h"

namespace distdb::bracha {

// When a node decides on ECHOs alone, where these suffice (quorum.h).
enum class Early : uint8_t {
  kNever = 0,    // As released versions; only in simulations.
  kFollows = 1,  // Where somebody has delivered it, who may have done so.
  // Once all members but f are known to be of a version that follows.
  kWhereMostDo = 2
};

struct Settings {
  QuorumPolicy quorum_policy = QuorumPolicy::kSafe;
  Early early = Early::kNever;
  // Whether a node whose streams stand still takes entries of the store from its
  // peers (transfer/transfer.h). Off only in simulations: it mends much else.
  bool transfers = true;
  // So long a node that may have lost its disk waits for the last ones to tell what
  // it had said (transfer/vote_recovery.h). Ten times what an answer takes is plenty.
  Duration recall_time = kSecond;
  // So long after a pass over all keys the next one begins, in which the node
  // compares them with those of its peers (transfer/scrub.h); 0: there is none.
  Duration scrub_interval = 0;
  // So often a node looks which deleted keys it can forget
  // (transfer/tombstone_horizon.h); 0: never.
  Duration forget_interval = 0;
};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_SETTINGS_H_
