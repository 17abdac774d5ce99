#include "node/sim/load.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "node/config/config.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kLeaseTtl = 10 * kSecond;
// The cluster has recovered when it serves the load for this long.
constexpr Duration kRecoveredFor = 5 * kSecond;
// What one node may send to another besides payloads.
constexpr uint64_t kVoteBytesPerEntry = 300;
constexpr uint64_t kIdleBytesPerSecond = 2'000;
// How often a payload may be sent for each node: in the log, against censorship, and once again.
constexpr uint64_t kCopiesMax = 3;

NodeConfig ConfigOf(const Cluster& cluster) {
  return LoadNodeConfig(cluster.all().front().dir + "/node.textproto").value();
}

}  // namespace

void Load::Start() {
  began_ = host_.now();
  LimitMachines();
  is_observing_ = true;
  const std::vector<Node*> servers = cluster_.Nodes(&Node::serves);
  const int count = 2 * static_cast<int>(servers.size());
  for (int i = 0; i < count; ++i) {
    const Node* const node = servers[static_cast<size_t>(i / 2)];
    LoadClient& client =
        clients_.emplace_back(plan_, i, count, node, &cluster_);
    Spawn([&client] { client.Run(); });
    if (plan_.has_log() && i % 2 == 0)
      Spawn([this, node] { HoldLease(*node); });
  }
  Spawn([this] { TellEachSecond(); });
}

// The speeds follow from what a put has to cost, and not from what the program makes of it.
void Load::LimitMachines() {
  using enum LoadPlan::Resource;
  const LoadPlan& load = plan_.load;
  const auto byte_time = [&](LoadPlan::Resource resource, uint64_t put_bytes) {
    const int headroom = resource == load.bottleneck ? 1 : 8;
    return kSecond /
           (headroom * load.capacity * static_cast<int64_t>(put_bytes));
  };
  const uint64_t nodes = cluster_.all().size();
  const uint64_t copy = load.value_bytes + nodes * kVoteBytesPerEntry;
  // A value goes to the leader, and from there to each other node. Without a leader, the remaining
  // nodes share that work.
  const uint64_t busiest = (plan_.has_log() ? nodes : 2) * copy;
  const auto shared =
      std::make_shared<host::Throttle>(byte_time(kLink, nodes * copy));
  int slow_disks = load.slow_disks;
  for (Node* const node : cluster_.Nodes()) {
    host::Machine& machine = node->machine;
    if (slow_disks-- > 0) machine.sync_time = load.slow_sync_time;
    machine.uplink =
        load.shares_link
            ? shared
            : std::make_shared<host::Throttle>(byte_time(
                  kLink, plan_.has_log() ? busiest - load.value_bytes : copy));
    machine.disk_queue = host::Throttle(byte_time(kDisk, copy));
    machine.cpu_byte_time = byte_time(kCpu, busiest + copy);
  }
}

void Load::Spawn(std::function<void()> body) {
  processes_.push_back(
      &host_.Spawn(host_.self().machine, "load", [body = std::move(body)] {
        body();
        return 0;
      }));
}

void Load::TellEachSecond() {
  while (true) {
    const uint64_t sent = host_.network().uplink_bytes();
    const uint64_t committed = committed_bytes_;
    host_.Sleep(kSecond - host_.now().value() % kSecond);
    story_.Tell(
        "load",
        absl::StrFormat("sent=%dkB committed=%dkB %s",
                        (host_.network().uplink_bytes() - sent) / 1'000,
                        (committed_bytes_ - committed) / 1'000,
                        Between(host_.now() + -kSecond, host_.now()).Text()));
  }
}

// As etcd's client does, it renews after a third of the TTL, and retries after half a second.
void Load::HoldLease(const Node& node) {
  EtcdConnection etcd(node.access);
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(kLeaseTtl / kSecond);
  etcdserverpb::LeaseGrantResponse lease;
  while (Persist(
      plan_, [&] { return etcd.Call("lease/grant", grant, &lease).ok(); })) {
    etcdserverpb::LeaseKeepAliveRequest renewal;
    renewal.set_id(lease.id());
    Time renewed_at = host_.now();
    for (absl::Status status; host_.now() < renewed_at + kLeaseTtl;) {
      host_.Sleep(status.ok() ? kLeaseTtl / 3 : kSecond / 2);
      etcdserverpb::LeaseKeepAliveResponse response;
      status = etcd.Open("lease/keepalive", renewal);
      if (status.ok())
        status = etcd.Next(&response, renewed_at + kLeaseTtl - host_.now());
      etcd.Cancel();
      if (status.ok() && response.ttl() <= 0) break;
      if (status.ok()) renewed_at = host_.now();
    }
    const std::string loss = absl::StrCat(
        "a client of ", node.name(), " has lost its lease, last renewed at ",
        TimeText(renewed_at));
    story_.Tell("load", loss);
    absl::StrAppend(&lost_leases_, "\n", loss);
  }
}

void Load::BeforeStep(const Replica& replica, const Event& /*event*/) {
  if (!is_observing_) return;
  const Leadership now = replica.replicator().Leads().value_or(Leadership());
  if (!now.leader.has_value() || now.term <= term_) return;
  if (std::exchange(term_, now.term) == 0) return;
  absl::StrAppend(&leader_changes_, "\nnode ", now.leader->value() + 1,
                  " became the leader at ", TimeText(host_.now()));
}

void Load::AfterStep(const Replica& /*replica*/, const Event& /*event*/,
                     const Effects& effects) {
  if (!is_observing_) return;
  for (const Delivery& each : effects.delivered) {
    if (committed_.emplace(each.position, each.instance).second)
      committed_bytes_ += each.payload.size();
  }
}

