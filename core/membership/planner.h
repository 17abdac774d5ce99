// The node's side of `distdb members`: turns an operator's request into the next
// configuration, or explains why that would endanger the cluster now.
//
// These checks protect availability. The protocols are safe without them.

#ifndef DISTDB_CORE_MEMBERSHIP_PLANNER_H_
#define DISTDB_CORE_MEMBERSHIP_PLANNER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/event.h"
#include "core/membership/listing.h"
#include "core/membership/tracker.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/replica.h"

namespace distdb::membership {

// What the node that is asked knows.
struct MembersView {
  Mode mode;
  const Tracker& tracker;
  const Members& applied;
  const Members& last;  // The last one in its log.
  NodeSet up;           // Includes the node itself.
  NodeSet lacking;      // Up, but without their data or not yet admitted.
  NodeSet expected;     // New machines that have not started yet.
  std::optional<NodeId> leader;
  uint32_t entry_format = kFirstEntryFormat;
  // Of the nodes that are up: the latest entry format that each supports.
  std::map<NodeId, uint32_t> supported_formats;
  bool lacks_views = false;
};
// Assumes that all nodes that are `connected` run this release.
MembersView ViewOf(const Replica& replica, const Tracker& tracker,
                   NodeSet connected, Time now);
Listing ListingOf(const MembersView& view);
// Returns "none", or a description for the operator.
std::string ChangeUnderWay(const MembersView& view);

// Returns the event for the replica. An error names the cause and the remedy, and
// is Unavailable if waiting may be enough.
absl::StatusOr<std::variant<ChangeMembers, LetLead>> PlanChange(
    const MembersView& view, const ChangeRequest& request);

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_PLANNER_H_
