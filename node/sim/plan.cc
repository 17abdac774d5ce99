#include "node/sim/plan.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/modes.h"
#include "node/config/config.pb.h"
#include "sim/choice/decision.h"

namespace distdb::node_sim {
namespace {

using sim::Decision;

// One number stands for no act of its own, so that seeds keep the meaning of the later ones.
constexpr uint64_t kSpareKind = static_cast<uint64_t>(Act::kGrant);
constexpr uint64_t kActs = static_cast<uint64_t>(Act::kKilledCommand) + 1;
// The guarantees are about Byzantine nodes, links and access, so these have a second number.
constexpr Act kFavouredActs[] = {Act::kByzantine, Act::kRevocation,
                                 Act::kCutLink};
constexpr uint64_t kAnyAnswer = uint64_t{1} << 32;
constexpr uint64_t kActionsMax = 40;
constexpr uint64_t kClientsMax = 5;
constexpr Duration kActiveTime = 12 * kSecond;
constexpr uint64_t kLoadOneIn = 8;
constexpr uint64_t kBulkOneIn = 10;
constexpr uint64_t kDiskCheckOneIn = 4;
// Under load the faults begin later, when the cluster has a leader.
constexpr Duration kWarmUp = 6 * kSecond;

// Asks for the settings one after the other. The first choice is the simplest.
class Settings {
 public:
  explicit Settings(sim::Chooser* chooser, uint64_t first = 0)
      : chooser_(*chooser), next_(first) {}

  uint64_t Below(uint64_t bound) {
    return chooser_.Choose(
        {.decision = Decision::kClusterSetting, .occurrence = next_++}, bound);
  }
  template <typename T>
  T OneOf(std::initializer_list<T> all) {
    return all.begin()[Below(all.size())];
  }
  // In place of a setting that is no longer drawn, so that seeds keep the later ones.
  void Skip() { ++next_; }

