#include "node/sim/full_disks.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/data_set.h"
#include "node/sim/operator.h"
#include "node/sim/steps.h"

namespace distdb::node_sim {
namespace {

// Deleting four fifths of this frees the margin that a node needs to take writes.
constexpr size_t kDataBytes = 3 << 20;
// More than the nodes retain for a peer.
constexpr size_t kLargeDataBytes = 17 << 20;
// A node looks at its free space every 5 s.
constexpr Duration kNoticeTime = 7 * kSecond;

// These stay in memory, so a snapshot takes as much space as the data.
constexpr size_t kShortValueBytes = 380;
bool HasShortValues(const Dice& dice) {
  return dice.For("short values").OneIn(4);
}

// With these a snapshot is larger than the log that it replaces.
constexpr size_t kTinyValueBytes = 13;

uint64_t SegmentBytesOf(const Node& node) {
  uint64_t bytes = 0;
  for (const std::string& file : LogFilesOf(node)) {
    if (absl::StrContains(file, "/log-"))
      bytes += std::filesystem::file_size(file);
  }
  return bytes;
}

void LeaveFree(const Node& node, uint64_t bytes, Story& story) {
  host::Disk& disk = node.machine.disk;
  story.Tell("fault",
             absl::StrCat(node.name(), " uses ", disk.UsedBytes(),
                          " bytes of its disk, and another program leaves ",
                          bytes, " free"));
  disk.LeaveFree(bytes);
}

// Another program fills the disks as soon as a node begins a snapshot.
class FillAtSnapshot : private StepObserver {
 public:
  explicit FillAtSnapshot(absl::FunctionRef<void()> fill) : fill_(fill) {}
  bool has_filled() const { return has_filled_; }

 private:
  void AfterStep(const Replica& /*replica*/, const Event& /*event*/,
                 const Effects& effects) override {
    for (const Record& record : effects.persist) {
      if (record.kind == RecordKind::kSnapshotBegin &&
          !std::exchange(has_filled_, true))
        fill_();
    }
  }

  absl::FunctionRef<void()> fill_;
  bool has_filled_ = false;
};

// The invariant of core/space/budget.h.
class SnapshotsFit : private StepObserver {
 public:
  explicit SnapshotsFit(Story* story) : story_(*story) {}

 private:
  void BeforeStep(const Replica& replica, const Event& event) override {
    const auto expect = [&](bool holds, absl::string_view what) {
      if (holds) return;
      story_.Expect(
          Own().space, false,
          absl::StrCat("node ", replica.config().self.value() + 1, " ", what));
    };
    expect(!std::holds_alternative<PersistFailed>(event) ||
               !replica.IsMakingRoom(),
           "has no room for the snapshot that would free its log");
    const auto* const reclaim = std::get_if<Reclaim>(&event);
    expect(reclaim == nullptr || reclaim->need != Reclaim::Need::kStuck,
           "stays below the floor of its disk space");
  }
  void AfterStep(const Replica&, const Event&, const Effects&) override {}

  Story& story_;
};

// A machine loses power during one of the next snapshots.
class CutAtSnapshot : private StepObserver {
 public:
  CutAtSnapshot(Dice dice, Cluster* cluster, Story* story)
      : cluster_(*cluster),
        story_(*story),
        records_left_(1 + dice.Below(40)),
        delay_(dice.Within(5 * kMillisecond)) {}
  const Node* victim() const { return victim_; }

 private:
  void AfterStep(const Replica& replica, const Event& /*event*/,
                 const Effects& effects) override {
    if (!std::ranges::contains(effects.persist, RecordKind::kSnapshotEntries,
                               &Record::kind) ||
        --records_left_ != 0)
      return;
    Node* const node = cluster_.Nodes()[replica.config().self.value()];
    victim_ = node;
    story_.Tell("fault", node->name() + " loses power during a snapshot");
    host::Host& host = *host::Host::Current();
    host.Spawn(operator_, "power", [&host, node, delay = delay_] {
      host.Sleep(delay);
      host.CutPower(node->machine);
      host.Sleep(kSecond);
      node->machine.has_power = true;
      return 0;
    });
  }

