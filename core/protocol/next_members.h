// The list of members that follows another one. Each function makes one change (members.h).

#ifndef DISTDB_CORE_PROTOCOL_NEXT_MEMBERS_H_
#define DISTDB_CORE_PROTOCOL_NEXT_MEMBERS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/types.h"
#include "core/protocol/members.h"

namespace distdb {

// The first list names no machines. Put them into `last` before you call these functions.

// The member `node` has gone.
Members ListWithout(Members last, NodeId node);

// `machine` has the number `node` from now on.
enum class Arrival : uint8_t {
  kListens,   // It is added, and votes once it has the data.
  kObserves,  // It is added, and never votes.
  kReplaces,  // It has the role of the machine that had this number.
};
Members ListWith(Members last, NodeId node, Machine machine, Arrival arrival);

// The listener `node` votes.
Members ListWithVoter(Members last, NodeId node);
// Switches the entry format. A list has to name some member as the changed one.
Members ListWithFormat(Members last, NodeId member, uint32_t format);

// Creates or replaces the grant `name`, or removes it.
Members ListWithGrant(Members last, NodeId member, const std::string& name,
                      const std::optional<Grant>& grant);

// Changes nothing. In mode ordered, the view counter starts again.
Members ListAgain(Members last, NodeId member);

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_NEXT_MEMBERS_H_
