#include "node/salvage/stopped_node.h"

#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "net/codec/sha256.h"
#include "net/tls/key_signer.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/roster.h"
#include "node/members/epoch_files.h"
#include "node/members/members_file.h"
#include "node/salvage/log_plan.h"
#include "node/salvage/replay.h"
#include "node/salvage/stream_plan.h"
#include "node/salvage/written_keys.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

absl::StatusOr<NodeConfig> LoadConfigOf(const LogIdentity& identity,
                                        const std::string& path) {
  absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  if (!config.ok() || LogClusterId(*config) == identity.cluster) return config;
  return absl::InvalidArgumentError(absl::StrCat(
      path,
      ": the log was written with another cluster_id, value_bytes_max or "
      "first_entry_format; pass the configuration file of its node"));
}

// Prefers the node's own file, since members that were added later list other founders.
absl::StatusOr<NodeConfig> FindConfigOf(const LogIdentity& identity,
                                        const std::string& data_dir) {
  absl::StatusOr<NodeConfig> found = absl::NotFoundError(
      absl::StrCat("found no configuration file for ", data_dir,
                   " in it, beside it or in /etc/distdb; pass that of node ",
                   identity.node.value() + 1,
                   ", or else of another member, as --config=FILE"));
  for (const std::string& folder :
       {data_dir, data_dir + "/..", std::string("/etc/distdb")}) {
    std::error_code error;
    for (std::filesystem::directory_iterator it(folder, error), end;
         !error && it != end; it.increment(error)) {
      if (it->path().extension() != ".textproto") continue;
      absl::StatusOr<NodeConfig> config = LoadConfigOf(identity, it->path());
      if (!config.ok()) continue;
      if (config->node_id() == identity.node.value() + 1) return config;
      found = std::move(config);
    }
  }
  return found;
}

// `serve --mode` overrides the file.
ReplicationMode ModeOfLog(const StoppedLog& log, ReplicationMode configured) {
  for (const Record& record : log.records()) {
    if (record.kind == RecordKind::kEntry) return RAFT;
    if (record.kind == RecordKind::kHeld) return ORDERED;
    if (record.kind == RecordKind::kApplied) return BROADCAST;
    if (CarriesDigest(record.kind)) return BRACHA;
  }
  return configured;
}

// Sets the replica up as a start does.
absl::StatusOr<ReplayPlan> PlanByRecovery(NodeConfig config, StoppedLog& log,
                                          Findings& findings) {
  absl::StatusOr<SavedRoster> first = SavedRoster();
  if (MayMembersChange(config))
    first = SettleFirstRoster(config, "", /*has_log=*/true);
  if (!first.ok()) return first.status();
  if (!first->roster.empty()) {
    const std::vector<Member> members = MembersIn(first->roster);
    config.mutable_members()->Assign(members.begin(), members.end());
  }
  // Recovery only verifies signatures, so any private key will do.
  const absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
  if (!key.ok()) return key.status();
  std::optional<PublicKey> admin;
  if (config.has_admin_key()) admin = *ParsePublicKey(config.admin_key());
  const KeySigner signer(
      *key, HasKeys(config) ? Pins(config) : std::vector<PublicKey>(), admin);
  const Sha256Digester digester;
  Config core = CoreConfig(config, &digester);
  core.signer = &signer;
  core.joins_from = first->number;
  if (absl::Status valid = ValidateConfig(core); !valid.ok()) return valid;
  return PlanIntactLog(core, log, findings);
}

ReplayPlan PlanReplay(const Config& core, StoppedNode& node) {
  StoppedLog& log = *node.log;
  if (core.mode != Mode::kRaft && core.mode != Mode::kOrdered)
    return PlanStreams(core.mode, log, node.findings);
  if (log.gaps().empty()) {
    absl::StatusOr<ReplayPlan> plan =
        PlanByRecovery(node.config, log, node.findings);
    if (plan.ok()) return *std::move(plan);
    node.findings.damaged.push_back(absl::StrCat("the node would not start (",
                                                 plan.status().message(), ")"));
  }
  return PlanDamagedLog(core, log, node.findings);
}

// The configuration file lists only the first members.
bool HasPeers(const NodeConfig& config) {
  const absl::StatusOr<epoch::DurableState> epochs =
      ReadEpochState(config.data_dir(), config.cluster_id());
  if (!epochs.ok() || epochs->next.has_value()) return true;
  if (epochs->entered.has_value())
    return epochs->entered->transition->next.voters.size() > 1;
  const absl::StatusOr<SavedRoster> last =
      ReadRoster(InDataDir(config, kLastMembers), config.cluster_id());
  if (!last.ok()) return true;
  if (!last->roster.empty()) return last->roster.size() > 1;
  return config.members_size() > 1;
}

absl::StatusOr<StoppedNode> ReadNode(const std::string& data_dir,
                                     const std::string& config_path,
                                     bool reads_retired) {
  auto directory = LockDirectoryForReading(data_dir);
  if (!directory.ok()) return directory.status();
  auto opened = StoppedLog::Open(*std::move(directory), reads_retired);
  if (!opened.ok()) return opened.status();
  StoppedLog& log = **opened;
  absl::StatusOr<NodeConfig> config =
      config_path.empty() ? FindConfigOf(log.identity(), data_dir)
                          : LoadConfigOf(log.identity(), config_path);
  if (!config.ok()) return config.status();
  config->set_data_dir(data_dir);
  config->set_mode(ModeOfLog(log, config->mode()));

  StoppedNode node{.config = *std::move(config),
                   .log = *std::move(opened),
                   .store = Store(),
                   .findings = {.damaged = log.damage()}};
  node.has_peers = HasPeers(node.config);
  const Sha256Digester digester;
  const Config core = CoreConfig(node.config, &digester);
  node.store = ReplayStore(core, PlanReplay(core, node), log, node.findings);
  if (!log.status().ok()) return log.status();
  if (!node.findings.missing.empty()) {
    for (const StoppedLog::Gap& gap : log.gaps()) {
      if (const auto lost = log.ReadUnverified(gap))
        AddKeysOfRecord(*lost, node.findings.lost_keys);
    }
  }
  if (access(InDataDir(node.config, kRecoveringMarker).c_str(), F_OK) == 0) {
    node.findings.missing.emplace_back(
        "whatever this node had not fetched yet, since it was recovering");
  } else if (log.records().empty() && log.gaps().empty()) {
    node.findings.missing.emplace_back("all data, since this log is empty");
  }
  if (!log.has_mark())
    node.findings.missing.emplace_back("any records after the last segment");
  return node;
}

}  // namespace

absl::StatusOr<StoppedNode> ReadStoppedNode(const std::string& data_dir,
                                            const std::string& config_path) {
  absl::StatusOr<StoppedNode> node =
      ReadNode(data_dir, config_path, /*reads_retired=*/false);
  if (!node.ok() || node->findings.missing.empty() ||
      !node->log->is_compacted())
    return node;
  // The segments that are kept for their values may hold all that a damaged snapshot replaces.
  absl::StatusOr<StoppedNode> longer =
      ReadNode(data_dir, config_path, /*reads_retired=*/true);
  if (longer.ok() &&
      longer->findings.missing.size() < node->findings.missing.size())
    return longer;
  return node;
}

}  // namespace distdb
