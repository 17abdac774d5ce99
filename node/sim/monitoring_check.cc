#include "node/sim/monitoring_check.h"

#include <cstdlib>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/dialogue.h"

namespace distdb::node_sim {
namespace {

// By name, with the labels.
using Samples = std::map<std::string, double>;

absl::Status WrongSample(const std::string& name, double value,
                         const std::string& expected) {
  return absl::AbortedError(absl::StrCat("GET /metrics\n  the reply: ", name,
                                         " ", value,
                                         "\n  expected: ", expected));
}

absl::Status Scrape(const Node& node, Samples& samples) {
  std::string page;
  if (EtcdConnection(node.access, Transport::kJson).Get("/metrics", &page) !=
      200)
    return absl::AbortedError("GET /metrics fails");
  double bucket = 0;  // The last one of the present histogram.
  for (const absl::string_view line :
       absl::StrSplit(page, '\n', absl::SkipEmpty())) {
    if (line[0] == '#') continue;
    const std::string name(line.substr(0, line.rfind(' ')));
    const double value = std::strtod(line.data() + name.size(), nullptr);
    if (!samples.emplace(name, value).second)
      return WrongSample(name, value, "one sample of that name");
    if (absl::StrContains(name, "_bucket{")) {
      if (value < bucket) return WrongSample(name, value, "cumulative buckets");
      bucket = value;
    } else if (absl::StrContains(name, "_seconds_count")) {
      if (value != bucket)
        return WrongSample(name, value, absl::StrCat(bucket));
      bucket = 0;
    }
  }
  return absl::OkStatus();
}

// `seconds` have passed between the two.
absl::Status CompareCounters(Samples before, Samples after, double seconds) {
  constexpr double kBegunEarlier = 1;
  for (const auto& [name, value] : before) {
    const double rise = after[name] - value;
    if ((name.ends_with("_total") || absl::StrContains(name, "_total{")) &&
        rise < 0)
      return WrongSample(name, after[name], absl::StrCat("at least ", value));
    if (!absl::StrContains(name, "_seconds_sum")) continue;
    const std::string count = absl::StrReplaceAll(name, {{"_sum", "_count"}});
    const double most =
        (after[count] - before[count]) * (seconds + kBegunEarlier);
    if (rise < 0 || rise > most)
      return WrongSample(name, after[name],
                         absl::StrCat(value, " to ", value + most));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckMetrics(const Node& node) {
  const host::Host& host = *host::Host::Current();
  RedisConnection redis(node.access);
  EtcdConnection etcd(node.access);
  etcdserverpb::RangeRequest read;
  read.set_key("probe");
  read.set_serializable(true);  // Every mode has these.
  const auto use = [&] {
    absl::Status status = StatusOf(redis.Call({"SET", "probe", "1"}));
    return status.ok() ? etcd.Call("kv/range", read) : status;
  };
  Samples before;
  Samples after;
  absl::Status status = use();  // This also connects and authenticates.
  const Time began = host.now();
  status.Update(Scrape(node, before));
  status.Update(use());
  status.Update(Scrape(node, after));
  if (!status.ok()) return status;
  for (const std::string name :
       {"distdb_commands_total", "distdb_write_duration_seconds_count",
        R"(distdb_etcd_requests_total{method="range"})"}) {
    if (after[name] != before[name] + 1)
      return WrongSample(name, after[name], absl::StrCat(before[name] + 1));
  }
  for (const std::string name :
       {"distdb_instances_delivered_total", "distdb_log_records_total",
        "etcd_disk_wal_fsync_duration_seconds_count",
        "etcd_network_client_grpc_received_bytes_total",
        "etcd_network_client_grpc_sent_bytes_total"}) {
    if (after[name] <= before[name])
      return WrongSample(name, after[name], "a rise");
  }
  return CompareCounters(before, after,
                         static_cast<double>(host.now() - began) / kSecond);
}

absl::Status CheckNodeList(const Node& node, Cluster& cluster) {
  const RespValue reply = RedisConnection(node.access).Call({"DISTDB.NODES"});
  std::string lines = reply.text;
  for (const RespValue& line : reply.elements)
    absl::StrAppend(&lines, line.text, "\n");
  for (const Node* const member : cluster.Nodes()) {
    const std::string expected =
        absl::StrCat(member->id, " ~:", member->access.redis.port,
                     " up ~peer=~:", member->peer.port, " ~");
    Dialogue::Variables unused;
    bool is_listed = false;
    for (const absl::string_view line : absl::StrSplit(lines, '\n'))
      is_listed |= MatchPattern(expected, line, unused);
    if (!is_listed)
      return absl::AbortedError(absl::StrCat(
          "DISTDB.NODES\n  expected: ", expected, "\n  the reply: ", lines));
  }
  return absl::OkStatus();
}

}  // namespace distdb::node_sim
