// Which rules hold for the next entry of a replica's log.

#ifndef DISTDB_CORE_REPLICA_PROTOCOL_H_
#define DISTDB_CORE_REPLICA_PROTOCOL_H_

#include <algorithm>
#include <cstdint>

#include "core/config.h"
#include "core/members.h"
#include "core/replicator.h"

namespace distdb {

// The configuration in force, if that has protocol 2 of mode ordered. Else null.
inline const Members* Protocol2Configuration(const Config& config,
                                             const Replicator& replicator) {
  if (config.mode != Mode::kOrdered) return nullptr;
  const Members* const members = replicator.AppliedMembers();
  return std::max(config.entry_format, members->FormatAt(UINT64_MAX)) >=
                 kEntryFormat3
             ? members
             : nullptr;
}

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_PROTOCOL_H_
