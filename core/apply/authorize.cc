#include "core/apply/authorize.h"

#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/etcd/permissions.h"
#include "core/store/restore_state.h"
#include "core/store/user.h"

namespace distdb {
namespace {

// The next three are for users without the role root.
bool MayChangeKey(const User& user, absl::string_view key,
                  bool also_reads = false) {
  return key != kRestoreMarkerKey &&
         MayAccess(&user, kRightToWrite | (also_reads ? kRightToRead : 0), key);
}

// There is no default, so a new operation does not compile until it has a rule.
bool MayDoOperation(const User& user, const auto& operation) {
  switch (operation.kind) {
    case OperationKind::kGet:
    case OperationKind::kLook:
      return MayAccess(&user, kRightToRead, operation.key);
    case OperationKind::kSet:
    case OperationKind::kDelete:
    case OperationKind::kAppend:
    case OperationKind::kSetRange:
    case OperationKind::kExpire:
    case OperationKind::kPersist:
      return MayChangeKey(user, operation.key, operation.returns_old);
    case OperationKind::kIncrement:
    case OperationKind::kIncrementFloat:
      return MayChangeKey(user, operation.key, /*also_reads=*/true);
    case OperationKind::kRename:
      return MayChangeKey(user, operation.key, /*also_reads=*/true) &&
             MayChangeKey(user, operation.value, /*also_reads=*/true);
    case OperationKind::kSkipIfThere:
      // No client sees its result, unless the transaction also sets the key.
      return true;
    case OperationKind::kFlush:
      return MayAccess(&user, kRightToWrite, "", absl::string_view("\0", 1));
    case OperationKind::kEtcd:
      // A step of an undo has its own account, and is checked by that. The rest is for root.
      return etcd::HasAccount(operation.value);
  }
  return false;
}

bool MayDoTransaction(const User& user, const auto& transaction) {
  // WATCH was checked when it read its keys.
  return absl::c_all_of(transaction.operations, [&](const auto& operation) {
    return MayDoOperation(user, operation);
  });
}

bool PassesAs(const Account* account, const AuthTable& users, auto check) {
  if (account == nullptr) return true;
  const auto user = etcd::Authenticate(*account, users);
  return user.ok() &&
         (HasUnrestricted(user->get(), kAllRights) || check(**user));
}

}  // namespace

bool MayWrite(const Account* account, const MutationView& mutation,
              const AuthTable& users) {
  return PassesAs(account, users, [&](const User& user) {
    return MayChangeKey(user, mutation.key);
  });
}

bool MayWrite(const Account* account, const TransactionView& transaction,
              const AuthTable& users) {
  return PassesAs(account, users, [&](const User& user) {
    return MayDoTransaction(user, transaction);
  });
}

bool MayWrite(const Account* account, const Command& command,
              const AuthTable& users) {
  return PassesAs(account, users, [&](const User& user) {
    if (const auto* const transaction = std::get_if<Transaction>(&command))
      return MayDoTransaction(user, *transaction);
    return absl::c_all_of(
        std::get<Write>(command).mutations,
        [&](const Mutation& each) { return MayChangeKey(user, each.key); });
  });
}

absl::Status UsersHaveChanged() {
  return absl::UnavailableError(
      "the cluster's users have changed, so the request was not applied; "
      "authenticate and retry");
}

}  // namespace distdb
