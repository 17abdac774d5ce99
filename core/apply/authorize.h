// Whether an account may make a write of the Redis API, by the replicated users.
//
// An operation needs the rights of the commands that make it (node/redis/commands/acl.cc). These
// rules are part of entry format 4.

#ifndef DISTDB_CORE_APPLY_AUTHORIZE_H_
#define DISTDB_CORE_APPLY_AUTHORIZE_H_

#include "absl/status/status.h"
#include "core/client/account.h"
#include "core/client/command.h"
#include "core/store/auth_table.h"
#include "core/store/batch.h"
#include "core/store/transaction_codec.h"

namespace distdb {

// A write without an account is permitted: its node has already checked it.
bool MayWrite(const Account* account, const MutationView& mutation,
              const AuthTable& users);
bool MayWrite(const Account* account, const TransactionView& transaction,
              const AuthTable& users);
// Requires a Write or a Transaction.
bool MayWrite(const Account* account, const Command& command,
              const AuthTable& users);

// Why a write is refused that its node had permitted by outdated users.
absl::Status UsersHaveChanged();

}  // namespace distdb

#endif  // DISTDB_CORE_APPLY_AUTHORIZE_H_
