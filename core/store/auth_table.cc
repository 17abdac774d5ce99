#include "core/store/auth_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/client/command.h"

namespace distdb {
namespace {

using AuthKind = AuthChange::Kind;

// Of a user, a role, or something granted to one.
size_t ItemBytes(absl::string_view name, absl::string_view a = "",
                 absl::string_view b = "") {
  return 64 + name.size() + a.size() + b.size();
}

absl::Status Unmet(absl::string_view what) {
  return absl::FailedPreconditionError(absl::StrCat("etcdserver: ", what));
}
absl::Status InvalidManagement() {
  return absl::InvalidArgumentError("etcdserver: invalid auth management");
}

bool IsValidPermission(const AuthChange& change) {
  const bool is_range = change.end.empty() || change.key < change.end ||
                        change.end == absl::string_view("\0", 1);
  return !change.key.empty() && is_range && change.rights != 0 &&
         change.rights <= (kRightToRead | kRightToWrite);
}

bool TakesRoot(const AuthChange& change) {
  const bool of_user = change.user == AuthTable::kRoot;
  const bool of_role = change.role == AuthTable::kRoot;
  return (change.kind == AuthKind::kDeleteUser && of_user) ||
         (change.kind == AuthKind::kDeleteRole && of_role) ||
         (change.kind == AuthKind::kRevokeRole && of_user && of_role);
}

}  // namespace

absl::Status AuthTable::Apply(const AuthChange& change, bool overwrites) {
  if (std::max({change.user.size(), change.role.size(),
                change.password.size()}) > kNameBytesMax ||
      std::max(change.key.size(), change.end.size()) > kKeyBytesMax) {
    return absl::InvalidArgumentError(
        "a user or role name is limited to 1,024 bytes, and a key to 64 KiB");
  }
  if (is_enabled_ && TakesRoot(change)) return InvalidManagement();
  switch (change.kind) {
    case AuthKind::kEnable:
      return Enable();
    case AuthKind::kDisable:
      return std::exchange(is_enabled_, false) ? Commit(0) : absl::OkStatus();
    case AuthKind::kAddUser:
      return AddUser(change, overwrites);
    case AuthKind::kDeleteUser:
    case AuthKind::kChangePassword:
    case AuthKind::kGrantRole:
    case AuthKind::kRevokeRole:
      return ChangeUser(change);
    case AuthKind::kAddRole:
      return AddRole(change.role, overwrites);
    case AuthKind::kGrantPermission:
      return IsValidPermission(change) ? ChangeRole(change)
                                       : InvalidManagement();
    case AuthKind::kDeleteRole:
    case AuthKind::kRevokePermission:
      return ChangeRole(change);
  }
  return InvalidManagement();
}

absl::Status AuthTable::Commit(size_t added, size_t removed) {
  DISTDB_CHECK(removed <= bytes_, "what is removed was counted");
  if (bytes_ - removed + added > kBytesMax)
    return absl::InvalidArgumentError(
        "users and roles would exceed their limit of 16 MiB; delete some");
  bytes_ = bytes_ - removed + added;
  ++revision_;
  found_.clear();
  return absl::OkStatus();
}

absl::Status AuthTable::Enable() {
  const auto root = users_.find(kRoot);
  if (root == users_.end()) return Unmet("root user does not exist");
  if (!root->second.roles.contains(kRoot))
    return Unmet("root user does not have root role");
  is_enabled_ = true;
  return absl::OkStatus();
}

absl::Status AuthTable::AddUser(const AuthChange& change, bool overwrites) {
  if (change.user.empty()) return NoCredentials();
  const auto old = users_.find(change.user);
  if (old != users_.end() && !overwrites)
    return Unmet("user name already exists");
  const std::string password = change.no_password ? "" : change.password;
  absl::Status status = Commit(
      ItemBytes(change.user, password),
      old == users_.end() ? 0 : ItemBytes(change.user, old->second.password));
  if (!status.ok()) return status;
  Account& account = users_[change.user];
  account.password = password;
  account.no_password = change.no_password;
  return status;
}

absl::Status AuthTable::ChangeUser(const AuthChange& change) {
  const auto found = users_.find(change.user);
  if (found == users_.end()) return NoSuchUser();
  Account& account = found->second;
  if (change.kind == AuthKind::kChangePassword) {
    const std::string password = account.no_password ? "" : change.password;
    absl::Status status = Commit(password.size(), account.password.size());
    if (status.ok()) account.password = password;
    return status;
  }
  if (change.kind == AuthKind::kGrantRole) {
    if (change.role != kRoot && !roles_.contains(change.role))
      return NoSuchRole();
    if (account.roles.contains(change.role)) return absl::OkStatus();
    absl::Status status = Commit(ItemBytes(change.user, change.role));
    if (status.ok()) account.roles.insert(change.role);
    return status;
  }
  if (change.kind == AuthKind::kRevokeRole) {
    if (account.roles.erase(change.role) == 0)
      return Unmet("role is not granted to the user");
    return Commit(0, ItemBytes(change.user, change.role));
  }
  size_t removed = ItemBytes(change.user, account.password);
  for (const std::string& role : account.roles)
    removed += ItemBytes(change.user, role);
  users_.erase(found);
  return Commit(0, removed);
}

absl::Status AuthTable::AddRole(const std::string& name, bool overwrites) {
  if (name.empty())
    return absl::InvalidArgumentError("etcdserver: role name is empty");
  if (roles_.contains(name))
    return overwrites ? absl::OkStatus() : Unmet("role name already exists");
  absl::Status status = Commit(ItemBytes(name));
  if (status.ok()) roles_.try_emplace(name);
  return status;
}

absl::Status AuthTable::ChangeRole(const AuthChange& change) {
  const auto found = roles_.find(change.role);
  if (found == roles_.end()) return NoSuchRole();
  Role& role = found->second;
  const std::pair range(change.key, change.end);
  const size_t bytes = ItemBytes(change.role, change.key, change.end);
  if (change.kind == AuthKind::kGrantPermission) {
    absl::Status status = Commit(role.contains(range) ? 0 : bytes);
    if (status.ok()) role[range] = change.rights;
    return status;
  }
  if (change.kind == AuthKind::kRevokePermission) {
    if (role.erase(range) == 0)
      return Unmet("permission is not granted to the role");
    return Commit(0, bytes);
  }
  size_t removed = ItemBytes(change.role);
  for (const auto& [keys, rights] : role)
    removed += ItemBytes(change.role, keys.first, keys.second);
  for (auto& [name, account] : users_)
    removed += account.roles.erase(change.role) * ItemBytes(name, change.role);
  roles_.erase(found);
  return Commit(0, removed);
}

std::vector<AuthChange> AuthTable::AsChanges() const {
  std::vector<AuthChange> changes;
  for (const auto& [name, role] : roles_) {
    changes.push_back({.kind = AuthKind::kAddRole, .role = name});
    for (const auto& [keys, rights] : role) {
      changes.push_back({.kind = AuthKind::kGrantPermission,
                         .role = name,
                         .key = keys.first,
                         .end = keys.second,
                         .rights = rights});
    }
  }
  for (const auto& [name, account] : users_) {
    changes.push_back({.kind = AuthKind::kAddUser,
                       .user = name,
                       .password = account.password,
                       .no_password = account.no_password});
    for (const std::string& role : account.roles)
      changes.push_back(
          {.kind = AuthKind::kGrantRole, .user = name, .role = role});
  }
  if (is_enabled_) changes.push_back({.kind = AuthKind::kEnable});
  return changes;
}

bool AuthTable::Restore(uint64_t revision, const AuthChange& change) {
  const bool fits = Apply(change).ok();
  revision_ = revision;
  return fits;
}

void AuthTable::Clear() {
  if (empty()) return;
  const uint64_t next = revision_ + 1;
  *this = AuthTable();
  revision_ = next;
}

std::shared_ptr<const User> AuthTable::Find(const std::string& name) const {
  if (const auto known = found_.find(name); known != found_.end())
    return known->second;
  const auto account = users_.find(name);
  if (account == users_.end()) return nullptr;
  User user{.name = name,
            .password = account->second.password,
            .rights = kAllRights,
            .is_replicated = true};
  if (!account->second.roles.contains(kRoot)) {
    std::vector<std::pair<std::string, std::string>> readable;
    std::vector<std::pair<std::string, std::string>> writable;
    user.rights = 0;
    for (const std::string& role : account->second.roles) {
      for (const auto& [keys, rights] : roles_.at(role)) {
        user.rights |= rights;
        if ((rights & kRightToRead) != 0) readable.push_back(keys);
        if ((rights & kRightToWrite) != 0) writable.push_back(keys);
      }
    }
    user.ranges = {KeyRanges(std::move(readable)),
                   KeyRanges(std::move(writable))};
  }
  return found_[name] = std::make_shared<const User>(std::move(user));
}

}  // namespace distdb