  Cluster& cluster_;
  Story& story_;
  host::Machine& operator_ = host::Host::Current()->self().machine;
  uint64_t records_left_;
  const Duration delay_;
  const Node* victim_ = nullptr;
};

// Each renewal is a log entry, so the nodes' timers fire at different indexes.
void StartRenewals(const Node& server, DataSet& data) {
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(600);
  etcdserverpb::LeaseGrantResponse lease;
  data.Await("no lease is granted", [&] {
    return EtcdConnection(server.access).Call("lease/grant", grant, &lease);
  });
  host::Host& host = *host::Host::Current();
  host.Spawn(host.self().machine, "renewer",
             [&host, &server, id = lease.id()]() -> int {
               etcdserverpb::LeaseKeepAliveRequest renewal;
               renewal.set_id(id);
               for (EtcdConnection etcd(server.access);;
                    host.Sleep(100 * kMillisecond)) {
                 etcd.Call("lease/keepalive", renewal).IgnoreError();
                 etcd.Cancel();
               }
             });
}

// A load balancer sends a node no request before this.
void AwaitReadiness(const Node& node, DataSet& data) {
  data.Await(node.name() + " does not become ready", [&] {
    EtcdConnection pages(node.access, Transport::kJson);
    std::string page;
    return pages.Get("/readyz?verbose", &page) == 200
               ? absl::OkStatus()
               : absl::UnavailableError(page);
  });
}

void AwaitWriteAt(const Node& node, DataSet& data) {
  AwaitReadiness(node, data);
  data.Await(node.name() + " refuses writes, though the data fits", [&] {
    return StatusOf(RedisConnection(node.access).Call({"SET", "note", "1"}));
  });
}

void AwaitSegmentsBelow(uint64_t limit, const Node& node, DataSet& data,
                        absl::FunctionRef<bool()> is_excused) {
  data.Await(node.name() + " frees too little space", [&] {
    const uint64_t bytes = SegmentBytesOf(node);
    return bytes < limit || is_excused()
               ? absl::OkStatus()
               : absl::ResourceExhaustedError(
                     absl::StrCat("its segments take ", bytes,
                                  " bytes, not less than ", limit));
  });
}

// Nodes that start together have their timers in step, unlike real ones.
void RestartInTurn(Cluster& cluster, Dice& dice) {
  host::Host& host = *host::Host::Current();
  for (const Node* const node : cluster.Nodes(&Node::is_up)) {
    host.Sleep(dice.Within(700 * kMillisecond));
    host.Kill(*node->process);
  }
}

}  // namespace

void FillAllDisksAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                          Story& story) {
  host::Host& host = *host::Host::Current();
  RestartInTurn(cluster, dice);
  const Node& server = cluster.PickServer(dice);
  const auto long_bytes = dice.OneOf<size_t>({4'000, 10'000});
  const bool is_tiny =
      HasShortValues(dice) && !dice.For("tiny values").OneIn(2);
  DataSet data(plan, server,
               is_tiny                ? kTinyValueBytes
               : HasShortValues(dice) ? kShortValueBytes
                                      : long_bytes,
               Own().space, &story);
  if (HasShortValues(dice) && dice.For("mixed").OneIn(3))
    data.MixInLongValues();
  const SnapshotsFit invariant(&story);
  const auto is_running = [](const Node& node) { return node.holds == 0; };
  for (const Node* const node : cluster.Nodes()) AwaitWriteAt(*node, data);
  for (int down = dice.OneIn(3) ? 0 : RowOf(plan.mode).faults_max(plan.voters);
       down > 0; --down) {
    Node& node = *cluster.Pick(dice, [&](const Node& each) {
      return is_running(each) && &each != &server;
    });
    story.Tell("fault", node.name() + " is killed, and stays down");
    ++node.holds;
    host.Kill(*node.process);
  }
  const std::vector<Node*> running = cluster.Nodes(is_running);
  if (!dice.OneIn(3)) StartRenewals(server, data);
  data.Grow(kDataBytes);
  const bool clients_fill = dice.OneIn(2);
  const auto fill = [&] {
    for (const Node* const node : running)
      LeaveFree(*node,
                clients_fill ? 2 << 20 : dice.OneOf<uint64_t>({0, 0, 100'000}),
                story);
  };
  const bool fills_at_snapshot =
      !clients_fill && dice.For("at a snapshot").OneIn(2);
  if (fills_at_snapshot) {
    const FillAtSnapshot trigger(fill);
    data.Await("no snapshot begins", [&] {
      absl::Status status;
      while (status.ok() && !trigger.has_filled()) status = data.TryToGrow();
      return trigger.has_filled() ? absl::OkStatus() : status;
    });
  } else {
    fill();
  }
  while ((clients_fill || fills_at_snapshot) && data.TryToGrow().ok()) continue;
  host.Sleep(dice.Within(kNoticeTime));

  AwaitReadiness(server, data);
  const uint64_t before = SegmentBytesOf(server);
  std::optional<CutAtSnapshot> power_cut;
  if (dice.For("power").OneIn(2))
    power_cut.emplace(dice.For("cut"), &cluster, &story);
  // If each segment keeps some values, cleaning must copy them before it frees anything.
  data.DeleteAllButEvery(
      dice.OneOf<size_t>({0, 5, 5}),
      dice.For("batch").OneOf<size_t>({100, DataSet::kBatchKeysMax}));
  data.Compact();
  // Deleting a tiny key adds as much log as writing it, so the segments need not shrink until new
  // data needs their space.
  if (is_tiny) data.Grow(kDataBytes / 3);
  for (const Node* const node : running) {
    // After a restart a node does not know that its data has shrunk, and frees only what it needs.
    const auto may_wait = [&] {
      return is_tiny || (power_cut.has_value() && power_cut->victim() == node);
    };
    AwaitSegmentsBelow(before * 2 / 3, *node, data, may_wait);
    AwaitWriteAt(*node, data);
  }
  data.Grow(50'000);
  for (Node* const node : cluster.Nodes()) node->holds = 0;
  for (const Node* const node : cluster.Nodes()) data.Verify(*node);
}

void FillOneDiskAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                         Story& story) {
  host::Host& host = *host::Host::Current();
  Node& full = cluster.PickServer(dice);
  const Node& server =
      *cluster.Pick(dice, [&](const Node& each) { return &each != &full; });
  const bool is_large = dice.OneIn(3);
  const bool misses_most = is_large && dice.OneIn(3);
  const bool is_short = !is_large && HasShortValues(dice);
  DataSet data(plan, server,
               is_large   ? 120'000
               : is_short ? kShortValueBytes
                          : 10'000,
               Own().one_disk, &story);
  Operator(plan, &cluster, &host, &story)
      .Insist({"retention", "--max_size=1GiB", "--max_age=24h"});
  const int64_t first_revision = data.Revision();
  data.Grow(is_large && !misses_most ? kLargeDataBytes : kDataBytes);
  if (is_large || dice.OneIn(2)) data.DeleteAllButEvery(0);
  for (const Node* const node : cluster.Nodes()) AwaitWriteAt(*node, data);

  LeaveFree(full, dice.OneOf<uint64_t>({0, 500'000}), story);
  host.Sleep(kNoticeTime);
  data.Grow(misses_most ? kLargeDataBytes : kDataBytes / 2);
  if (dice.For("memory").OneIn(3)) {
    // The simulated allocator does not count the entries that wait for the disk.
    story.Tell("fault", full.name() + " has no memory left");
    full.machine.heap_bytes += plan.memory_max;
    host.Sleep(3 * kSecond);
    data.Grow(50'000);
    full.machine.heap_bytes -= plan.memory_max;
  }
  data.Await("one full disk has cost the history",
             [&] { return data.TryToReadAt(first_revision); });

  data.DeleteAllButEvery(misses_most ? 50 : 10);
  data.Compact();
  if (dice.OneIn(3)) {
    story.Tell("fault", full.name() + " is killed");
    host.Kill(*full.process);
  }
  host.Sleep(dice.Within(4 * kNoticeTime));
  story.Tell("operator", "enlarges the disk of " + full.name());
  full.machine.disk.LeaveFree(1 << 30);
  AwaitWriteAt(full, data);
  data.Verify(full);
}

}  // namespace distdb::node_sim
