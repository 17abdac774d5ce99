// How many members each step of an epoch change needs. README.md says why.

#ifndef DISTDB_CORE_EPOCH_QUORUMS_H_
#define DISTDB_CORE_EPOCH_QUORUMS_H_

#include "core/base/node_set.h"
#include "core/config.h"
#include "core/protocol/members.h"

namespace distdb::epoch {

struct Quorums {
  int promises = 0;  // q, as many as decide a write.
  int reports = 0;   // r. Any r and any q members share a correct one.

  // r would do, except that a later ballot may exclude one of two members.
  int acceptors() const { return promises > reports ? promises : reports; }
};

// `excluded` members are dead for good. That lowers r in mode broadcast, and q in a Bracha cluster
// of two, whose survivor has voted for every write.
Quorums QuorumsOf(Mode mode, NodeSet members, NodeSet excluded);

// 2f + 1 of the next configuration, so that f + 1 correct ones can serve state transfers.
int KeepersNeeded(Mode mode, const Members& next);

// The members of `next` that are the same machines as before.
inline NodeSet Remaining(const Members& next) {
  return next.voters.Without(next.changed);
}

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_QUORUMS_H_
