#include "node/members/cluster_directory.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/membership/roster.h"
#include "net/socket.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/config/manifests.h"
#include "node/config/roster.h"
#include "node/members/added_node.h"
#include "node/members/members_file.h"

namespace distdb {
namespace {

// By the node whose file it is.
using ConfigsByNode = std::map<NodeId, NodeConfig>;

ConfigsByNode ConfigsIn(const std::string& dir, uint64_t cluster_id) {
  ConfigsByNode configs;
  for (uint32_t id = 1; id <= kNodesMax; ++id) {
    absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
    if (config.ok() && config->cluster_id() == cluster_id &&
        config->node_id() == id)
      configs[NodeId(id - 1)] = *std::move(config);
  }
  return configs;
}

// It holds the machine's key, and so does not apply to a later machine with that number.
std::string LeavingPath(const std::string& dir, uint32_t id) {
  return absl::StrCat(dir, "/node-", id, ".leaving");
}

bool IsLeaving(const std::string& dir, const NodeConfig& config) {
  std::string key;
  std::getline(std::ifstream(LeavingPath(dir, config.node_id())), key);
  return !key.empty() &&
         key == FindMember(config, config.node_id()).public_key();
}

// Each node as its own file has it.
membership::Roster OwnersOf(const ConfigsByNode& configs) {
  membership::Roster owners;
  for (const auto& [owner, config] : configs)
    owners[owner] = RosterOf(config).at(owner);
  return owners;
}

enum class Role : uint8_t { kVoter, kObserver, kUnknown };

// An added node's own file does not say whether it votes; those of later nodes do.
Role RoleByFiles(const ConfigsByNode& configs, NodeId node,
                 const std::string& key) {
  Role role = Role::kUnknown;
  for (const auto& [owner, config] : configs) {
    const Member* const member = FindMemberOrNull(config, node.value() + 1);
    if (member == nullptr || member->public_key() != key) continue;
    if (!member->joins()) return Role::kVoter;
    if (owner != node || !config.application().empty()) role = Role::kObserver;
  }
  return role;
}

membership::KnownMembers MembersOfFiles(const ConfigsByNode& configs) {
  membership::KnownMembers known;
  for (const auto& [owner, config] : configs) {
    for (const auto& [node, entry] : RosterOf(config)) {
      // The others' files may name a machine that has been replaced since.
      if (node == owner || !known.roster.contains(node))
        known.roster[node] = entry;
    }
  }
  const auto role = [&](NodeId node) {
    return RoleByFiles(configs, node, known.roster.at(node).machine.key);
  };
  const auto address = [&](NodeId node) {
    return membership::LocationOf(known.roster.at(node).machine).client_address;
  };
  for (auto& [number, entry] : known.roster) {
    const NodeId node = number;
    // The files still name removed voters. Whoever has the address of one now answers only once,
    // and only if it is a voter itself.
    const NodeSet rivals = NodesOf(known.roster).Where([&](NodeId other) {
      return !address(node).empty() && address(other) == address(node) &&
             (other < node || role(other) != Role::kVoter);
    });
    entry.joins = role(node) != Role::kVoter || !rivals.empty();
    if (entry.joins && role(node) != Role::kObserver) ++known.unproven_voters;
  }
  return known;
}

}  // namespace

std::string ConfirmedMembersIn(const std::string& dir) {
  return absl::StrCat(dir, "/", kConfirmedMembers);
}

absl::StatusOr<SavedRoster> ReadConfirmedMembers(const std::string& dir,
                                                 uint64_t cluster_id) {
  absl::StatusOr<SavedRoster> record =
      ReadRoster(ConfirmedMembersIn(dir), cluster_id);
  if (!record.ok()) return record;
  record->roster =
      Relocate(std::move(record->roster), OwnersOf(ConfigsIn(dir, cluster_id)));
  return record;
}

membership::Listing RelocateListing(const std::string& dir,
                                    membership::Listing listing) {
  // Until the first reconfiguration, nodes list the addresses of their configuration files.
  if (dir.empty() || listing.number == 0) return listing;
  const absl::StatusOr<NodeConfig> any = AnyConfigIn(dir);
  if (!any.ok()) return listing;
  const SavedRoster record =
      ReadRoster(ConfirmedMembersIn(dir), any->cluster_id())
          .value_or(SavedRoster());
  const membership::Roster owners = OwnersOf(ConfigsIn(dir, any->cluster_id()));
  for (auto& [id, member] : listing.members) {
    membership::Location& at = member.location;
    at = Relocate(at, NodeId(id - 1), member.key, record.roster);
    at = Relocate(at, NodeId(id - 1), member.key, owners);
    member.host = ParseEndpoint(at.peer_address).value_or(Endpoint()).host;
  }
  return listing;
}

absl::StatusOr<membership::KnownMembers> KnownMembersIn(const std::string& dir,
                                                        uint64_t cluster_id) {
  const absl::StatusOr<SavedRoster> record =
      ReadConfirmedMembers(dir, cluster_id);
  if (!record.ok()) return record.status();
  const ConfigsByNode configs = ConfigsIn(dir, cluster_id);
  membership::KnownMembers known =
      record->roster.empty()
          ? MembersOfFiles(configs)
          : membership::KnownMembers{record->number, record->roster};
  if (!record->roster.empty() && IsCopyOfNodesFile(ConfirmedMembersIn(dir)))
    known.unproven_voters = 1;
  // A voter that may have been removed still raises f, but is no witness.
  for (const auto& [node, config] : configs) {
    const auto listed = known.roster.find(node);
    if (listed != known.roster.end() && IsLeaving(dir, config) &&
        !std::exchange(listed->second.joins, true))
      ++known.unproven_voters;
  }
  for (const auto& [node, entry] : record->roster)
    known.machines.push_back(entry.machine);
  for (const auto& [owner, config] : configs) {
    for (const auto& [node, entry] : RosterOf(config))
      known.machines.push_back(entry.machine);
  }
  for (const auto& [id, files] : UnfinishedNodes(dir))
    known.machines.push_back({.key = files.key});
  return known;
}

absl::StatusOr<DirectoryNodes> NodesIn(const std::string& dir) {
  const absl::StatusOr<NodeConfig> any = AnyConfigIn(dir);
  if (!any.ok()) return any.status();
  const absl::StatusOr<SavedRoster> record =
      ReadRoster(ConfirmedMembersIn(dir), any->cluster_id());
  if (!record.ok()) return record.status();
  // Until then the cluster is still adding the endpoints of `init`, and removes nobody.
  const bool is_complete =
      !record->roster.empty() &&
      std::cmp_greater_equal(record->number, any->first_configurations_size());
  DirectoryNodes nodes;
  for (auto& [node, config] : ConfigsIn(dir, any->cluster_id())) {
    const uint32_t id = node.value() + 1;
    const auto listed = record->roster.find(node);
    const bool is_member =
        !is_complete ||
        (listed != record->roster.end() &&
         listed->second.machine.key == FindMember(config, id).public_key());
    const bool is_leaving = is_member && IsLeaving(dir, config);
    if (is_leaving) nodes.leaving.insert(id);
    (is_member && !is_leaving ? nodes.current : nodes.removed)[id] =
        std::move(config);
  }
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(dir, error)) {
    if (!absl::StrContains(file.path().filename().string(), ".textproto.old"))
      continue;
    absl::StatusOr<NodeConfig> config = LoadNodeConfig(file.path());
    if (config.ok() && config->cluster_id() == any->cluster_id())
      nodes.replaced.push_back(*std::move(config));
  }
  return nodes;
}

