// Entry formats: the versions of what log entries mean, in modes raft and ordered.
//
// A cluster starts at Config::entry_format. It switches to a later format by a
// reconfiguration (Members::formats), which holds for all entries behind it. Before
// that, a replica applies an entry of a later format as earlier releases do. So not
// even a Byzantine member can make the replicas of a mixed cluster diverge.
//
// Only the latest format is written. Until it has switched to that, a cluster is read-only.

#ifndef DISTDB_CORE_PROTOCOL_ENTRY_FORMAT_H_
#define DISTDB_CORE_PROTOCOL_ENTRY_FORMAT_H_

#include <cstdint>

namespace distdb {

inline constexpr uint32_t kFirstEntryFormat = 1;
// Adds etcd::BeginAtOne, Restricted, Retain, ChangeAuth and Import, and accounts (account.h).
inline constexpr uint32_t kEntryFormat2 = 2;
// Protocol 2 of mode ordered: ticks, signed timestamps, a bounded window and grants.
inline constexpr uint32_t kEntryFormat3 = 3;
// Adds stored values, accounts for Redis's writes, etcd::Trim and RestoreStep. In mode ordered, a
// request for readmission names the disk that it replaces, and a restored lease goes to the grant
// that renews it. Mode raft skips format 3.
inline constexpr uint32_t kEntryFormat4 = 4;
inline constexpr uint32_t kLatestEntryFormat = kEntryFormat4;

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_ENTRY_FORMAT_H_
