#include "node/members/cluster_directory.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/membership/roster.h"
#include "core/node_set.h"
#include "core/types.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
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

// An added node's own file does not say whether it votes; those of later nodes do.
bool IsVoterByFiles(const ConfigsByNode& configs, NodeId node,
                    const std::string& key) {
  return absl::c_any_of(configs, [&](const auto& each) {
    const Member* const member =
        FindMemberOrNull(each.second, node.value() + 1);
    return member != nullptr && member->public_key() == key && !member->joins();
  });
}

// Then one of the two has been removed, and the other must not answer in its name.
bool SharesItsAddress(const membership::Roster& roster, NodeId node) {
  const auto address = [&](NodeId of) {
    return membership::LocationOf(roster.at(of).machine).client_address;
  };
  return !address(node).empty() &&
         absl::c_any_of(roster, [&](const auto& other) {
           return other.first != node && address(other.first) == address(node);
         });
}

membership::Roster RosterOfFiles(const ConfigsByNode& configs) {
  membership::Roster roster;
  for (const auto& [owner, config] : configs) {
    for (const auto& [node, entry] : RosterOf(config)) {
      // The others' files may name a machine that has been replaced since.
      if (node == owner || !roster.contains(node)) roster[node] = entry;
    }
  }
  for (auto& [node, entry] : roster) {
    entry.joins = !IsVoterByFiles(configs, node, entry.machine.key) ||
                  SharesItsAddress(roster, node);
  }
  return roster;
}

}  // namespace

std::string ConfirmedMembersIn(const std::string& dir) {
  return absl::StrCat(dir, "/", kConfirmedMembers);
}

absl::StatusOr<membership::KnownMembers> KnownMembersIn(const std::string& dir,
                                                        uint64_t cluster_id) {
  const absl::StatusOr<SavedRoster> record =
      ReadRoster(ConfirmedMembersIn(dir), cluster_id);
  if (!record.ok()) return record.status();
  const ConfigsByNode configs = ConfigsIn(dir, cluster_id);
  membership::KnownMembers known{.number = record->number,
                                 .roster = record->roster.empty()
                                               ? RosterOfFiles(configs)
                                               : record->roster};
  known.may_have_another_voter =
      record->roster.empty() && absl::c_any_of(configs, [&](const auto& each) {
        return each.second.application().empty() &&
               known.roster.at(each.first).joins;
      });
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

absl::Status RecordListing(const std::string& dir, uint64_t cluster_id,
                           const membership::Listing& listing) {
  if (listing.number == 0 || listing.is_joining || listing.members.empty())
    return absl::OkStatus();
  const std::string path = ConfirmedMembersIn(dir);
  const absl::StatusOr<SavedRoster> record = ReadRoster(path, cluster_id);
  if (!record.ok() || listing.number < record->number) return record.status();
  return WriteRoster(path, cluster_id, {listing.number, listing.OthersThan(0)});
}

}  // namespace distdb
