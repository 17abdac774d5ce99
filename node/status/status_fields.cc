#include "node/status/status_fields.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "net/discovery/address_book.h"
#include "net/peer/peer_links.h"
#include "node/members/encoding.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

std::optional<std::string> Leader(const NodeView& view) {
  if (!view.leadership.has_value()) return std::nullopt;
  const std::optional<NodeId>& leader = view.leadership->leader;
  return leader.has_value() ? absl::StrCat(leader->value() + 1) : "unknown";
}

StatusValue Term(const NodeView& view) {
  if (!view.leadership.has_value()) return std::nullopt;
  return view.leadership->term;
}

StatusValue Writers(const NodeView& view) {
  if (view.mode != Mode::kOrdered || view.loading.has_value() ||
      view.is_joining)
    return std::nullopt;
  if (view.entry_format < kLatestEntryFormat)
    return "nobody until `distdb upgrade`";
  if (!view.grants.has_value())
    return "every member; `distdb grant` restricts that";
  return view.grants->empty() ? "nobody; see `distdb grant`"
                              : "the nodes of these grants";
}

StatusValue Named(NodeSet nodes) {
  if (nodes.empty()) return std::nullopt;
  return NamedNumbers(nodes);
}

uint64_t FaultsProven(const NodeView& view) {
  uint64_t all = 0;
  for (const FaultCount& fault : view.faults) all += fault.count;
  return all;
}

uint64_t Judged(const NodeView& view, RecordVerdict verdict) {
  return view.records_judged[static_cast<size_t>(verdict)];
}

std::optional<std::string> Numbers(NodeSet nodes) {
  if (nodes.empty()) return std::nullopt;
  return absl::StrJoin(nodes, ",", [](std::string* out, NodeId node) {
    absl::StrAppend(out, node.value() + 1);
  });
}

std::optional<std::string> Filling(const NodeView& view) {
  if (!view.filling.has_value()) return std::nullopt;
  return absl::StrCat(view.filling->percent, "%");
}

StatusValue FillingBytes(const NodeView& view) {
  if (!view.filling.has_value()) return std::nullopt;
  return view.filling->bytes;
}

Duration SyncTime(const NodeView& view) {
  const Histogram& syncs = view.driver.syncs;
  const uint64_t count = std::max<uint64_t>(syncs.count(), 1);
  return syncs.sum() / static_cast<Duration>(count) / kMicrosecond;
}

StatusValue EtcdRequests(const NodeView& view) {
  if (view.etcd_requests.empty()) return std::nullopt;
  uint64_t requests = 0;
  for (const auto& [method, count] : view.etcd_requests) requests += count;
  return requests;
}

std::optional<std::string> CertificateEnds(const NodeView& view) {
  if (!view.certificate_ends.has_value()) return std::nullopt;
  return absl::FormatTime(absl::RFC3339_sec, *view.certificate_ends,
                          absl::UTCTimeZone());
}

using View = const NodeView&;

