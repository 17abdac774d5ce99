#include "node/sim/state.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "node/backup/etcd_format.h"
#include "node/backup/etcd_reader.h"
#include "node/backup/file.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/etcd_wire.h"

namespace distdb::node_sim {
namespace {

namespace pb = etcdserverpb;

// Longer than a run, and than any jump of a clock.
constexpr int64_t kLastingSeconds = 10'000;

std::string PermissionLine(const std::string& role, const std::string& key,
                           const std::string& end, bool reads, bool writes) {
  return absl::CEscape(absl::StrCat("role ", role, reads ? " reads" : "",
                                    writes ? " writes" : "", " [", key, ", ",
                                    end, ")"));
}

absl::Status ReadUsers(EtcdConnection& etcd, std::set<std::string>& lines) {
  pb::AuthUserListResponse users;
  pb::AuthRoleListResponse roles;
  absl::Status status =
      etcd.Call("auth/user/list", pb::AuthUserListRequest(), &users);
  status.Update(etcd.Call("auth/role/list", pb::AuthRoleListRequest(), &roles));
  for (const std::string& name : users.users()) {
    pb::AuthUserGetRequest request;
    request.set_name(name);
    pb::AuthUserGetResponse user;
    status.Update(etcd.Call("auth/user/get", request, &user));
    lines.insert(
        absl::StrCat("user ", name, ":", absl::StrJoin(user.roles(), ",")));
  }
  for (const std::string& name : roles.roles()) {
    if (name == AuthTable::kRoot) continue;
    pb::AuthRoleGetRequest request;
    request.set_role(name);
    pb::AuthRoleGetResponse role;
    status.Update(etcd.Call("auth/role/get", request, &role));
    lines.insert("role " + name);
    for (const pb::Permission& each : role.perm())
      lines.insert(PermissionLine(name, each.key(), each.range_end(),
                                  each.permtype() != pb::Permission::WRITE,
                                  each.permtype() != pb::Permission::READ));
  }
  return status;
}

absl::Status ReadLeases(EtcdConnection& etcd, State& state) {
  const auto all = CallEtcd(etcd, service::ListLeases());
  if (!all.ok()) return all.status();
  for (const int64_t id : std::get<service::LeaseList>(all->is).ids) {
    const auto lease = CallEtcd(etcd, service::TimeToLive{id});
    if (!lease.ok()) return lease.status();
    state.leases[id] = std::get<service::LeaseStatus>(lease->is).granted_ttl;
  }
  return absl::OkStatus();
}

std::string KeyText(const State& state, const std::string& key) {
  if (!state.keys.contains(key)) return "no such key";
  const sim::PlainKey& is = state.keys.at(key);
  return absl::StrCat(
      Quoted(is.value), " create_revision=", is.lineage.create_revision,
      " mod_revision=", is.lineage.mod_revision,
      " version=", is.lineage.version, " lease=", is.lineage.lease,
      " expires_at=", is.expires_at.value_or(-1));
}

absl::StatusOr<std::unique_ptr<BackupSource>> OpenBackup(
    const std::string& path) {
  if (!IsEtcdSnapshot(path)) return BackupReader::Open(path);
  return EtcdSnapshotReader::Open(path, path, [](const std::string&) {});
}

void AddEntry(const BackupEntry& entry, State& state, AuthTable& users) {
  using enum BackupEntry::Kind;
  // A key that expires has its revisions in one put, and its value in the next.
  if (entry.kind == kPut || entry.HasLineage()) {
    sim::PlainKey& key = state.keys[entry.key];
    key = {.value = entry.value,
           .lineage = entry.HasLineage() ? entry.lineage : key.lineage};
  }
  if (entry.kind == kDelete) state.keys.erase(entry.key);
  if (entry.kind == kExpiry)
    state.keys[entry.key].expires_at = entry.expires_at_ms;
  if (entry.kind == kLease)
    state.leases[entry.lineage.lease] = entry.lease_seconds;
  if (entry.kind == kRevision) state.revision = entry.lineage.mod_revision;
  if (entry.kind == kAuth) users.Apply(AuthChangeOf(entry)).IgnoreError();
}

void DropShortLived(State& state) {
  std::erase_if(state.leases,
                [](const auto& each) { return each.second < kLastingSeconds; });
  const int64_t soon = WallMilliseconds() + kLastingSeconds * 1'000;
  std::erase_if(state.keys, [&](const auto& each) {
    const int64_t lease = each.second.lineage.lease;
    return !each.second.IsLive(soon) ||
           (lease != 0 && !state.leases.contains(lease));
  });
}

// In etcd's format a Redis TTL becomes a lease, whose ID the export chooses.
void ReplaceExpiriesByLeases(const State& exported, State& source) {
  for (auto& [key, is] : source.keys) {
    if (!is.expires_at.has_value()) continue;
    const int64_t left = std::min((*is.expires_at - WallMilliseconds()) / 1'000,
                                  etcd_file::kTtlMax);
    const auto found = exported.keys.find(key);
    if (is.lineage.lease == 0 && found != exported.keys.end()) {
      const auto lease = exported.leases.find(found->second.lineage.lease);
      if (lease == exported.leases.end() ||
          std::abs(lease->second - std::max<int64_t>(left, 1)) >
              kLastingSeconds)
        continue;
      is.lineage.lease = lease->first;
      source.leases.insert(*lease);
    }
    is.expires_at.reset();
  }
}

}  // namespace

int64_t WallMilliseconds() {
  return std::chrono::system_clock::now().time_since_epoch() /
         std::chrono::milliseconds(1);
}

std::set<std::string> UserLines(const AuthTable& table) {
  std::set<std::string> lines;
  for (const auto& [name, user] : table.users())
    lines.insert(
        absl::StrCat("user ", name, ":", absl::StrJoin(user.roles, ",")));
  for (const auto& [name, role] : table.roles()) {
    if (name == AuthTable::kRoot) continue;  // It has all permissions anyway.
    lines.insert("role " + name);
    for (const auto& [range, rights] : role)
      lines.insert(PermissionLine(name, range.first, range.second,
                                  (rights & kRightToRead) != 0,
                                  (rights & kRightToWrite) != 0));
  }
  return lines;
}

absl::StatusOr<State> ReadState(const Plan& plan, const Access& access,
                                Transport transport) {
  State state;
  EtcdConnection etcd(access, transport);
  absl::Status status =
      plan.has_log() ? ReadLeases(etcd, state) : absl::OkStatus();
  if (status.ok() && plan.has_replicated_users())
    status = ReadUsers(etcd, state.users);
  if (!status.ok()) return status;
  const std::string zero(1, '\0');
  const auto all = CallEtcd(
      etcd,
      service::Read{{.keys = {zero, zero}}, /*serializable=*/!plan.has_log()});
  if (!all.ok()) return all.status();
  if (plan.has_log()) state.revision = all->revision;
  std::vector<RedisConnection::Words> requests;
  for (const etcd::KeyValue& kv : std::get<etcd::RangeAnswer>(all->is).kvs) {
    state.keys[kv.key] = {.value = kv.value,
                          .lineage = plan.has_log() ? kv.lineage : Lineage()};
    requests.push_back({"PEXPIRETIME", kv.key});
  }
  const std::vector<RespValue> times =
      RedisConnection(access).CallAll(requests);
  for (size_t i = 0; i < times.size(); ++i) {
    if (!StatusOf(times[i]).ok()) return StatusOf(times[i]);
    if (times[i].integer != -1)
      state.keys[requests[i][1]].expires_at = times[i].integer;
  }
  return state;
}

int64_t ExpiryTolerance(const Plan& plan) {
  return plan.Has(Act::kClockJump) ? kLastingSeconds * 1'000 : 0;
}

std::string FindDifference(const State& got, const State& expected,
                           int64_t tolerance_ms) {
  const auto contrast = [&](const std::string& what, const auto& text) {
    return absl::StrCat("\n  ", what, ": ", text(got),
                        "\n  expected: ", text(expected));
  };
  const auto [a, b] = std::ranges::mismatch(
      got.keys, expected.keys, [&](const auto& one, const auto& other) {
        return one.first == other.first &&
               one.second.value == other.second.value &&
               one.second.lineage == other.second.lineage &&
               std::abs(one.second.expires_at.value_or(0) -
                        other.second.expires_at.value_or(0)) <= tolerance_ms;
      });
  if (a != got.keys.end() || b != expected.keys.end()) {
    const bool is_first = b == expected.keys.end() ||
                          (a != got.keys.end() && a->first < b->first);
    const std::string& key = (is_first ? a : b)->first;
    return contrast("key " + Quoted(key),
                    [&](const State& each) { return KeyText(each, key); });
  }
  if (got.leases != expected.leases) {
    return contrast("leases (ID=TTL)", [](const State& each) {
      return absl::StrJoin(each.leases, " ", absl::PairFormatter("="));
    });
  }
  if (got.users != expected.users) {
    return contrast("users", [](const State& each) {
      return absl::StrJoin(each.users, "; ");
    });
  }
  if (got.revision == expected.revision) return "";
  return contrast("revision", [](const State& each) { return each.revision; });
}

absl::StatusOr<Backup> Backup::Read(const std::string& path) {
  const auto source = OpenBackup(path);
  if (!source.ok()) return source.status();
  Backup backup;
  backup.is_of_etcd_ = IsEtcdSnapshot(path);
  AuthTable users;
  for (;;) {
    auto page = (*source)->Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) break;
    for (BackupEntry& entry : **page) {
      if (absl::Status loaded = (*source)->Load(entry); !loaded.ok())
        return loaded;
      AddEntry(entry, backup.state_, users);
    }
  }
  backup.state_.users = UserLines(users);
  return backup;
}