 private:
  sim::Chooser& chooser_;
  uint64_t next_;
};

void DrawCluster(Settings& draw, const sim::RunOptions& options, Plan& plan) {
  using enum Mode;
  using enum Plan::Layout;
  plan.mode = options.mode.value_or(
      draw.OneOf({kOrdered, kOrdered, kOrdered, kOrdered, kOrdered, kRaft,
                  kRaft, kRaft, kBracha, kBracha, kBroadcast}));
  const int usual = plan.mode == kRaft ? 3 : 4;
  plan.voters = options.nodes.value_or(
      draw.OneOf({usual, usual, usual, usual, usual, usual, 1, 2, 3, 5}));
  // Seven tolerate two faults, and take three times as long.
  if (draw.Below(25) == 1 && !options.nodes.has_value()) plan.voters = 7;
  const int endpoints = draw.OneOf({0, 0, 1, 2});
  plan.endpoints = plan.mode == kOrdered ? endpoints : 0;
  plan.layout = draw.OneOf(
      {kLoopback, kOpenHosts, kTlsHosts, kTlsNames, kOwnCertificates});
  plan.adds_tls = draw.Below(4) == 1 && !plan.has_tls();
  plan.memory_max = draw.OneOf<uint64_t>({1 << 30, 1 << 30, 128 << 20});
  plan.value_max = draw.OneOf<uint64_t>({0, 0, 0, 1 << 20, 16 << 20});
  plan.has_small_quota = draw.Below(3) == 1 && plan.endpoints > 0;
  plan.base_port = draw.OneOf({7001, 7001, 2379});
  draw.Skip();
  const auto limit = [&](const char* name,
                         std::initializer_list<uint64_t> values) {
    if (const uint64_t value = draw.OneOf(values); value != 0)
      plan.settings[name] = absl::StrCat(value);
  };
  // The default size is rare, since recovery reads all of a segment.
  limit("segment_bytes", {256 << 10, 64 << 10, 64 << 10, 64 << 10, 256 << 10,
                          1 << 20, 1 << 20, 0});
  limit("snapshot_log_bytes", {0, 64 << 10, 64 << 10});
  limit("window", {0, 0, 1, 4});
  limit("log_check_interval_ms", {0, 0, 2'000});
  limit("election_timeout_ms", {0, 0, 200, 1'000});
  limit("idle_timeout_ms", {0, 0, 1'500});
  limit("request_timeout_ms", {0, 0, 700, 5'000});
  limit("watch_progress_interval_ms", {0, 500});
  if (draw.Below(8) == 1) {
    plan.settings["record_file"] = R"("recording")";
    limit("record_bytes", {0, 1 << 20});
  }
  if (draw.Below(4) == 1) plan.settings["discover"] = "MULTICAST";
  if (draw.Below(4) == 1)
    plan.settings["seed_addresses"] =
        absl::StrCat(plan.layout == kLoopback ? "\"127.0.0.1:" : "\"10.0.0.3:",
                     plan.base_port + 100, "\"");
  if (plan.has_log() && draw.Below(4) == 1)
    plan.settings["etcd_format_snapshots"] = "true";
}

void DrawSurroundings(Settings& draw, Plan& plan) {
  plan.seed = draw.Below(kAnyAnswer);
  plan.network = {
      .latency = draw.OneOf<Duration>({100, 100, 1'000, 10'000}) * kMicrosecond,
      .jitter = draw.OneOf<Duration>({0, 300, 3'000}) * kMicrosecond,
      .buffer_bytes = draw.OneOf<size_t>({256 << 10, 256 << 10, 16 << 10}),
      .splits = draw.Below(2) == 1};
  plan.sync_time_max =
      draw.OneOf<Duration>({200, 2'000, 20'000}) * kMicrosecond;
  plan.drift_ppm_max = draw.OneOf<int64_t>({0, 100, 1'000});
  plan.has_service_manager = draw.Below(4) == 1;
  plan.open_files_max = draw.OneOf<uint64_t>({90'000, 4'096});
  plan.keys = draw.OneOf<uint32_t>({2, 3, 6});
  plan.value_bytes_max = draw.OneOf<size_t>({0, 0, 100, 4'000, 40'000});
}

void DrawClients(sim::Chooser& chooser, Plan& plan) {
  using enum ClientPlan::Kind;
  for (uint64_t i = 0; i < kClientsMax; ++i) {
    const uint64_t answer = chooser.Choose(
        {.decision = Decision::kClusterClient, .occurrence = i}, kAnyAnswer);
    if (answer == 0) continue;
    Dice dice(answer);
    const auto kind =
        plan.has_log()
            ? dice.OneOf({kRedis, kRedis, kRedis, kRedis, kEtcd, kEtcd, kEtcd,
                          kWatcher, kWatcher, kSubscriber, kRedisExplorer,
                          kEtcdExplorer, kLockers})
            : dice.OneOf({kRedis, kRedis, kRedis, kEtcd, kEtcd, kSubscriber,
                          kRedisExplorer, kEtcdExplorer});
    const Transport transport = AnyTransport(dice);
    plan.clients.push_back(
        {kind, transport,
         dice.OneOf<Duration>({200, 600, 1'500}) * kMillisecond, dice});
  }
}

// Segments are retired and cleaned only if much is written, so these settings come together.
void StressStorage(Plan& plan) {
  plan.settings["segment_bytes"] = plan.settings["snapshot_log_bytes"] =
      "65536";
  plan.clients.push_back({ClientPlan::Kind::kRedis, Transport::kGrpc,
                          100 * kMillisecond, Dice(plan.seed)});
}

bool ToleratesAFault(const Plan& plan) {
  return plan.mode != Mode::kBroadcast &&
         plan.voters >= (plan.mode == Mode::kRaft ? 3 : 4);
}

// Each of these may take all of the cluster's tolerance, or change what it is.
bool UsesTolerance(Act act) {
  return act == Act::kLostDisk || act == Act::kCorruption ||
         act == Act::kByzantine || act == Act::kReplace || act == Act::kRemove;
}

bool Fits(Act act, const Plan& plan) {
  // It is the Byzantine voter that is replaced, or in bracha removed.
  const auto evicts = [&](Act each) {
    return each == Act::kReplace || (each == Act::kRemove && !plan.has_log());
  };
  const auto conflicts = [&](Act other) {
    return UsesTolerance(other) && !(evicts(act) && other == Act::kByzantine) &&
           !(act == Act::kByzantine && evicts(other));
  };
  if (UsesTolerance(act) &&
      std::ranges::any_of(plan.actions, conflicts, &Action::act))
    return false;
  switch (act) {
    case Act::kLostDisk:
    case Act::kCorruption:
      return ToleratesAFault(plan);
    case Act::kByzantine:
      return ToleratesAFault(plan) && plan.mode != Mode::kRaft;
    case Act::kReplace:
      return plan.has_log() ? ToleratesAFault(plan) : plan.voters > 1;
    case Act::kRemove:
      return plan.voters > 1;
    case Act::kBystander:
    case Act::kRestore:
      return plan.has_log() && !plan.Has(act);
    case Act::kSurvivor:
      return ToleratesAFault(plan) && !plan.Has(act);
    case Act::kAdd:
    case Act::kReload:
      return !plan.Has(act);
    case Act::kLead:
    case Act::kUndo:
    case Act::kCompact:
      return plan.has_log();
    case Act::kGrant:
      return plan.endpoints > 0;
    case Act::kRenewal:
      return plan.has_tls();
    case Act::kMove:
      return plan.layout != Plan::Layout::kLoopback && !plan.Has(act);
    case Act::kRevocation:
      return !plan.Has(act) && (plan.layout == Plan::Layout::kOwnCertificates ||
                                plan.has_replicated_users());
    default:
      return true;
  }
}

// Modes without a log lack many procedures, and change their members instead.
Act InMode(Act act, const Plan& plan) {
  if (plan.has_log()) return act;
  switch (act) {
    case Act::kLead:
      return Act::kAdd;
    case Act::kUndo:
      return Act::kReplace;
    case Act::kCompact:
      return Act::kRemove;
    default:
      return act;
  }
}

std::optional<Act> ActOfKind(uint64_t kind, const Plan& plan) {
  if (kind >= kActs) return kFavouredActs[kind - kActs];
  if (kind == kSpareKind)
    return plan.has_log() ? std::nullopt : std::optional(Act::kAdd);
  return InMode(static_cast<Act>(kind < kSpareKind ? kind : kind - 1), plan);
}

void DrawActions(sim::Chooser& chooser, Settings& draw, Plan& plan) {
  // Swarm testing: each seed does without half of the kinds, so the others meet more often.
  const uint64_t left_out =
      draw.Below(uint64_t{1} << (kActs + std::size(kFavouredActs)));
  const uint64_t count = kActionsMax - draw.Below(kActionsMax * 3 / 4);
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t answer = chooser.Choose(
        {.decision = Decision::kClusterAction, .occurrence = i}, kAnyAnswer);
    Dice dice(answer);
    const uint64_t kind = dice.Below(kActs + std::size(kFavouredActs));
    const std::optional<Act> act = ActOfKind(kind, plan);
    if (answer == 0 || (left_out >> kind & 1) != 0 || !act.has_value() ||
        !Fits(*act, plan))
      continue;
    // A Byzantine node begins early, so that it meets the other faults.
    const Time at(dice.Within(kActiveTime / (act == Act::kByzantine ? 4 : 1)));
    const Duration length =
        dice.Within(dice.OneOf<Duration>({100, 2'000, 7'000}) * kMillisecond);
    plan.actions.push_back({*act, at, length, dice});
  }
}

// Few large puts on slow machines keep a run cheap.
void DrawLoad(Settings& draw, Plan& plan) {
  using enum LoadPlan::Resource;
  plan.load = {
      .capacity = draw.OneOf({20, 20, 40}),
      .bottleneck = draw.OneOf({kLink, kLink, kDisk, kCpu}),
      .shares_link = draw.Below(2) == 0,
      .value_bytes = draw.OneOf<size_t>({15'000, 15'000, 8'000, 40'000}),
      .deadline = draw.OneOf({5 * kSecond, 2 * kSecond}),
      .attempts = draw.OneOf({1, 2, 2, 3})};
  if (plan.voters + plan.endpoints == 1 && plan.load.bottleneck == kLink)
    plan.load.bottleneck = kDisk;
  if (plan.load.value_bytes > 15'000) plan.load.capacity = 20;
  // Linux grows a send buffer up to 4 MiB.
  plan.network.buffer_bytes = draw.OneOf<size_t>({4 << 20, 512 << 10});
  plan.network.queue_time = draw.OneOf<Duration>({10, 30}) * kMillisecond;
  if (draw.Below(3) != 1) {
    plan.settings["election_timeout_ms"] = absl::StrCat(
        std::max<Duration>(plan.StableElectionTimeout() / kMillisecond, 500));
  }
  // Nothing else may take much of the capacity, which would then be unknown.
  plan.settings.erase("snapshot_log_bytes");
  // The capacity presupposes that entries are pipelined.
  if (plan.settings.contains("window") && plan.settings["window"] == "1")
    plan.settings.erase("window");
  plan.settings.erase("record_file");
  plan.settings.erase("record_bytes");
  plan.settings["segment_bytes"] = "1048576";
  plan.value_bytes_max = 0;
  plan.has_small_quota = plan.is_grown = false;
  std::erase_if(plan.clients, [](const ClientPlan& each) {
    return each.kind == ClientPlan::Kind::kRedisExplorer ||
           each.kind == ClientPlan::Kind::kEtcdExplorer;
  });
  for (ClientPlan& client : plan.clients) client.pause_max = 3 * kSecond;
}

// At most half of the capacity, without faults, but perhaps with distant nodes or slow disks.
void MakeLoadLight(Settings& draw, Plan& plan) {
  LoadPlan& load = plan.load;
  load.capacity = draw.OneOf({60, 120});
  load.value_bytes = 15'000;
  load.deadline = 5 * kSecond;
  load.attempts = 1;
  load.writer_interval = draw.OneOf({1, 3}) * kSecond;
  load.clump = draw.OneOf({1, 1, 14});
  if (draw.Below(2) == 1) {
    load.slow_sync_time = draw.OneOf({20, 80}) * kMillisecond;
    load.slow_disks =
        1 + static_cast<int>(draw.Below(static_cast<uint64_t>(plan.voters)));
  }
  plan.network.latency = draw.OneOf({1, 25, 50, 150}) * kMillisecond;
  plan.network.buffer_bytes = 4 << 20;
  for (const char* const limit :
       {"window", "election_timeout_ms", "request_timeout_ms"})
    plan.settings.erase(limit);
  plan.actions.clear();
  // The property is about puts that the idle cluster commits well within their deadline. A clump
  // passes the bottleneck three times, and two clumps may meet.
  const Duration clump_time = 4 * plan.network.latency +
                              6 * load.slow_sync_time +
                              3 * load.clump * kSecond / load.capacity;
  const Duration timeout = NodeConfig().request_timeout_ms() * kMillisecond;
  if (clump_time > timeout / 6 * 5)
    plan.settings["request_timeout_ms"] =
        absl::StrCat(load.deadline / kMillisecond);
}

// A run has only bursts, or also the other faults of load, or also the ordinary transient faults.
void DrawLoadActions(sim::Chooser& chooser, Settings& draw, Plan& plan) {
  const uint64_t severity = draw.Below(3);
  std::erase_if(plan.actions, [&](const Action& each) {
    return severity < 2 || !each.is_fault() || UsesTolerance(each.act);
  });
  std::vector<Act> acts{Act::kBurst};
  if (severity > 0) acts.push_back(Act::kLostQuorum);
  if (severity > 0 && ToleratesAFault(plan))
    acts.insert(acts.end(),
                static_cast<size_t>(RowOf(plan.mode).faults_max(plan.voters)),
                Act::kStaysDown);
  for (size_t i = 0; i < acts.size(); ++i) {
    const uint64_t answer = chooser.Choose(
        {.decision = Decision::kClusterAction, .occurrence = kActionsMax + i},
        kAnyAnswer);
    Dice dice(answer);
    if (answer == 0 || (dice.OneIn(3) && severity > 0)) continue;
    Action action{acts[i], Time(dice.Within(kActiveTime / 2)), 0,
                  dice.For("fault")};
    if (action.act == Act::kBurst) {
      action.load_factor = dice.OneOf({2, 3, 5, 10});
      action.length =
          3 * kSecond + dice.Within(40 * kSecond / action.load_factor);
    } else if (action.act == Act::kLostQuorum) {
      action.length = kSecond + dice.Within(9 * kSecond);
    } else if (dice.OneIn(3)) {
      action.act = Act::kStaysFull;
    }
    plan.actions.push_back(action);
  }
  for (Action& action : plan.actions) action.at = action.at + kWarmUp;
}

void DrawDisks(sim::Chooser& chooser, Plan& plan) {
  // Beyond the other decisions, whose number varies.
  constexpr uint64_t kFirstOccurrence = 100;
  using enum host::Disk::Nowait;
  Settings draw(&chooser, kFirstOccurrence);
  plan.short_write_one_in = draw.OneOf<uint64_t>({0, 4, 30});
  plan.nowait = draw.OneOf({kWorks, kWorks, kMayReturnZero, kUnsupported});
  if (!plan.has_log() || plan.has_load()) return;
  if (draw.Below(4) > 0 && !plan.has_long_values())
    plan.value_bytes_max = 1'500;
  const uint64_t answer = chooser.Choose(
      {.decision = Decision::kClusterAction, .occurrence = kFirstOccurrence},
      kAnyAnswer);
  Dice dice(answer);
  if (answer == 0 || !dice.OneIn(kDiskCheckOneIn)) return;
  plan.disk_check = Action{
      .act = dice.OneOf({Act::kAllDisksFull, Act::kOneDiskFull, Act::kBadByte}),
      .dice = dice};
}

void DrawLimits(sim::Chooser& chooser, Plan& plan) {
  constexpr uint64_t kFirstOccurrence = 300;
  if (plan.has_load()) return;
  Settings draw(&chooser, kFirstOccurrence);
  const auto apply_bytes = draw.OneOf<uint64_t>({0, 0, 100, 400});
  if (plan.has_log()) plan.apply_bytes = apply_bytes;
  plan.has_bulk = draw.Below(kBulkOneIn) == 1;
  if (!plan.may_forge_values()) plan.audit = draw.Below(kAnyAnswer);
}

void Schedule(Plan& plan) {
  for (const Action& action : plan.actions) {
    if (!action.is_late())
      plan.heals_at = std::max(plan.heals_at, action.at + action.length);
  }
  std::ranges::stable_sort(plan.actions, {}, [](const Action& each) {
    return std::pair(each.is_late() ? each.act : Act(), each.at);
  });
}

}  // namespace

std::vector<absl::string_view> ActNames() {
  return {"crash",
          "crash at a call",
          "power failure",
          "restart",
          "pause",
          "isolation",
          "cut link",
          "reset connections",
          "clock jump",
          "full disk",
          "hung disk",
          "failed fsync",
          "full memory",
          "stranger",
          "impostor",
          "lost disk",
          "corrupted log",
          "Byzantine node",
          "status",
          "lead",
          "members add",
          "members replace",
          "members remove",
          "grant",
          "backup",
          "undo",
          "compaction",
          "renewal",
          "move",
          "revocation",
          "reload",
          "bystander",
          "lone survivor",
          "restore",
          "killed command",
          "members cancel",
          "all disks full",
          "one disk full",
          "bad byte",
          "burst",
          "lost quorum",
          "node stays down",
          "disk stays full",
          "paused write",
          "half-applied write",
          "bulk keys",
          "audit",
          "suspension",
          "bare quorum"};
}

bool Plan::KeepsTtls() const {
  const auto jumps = std::ranges::count(actions, Act::kClockJump, &Action::act);
  if (jumps == 0) return true;
  const int fewest =
      std::max(voters - static_cast<int>(std::ranges::count(
                            actions, Act::kRemove, &Action::act)),
               1);
  // On loopback all nodes share one clock.
  return layout != Layout::kLoopback &&
         jumps + (Has(Act::kByzantine) ? 1 : 0) <=
             std::min(RowOf(mode).faults_max(fewest), (fewest - 1) / 2);
}

bool Plan::Has(Act act) const {
  return std::ranges::find(actions, act, &Action::act) != actions.end();
}

bool Plan::has_only_bursts() const {
  return std::ranges::count(actions, Act::kBurst, &Action::act) ==
         std::ssize(actions);
}

Time Plan::TimeOfPut(Time from, int later) const {
  const auto burst = std::ranges::find(actions, Act::kBurst, &Action::act);
  const Duration interval = kSecond / load.capacity;
  for (; later > 0; --later) {
    const bool bursts = burst != actions.end() && burst->at <= from &&
                        from < burst->at + burst->length;
    // The steady load stays below the capacity even if every put takes all its attempts.
    from = from + (bursts ? interval / burst->load_factor
                          : interval * (load.attempts + 1));
  }
  return from;
}

// In one timeout the leader has to commit 256 KiB, and two puts of each node.
Duration Plan::StableElectionTimeout() const {
  const int puts =
      std::max(static_cast<int>((256 << 10) / load.value_bytes) + 1,
               2 * (voters + endpoints));
  return puts * kSecond / load.capacity;
}

Plan DrawPlan(sim::Chooser& chooser, const sim::RunOptions& options) {
  Plan plan{.heals_at = Time(kActiveTime)};
  Settings draw(&chooser);
  DrawCluster(draw, options, plan);
  DrawSurroundings(draw, plan);
  DrawClients(chooser, plan);
  if (plan.stresses_storage()) StressStorage(plan);
  DrawActions(chooser, draw, plan);
  plan.is_grown = draw.Below(3) == 1 && plan.has_log() && plan.voters > 1 &&
                  plan.endpoints == 0;
  if (draw.Below(kLoadOneIn) == 4 || options.overload) {
    DrawLoad(draw, plan);
    if (draw.Below(3) == 2) {
      MakeLoadLight(draw, plan);
    } else {
      DrawLoadActions(chooser, draw, plan);
    }
  }
  DrawDisks(chooser, plan);
  DrawLimits(chooser, plan);
  Schedule(plan);
  return plan;
}

Plan ForDiskCheck(const Plan& plan) {
  const Act act = plan.disk_check->act;
  Dice dice = plan.disk_check->dice.For("cluster");
  const int usual = plan.mode == Mode::kRaft ? 3 : 4;
  const int voters = ToleratesAFault(plan) ? plan.voters : usual;
  // Peers would repair what a node has lost without need.
  const bool is_lone =
      act != Act::kOneDiskFull && dice.OneIn(act == Act::kBadByte ? 2 : 5);
  return {.mode = plan.mode,
          .voters = is_lone ? 1 : voters,
          .layout = Plan::Layout::kOpenHosts,
          .memory_max = dice.OneOf<uint64_t>({1 << 30, 128 << 20}),
          .settings = {{"segment_bytes", "65536"},
                       {"snapshot_log_bytes", dice.OneOf({"131072", "262144"})},
                       {"retained_bytes_max", "16777216"}},
          .open_files_max = plan.open_files_max,
          .seed = plan.seed,
          .short_write_one_in = plan.short_write_one_in,
          .nowait = plan.nowait,
          .drift_ppm_max = plan.drift_ppm_max};
}

std::string Describe(const Plan& plan) {
  constexpr const char* kLayouts[] = {"on loopback", "open to all",
                                      "with TLS and passwords",
                                      "with TLS, passwords and host names",
                                      "with the operator's own certificates"};
  constexpr const char* kClients[] = {
      "Redis",          "etcd",          "watcher", "subscriber",
      "Redis explorer", "etcd explorer", "lockers"};
  std::string text = absl::StrCat(
      "cluster: ", RowOf(plan.mode).name, ", ", plan.voters,
      plan.is_grown ? " voters (one added)" : " voters", " and ",
      plan.endpoints, " endpoints, ",
      kLayouts[static_cast<size_t>(plan.layout)],
      plan.adds_tls ? ", with TLS" : "",
      "\nsettings: memory_max=", plan.memory_max,
      ", value_max=", plan.value_max, plan.settings.empty() ? "" : ", ",
      absl::StrJoin(plan.settings, ", ", absl::PairFormatter("=")),
      "\nclients:");
  for (const ClientPlan& client : plan.clients)
    absl::StrAppend(&text, " ", kClients[static_cast<size_t>(client.kind)],
                    ";");
  absl::StrAppend(&text, " ", plan.keys, " keys, with values of up to about ",
                  plan.value_bytes_max, " bytes",
                  plan.has_bulk ? "; bulk keys" : "",
                  plan.apply_bytes > 0 ? "; writes pause" : "",
                  plan.audit != 0 ? "; an audit\n" : "\n");
  constexpr const char* kNowait[] = {"works", "may return 0", "is unsupported"};
  absl::StrAppend(
      &text, "disks: ", plan.short_write_one_in == 0 ? "" : "short writes; ",
      "RWF_NOWAIT ", kNowait[static_cast<size_t>(plan.nowait)], "\n");
  if (plan.has_load()) {
    constexpr const char* kResources[] = {"links", "disks", "CPUs"};
    const LoadPlan& load = plan.load;
    absl::StrAppendFormat(
        &text,
        "load: the %s allow %d puts of %d bytes a second; %s; attempts=%d, "
        "deadline_ms=%d\n",
        kResources[static_cast<size_t>(load.bottleneck)], load.capacity,
        load.value_bytes,
        load.shares_link ? "one shared link" : "one link for each node",
        load.attempts, load.deadline / kMillisecond);
    if (load.is_light()) {
      absl::StrAppendFormat(&text,
                            "the load is light: %d puts at once; round trips "
                            "of %d ms; syncs of %d ms at %d nodes\n",
                            load.clump, 2 * plan.network.latency / kMillisecond,
                            load.slow_sync_time / kMillisecond,
                            load.slow_disks);
    }
  }
  absl::StrAppend(
      &text, "faults and procedures:", plan.actions.empty() ? " none\n" : "\n");
  for (const Action& action : plan.actions) {
    absl::StrAppend(
        &text,
        action.is_late()
            ? "  after healing: "
            : absl::StrCat("  at ", action.at.value() / kMillisecond, " ms: "),
        ActNames()[static_cast<size_t>(action.act)], "\n");
  }
  if (plan.disk_check.has_value()) {
    absl::StrAppend(&text, "at the end, in a new cluster: ",
                    ActNames()[static_cast<size_t>(plan.disk_check->act)],
                    "\n");
  }
  return text;
}

}  // namespace distdb::node_sim