// In the order in which StatusText shows them.
constexpr StatusField kFields[] = {
    StatusField{
        "healthy",
        "Whether this node serves, all endpoints are up, and no fault has been "
        "detected.",
        [](View view) -> StatusValue { return IsHealthy(view) ? "yes" : "no"; },
        InfoSection::kNone, Brief::kAlways},
    {"node", "The number of the node that was asked.",
     [](View view) -> StatusValue { return view.self.value() + 1; },
     InfoSection::kServer, Brief::kAlways},
    {"mode", "How the cluster replicates: bracha, ordered, raft or broadcast.",
     [](View view) -> StatusValue { return RowOf(view.mode).name; },
     InfoSection::kServer, Brief::kAlways},
    {"release", "This node's release, as `distdb version` prints it.",
     [](View view) -> StatusValue { return view.Own().release; },
     InfoSection::kServer, Brief::kAlways},
    {"value_bytes_max", "The maximum size of a value, in bytes.",
     [](View view) -> StatusValue { return view.value_bytes_max; },
     InfoSection::kServer},
    {"entry_format",
     "The format of new log entries; `distdb upgrade` raises it.",
     [](View view) -> StatusValue { return uint64_t{view.entry_format}; },
     InfoSection::kServer},
    {"unconfirmed_entries",
     "Without a quorum: log entries that are not known to be committed.",
     [](View view) -> StatusValue { return view.unconfirmed_entries; },
     InfoSection::kServer},
    {"uptime_in_seconds", "The node's uptime.",
     [](View view) -> StatusValue { return view.uptime / kSecond; },
     InfoSection::kServer, Brief::kAlways},
    {"nodes", "Voting members; learners and observers do not count.",
     [](View view) -> StatusValue { return HealthOf(view).members.size(); },
     InfoSection::kReplication, Brief::kOmitted, "distdb_nodes"},
    {"nodes_up", "Voters that are up, this node included.",
     [](View view) -> StatusValue { return HealthOf(view).up.size(); },
     InfoSection::kReplication},
    {"leader", "The number of the node that leads, in modes ordered and raft.",
     [](View view) -> StatusValue { return Leader(view); },
     InfoSection::kReplication, Brief::kAlways},
    {"term",
     "The current term or view. In mode ordered it jumps with each "
     "reconfiguration.",
     [](View view) -> StatusValue { return Term(view); },
     InfoSection::kReplication, Brief::kOmitted, "distdb_term"},
    {"founding",
     "waiting: the node has no data, and needs `distdb found` or voters that "
     "have it; then permitted or recovering; done once it has its data.",
     [](View view) -> StatusValue {
       if (!view.founding.has_value()) return std::nullopt;
       return NameOf(*view.founding);
     },
     InfoSection::kReplication},
    {"members_list", "The number of the membership configuration.",
     [](View view) -> StatusValue { return view.members_list; },
     InfoSection::kReplication},
    {"members_change", "The pending reconfiguration.",
     [](View view) -> StatusValue {
       if (!view.members_list.has_value()) return std::nullopt;
       return view.members_change;
     },
     InfoSection::kReplication},
    {"instances_delivered", "Write batches applied on this node.",
     [](View view) -> StatusValue { return view.driver.delivered; },
     InfoSection::kReplication, Brief::kOmitted,
     "distdb_instances_delivered_total"},
    {"steps", "Events that the replica has processed.",
     [](View view) -> StatusValue { return view.driver.steps; },
     InfoSection::kReplication},
    {"replica_memory_bytes", "Memory used by replication, excluding the store.",
     [](View view) -> StatusValue { return view.memory_bytes; },
     InfoSection::kReplication, Brief::kOmitted, "distdb_replica_memory_bytes"},
    {"replica_memory_bytes_max", "The bound on replication memory; 0: none.",
     [](View view) -> StatusValue { return view.memory_bytes_max; },
     InfoSection::kReplication},
    {"writers", "In mode ordered: the grants.", &Writers, InfoSection::kNone,
     Brief::kAlways},
    {"grant_NAME",
     "Its nodes, quota and prefixes, and the bytes that it has used.", nullptr,
     InfoSection::kNone, Brief::kAlways},
    {"proven_faulty",
     "The Byzantine members: caught by this node, or by f + 1 voters.",
     [](View view) { return Named(HealthOf(view).lying); }, InfoSection::kNone,
     Brief::kAlways},
    {"accusation_node_N", "Who has caught node N, and at what.", nullptr,
     InfoSection::kNone, Brief::kAlways},
    {"proofs", "This node has a proof that these have equivocated.",
     [](View view) { return Named(view.proofs); }},
    {"remedy_node_N", "With --dir: the command that replaces Byzantine node N.",
     nullptr, InfoSection::kNone, Brief::kAlways},
    {"claim_of_node_N",
     "With --dir: the first line of node N, which reports something else.",
     nullptr, InfoSection::kNone, Brief::kAlways},
    {"no_answer", "With --dir: the members that the command has not reached.",
     nullptr, InfoSection::kNone, Brief::kAlways},
    {"faults_proven", "Protocol violations that this node has proven.",
     [](View view) -> StatusValue { return FaultsProven(view); },
     InfoSection::kReplication, Brief::kUnlessZero},
    {"faults_node_N_KIND", "Violations of one kind by node N.", nullptr,
     InfoSection::kReplication, Brief::kUnlessZero},
    {"peer_security", "The security of peer links.",
     [](View view) -> StatusValue { return view.secured ? "tls1.3" : "none"; },
     InfoSection::kLinks},
    {"peer_strangers",
     "Peer connections that have not completed the handshake.",
     [](View view) -> StatusValue { return view.links.strangers; },
     InfoSection::kLinks},
    {"peer_wrong_keys", "Links that failed: the peer has an unexpected key.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kWrongKey);
     },
     InfoSection::kLinks, Brief::kUnlessZero},
    {"peer_handshakes_refused",
     "Links that failed: the sides do not agree on the cluster or a key.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kRefused);
     },
     InfoSection::kLinks},
    {"peer_malformed", "Links that failed: malformed input.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kMalformed);
     },
     InfoSection::kLinks},
    {"peer_timed_out", "Links that failed: idle timeout.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kTimedOut);
     },
     InfoSection::kLinks},
    {"peer_turned_away",
     "Connections closed because too many handshakes were pending.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kTooMany);
     },
     InfoSection::kLinks},
    {"peer_second_processes",
     "Links that failed: two processes have the key of one node.",
     [](View view) -> StatusValue {
       return view.links.Ended(LinkProblem::kSecondProcess);
     },
     InfoSection::kLinks, Brief::kUnlessZero},
    {"address_records", "Nodes with a signed address record.",
     [](View view) -> StatusValue { return view.records; },
     InfoSection::kLinks},
    {"address_records_taken", "Address records accepted.",
     [](View view) -> StatusValue { return Judged(view, RecordVerdict::kNew); },
     InfoSection::kLinks},
    {"address_records_old", "Address records that arrived after a newer one.",
     [](View view) -> StatusValue { return Judged(view, RecordVerdict::kOld); },
     InfoSection::kLinks},
    {"address_records_forged",
     "Address records not signed by their node's key.",
     [](View view) -> StatusValue {
       return Judged(view, RecordVerdict::kForged);
     },
     InfoSection::kLinks},
    {"address_records_malformed", "Malformed address records.",
     [](View view) -> StatusValue {
       return Judged(view, RecordVerdict::kMalformed);
     },
     InfoSection::kLinks},
    {"address_records_of_other_clusters",
     "Address records from another cluster.",
     [](View view) -> StatusValue {
       return Judged(view, RecordVerdict::kForeign);
     },
     InfoSection::kLinks},
    {"address_records_of_other_epochs",
     "Address records from another epoch of this cluster.",
     [](View view) -> StatusValue {
       return Judged(view, RecordVerdict::kOtherEpoch);
     },
     InfoSection::kLinks},
    {"address_records_too_many", "Address records dropped by the rate limit.",
     [](View view) -> StatusValue {
       return Judged(view, RecordVerdict::kTooMany);
     },
     InfoSection::kLinks},
    {"keys", "Keys in the store.",
     [](View view) -> StatusValue { return view.keys; }, InfoSection::kNone,
     Brief::kAlways, "distdb_keys"},
    {"keys_deleted", "Tombstones that cannot be removed yet.",
     [](View view) -> StatusValue { return view.keys_deleted; },
     InfoSection::kNone, Brief::kOmitted, "distdb_keys_deleted"},
    {"keys_deleted_held_by", "The nodes that delay the removal of tombstones.",
     [](View view) -> StatusValue { return Numbers(view.deleted_held_by); },
     InfoSection::kNone, Brief::kUnlessZero},
    {"keys_corrected",
     "Keys that differed from the other replicas and were repaired.",
     [](View view) -> StatusValue { return view.keys_corrected; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_keys_corrected_total"},
    {"holds_last_copy",
     "1 if this node has data that too many peers have lost; back it up.",
     [](View view) -> StatusValue {
       return view.hazards.last_copy.empty() ? 0 : 1;
     },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_holds_last_copy"},
    {"timestamps_ahead_s",
     "How far write timestamps are ahead of the clocks, in bracha and "
     "broadcast.",
     [](View view) -> StatusValue { return view.timestamps_ahead / kSecond; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_timestamps_ahead_seconds"},
    {"time_unknown",
     "1 while no majority of the clocks agrees, so that this node grants no "
     "TTL and expires nothing.",
     [](View view) -> StatusValue { return view.knows_time ? 0 : 1; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_time_unknown"},
    {"expiries_ahead_ms",
     "How far the log clock is ahead of wall time; clients are not affected.",
     [](View view) -> StatusValue { return view.expiries_ahead; }},
    {"filling", "Progress of this node's state transfer; not in mode raft.",
     [](View view) -> StatusValue { return Filling(view); }, InfoSection::kNone,
     Brief::kUnlessZero},
    {"filling_bytes", "Progress of the state transfer, in bytes.",
     [](View view) -> StatusValue { return FillingBytes(view); }},
    {"overloaded",
     "While writes queue at this node, the bottleneck: cpu, disk, network or "
     "peers.",
     [](View view) -> StatusValue {
       if (view.bottleneck.empty()) return std::nullopt;
       return view.bottleneck;
     }},
    {"writes_paused", "1 while a membership change holds back all writes.",
     [](View view) -> StatusValue { return uint64_t{view.is_paused}; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_writes_paused"},
    {"writes_queued", "Writes that wait for admission.",
     [](View view) -> StatusValue { return view.writes_queued; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_writes_queued"},
    {"writes_shed",
     "Writes that were refused because they could not be admitted in time.",
     [](View view) -> StatusValue { return view.writes_shed; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_writes_shed_total"},
    {"write_window_bytes",
     "How many bytes of writes this node may have in flight.",
     [](View view) -> StatusValue { return view.write_window_bytes; },
     InfoSection::kNone, Brief::kOmitted, "distdb_write_window_bytes"},
    {"memory_used", "Heap memory in use, in bytes, without that of clients.",
     [](View view) -> StatusValue { return view.memory_used; },
     InfoSection::kNone, Brief::kOmitted, "distdb_memory_used_bytes"},
    {"memory_max", "The heap size at which writes that add data are refused.",
     [](View view) -> StatusValue { return view.memory_max; },
     InfoSection::kNone, Brief::kOmitted, "distdb_memory_max_bytes"},
    {"log_bytes", "Size of the write-ahead log on disk.",
     [](View view) -> StatusValue { return view.log_bytes; },
     InfoSection::kPersistence, Brief::kAlways, "distdb_log_bytes"},
    {"log_segments", "Segment files of the write-ahead log.",
     [](View view) -> StatusValue { return view.log_segments; },
     InfoSection::kPersistence},
    {"log_reserve_bytes", "Disk space reserved for the next snapshot.",
     [](View view) -> StatusValue { return view.log_reserve_bytes; },
     InfoSection::kPersistence},
    {"log_damaged", "Log files that are corrupted.",
     [](View view) -> StatusValue { return view.log_damaged; },
     InfoSection::kPersistence, Brief::kUnlessZero, "distdb_log_damaged_files"},
    {"values_damaged", "Stored values that this node cannot read.",
     [](View view) -> StatusValue { return view.values_damaged; },
     InfoSection::kNone, Brief::kUnlessZero, "distdb_damaged_values"},
    {"keys_damaged", "The first of their keys, if you may read all keys.",
     [](View view) -> StatusValue {
       if (view.keys_damaged.empty()) return std::optional<std::string>();
       return view.keys_damaged;
     },
     InfoSection::kNone, Brief::kUnlessZero},
    {"disk_free_bytes", "Free space on the log's disk.",
     [](View view) -> StatusValue { return view.disk_free_bytes; },
     InfoSection::kPersistence, Brief::kOmitted, "distdb_disk_free_bytes"},
    {"log_records", "Records written to the log.",
     [](View view) -> StatusValue { return view.driver.records; },
     InfoSection::kPersistence, Brief::kOmitted, "distdb_log_records_total"},
    {"log_syncs", "The number of fsyncs of the log.",
     [](View view) -> StatusValue { return view.driver.syncs.count(); },
     InfoSection::kPersistence},
    {"log_sync_microseconds", "Mean fsync latency.",
     [](View view) -> StatusValue { return SyncTime(view); },
     InfoSection::kPersistence},
    {"log_sync_microseconds_total", "Total time spent in fsync.",
     [](View view) -> StatusValue {
       return view.driver.syncs.sum() / kMicrosecond;
     },
     InfoSection::kPersistence},
    {"connected_clients", "Connected clients.",
     [](View view) -> StatusValue { return view.clients.clients; },
     InfoSection::kClients, Brief::kAlways, "distdb_clients"},
    {"total_connections_received", "Client connections accepted.",
     [](View view) -> StatusValue { return view.clients.connections; },
     InfoSection::kClients, Brief::kOmitted, "distdb_client_connections_total"},
    {"rejected_connections", "Clients refused because too many were connected.",
     [](View view) -> StatusValue { return view.clients.refused_connections; },
     InfoSection::kClients, Brief::kUnlessZero},
    {"total_commands_processed", "Redis commands processed.",
     [](View view) -> StatusValue { return view.clients.commands; },
     InfoSection::kClients, Brief::kOmitted, "distdb_commands_total"},
    {"total_etcd_requests", "KV and watch requests of the etcd API.",
     [](View view) -> StatusValue { return EtcdRequests(view); },
     InfoSection::kClients},
    {"protocol_errors", "Clients disconnected for a protocol error.",
     [](View view) -> StatusValue { return view.clients.protocol_errors; },
     InfoSection::kClients},
    {"slow_readers_closed",
     "Clients disconnected for reading no response for a minute.",
     [](View view) -> StatusValue { return view.clients.slow_readers_closed; },
     InfoSection::kClients},
    {"pipelines_cut_off",
     "Pipelines ended because their unread responses filled memory.",
     [](View view) -> StatusValue { return view.clients.pipelines_cut_off; },
     InfoSection::kClients},
    {"client_held_bytes", "Memory held by client requests and responses.",
     [](View view) -> StatusValue { return view.clients.held_bytes; },
     InfoSection::kClients},
    {"clients_refused_by_address",
     "Clients refused because their address had too many connections.",
     [](View view) -> StatusValue { return view.clients.refused_by_address; },
     InfoSection::kClients},
    {"clients_not_signed_in", "Connected clients that have not authenticated.",
     [](View view) -> StatusValue { return view.clients.strangers; },
     InfoSection::kClients},
    {"clients_closed_not_signed_in",
     "Clients disconnected before they had authenticated.",
     [](View view) -> StatusValue { return view.clients.strangers_closed; },
     InfoSection::kClients},
    {"failed_sign_ins", "Failed authentication attempts.",
     [](View view) -> StatusValue { return view.clients.failed_sign_ins; },
     InfoSection::kClients, Brief::kUnlessZero, "distdb_failed_sign_ins_total"},
    {"replicated_users", "Users of etcd's Auth API; 0 under grants.",
     [](View view) -> StatusValue { return view.replicated_users; },
     InfoSection::kNone, Brief::kUnlessZero},
    {"auth_enabled", "Whether `etcdctl auth enable` is in effect.",
     [](View view) -> StatusValue {
       if (!view.auth_enabled.has_value()) return std::nullopt;
       return *view.auth_enabled ? "yes" : "no";
     }},
    {"certificate_ends", "When the TLS certificate for clients expires.",
     [](View view) -> StatusValue { return CertificateEnds(view); },
     InfoSection::kNone, Brief::kUnlessZero},
    {"summary", "Only in /status: the first line."},
    {"members", "Only in /status: the members, as seen from this node."},
    {"members.node", "The number of that node."},
    {"members.client_address", "Its client address."},
    {"members.peer_address", "Its peer address."},
    {"members.faulty", "Whether that node is proven to be Byzantine."},
    {"members.suspected",
     "Whether it has been silent for half the idle timeout."},
    {"members.round_trip_seconds", "The last round trip to it; 0: unknown."},
    {"members.instances_behind",
     "Its replication lag in write batches; null if unknown."},
    {"members.up", "Whether that node is connected."},
    {"members.role",
     "voter, learner, observer, or endpoint: an observer with a grant."},
    {"members.leads", "Whether it leads, in modes ordered and raft."},
    {"members.release", "Its release; empty if unknown."},
    {"members.filling", "Whether that node is still catching up."},
    {"members.disk_full",
     "Whether the log's disk is full, so that writes are refused."},
    {"members.disk_hangs",
     "Whether the log's disk is unresponsive, so that writes are refused."},
    {"members.disk_nearly_full",
     "Whether the log's disk has no room for writes that add data."},
    {"members.since_seconds", "For how long it has been up, or down."},
    {"members.clock_offset_seconds",
     "How far that node's clock is ahead of the others'; 0: within tolerance."},
};

}  // namespace

absl::Span<const StatusField> StatusFields() { return kFields; }

absl::string_view MeaningOf(absl::string_view field) {
  for (const StatusField& each : kFields) {
    if (each.name == field) return each.meaning;
  }
  return "";
}

std::string ExplainStatus() {
  std::string text =
      "Its fields, which /status has as JSON. Counters begin at 0 when the "
      "node starts:\n";
  for (const StatusField& field : kFields) {
    absl::StrAppendFormat(&text, "  %-34s %s\n", field.name, field.meaning);
  }
  return text;
}

}  // namespace distdb