PutCounts Load::Between(Time from, Time to) const {
  PutCounts sum;
  for (const LoadClient& client : clients_) sum.Add(client.Between(from, to));
  return sum;
}

Duration Load::RecoveryBound() const {
  const NodeConfig config = ConfigOf(cluster_);
  const Config core = CoreConfig(config, /*digester=*/nullptr);
  // The clients' own retries prolong a burst.
  const Duration drained =
      plan_.load.attempts * (plan_.load.deadline + LoadPlan::kBackoffMax) +
      core.request_timeout;
  if (plan_.has_only_bursts()) return drained;
  // In mode broadcast, nodes that are cut off acknowledge writes alone. Each has to take all those
  // later, with the half of its capacity that the load leaves.
  const Duration backlog =
      plan_.mode != Mode::kBroadcast || plan_.actions.empty()
          ? 0
          : Between(plan_.actions.front().at, host_.now()).served * 2 *
                kSecond / plan_.load.capacity;
  // A dead link is noticed and replaced. Then come three elections, whose timeouts double.
  return drained + backlog +
         (config.idle_timeout_ms() + config.handshake_timeout_ms()) *
             kMillisecond +
         (2 + 4 + 8) * core.raft.election_timeout;
}

std::string Load::FindUnserved(Time from, Time to) const {
  std::string unserved;
  for (const LoadClient& client : clients_) {
    const PutCounts puts = client.Between(from, to);
    // A put may be in progress at the end, and a rare one may fail.
    if (puts.served < std::max(1, puts.offered * 9 / 10 - 1) ||
        puts.refused + puts.timed_out > 1 + puts.offered / 10)
      absl::StrAppend(&unserved, "\n", client.name(), ": ", puts.Text());
  }
  return unserved;
}

void Load::AwaitRecoveryAndCheck() {
  plan_.load.is_light() ? CheckLightLoad() : AwaitRecovery();
  CheckTraffic();
  for (host::Process* const process : processes_) host_.Kill(*process);
  is_observing_ = false;
}

void Load::CheckLightLoad() {
  const LoadPlan& load = plan_.load;
  // The last writer may wait for about a deadline before its first clump.
  host_.Sleep(std::ssize(cluster_.all()) * load.writer_interval +
              2 * load.deadline);
  std::string unserved;
  for (const LoadClient& client : clients_) {
    const PutCounts puts = client.Between(began_, kNever);
    if (puts.served == 0 || puts.refused + puts.timed_out > 0)
      absl::StrAppend(&unserved, "\n", client.name(), ": ", puts.Text());
  }
  Expect(Own().light_load, unserved.empty(),
         "half of the capacity is not served:" + unserved);
}

void Load::AwaitRecovery() {
  for (const Action& burst : plan_.actions) {
    if (burst.act != Act::kBurst) continue;
    const Time from = burst.at + kSecond;
    const Duration seconds = burst.length / kSecond - 1;
    const PutCounts puts = Between(from, from + seconds * kSecond);
    story_.Tell("load", absl::StrFormat(
                            "the burst was served at %d%% of the capacity: %s",
                            100 * puts.served / seconds / plan_.load.capacity,
                            puts.Text()));
  }
  const Time healed_at = host_.now();
  const Duration bound = RecoveryBound();
  Time from((healed_at.value() / kSecond) * kSecond);
  std::string unserved;
  do {
    from = from + kSecond;
    host_.Sleep(from + kRecoveredFor - host_.now());
    unserved = FindUnserved(from, from + kRecoveredFor);
  } while (!unserved.empty() && from < healed_at + bound);
  Expect(Own().recovery, unserved.empty(),
         absl::StrCat("1/", plan_.load.attempts + 1,
                      " of the capacity is not served ", TimeText(Time(bound)),
                      " after the faults and bursts have ended. In the next ",
                      kRecoveredFor / kSecond, " s:", unserved));
  if (unserved.empty())
    story_.Tell("load",
                "has recovered within " + TimeText(Time(from - healed_at)));
  if (plan_.has_log() && plan_.has_only_bursts()) CheckStability();
}

void Load::CheckStability() {
  const Config core = CoreConfig(ConfigOf(cluster_), /*digester=*/nullptr);
  if (core.raft.election_timeout < plan_.StableElectionTimeout()) {
    story_.Tell("load",
                "leader changes are not checked: these machines need an "
                "election timeout of " +
                    TimeText(Time(plan_.StableElectionTimeout())));
    leader_changes_.clear();
  }
  Expect(Own().stability, leader_changes_.empty() && lost_leases_.empty(),
         absl::StrCat("overload was the only fault, but:", leader_changes_,
                      lost_leases_));
}

void Load::CheckTraffic() {
  const uint64_t nodes = cluster_.all().size();
  const auto seconds = static_cast<uint64_t>((host_.now() - began_) / kSecond);
  const uint64_t allowed = kCopiesMax * nodes * committed_bytes_ +
                           nodes * (nodes - 1) *
                               (committed_.size() * kVoteBytesPerEntry +
                                seconds * kIdleBytesPerSecond);
  const uint64_t sent = host_.network().uplink_bytes();
  const std::string traffic = absl::StrFormat(
      "the nodes have sent each other %d kB to commit %d kB, which allows for "
      "%d kB",
      sent / 1'000, committed_bytes_ / 1'000, allowed / 1'000);
  story_.Tell("load", traffic);
  Expect(Own().traffic, sent <= allowed, traffic);
}

void Load::Expect(Property property, bool holds, absl::string_view otherwise) {
  story_.Expect(
      property, holds,
      absl::StrCat(otherwise, "\nall puts since ", TimeText(began_),
                   ", with a capacity of ", plan_.load.capacity,
                   " a second: ", Between(began_, host_.now()).Text()));
}

}  // namespace distdb::node_sim