bool BeginLeaving(const std::string& dir, uint32_t id) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  if (!config.ok() || IsLeaving(dir, *config)) return false;
  // If the directory cannot be written, the command warns of that as it records the members.
  ReplaceFile(LeavingPath(dir, id), FindMember(*config, id).public_key() + "\n")
      .IgnoreError();
  return true;
}

bool HasBegunLeaving(const std::string& dir, uint32_t id) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  return config.ok() && IsLeaving(dir, *config);
}

void EndLeaving(const std::string& dir, uint32_t id) {
  std::error_code none;
  std::filesystem::remove(LeavingPath(dir, id), none);
}

std::string WhyLeaving(const std::string& dir, uint32_t id) {
  return absl::StrCat("an interrupted command may have removed node ", id,
                      "; repeat it, or delete ", LeavingPath(dir, id),
                      " if that machine is to stay a member");
}

Members FoundersIn(const std::string& dir, uint64_t cluster_id) {
  ConfigsByNode configs = ConfigsIn(dir, cluster_id);
  std::erase_if(configs, [](const auto& each) {
    return RosterOf(each.second).at(each.first).joins;
  });
  Members founders;
  for (const auto& [node, entry] : MembersOfFiles(configs).roster) {
    founders.voters.Insert(node);
    founders.machines[node] = entry.machine;
  }
  return founders;
}

absl::Status RecordListing(const std::string& dir, uint64_t cluster_id,
                           const membership::Listing& listing,
                           const std::optional<epoch::Directive>& last_switch) {
  if (listing.number == 0 || listing.is_joining || listing.members.empty())
    return absl::OkStatus();
  const std::string path = ConfirmedMembersIn(dir);
  const absl::StatusOr<SavedRoster> record = ReadRoster(path, cluster_id);
  if (!record.ok() || listing.number < record->number) return record.status();
  const absl::Status written =
      WriteRoster(path, cluster_id,
                  {listing.number, RelocateListing(dir, listing).OthersThan(0),
                   last_switch});
  return written.ok() ? PutMembersIntoManifests(dir, path) : written;
}

}  // namespace distdb
