// DISTDB.UNDO: one page of `distdb undo` (core/etcd/undo.h).
//
//   DISTDB.UNDO prefix to_revision from_revision start PLAN|APPLY|QUOTAS [SKIPUNKNOWN]
//   DISTDB.UNDO prefix unix_milliseconds 0 "" TIME
//
// Except with APPLY, from_revision 0 means the current one. SKIPUNKNOWN leaves out versions that
// may have had a Redis expiry.
// The reply is one array:
//
//   the revision at which the page was planned
//   the `start` of the next page, or nil
//   then for each key: the key, its action, and its state, by the names below
//
// With QUOTAS, six numbers follow in place of the keys: what the page adds to the memory, the
// history and the usage of the prefix's grant, and then the room for each. Then comes each grant
// that the page charges: its name, its UndoCharge, and the rest of its quota.
// TIME replies with the revision that was current then, and that time, or with an error that names
// the candidates.
//
// Each page follows a linearizable read, and its writes are one revision. Any page may be repeated
// at any node. Each pins to_revision at its node, and none is applied that would compact it.

#ifndef DISTDB_NODE_REDIS_COMMANDS_UNDO_COMMAND_H_
#define DISTDB_NODE_REDIS_COMMANDS_UNDO_COMMAND_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/etcd/undo.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// In the order of etcd::UndoStep::Action and etcd::UndoStep::State.
inline constexpr absl::string_view kUndoActionNames[] = {"restore", "recreate",
                                                         "delete"};
inline constexpr absl::string_view kUndoStateNames[] = {
    "pending",    "done",   "already_done", "conflict",      "lease_ended",
    "has_expiry", "denied", "had_expiry",   "expiry_unknown"};

// The error for a revision that the history does not have begins with this.
inline constexpr absl::string_view kBadRevisionError = "BADREVISION ";

// Names the limit to raise; empty if all fits.
std::string WhyNoRoom(const etcd::UndoBytes& added,
                      const etcd::UndoBytes& room);

TaskPtr ParseUndo(CommandArguments& arguments, const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_UNDO_COMMAND_H_