std::string Backup::CompareWithSource(const Plan& plan, State source) const {
  State own = state_;
  if (is_of_etcd_) ReplaceExpiriesByLeases(own, source);
  // An export invents revisions for a cluster that has none.
  const bool invents = is_of_etcd_ && source.revision == 0;
  if (invents) source.revision = own.revision;
  for (auto& [key, is] : source.keys) {
    if (!is_of_etcd_) is.lineage.mod_revision = 0;
    if (invents)
      is.lineage = {.create_revision = 2,
                    .mod_revision = 2,
                    .version = 1,
                    .lease = is.lineage.lease};
  }
  // A key that expires during the backup may be in it or not.
  DropShortLived(own);
  DropShortLived(source);
  return FindDifference(own, source, ExpiryTolerance(plan));
}

std::string Backup::CompareWithRestored(const Plan& plan,
                                        State restored) const {
  constexpr Revision kRevisionGap = 1'000'000'000;
  State expected = state_;
  DropShortLived(expected);
  DropShortLived(restored);
  expected.revision =
      std::max(restored.revision, state_.revision + kRevisionGap);
  for (auto& [key, is] : expected.keys) {
    if (is_of_etcd_ || !restored.keys.contains(key)) continue;
    is.lineage.mod_revision =
        std::max(restored.keys.at(key).lineage.mod_revision,
                 state_.revision + kRevisionGap);
  }
  return FindDifference(restored, expected, ExpiryTolerance(plan));
}

}  // namespace distdb::node_sim
