// What an engine notes of other nodes, of its clients and of snapshots: values
// without rules of their own.

#ifndef DISTDB_CORE_RAFT_NOTES_H_
#define DISTDB_CORE_RAFT_NOTES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/fields.h"
#include "core/members.h"
#include "core/payload.h"
#include "core/raft/messages.h"
#include "core/raft/snapshot_header.h"
#include "core/sequence/log.h"
#include "core/types.h"
#include "core/way.h"

namespace distdb::raft {

using sequence::Entry;
using sequence::Log;
using sequence::Session;

// Each candidacy in vain doubles what the next one may take, up to this.
inline constexpr uint32_t kFailedMax = 6;
// The same for each leader that was given up too early.
inline constexpr uint32_t kHastyMax = 12;

// Entries that may be on their way to a node.
inline constexpr Index kFlyingEntriesMax = 1024;

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_NOTES_H_
