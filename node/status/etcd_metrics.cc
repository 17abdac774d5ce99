#include "node/status/etcd_metrics.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/grants.h"
#include "node/etcd/grpc_stats.h"
#include "node/status/metrics_writer.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

// Well below the 95% at which etcd's rule fires.
constexpr double kNearlyReached = 0.8;

double Fullness(const SpaceLimit& limit) {
  return static_cast<double>(limit.used) /
         static_cast<double>(std::max<uint64_t>(limit.quota, 1));
}

// The limits that can refuse writes, with the usual one first.
std::vector<SpaceLimit> SpaceLimits(const NodeView& view) {
  std::vector<SpaceLimit> limits = {{view.memory_used, view.memory_max}};
  if (view.memory_tightest.has_value())
    limits[0] = {view.memory_tightest->used, view.memory_tightest->max};
  if (view.Own().disk_is_full) {
    // The file system may report room that the log cannot have.
    const uint64_t bytes = std::max<uint64_t>(view.log_bytes, 1);
    limits.push_back({bytes, bytes});
  } else if (view.disk_free_bytes.has_value()) {
    limits.push_back({view.log_bytes, view.log_bytes + *view.disk_free_bytes});
  }
  // Data that is larger than memory is limited by the disk.
  if (view.entry_format >= kEntryFormat4 &&
      limits.back().used > limits[0].quota)
    std::swap(limits.front(), limits.back());
  if (!view.grants.has_value()) return limits;
  const auto* const own = GrantOf(*view.grants, view.self);
  for (const auto& [name, grant] : *view.grants) {
    if (grant.quota == 0) continue;  // It is meant to add nothing.
    const SpaceLimit limit{view.grants_used.at(name), grant.quota};
    if (own == nullptr) {
      limits.push_back(limit);  // A voter serves all applications.
    } else if (own->first == name) {
      limits.insert(limits.begin(), limit);
    }
  }
  return limits;
}

void AddLeaderMetrics(const NodeView& view, MetricsWriter& metrics) {
  metrics.Gauge("etcd_server_has_leader",
                "1 if this node reaches a leader and a quorum, else 0.",
                view.reaches_leader ? 1 : 0);
  if (!view.leadership.has_value()) return;  // It is still loading its log.
  metrics.Gauge(
      "etcd_server_is_leader",
      "1 if this node is the leader and reaches a quorum, else 0.",
      view.reaches_leader && view.leadership->leader == view.self ? 1 : 0);
  metrics.Counter("etcd_server_leader_changes_seen_total",
                  "Elections and view changes whose leader this node has seen.",
                  static_cast<double>(view.cluster.leader_changes));
  // An entry is applied in the step that commits it.
  const auto applied = static_cast<double>(view.driver.delivered);
  metrics.Counter("etcd_server_proposals_committed_total",
                  "Write batches committed.", applied);
  metrics.Counter("etcd_server_proposals_applied_total",
                  "Write batches applied.", applied);
}

void AddProposalMetrics(const NodeView& view, MetricsWriter& metrics) {
  metrics.Counter("etcd_server_proposals_failed_total",
                  "Writes at this node that timed out, or were dropped for "
                  "overload, a failing disk or lack of a quorum.",
                  static_cast<double>(view.driver.writes_failed +
                                      view.cluster.writes_dropped));
  metrics.Gauge("etcd_server_proposals_pending",
                "Writes at this node that wait to be committed.",
                static_cast<double>(view.writes_pending));
}

void AddStorageMetrics(const NodeView& view, MetricsWriter& metrics) {
  const SpaceLimit limit = ReportedSpaceLimit(view);
  metrics.Gauge("etcd_server_quota_backend_bytes",
                "The size at which writes are refused: a grant's quota, "
                "memory_max, or what fits on the disk.",
                static_cast<double>(limit.quota));
  metrics.Gauge("etcd_mvcc_db_total_size_in_bytes",
                "Bytes that count against that quota.",
                static_cast<double>(limit.used));
  metrics.Gauge("etcd_mvcc_db_total_size_in_use_in_bytes",
                "Equal to the total size, as there is nothing to defragment.",
                static_cast<double>(limit.used));
  metrics.Family(
      "etcd_disk_wal_fsync_duration_seconds", "histogram",
      "Latency of the log's fsync. One that hangs counts every 10 s.");
  metrics.Times(view.driver.fsync_latency.At(view.now));
  metrics.Family("etcd_disk_backend_commit_duration_seconds", "histogram",
                 "Latency of writing a batch of log records and syncing it.");
  metrics.Times(view.driver.commit_latency.At(view.now));
}

