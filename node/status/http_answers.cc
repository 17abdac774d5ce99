#include "node/status/http_answers.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "core/base/types.h"
#include "core/flow/quorum_gate.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "core/replica/health.h"
#include "core/store/restore_state.h"
#include "net/codec/json.h"
#include "net/event_loop.h"
#include "node/api/histogram.h"
#include "node/api/token.h"
#include "node/monitoring/page.h"
#include "node/status/bottleneck.h"
#include "node/status/etcd_metrics.h"
#include "node/status/instance_times.h"
#include "node/status/metrics_writer.h"
#include "node/status/recent_instances.h"
#include "node/status/status_fields.h"

namespace distdb {
namespace {

uint64_t NumberOf(NodeId node) { return uint64_t{node.value()} + 1; }

absl::string_view PhaseName(Phase phase, const NodeView& view) {
  switch (phase) {
    case Phase::kProposed:
      return "proposed";
    case Phase::kEchoed:
      return "echoed";
    case Phase::kReady:
      return "ready";
    case Phase::kDecided:
      return "decided";
    case Phase::kDelivered:
      return view.leadership.has_value() ? "committed" : "delivered";
  }
  return "";
}

void AddStatusFields(const NodeView& view, MetricsWriter& metrics) {
  for (const StatusField& field : StatusFields()) {
    if (field.metric.empty()) continue;
    const StatusValue value = field.value(view);
    double number = 0;
    if (!value.text().has_value() ||
        !absl::SimpleAtod(*value.text(), &number)) {
      continue;
    }
    const bool is_counter = absl::EndsWith(field.metric, "_total");
    metrics.Family(field.metric, is_counter ? "counter" : "gauge",
                   field.meaning);
    metrics.Sample(number);
  }
}

void AddPeers(const NodeView& view, MetricsWriter& metrics) {
  const auto each = [&](absl::string_view name, absl::string_view help,
                        auto value) {
    metrics.Family(name, "gauge", help);
    for (const MemberView& member : view.members) {
      if (member.self) continue;
      metrics.Sample(value(member),
                     absl::StrCat("node=\"", NumberOf(member.id), "\""));
    }
  };
  each("distdb_peer_up", MeaningOf("members.up"),
       [](const MemberView& member) { return member.up ? 1 : 0; });
  each("distdb_peer_filling", MeaningOf("members.filling"),
       [](const MemberView& member) { return member.is_filling ? 1 : 0; });
  metrics.Family("distdb_clock_offset_seconds", "gauge",
                 MeaningOf("members.clock_offset_seconds"));
  for (const MemberView& member : view.members) {
    metrics.Sample(SecondsOf(member.clock_offset),
                   absl::StrCat("node=\"", NumberOf(member.id), "\""));
  }
  const NodeSet faulty = HealthOf(view).lying;
  each("distdb_peer_faulty", MeaningOf("members.faulty"),
       [faulty](const MemberView& member) {
         return faulty.Contains(member.id) ? 1 : 0;
       });
  each("distdb_peer_round_trip_seconds",
       "Last round-trip time to that node; 0: unknown.",
       [](const MemberView& member) { return SecondsOf(member.round_trip); });
  metrics.Family(
      "distdb_instances_behind", "gauge",
      "Replication lag of that node in write batches, as last reported.");
  const std::vector<std::optional<uint64_t>> behind = InstancesBehind(view);
  for (size_t i = 0; i < behind.size(); ++i) {
    if (!behind[i].has_value()) continue;
    metrics.Sample(static_cast<double>(*behind[i]),
                   absl::StrCat("node=\"", NumberOf(view.members[i].id), "\""));
  }
}

void AddOverload(const NodeView& view, MetricsWriter& metrics) {
  metrics.Family(
      "distdb_overloaded", "gauge",
      "Whether writes queue at this node for lack of that resource.");
  for (const absl::string_view resource : Bottleneck::kResources) {
    metrics.Sample(resource == view.bottleneck ? 1 : 0,
                   absl::StrCat("resource=\"", resource, "\""));
  }
}

void AddGrants(const NodeView& view, MetricsWriter& metrics) {
  if (!view.grants.has_value()) return;
  const auto label = [](const std::string& name) {
    return absl::StrCat("grant=\"", name, "\"");
  };
  metrics.Family("distdb_grant_quota_bytes", "gauge",
                 "Quota for the keys and leases of that grant.");
  for (const auto& [name, grant] : *view.grants)
    metrics.Sample(static_cast<double>(grant.quota), label(name));
  metrics.Family("distdb_grant_used_bytes", "gauge",
                 "Bytes charged to the quota of that grant.");
  for (const auto& [name, used] : view.grants_used)
    metrics.Sample(static_cast<double>(used), label(name));
}

void AddPhases(const NodeView& view, MetricsWriter& metrics) {
  metrics.Family(
      "distdb_phase_duration_seconds", "histogram",
      "Latency from the proposal of a write batch on this node to that phase.");
  for (const Phase phase : kAllPhases) {
    const Histogram& times = view.driver.instances.To(phase);
    // Not every mode has every phase.
    if (times.count() == 0) continue;
    metrics.Times(times,
                  absl::StrCat("phase=\"", PhaseName(phase, view), "\""));
  }
}

void AddProcess(const ProcessUse& process, MetricsWriter& metrics) {
  metrics.Gauge("process_resident_memory_bytes", "Resident memory.",
                static_cast<double>(process.resident_bytes));
  metrics.Counter("process_cpu_seconds_total", "User and system CPU time.",
                  SecondsOf(process.cpu_user + process.cpu_system));
}

constexpr absl::string_view kRunningCheck = "running";
constexpr absl::string_view kDataCheck = "data";
constexpr absl::string_view kDiskCheck = "disk";
constexpr absl::string_view kQuorumCheck = "quorum";
constexpr absl::string_view kRestoreCheck = "restore";
constexpr absl::string_view kGrantCheck = "grant";
constexpr absl::string_view kReadCheck = "linearizable_read";

bool HasQuorum(const NodeView& view) {
  Health health = HealthOf(view);
  // In mode ordered a voter without its data does not vote.
  if (view.mode == Mode::kOrdered)
    health.up = NodeSet(health.up.bits() & ~health.lacking.bits());
  return health.WritesGoOn();
}

// What has to hold for clients to be served here.
std::vector<std::pair<absl::string_view, bool>> Checks(const NodeView& view) {
  if (view.loading.has_value()) return {{kRunningCheck, false}};
  const MemberView& self = view.Own();
  std::vector<std::pair<absl::string_view, bool>> checks = {
      {kRunningCheck, !view.is_draining && !view.is_leaving},
      {kDataCheck, !self.is_filling && !view.fails_many_reads},
      {kDiskCheck, !self.disk_is_full && !self.disk_hangs},
      {kQuorumCheck, HasQuorum(view)}};
  if (view.leadership.has_value()) {
    checks.emplace_back("leader", view.leadership->leader.has_value());
  }
  if (view.is_half_restored) checks.emplace_back(kRestoreCheck, false);
  if (view.awaits_grant) checks.emplace_back(kGrantCheck, false);
  // Any other failure explains it.
  if (view.fails_reads &&
      absl::c_all_of(checks, [](const auto& each) { return each.second; }))
    checks.emplace_back(kReadCheck, false);
  return checks;
}

// Of a check that does not hold.
std::string WhyNot(absl::string_view check, const NodeView& view) {
  if (view.loading.has_value()) return Loading(*view.loading);
  if (check == kRunningCheck) return "this node is shutting down";
  if (check == kRestoreCheck)
    return view.entry_format >= kEntryFormat4
               ? std::string(kRestoreInProgress)
               : "a restore has not finished; if it was interrupted, repeat it "
                 "with "
                 "--force";
  if (check == kGrantCheck)
    return "this endpoint has no grant yet; see `distdb grant`";
  if (check == kReadCheck)
    return "linearizable reads at this node do not complete";
  if (check == kDataCheck) {
    if (view.fails_many_reads)
      return "many values are damaged on this node's disk";
    if (view.founding != FoundingState::kHasData && !view.refusal.empty())
      return view.refusal;
    if (!view.awaited.empty())
      return DescribeAwaited(view.awaited,
                             view.nodes_needed - HealthOf(view).up.size());
    return "this node is still catching up";
  }
  if (check == kDiskCheck) {
    return view.Own().disk_is_full ? "the disk is full"
                                   : "the disk is unresponsive";
  }
  if (check != kQuorumCheck) return "no leader is known";
  const Health health = HealthOf(view);
  if (view.nodes_needed > health.members.size() || health.WritesGoOn()) {
    return absl::StrCat(NodesUp(health), ", but too many lack their data");
  }
  return absl::StrCat(NodesUp(health), ", ", view.nodes_needed, " needed");
}

HttpAnswer Readiness(const NodeView& view, bool verbose) {
  HttpAnswer answer;
  bool is_ready = true;
  for (const auto& [name, holds] : Checks(view)) {
    is_ready = is_ready && holds;
    if (verbose || !holds) {
      absl::StrAppend(&answer.body, holds ? "[+]" : "[-]", name,
                      holds ? " ok\n" : " failed\n");
    }
  }
  if (verbose && view.loading.has_value()) {
    absl::StrAppend(&answer.body, Loading(*view.loading), "\n");
  }
  answer.code = is_ready ? 200 : 503;
  absl::StrAppend(&answer.body, is_ready ? "ok\n" : "not ready\n");
  return answer;
}

// What etcd's monitoring asks for. A serializable read is one that this node serves alone.
HttpAnswer EtcdHealth(const NodeView& view, bool serializable) {
  std::string reason;
  for (const auto& [name, holds] : Checks(view)) {
    const bool matters =
        !serializable || name == kRunningCheck || name == kDataCheck;
    if (holds || !matters) continue;
    absl::StrAppend(&reason, reason.empty() ? "" : "; ", WhyNot(name, view));
  }
  JsonObject json("health", reason.empty() ? "true" : "false");
  if (!reason.empty()) json.Add("reason", reason);
  return {.code = reason.empty() ? 200 : 503,
          .type = "application/json",
          .body = json.Finish() + "\n"};
}

}  // namespace

std::string MetricsText(const NodeView& view, const ProcessUse& process) {
  MetricsWriter metrics;
  metrics.Family("distdb_info", "gauge", "The node and its mode.");
  metrics.Sample(1, absl::StrCat("node=\"", NumberOf(view.self), "\",mode=\"",
                                 RowOf(view.mode).name, "\""));
  metrics.Family("distdb_release_info", "gauge",
                 "The release that each node runs, if known.");
  for (const MemberView& member : view.members) {
    if (member.release.empty()) continue;
    metrics.Sample(1,
                   absl::StrCat("node=\"", NumberOf(member.id), "\",release=\"",
                                absl::CEscape(member.release), "\""));
  }
  metrics.Gauge("distdb_healthy", MeaningOf("healthy"),
                IsHealthy(view) ? 1 : 0);
  metrics.Gauge(
      "distdb_loaded_ratio",
      "Fraction of the log replayed at startup; 1: recovery is complete.",
      static_cast<double>(view.loading.value_or(100)) / 100);
  AddEtcdMetrics(view, metrics);
  if (view.loading.has_value()) {
    AddProcess(process, metrics);
    return metrics.Finish();
  }
  metrics.Gauge("distdb_nodes_needed",
                "Quorum size: nodes that must be up for writes.",
                view.nodes_needed);
  AddStatusFields(view, metrics);
  AddPeers(view, metrics);
  AddOverload(view, metrics);
  AddGrants(view, metrics);
  if (view.leadership.has_value()) {
    const bool leads = view.leadership->leader == view.self;
    metrics.Gauge("distdb_is_leader", "Whether this node is the leader.",
                  leads ? 1 : 0);
  }
  const MemberView& self = view.Own();
  metrics.Gauge("distdb_disk_full", MeaningOf("members.disk_full"),
                self.disk_is_full ? 1 : 0);
  metrics.Gauge("distdb_disk_hangs", MeaningOf("members.disk_hangs"),
                self.disk_hangs ? 1 : 0);
  metrics.Gauge("distdb_disk_nearly_full",
                MeaningOf("members.disk_nearly_full"),
                self.disk_is_nearly_full ? 1 : 0);
  const DriverStats& driver = view.driver;
  metrics.Family("distdb_log_sync_duration_seconds", "histogram",
                 "Latency of the log's fsync.");
  metrics.Times(driver.syncs);
  metrics.Family("distdb_iteration_duration_seconds", "histogram",
                 "Duration of event-loop iterations.");
  metrics.Times(view.iterations.elapsed());
  metrics.Gauge("distdb_longest_iteration_cpu_seconds",
                "The most CPU time of one event-loop iteration since startup.",
                SecondsOf(view.iterations.longest_cpu()));
  metrics.Counter("distdb_log_read_seconds_total",
                  "Time that the event loop has spent reading the log.",
                  SecondsOf(view.log_read_time));
  metrics.Family("distdb_write_duration_seconds", "histogram",
                 "Write latency, excluding refused writes.");
  metrics.Times(driver.writes);
  AddPhases(view, metrics);
  const RespServerStats& clients = view.clients;
  metrics.Family(
      "distdb_refused_connections_total", "counter",
      "Client connections refused, or closed before authentication.");
  metrics.Sample(static_cast<double>(clients.refused_connections -
                                     clients.refused_by_address),
                 "why=\"full\"");
  metrics.Sample(static_cast<double>(clients.refused_by_address),
                 "why=\"address\"");
  metrics.Sample(static_cast<double>(clients.strangers_closed),
                 "why=\"not_signed_in\"");
  if (view.certificate_ends.has_value()) {
    metrics.Gauge(
        "distdb_certificate_end_timestamp_seconds",
        MeaningOf("certificate_ends"),
        static_cast<double>(absl::ToUnixSeconds(*view.certificate_ends)));
  }
  metrics.Family("distdb_etcd_requests_total", "counter",
                 MeaningOf("total_etcd_requests"));
  for (const auto& [method, count] : view.etcd_requests) {
    metrics.Sample(static_cast<double>(count),
                   absl::StrCat("method=\"", method, "\""));
  }
  metrics.Family("distdb_faults_proven_total", "counter",
                 MeaningOf("faults_proven"));
  for (const FaultCount& fault : view.faults) {
    const std::string kind = absl::StrReplaceAll(
        absl::AsciiStrToLower(FaultKindName(fault.kind)), {{" ", "_"}});
    metrics.Sample(static_cast<double>(fault.count),
                   absl::StrCat("node=\"", NumberOf(fault.node), "\",kind=\"",
                                kind, "\""));
  }
  AddProcess(process, metrics);
  return metrics.Finish();
}

std::string StatusJson(absl::string_view status, absl::string_view members) {
  const std::vector<absl::string_view> lines =
      absl::StrSplit(status, '\n', absl::SkipEmpty());
  JsonObject json("summary", lines.front());
  for (size_t i = 1; i < lines.size(); ++i) {
    const std::pair<absl::string_view, absl::string_view> field =
        absl::StrSplit(lines[i], absl::MaxSplits(": ", 1));
    const auto [name, value] = field;
    if (name == "healthy" || name == "auth_enabled") {
      json.Add(name, value == "yes");
    } else if (uint64_t number = 0; absl::SimpleAtoi(value, &number)) {
      json.Add(name, number);
    } else {
      json.Add(name, value);
    }
  }
  json.Add("members", RawJson{members});
  return json.Finish() + "\n";
}

std::string StatusJson(const NodeView& view) {
  const NodeSet faulty = HealthOf(view).lying;
  const std::vector<std::optional<uint64_t>> behind = InstancesBehind(view);
  JsonArray members;
  for (size_t i = 0; i < view.members.size(); ++i) {
    const MemberView& member = view.members[i];
    JsonObject each("node", NumberOf(member.id), "client_address",
                    member.client_address);
    each.Add("role", std::string(RoleOf(view, member)));
    each.Add("up", member.up, "filling", member.is_filling);
    each.Add("disk_full", member.disk_is_full, "disk_hangs", member.disk_hangs);
    each.Add("disk_nearly_full", member.disk_is_nearly_full);
    each.Add("since_seconds", member.since / kSecond);
    if (view.leadership.has_value()) {
      each.Add("leads", view.leadership->leader == member.id);
    }
    each.Add("release", member.release);
    each.Add("clock_offset_seconds", SecondsOf(member.clock_offset));
    each.Add("peer_address", member.peer_address, "faulty",
             faulty.Contains(member.id), "suspected", member.suspected);
    each.Add("round_trip_seconds", SecondsOf(member.round_trip),
             "instances_behind", behind[i]);
    members.Add(std::move(each));
  }
  return StatusJson(StatusText(view), members.Finish());
}

std::string InstancesJson(const NodeView& view, Time now) {
  JsonArray instances;
  const RecentInstances& recent = view.driver.instances.recent();
  for (size_t i = 0; i < recent.size(); ++i) {
    const RecentInstance& instance = recent[i];
    Time first = kNever;
    for (const Time time : instance.reached) {
      if (time != Time()) first = std::min(first, time);
    }
    JsonObject reached;
    for (const Phase phase : kAllPhases) {
      const Time time = instance.At(phase);
      if (time == Time()) continue;
      reached.Add(PhaseName(phase, view), (time - first) / kMicrosecond);
    }
    instances.Add(JsonObject("instance",
                             FormatToken({instance.id.origin, instance.id.seq}),
                             "age_microseconds", (now - first) / kMicrosecond,
                             "reached", std::move(reached)));
  }
  return JsonObject("instances", std::move(instances)).Finish() + "\n";
}

HttpAnswer AnswerHttp(const HttpRequest& request, const NodeView& view) {
  if (request.path == "/metrics") {
    return {.type = "text/plain; version=0.0.4; charset=utf-8",
            .body = MetricsText(view, MeasureProcess())};
  }
  // Whoever is answered finds it alive.
  if (request.path == "/livez") return {.body = "ok\n"};
  if (request.path == "/readyz") return Readiness(view, request.verbose);
  if (request.path == "/health") return EtcdHealth(view, request.serializable);
  if (request.path == "/status") {
    return {.type = "application/json", .body = StatusJson(view)};
  }
  if (request.path == "/instances") {
    return {.type = "application/json",
            .body = InstancesJson(view, EventLoop::ReadClock())};
  }
  if (request.path == "/") {
    return {.type = "text/html; charset=utf-8", .body = kMonitoringPage};
  }
  return {.code = 404,
          .body =
              "not found; the paths are /, /metrics, /livez, /readyz?verbose, "
              "/health, /status, /instances, /history and /version, and etcd's "
              "API at /v3/\n"};
}

}  // namespace distdb
