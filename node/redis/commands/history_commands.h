// The commands that concern etcd's MVCC history.
//
// DISTDB.RESTORE, by which a backup's revisions and leases come into a cluster that has these:
//
//   DISTDB.RESTORE REVISION revision
//   DISTDB.RESTORE LEASES [id seconds]…
//   DISTDB.RESTORE KEYS [key value lease create_revision version]…
//
// Also the keys of an etcd snapshot, and users and roles:
//
//   DISTDB.RESTORE IMPORT [key value lease create_revision version mod_revision]…
//   DISTDB.RESTORE AUTH changes           the Fields of a vector of AuthChange
//
// The steps of a restore into an empty cluster (etcd::RestoreStep):
//
//   DISTDB.RESTORE BEGIN id [USERS]       with RestoreStep::clears_users
//   DISTDB.RESTORE CONTINUE id            first in a MULTI, before the restore's own writes
//   DISTDB.RESTORE FINISH id [changes]
//   DISTDB.RESTORE ABANDON

#ifndef DISTDB_NODE_REDIS_COMMANDS_HISTORY_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_HISTORY_COMMANDS_H_

#include "core/client/command.h"
#include "core/store/store.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// For the writes of a restore, unless the operator has set request_timeout_ms.
inline constexpr Duration kRestoreTimeout = 120 * kSecond;

// Whether this write is of a restore into an empty cluster, which has this entry format.
bool IsOfRestore(const Command& command, const Store& store, uint32_t format);
// A restore that was interrupted in an earlier format has left its marker, also after the upgrade.
bool IsHalfRestored(const Store& store, uint32_t first_format);
// For errors that say that there is no history yet.
std::string HowHistoryBegins(const ReplicaStatus& replica);

// Whether the command repeats the FINISH of the store's last restore. That step may have locked its
// client out, so the answer needs no authentication, only the secret id.
bool RepeatsFinish(const CommandArguments& arguments,
                   const ReplicaStatus& replica);
// Whether it is BEGIN, FINISH or ABANDON, which cannot be part of a transaction.
bool StandsAlone(const CommandArguments& arguments);

TaskPtr ParseRestore(CommandArguments& arguments,
                     const CommandContext& context);

// DISTDB.RETENTION shows how much history is kept, or sets it: [BYTES n] [SECONDS n].
// BYTES 0 lets the limit follow memory.
TaskPtr ParseRetention(CommandArguments& arguments,
                       const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_HISTORY_COMMANDS_H_