// The ID that MemberList reports, in hex as etcdctl prints it.
std::string MemberLabel(absl::string_view name, NodeId node) {
  return absl::StrCat(name, "=\"", absl::Hex(node.value() + 1), "\"");
}

void AddPeerMetrics(const NodeView& view, MetricsWriter& metrics) {
  const auto counter = [&](absl::string_view name, absl::string_view help,
                           absl::string_view label,
                           uint64_t MemberView::*field) {
    metrics.Family(name, "counter", help);
    for (const MemberView& member : view.members) {
      if (member.self) continue;
      metrics.Sample(static_cast<double>(member.*field),
                     MemberLabel(label, member.id));
    }
  };
  counter("etcd_network_peer_sent_bytes_total", "Bytes sent to that member.",
          "To", &MemberView::bytes_sent);
  counter("etcd_network_peer_received_bytes_total",
          "Bytes received from that member.", "From",
          &MemberView::bytes_received);
  counter("etcd_network_peer_sent_failures_total",
          "Messages dropped because the link to that member was down or its "
          "queue was full.",
          "To", &MemberView::send_failures);
  metrics.Family("etcd_network_peer_round_trip_time_seconds", "histogram",
                 "Round-trip time of pings to that member.");
  for (const MemberView& member : view.members) {
    const auto times = view.cluster.round_trips.find(member.id);
    if (times != view.cluster.round_trips.end())
      metrics.Times(times->second, MemberLabel("To", member.id));
  }
}

std::string MethodLabels(const GrpcMethodStats& method) {
  return absl::StrCat("grpc_method=\"", method.method, "\",grpc_service=\"",
                      method.service, "\",grpc_type=\"", method.type, "\"");
}

void AddGrpcMetrics(const GrpcStats& grpc, MetricsWriter& metrics) {
  metrics.Counter("etcd_network_client_grpc_received_bytes_total",
                  "Bytes of messages received from gRPC clients.",
                  static_cast<double>(grpc.bytes_received));
  metrics.Counter("etcd_network_client_grpc_sent_bytes_total",
                  "Bytes of messages sent to gRPC clients.",
                  static_cast<double>(grpc.bytes_sent));
  metrics.Family("grpc_server_started_total", "counter", "gRPC calls started.");
  for (const GrpcMethodStats& method : grpc.methods)
    metrics.Sample(static_cast<double>(method.started), MethodLabels(method));
  metrics.Family("grpc_server_handled_total", "counter",
                 "gRPC calls ended, by the status code that the client got.");
  for (const GrpcMethodStats& method : grpc.methods) {
    const std::string labels = MethodLabels(method);
    // rate() misses the first failures unless their series was there at zero. Methods that
    // nobody calls would make most of the page, so they have only OK.
    const size_t codes = method.started > 0 ? kGrpcCodeNames.size() : 1;
    for (size_t code = 0; code < codes; ++code) {
      metrics.Sample(
          static_cast<double>(method.handled[code]),
          absl::StrCat("grpc_code=\"", kGrpcCodeNames[code], "\",", labels));
    }
  }
  metrics.Family("grpc_server_handling_seconds", "histogram",
                 "Latency of unary gRPC calls, except Lock and Campaign.");
  for (const GrpcMethodStats& method : grpc.methods) {
    if (method.is_timed && method.started > 0)
      metrics.Times(method.handling, MethodLabels(method));
  }
}

}  // namespace

SpaceLimit ReportedSpaceLimit(const NodeView& view) {
  const std::vector<SpaceLimit> limits = SpaceLimits(view);
  SpaceLimit reported = limits.front();
  for (const SpaceLimit& limit : limits) {
    if (Fullness(limit) > std::max(Fullness(reported), kNearlyReached))
      reported = limit;
  }
  return reported;
}

void AddEtcdMetrics(const NodeView& view, MetricsWriter& metrics) {
  if ((RowOf(view.mode).commands & kMayTransact) != 0)
    AddLeaderMetrics(view, metrics);
  if (view.loading.has_value()) return;
  AddProposalMetrics(view, metrics);
  AddStorageMetrics(view, metrics);
  AddPeerMetrics(view, metrics);
  if (view.grpc != nullptr) AddGrpcMetrics(*view.grpc, metrics);
}

}  // namespace distdb
