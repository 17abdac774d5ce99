#include "node/backup/etcd_auth.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/store/user.h"
#include "node/api/bcrypt.h"
#include "node/backup/etcd_format.h"
#include "node/backup/etcd_records.pb.h"

namespace distdb {
namespace {

using EtcdPermission = etcd_file::Role::Permission;

// 0 for an unknown type, which no table takes.
uint8_t RightsOfPermission(const EtcdPermission& permission) {
  switch (permission.type()) {
    case EtcdPermission::READ:
      return kRightToRead;
    case EtcdPermission::WRITE:
      return kRightToWrite;
    case EtcdPermission::READ_WRITE:
      return kRightToRead | kRightToWrite;
    default:
      return 0;
  }
}

EtcdPermission::Type PermissionType(uint8_t rights) {
  if (rights == kRightToRead) return EtcdPermission::READ;
  return rights == kRightToWrite ? EtcdPermission::WRITE
                                 : EtcdPermission::READ_WRITE;
}

class EtcdAuthParser {
 public:
  absl::Status AddRole(const BoltReader::Item& item) {
    etcd_file::Role role;
    if (!etcd_file::Parse(item.value, role) || role.name() != item.key)
      return etcd_file::BadRecord("role", item.offset);
    const std::string named = "role " + QuotedName(role.name());
    if (!Apply({.kind = AuthChange::Kind::kAddRole, .role = role.name()},
               named))
      return absl::OkStatus();
    AuthTable::Role
        merged;  // A range that occurs twice has the rights of both.
    for (const EtcdPermission& each : role.permissions())
      merged[{each.key(), each.range_end()}] |= RightsOfPermission(each);
    for (const auto& [range, rights] : merged) {
      Apply({.kind = AuthChange::Kind::kGrantPermission,
             .role = role.name(),
             .key = range.first,
             .end = range.second,
             .rights = rights},
            absl::StrCat("the permission of ", named, " from ",
                         QuotedName(range.first), " to ",
                         QuotedName(range.second)));
    }
    return CheckSize();
  }

  absl::Status AddUser(const BoltReader::Item& item) {
    etcd_file::User user;
    if (!etcd_file::Parse(item.value, user) || user.name() != item.key)
      return etcd_file::BadRecord("user", item.offset);
    const std::string named = "user " + QuotedName(user.name());
    const bool has_hash = IsBcryptHash(user.password());
    if (!Apply({.kind = AuthChange::Kind::kAddUser,
                .user = user.name(),
                .password = user.password(),
                .no_password = user.options().no_password()},
               named))
      return absl::OkStatus();
    if (!has_hash && !user.options().no_password())
      locked_out_.push_back(QuotedName(user.name()));
    for (const std::string& role : user.roles()) {
      Apply({.kind = AuthChange::Kind::kGrantRole,
             .user = user.name(),
             .role = role},
            absl::StrCat("the missing role ", QuotedName(role), " of ", named));
    }
    return CheckSize();
  }

  absl::Status AddSetting(const BoltReader::Item& item) {
    if (item.key != etcd_file::kAuthEnabled) return absl::OkStatus();
    if (item.value.size() != 1 || static_cast<uint8_t>(item.value[0]) > 1)
      return etcd_file::BadRecord("authentication switch", item.offset);
    if (item.value[0] == 0 ||
        table_.Apply({.kind = AuthChange::Kind::kEnable}).ok())
      return absl::OkStatus();
    return absl::DataLossError(
        "authentication is enabled, but there is no user root with the role "
        "root");
  }

  AuthTable Finish(const ReportLine& report) {
    ReportNames(report, "skipped as invalid", skipped_);
    ReportNames(report,
                "these users need a new password, as they have no bcrypt hash "
                "of cost 16 or less",
                locked_out_);
    return std::move(table_);
  }

 private:
  bool Apply(const AuthChange& change, const std::string& what) {
    const bool is_valid = table_.Apply(change).ok();
    if (!is_valid) skipped_.push_back(what);
    return is_valid;
  }

  // Below this margin, no change was refused for lack of room.
  absl::Status CheckSize() const {
    if (table_.bytes() + 3 * kKeyBytesMax <= AuthTable::kBytesMax)
      return absl::OkStatus();
    return absl::InvalidArgumentError(
        "its users and roles reach distdb's limit of 16 MiB; delete some in "
        "etcd, and take "
        "another snapshot");
  }

  AuthTable table_;
  std::vector<std::string> skipped_;
  std::vector<std::string> locked_out_;
};

}  // namespace

absl::StatusOr<AuthTable> ReadEtcdAuth(BoltReader& file,
                                       const ReportLine& report) {
  using Item = BoltReader::Item;
  EtcdAuthParser parser;
  absl::Status status =
      file.ForEach(etcd_file::kRolesBucket,
                   [&](const Item& item) { return parser.AddRole(item); });
  if (!status.ok()) return status;
  status = file.ForEach(etcd_file::kUsersBucket,
                        [&](const Item& item) { return parser.AddUser(item); });
  if (!status.ok()) return status;
  status = file.ForEach(etcd_file::kAuthBucket, [&](const Item& item) {
    return parser.AddSetting(item);
  });
  if (!status.ok()) return status;
  return parser.Finish(report);
}

std::map<std::string, BoltItems> EtcdAuthBuckets(const AuthTable& table) {
  // etcd finds roles and permissions by binary search. The table has them sorted.
  std::map<std::string, std::string> users;
  for (const auto& [name, account] : table.users()) {
    etcd_file::User user;
    user.set_name(name);
    user.set_password(account.password);
    user.mutable_options()->set_no_password(account.no_password);
    for (const std::string& role : account.roles) user.add_roles(role);
    users[name] = user.SerializeAsString();
  }
  std::map<std::string, std::string> roles;
  for (const auto& [name, permissions] : table.roles()) {
    etcd_file::Role role;
    role.set_name(name);
    for (const auto& [range, rights] : permissions) {
      EtcdPermission& permission = *role.add_permissions();
      permission.set_type(PermissionType(rights));
      permission.set_key(range.first);
      permission.set_range_end(range.second);
    }
    roles[name] = role.SerializeAsString();
  }
  const std::map<std::string, std::string> settings{
      {etcd_file::kAuthEnabled,
       std::string(1, table.is_enabled() ? '\1' : '\0')},
      {etcd_file::kAuthRevision, etcd_file::BigEndian(table.revision())}};
  return {{etcd_file::kAuthBucket, BoltItems::Of(settings)},
          {etcd_file::kUsersBucket, BoltItems::Of(users)},
          {etcd_file::kRolesBucket, BoltItems::Of(roles)}};
}

}  // namespace distdb
