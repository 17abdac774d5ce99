// The changes that need `--yes`, because they lower fault tolerance or shut members out.
//
// The node that drafts a change applies this rule to its own view (planner.h). That node may be
// Byzantine, so the command applies it again to the confirmed listing (draft_check.h).

#ifndef DISTDB_CORE_MEMBERSHIP_SAFEGUARDS_H_
#define DISTDB_CORE_MEMBERSHIP_SAFEGUARDS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/config.h"
#include "core/membership/listing.h"

namespace distdb::membership {

// The cluster before the change.
struct Availability {
  NodeSet members;
  NodeSet voters;
  NodeSet up;
  // For Verb::kUpgrade: the members that are up, but do not support the requested format.
  NodeSet outdated;
};

// FailedPrecondition, with cause and remedy, if the request needs `is_sure` and lacks it.
absl::Status CheckSafeguards(Mode mode, const ChangeRequest& request,
                             const Availability& cluster);

// Fails unless `old` is empty: the nodes that run a release without that entry format.
absl::Status CheckNoneIsOld(NodeSet old, uint32_t format);

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_SAFEGUARDS_H_
