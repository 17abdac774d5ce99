// Which rules hold for the next entry of a replica's log.

#ifndef DISTDB_CORE_REPLICA_PROTOCOL_H_
#define DISTDB_CORE_REPLICA_PROTOCOL_H_

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "core/config.h"
#include "core/protocol/members.h"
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

// Whether the log, as far as it is applied, has an earlier format than the latest. The replica then
// refuses writes and expires nothing. It still applies all entries that are committed.
inline bool AwaitsUpgrade(const Config& config, const Replicator& replicator) {
  const Members* const members = replicator.AppliedMembers();
  return members != nullptr && members->NextFormat(FirstEntryFormat(config)) <
                                   LatestEntryFormat(config.mode);
}

inline absl::Status ReadOnlyUntilUpgrade() {
  return absl::FailedPreconditionError(
      "this cluster has an old entry format, and is read-only until you run "
      "`distdb upgrade`");
}

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_PROTOCOL_H_
