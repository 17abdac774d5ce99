#include "node/command/restore_users.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "node/command/database_client.h"

namespace distdb {
namespace {

std::string EncodedFields(const auto& value) {
  std::string bytes;
  FieldWriter{&bytes}(value);
  return bytes;
}

// Empty if it can have them.
std::string WhyNoReplicatedUsers(const RestoreTarget& target) {
  const absl::string_view status = target.status;
  if (!HasOrderedLog(status))
    return absl::StrCat("mode ", ValueInStatus(status, "mode"));
  if (HasGrants(status)) return "a cluster with grants";
  // A merge would bring back revoked passwords, or give access to users that anybody has added.
  const absl::string_view count = ValueInStatus(status, "replicated_users");
  const bool has_users = !count.empty() && count != "0";
  return target.has_keys && has_users && !target.may_activate_users
             ? "a cluster with keys and users of its own, without "
               "--activate_users,"
             : "";
}

}  // namespace

bool HasOrderedLog(absl::string_view status) {
  const absl::string_view mode = ValueInStatus(status, "mode");
  return mode == "raft" || mode == "ordered";
}

bool HasGrants(absl::string_view status) {
  return absl::StrContains(status, "\ngrant_");
}

absl::Status AdmitUsers(const RestoreTarget& target, AuthTable& users,
                        const ReportLine& report) {
  if (users.empty()) return absl::OkStatus();
  std::vector<std::string> names;
  for (const auto& [name, account] : users.users())
    names.push_back(QuotedName(name));
  const std::string why = WhyNoReplicatedUsers(target);
  if (why.empty()) {
    std::vector<std::string> without_password;
    for (const auto& [name, account] : users.users()) {
      if (account.no_password) without_password.push_back(QuotedName(name));
    }
    ReportNames(report,
                "these users have no password, and can sign in only if the "
                "nodes trust the CA of their client certificates",
                without_password);
    if (!users.is_enabled() && !target.is_open && !names.empty()) {
      ReportNames(report,
                  "authentication was disabled in the source, but this cluster "
                  "requires it, so the restore gives these users access",
                  names);
      if (!target.may_activate_users) {
        return absl::InvalidArgumentError(
            "any client of an open source may have added these users; if you "
            "know them all, pass --activate_users");
      }
    }
    return absl::OkStatus();
  }
  const bool opens = users.is_enabled() && target.is_open;
  if (opens && !target.may_be_open) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the source required authentication, but ", why,
        " cannot import its users, so the data would be open to every client; "
        "add users to the configuration (`distdb user`), or pass "
        "--allow_unauthenticated"));
  }
  report(absl::StrCat("users and roles are not restored, since ", why,
                      " cannot import them"));
  ReportNames(report, "skipped users", names);
  if (opens)
    report(
        "WARNING: the restored data is open to every client that can connect");
  if (users.is_enabled() && !opens) {
    report(absl::StrCat(
        "Warning: ", target.closed_nodes,
        " of the nodes that serve clients were seen to demand authentication; "
        "any other one without users in its file serves this data to "
        "everybody"));
  }
  users = AuthTable();
  return absl::OkStatus();
}

std::string NoUserChanges() { return EncodedFields(std::vector<AuthChange>()); }

UserRequests PlanUserRequests(const AuthTable& users,
                              absl::string_view own_user) {
  constexpr size_t kRequestBytes = size_t{256} * 1024;
  UserRequests requests;
  if (users.empty()) return requests;
  std::vector<AuthChange> chunk;
  std::vector<AuthChange> last;
  size_t bytes = 0;
  for (AuthChange& change : users.AsChanges()) {
    if (change.kind == AuthChange::Kind::kEnable ||
        (!own_user.empty() && change.user == own_user)) {
      last.push_back(std::move(change));
      continue;
    }
    if (bytes >= kRequestBytes) {
      requests.first.push_back(EncodedFields(chunk));
      chunk.clear();
      bytes = 0;
    }
    bytes += EncodedFields(change).size();
    chunk.push_back(std::move(change));
  }
  chunk.insert(chunk.end(), last.begin(), last.end());
  requests.last = EncodedFields(chunk);
  return requests;
}

}  // namespace distdb
