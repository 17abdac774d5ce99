// Which rules hold for the next entry of a replica's log.

#ifndef DISTDB_CORE_REPLICA_PROTOCOL_H_
#define DISTDB_CORE_REPLICA_PROTOCOL_H_

#include <algorithm>
#include <cstdint>

#include "core/config.h"
#include "core/members.h"
#include "core/replicator.h"

namespace distdb {

// Of the applied entry at this index.
inline uint32_t EntryFormatAt(const Config& config,
                              const Replicator& replicator, uint64_t index) {
  const Members* const members = replicator.AppliedMembers();
  return members == nullptr
             ? FirstEntryFormat(config)
             : std::max(FirstEntryFormat(config), members->FormatAt(index));
}

// The configuration in force, if that has protocol 2 of mode ordered. Else null.
inline const Members* Protocol2Configuration(const Config& config,
                                             const Replicator& replicator) {
  if (config.mode != Mode::kOrdered) return nullptr;
  const Members* const members = replicator.AppliedMembers();
  return members->NextFormat(FirstEntryFormat(config)) >= kEntryFormat3
             ? members
             : nullptr;
}

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_PROTOCOL_H_
