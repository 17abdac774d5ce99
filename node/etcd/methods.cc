#include "node/etcd/methods.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "node/etcd/election.pb.h"
#include "node/etcd/lock.pb.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

using MethodTable = absl::flat_hash_map<std::string, EtcdMethod>;

struct MethodRow {
  absl::string_view name;
  CommandNeeds needs = {};
};
// The service checks each request of the call.
constexpr CommandNeeds kOfService = kOfLoadedNode;

MethodTable MakeMethodTable() {
  const std::map<absl::string_view, MethodRow> rows = {
      {"Range", {"kv/range", kOfService}},
      {"RangeStream", {"kv/range", kOfService}},
      {"Put", {"kv/put", kOfService}},
      {"DeleteRange", {"kv/deleterange", kOfService}},
      {"Txn", {"kv/txn", kOfService}},
      {"Compact", {"kv/compaction", kOfService}},
      {"LeaseGrant", {"lease/grant", kOfService}},
      {"LeaseRevoke", {"lease/revoke", kOfService}},
      {"LeaseKeepAlive", {"lease/keepalive", kOfService}},
      {"LeaseTimeToLive", {"lease/timetolive", kOfService}},
      {"LeaseLeases", {"lease/leases", kOfService}},
      {"Alarm", {"maintenance/alarm", kOfLoadedNode}},
      {"Status", {"maintenance/status", kOfLoadedNode}},
      {"Defragment", {"maintenance/defragment", kOfLoadedNode}},
      {"HashKV", {"maintenance/hash", kOfService}},
      {"MemberList", {"cluster/member/list", kOfLoadedNode}},
      {"MemberAdd", {"cluster/member/add", kOfLoadedNode}},
      {"MemberRemove", {"cluster/member/remove", kOfReconfiguration}},
      {"MemberPromote", {"cluster/member/promote", kOfLoadedNode}},
      {"MoveLeader", {"maintenance/transfer-leadership", kOfReconfiguration}},
      {"Watch", {"watch", kOfService}},
      {"Snapshot", {"maintenance/snapshot", kOfBackup}},
      {"Authenticate", {"auth/authenticate", kOfLoadedNode}},
      {"AuthEnable", {"auth/enable", kOfService}},
      {"AuthDisable", {"auth/disable", kOfService}},
      {"AuthStatus", {"auth/status", kOfService}},
      {"UserAdd", {"auth/user/add", kOfService}},
      {"UserGet", {"auth/user/get", kOfService}},
      {"UserList", {"auth/user/list", kOfService}},
      {"UserDelete", {"auth/user/delete", kOfService}},
      {"UserChangePassword", {"auth/user/changepw", kOfService}},
      {"UserGrantRole", {"auth/user/grant", kOfService}},
      {"UserRevokeRole", {"auth/user/revoke", kOfService}},
      {"RoleAdd", {"auth/role/add", kOfService}},
      {"RoleGet", {"auth/role/get", kOfService}},
      {"RoleList", {"auth/role/list", kOfService}},
      {"RoleDelete", {"auth/role/delete", kOfService}},
      {"RoleGrantPermission", {"auth/role/grant", kOfService}},
      {"RoleRevokePermission", {"auth/role/revoke", kOfService}},
      {"Lock", {"lock/lock", kOfService}},
      {"Unlock", {"lock/unlock", kOfService}},
      {"Campaign", {"election/campaign", kOfService}},
      {"Proclaim", {"election/proclaim", kOfService}},
      {"Leader", {"election/leader", kOfService}},
      {"Observe", {"election/observe", kOfService}},
      {"Resign", {"election/resign", kOfService}},
  };
  auto& factory = *google::protobuf::MessageFactory::generated_factory();
  MethodTable table;
  for (const auto* file : EtcdFiles()) {
    for (int i = 0; i < file->service_count(); ++i) {
      for (int j = 0; j < file->service(i)->method_count(); ++j) {
        const auto* rpc = file->service(i)->method(j);
        const MethodRow& row = rows.at(rpc->name());
        const EtcdMethod method{
            rpc, row.name, factory.GetPrototype(rpc->input_type()),
            factory.GetPrototype(rpc->output_type()), row.needs};
        // As in etcd, JSON has no RangeStream.
        if (rpc->name() != "RangeStream") table[method.name] = method;
        table[absl::StrCat("/", rpc->service()->full_name(), "/",
                           rpc->name())] = method;
      }
    }
  }
  return table;
}

}  // namespace

std::vector<const google::protobuf::FileDescriptor*> EtcdFiles() {
  return {etcdserverpb::RangeRequest::descriptor()->file(),
          v3lockpb::LockRequest::descriptor()->file(),
          v3electionpb::LeaderKey::descriptor()->file()};
}

absl::StatusOr<const EtcdMethod*> FindEtcdMethod(absl::string_view name) {
  static const MethodTable& table = *new MethodTable(MakeMethodTable());
  // Aliases of etcd's gateway.
  if (name == "maintenance/hashkv") name = "maintenance/hash";
  if (absl::StartsWith(name, "kv/lease/"))
    name = absl::StripPrefix(name, "kv/");
  const auto found = table.find(name);
  if (found != table.end()) return &found->second;
  constexpr std::pair<absl::string_view, absl::string_view> kRemedies[] = {
      {"maintenance/",
       "not implemented; use `distdb status` and `distdb backup` for "
       "maintenance"},
      {"cluster/",
       "not implemented; in modes raft and ordered, use `distdb members`"}};
  for (const auto& [prefix, remedy] : kRemedies) {
    if (absl::StartsWithIgnoreCase(absl::StripPrefix(name, "/etcdserverpb."),
                                   prefix))
      return absl::UnimplementedError(absl::StrCat(name, ": ", remedy));
  }
  if (absl::StartsWith(name, "/"))
    return absl::UnimplementedError(absl::StrCat("unknown method ", name));
  return absl::NotFoundError(
      "unknown path; the API has /v3/kv/…, /v3/watch, /v3/lease/…, /v3/lock/…, "
      "/v3/election/…, /v3/maintenance/…, /v3/cluster/… and /v3/auth/…, with "
      "etcd's methods");
}

}  // namespace distdb
