#include "sim/plan/draw_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>

#include "core/modes.h"
#include "sim/plan/changes.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

// Draws a plan from the seed's answers, one part per function.
class PlanDrawer : private Drawer {
 public:
  PlanDrawer(Chooser& from, const RunOptions& options)
      : Drawer{.chooser = from}, options_(options) {
    options_.changes |= options.grants;
  }

  Plan Draw() {
    if (options_.mode.has_value() && DeclarationOf(*options_.mode) != nullptr) {
      DrawDeclared(*this, options_);
      return std::move(plan);
    }
    DrawCluster();
    if (DrawPatient(*this, options_) || DrawOverload(*this, options_) ||
        DrawTimeFaults(*this, options_))
      return std::move(plan);
    holds_link = MayHoldLink() && DrawWhetherLinkIsHeld(*this, /*one_in=*/32);
    DrawWhoFails();
    DrawNewNodes();
    DrawShares();
    DrawTimes();
    if (options_.etcd) DrawEtcdTimes();
    if (!holds_link) DrawHours();
    if (holds_link && HasLeader()) MakeTimeForHeldLink();
    const bool may_bring_liars = !LiarsOf(options_, /*f=*/0).has_value();
    if (ChangesEpochs()) {
      DrawEpochChanges(*this, may_bring_liars);
    } else if (options_.changes) {
      DrawChanges(*this, may_bring_liars);
    }
    if (DrawWhetherItHasGrants()) DrawGrants(*this);
    DrawLinger();
    DrawNetwork(*this);
    plan.network.by_priority = options_.schedule == Schedule::kPct;
    DrawDisk(*this);
    DrawCrashes(*this);
    DrawPartitions(*this);
    DrawFullDisks(*this);
    DrawClocks(*this);
    if (lasts_hours_) LimitDrift();
    DrawClockJumps(*this);
    DrawFalseClocks(*this);
    if (!holds_link) DrawJoins(*this);
    DrawPauses(*this);
    // Byzantine nodes need a cluster that works, to have something to attack.
    is_quiet = HasLeader() &&
               Choose(Decision::kIsQuiet, 4) >= (plan.tampers ? 2u : 3u);
    if (is_quiet || holds_link) MakeQuiet();
    // Only then is NoEarlyExpiry checked.
    if (plan.corners && is_quiet && !plan.liars.empty()) MakeClocksTrue();
    DrawLeaders(*this);
    if (options_.changes && !ChangesEpochs()) DrawAroundChanges(*this);
    if (options_.rare_events) DrawRareEvents();
    if (options_.rare_events && plan.corners) {
      DrawKnobs(*this);
      if (HasLeader()) DrawStoredValues();
      if (HasLeader()) DrawValuesOnDisk();
    }
    if (!lasts_hours_) DrawTimeOut(*this);
    if (options_.etcd) DrawEtcdFaults();
    DrawRequests(*this, options_);
    if (ChangesEpochs()) {
      // Requests need not succeed until the last change is done (world/epoch_operator.h).
      plan.ask_again_after = 0;
      plan.load = {};
      plan.final_writes = false;
    }
    DrawLaterLimits(*this);
    DrawLies();
    DrawAdversaries(*this);
    if (plan.corners) DrawCorners(*this);
    if (plan.corners) DrawAimedFaults(*this);
    if (holds_link) DrawHeldLink(*this, plan.config.raft.election_timeout);
    return std::move(plan);
  }

 private:
  bool ChangesEpochs() const {
    return options_.changes && HasEpochs(plan.config.mode);
  }

  void DrawCluster() {
    Config& config = plan.config;
    const uint64_t size = Choose(Decision::kNodes, kSmallOnes + kLargeOnes);
    // A mode that is not here runs where it is asked for: what a seed drew
    // before there was another mode, it goes on to draw.
    static constexpr Mode kModes[] = {
        Mode::kBracha, Mode::kBracha, Mode::kBracha, Mode::kBracha,
        Mode::kBracha, Mode::kBracha, Mode::kBracha, Mode::kBroadcast};
    config.mode = kModes[Choose(Decision::kMode, std::size(kModes))];
    if (options_.mode.has_value()) config.mode = *options_.mode;
    plan.corners = options_.corners;
    const bool has_corners = plan.corners && config.mode == Mode::kOrdered;
    // A run of seven nodes costs as much as four runs of four nodes.
    const bool has_four = has_corners && Choose(Decision::kFourNodes,
                                                size < kSmallOnes ? 4 : 12) > 0;
    config.nodes = options_.nodes.value_or(has_four ? 4 : NodesOf(size));
    plan.tampers =
        options_.tamper || (has_corners && Choose(Decision::kTampers, 5) >= 3);
    config.bracha.quorum_policy = options_.quorum_policy;
    plan.also_claimed = options_.claims;
    DrawBudgets(*this);
    config.window =
        static_cast<uint32_t>(OneOf(Decision::kWindow, {64, 8, 4, 2, 1}));
    // Next to no bytes: what comes before `low` is delivered is not echoed. One
    // payload and little more: a few writes of a correct origin are in flight,
    // and a large payload of a liar takes what is left.
    const auto payload = static_cast<int64_t>(config.payload_bytes_max);
    config.window_bytes_max = static_cast<size_t>(
        OneOf(Decision::kWindowBytes,
              {16 * 1024 * 1024, 16 * 1024 * 1024, 16 * 1024 * 1024,
               16 * 1024 * 1024, payload + 120, 200, 100, 1}));
    config.retained_memory_bytes_max = static_cast<size_t>(
        OneOf(Decision::kRetainedMemory, {64 * 1024 * 1024, 400, 0, 0}));
    config.snapshot_log_bytes = static_cast<size_t>(
        OneOf(Decision::kSnapshotBytes, {1'000, 100, 300, 64 * 1024 * 1024}));
    // Shorter than a real node's, so that a run has fewer idle rounds.
    config.resend_interval = 20 * kMillisecond;
    config.resend_interval_max = 500 * kMillisecond;
    config.bracha.recall_time = 500 * kMillisecond;
    config.watermark_interval = 5 * kMillisecond;
    // Less than a message takes, or a disk: then nodes must find out.
    config.raft.election_timeout =
        OneOf(Decision::kElectionTimeout,
              {20 * kMillisecond, 10 * kMillisecond, 40 * kMillisecond,
               60 * kMillisecond, 20 * kMillisecond, 10 * kMillisecond,
               40 * kMillisecond, 2 * kMillisecond});
    config.raft.heartbeat_interval = config.raft.election_timeout / 5;
    plan.wire = Choose(Decision::kWire, 4) == 3 || options_.wire;
  }

  // Small clusters hold most of what there is to find, and cost a thirtieth of
  // the large ones.
  static constexpr uint64_t kSmallOnes = 64;
  static constexpr uint64_t kLargeOnes = 6;
  int NodesOf(uint64_t size) const {
    static constexpr int kSmall[] = {4, 4, 4, 5, 6, 7, 7, 5,
                                     6, 4, 4, 4, 5, 6, 7, 7};
    // Two votes elect a leader of three nodes.
    static constexpr int kWithLeader[] = {3, 3, 5, 3, 3, 4, 5, 3,
                                          3, 1, 5, 3, 2, 6, 3, 7};
    const size_t which = size % std::size(kSmall);
    static constexpr int kWithEpochs[] = {4, 4, 4, 5, 6, 7, 1, 2,
                                          3, 4, 4, 4, 5, 5, 2, 3};
    if (ChangesEpochs() && LiarsOf(options_, /*f=*/1).value_or(0) == 0 &&
        !options_.tamper)
      return kWithEpochs[which];
    // It takes four nodes to survive a liar.
    if (HasLeader() && !RowOf(plan.config.mode).survives_liars) {
      return kWithLeader[which];
    }
    return size < kSmallOnes ? kSmall[which]
                             : static_cast<int>(8 + size - kSmallOnes);
  }

  // Liars, nodes that stay down, nodes whose disk forgets, clocks beyond every
  // bound and nodes that the healing leaves out share one budget.
  void DrawWhoFails() {
    const ModeRow& mode = RowOf(plan.config.mode);
    const int budget = FaultBudget(plan.config);
    const auto choices = static_cast<uint64_t>(budget + 1);
    auto liars = static_cast<int>(Choose(Decision::kLiarCount, choices));
    // With f = 2 or more, they may leave room for other faults.
    if (plan.tampers && budget > 0)
      liars =
          budget - static_cast<int>(Choose(Decision::kTamperers, choices - 1));
    // Or the Byzantine nodes are those that will be added.
    if (plan.tampers && options_.changes &&
        Choose(Decision::kTampers, 3, 1) == 2)
      liars = 0;
    if (!mode.survives_liars) liars = 0;
    liars = LiarsOf(options_, budget).value_or(liars);
    const bool adds_liars = plan.tampers && options_.changes && liars == 0;
    int rest = adds_liars || holds_link ? 0 : std::max(budget - liars, 0);
    const auto amnesiacs = static_cast<int>(
        Choose(Decision::kAmnesiacCount, static_cast<uint64_t>(rest + 1)));
    if (mode.survives_lost_disks) rest -= amnesiacs;
    const uint64_t dead =
        Choose(Decision::kDeadCount, static_cast<uint64_t>(rest + 1));
    plan.liars = Pick(Decision::kWhoLies, All(), static_cast<uint64_t>(liars));
    if (mode.survives_lost_disks) {
      plan.amnesiacs = Pick(Decision::kWhoForgets, plan.Honest(),
                            static_cast<uint64_t>(amnesiacs));
    }
    plan.dead = Pick(Decision::kWhoDies, plan.Honest(), dead);
    rest -= static_cast<int>(dead);
    // None twice as often as one.
    const uint64_t more = static_cast<uint64_t>(rest);
    const uint64_t answer = Choose(Decision::kFalseClockCount, 2 * more + 1);
    const uint64_t false_clocks = answer > more ? answer - more : 0;
    plan.false_clocks =
        Pick(Decision::kWhoseClockIsFalse, plan.Correct(), false_clocks);
    rest -= static_cast<int>(false_clocks);
    DrawLeftOut(
        Choose(Decision::kLeftOutCount, static_cast<uint64_t>(rest + 1)));
    plan.liars_improvise = true;
  }

  // The core that the healing heals is what remains of the correct nodes.
  void DrawLeftOut(uint64_t count) {
    static constexpr LeftOut::How kHows[] = {
        LeftOut::How::kDown, LeftOut::How::kCutOff, LeftOut::How::kMute,
        LeftOut::How::kDeaf};
    for (const NodeId node :
         Pick(Decision::kWhoIsLeftOut,
              NodeSet(plan.Correct().bits() & ~plan.false_clocks.bits()),
              count)) {
      LeftOut::How how =
          kHows[ChooseFor(Decision::kHowLeftOut, node, std::size(kHows))];
      // Of three nodes it could lead with the other end of its link, and the third
      // one would hear no leader.
      if (HasLeader() && plan.nodes() > 3 &&
          ChooseFor(Decision::kBridge, node, 2) == 1) {
        how = LeftOut::How::kOneLink;
      }
      plan.left_out.push_back({.node = node, .how = how});
    }
  }

  // New nodes may have to find out that they are new. Then a cluster of mode raft
  // begins when all members are up.
  void DrawNewNodes() {
    const bool all_come_up =
        plan.dead.empty() && plan.left_out.empty() && plan.amnesiacs.empty();
    const uint64_t drawn = Choose(Decision::kNewNodesAsk, 4);
    const bool may_ask = all_come_up || !HasLeader();
    plan.config.raft.has_its_disk = !(drawn == 3 && may_ask);
    if (drawn >= 2) {
      plan.config.raft.first_wait = plan.config.raft.heartbeat_interval;
    }
  }

  // Each origin's share of what is kept: twice a window of small writes, or a few
  // more.
  void DrawShares() {
    Config& config = plan.config;
    if (config.mode == Mode::kBroadcast) {
      config.bracha.transfers =
          Choose(Decision::kTransfers, 2) == 1 || ChangesEpochs();
      // With less, who is away has to take ranges of keys.
      const int64_t share = OneOf(Decision::kRetainedBytes,
                                  {1 << 28, 1 << 28, 200, 400, 1'000, 4'000});
      if (config.bracha.transfers) {
        config.retained_bytes_max =
            static_cast<size_t>(config.nodes) * static_cast<size_t>(share);
      }
    }
    if (RowOf(config.mode).memory_bound == nullptr) return;
    constexpr int64_t kAmple = 256 * 1024 * 1024;
    int64_t share = OneOf(Decision::kRetainedBytes,
                          {kAmple, kAmple, kAmple, kAmple, 400, 400, 500, 600});
    if (share != kAmple) share *= 2 * (int64_t{config.window} + 1);
    // Transfers mend much else, so half of the runs have none. There a member that
    // stays away, or does not say how far it is, would fill the shares for good.
    config.bracha.transfers =
        Choose(Decision::kTransfers, 2) == 1 || ChangesEpochs();
    if (Choose(Decision::kDecidesEarly, 2) == 1) {
      config.bracha.early = bracha::Early::kWhereMostDo;
    }
    if (config.bracha.transfers && Choose(Decision::kScrubInterval, 2) == 1) {
      config.bracha.scrub_interval = 50 * kMillisecond;
      // It is one more that fails.
      plan.flips_memory =
          config.nodes - plan.Correct().size() < FaultBudget(plan.config);
      if (Choose(Decision::kForgetInterval, 2) == 1) {
        config.bracha.forget_interval = 20 * kMillisecond;
      }
    }
    if (!config.bracha.transfers &&
        plan.Correct() != NodeSet::FirstN(config.nodes)) {
      share = kAmple;
    }
    config.retained_bytes_max =
        static_cast<size_t>(config.nodes) * static_cast<size_t>(share);
  }

  void DrawTimes() {
    active =
        OneOf(Decision::kActiveTime, {80 * kMillisecond, 40 * kMillisecond,
                                      200 * kMillisecond, 600 * kMillisecond});
    // Several leaders, one after the other.
    if (HasLeader()) {
      active = std::max(active, 16 * plan.config.raft.election_timeout);
    }
    // A thousand requests take 300 ms.
    const uint64_t writes = options_.writes.value_or(0);
    active =
        std::max(active, static_cast<Duration>(writes) * 300 * kMicrosecond);
    plan.heal_at = Time(active);
    plan.settle_time = 60 * kSecond;
    // A run that breaks liveness resends until then, with n^2 messages a time.
    const auto n = static_cast<uint64_t>(plan.nodes());
    plan.events_max = 1'000'000 + 5'000 * n * n + 100 * n * n * writes;
  }

  // Leases and deadlines last seconds, so these runs have a real node's timers.
  void DrawEtcdTimes() {
    Config& config = plan.config;
    const Config real;
    config.resend_interval = real.resend_interval;
    config.raft.election_timeout = real.raft.election_timeout;
    config.raft.heartbeat_interval = real.raft.election_timeout / 5;
    config.watermark_interval = real.watermark_interval;
    plan.etcd_clients = 1 + Choose(Decision::kEtcdWorkload, 1'000'000, 1);
    active = std::max(
        active,
        (Choose(Decision::kEtcdWorkload, 4, 2) == 3 ? 40 : 10) * kSecond);
    plan.heal_at = Time(active);
    plan.events_max *= 4;
  }

  // In some seeds even short values stay in the log, which is cut and cleaned often.
  void DrawStoredValues() {
    if (Choose(Decision::kProtocol, 5, 6) < 4) return;
    Config& config = plan.config;
    plan.knobs[static_cast<size_t>(Knob::kStoredValueBytes)] =
        Choose(Decision::kProtocol, 2, 7) == 0 ? 1 : 5;
    plan.disk.discards = true;
    config.snapshot_log_bytes =
        std::min<size_t>(config.snapshot_log_bytes, 1'000);
    // A node exits after 30 s of waiting for a value that no peer can read.
    if (plan.disk.bytes && !lasts_hours_) {
      constexpr uint32_t kShares[] = {0, 100, 400};
      plan.disk.damaged_values_per_mille =
          kShares[Choose(Decision::kProtocol, std::size(kShares), 8)];
    }
  }

  // Most seeds keep short values in real log segments, whatever else they have drawn.
  void DrawValuesOnDisk() {
    // Any number would do. This one leaves the seeds of most mutants as they were found.
    constexpr uint64_t kOccurrence = 139'599'507;
    if (Choose(Decision::kDiskBytes, 5, kOccurrence) == 0) return;
    plan.disk.bytes = true;
    auto& bytes_min = plan.knobs[static_cast<size_t>(Knob::kStoredValueBytes)];
    if (bytes_min == 0) bytes_min = 1;
  }

  bool DrawWhetherItHasGrants() {
    return plan.config.mode == Mode::kOrdered &&
           (options_.grants ||
            (options_.changes && Choose(Decision::kProtocol, 2, 3) == 1));
  }

  // Timeouts reach their longest backoff, and the timers of minutes fire.
  void DrawHours() {
    constexpr uint64_t kSeedsPerLongRun = 1000;
    constexpr uint64_t kHoursMax = 3;
    const uint64_t answer =
        kSeedsPerLongRun * kHoursMax -
        Choose(Decision::kHours, kSeedsPerLongRun * kHoursMax);
    const bool may_draw = plan.corners && HasLeader() && !options_.etcd &&
                          !options_.writes.has_value() && plan.nodes() <= 5;
    const int hours = options_.hours.value_or(
        may_draw && answer <= kHoursMax ? static_cast<int>(answer) : 0);
    if (hours == 0) return;
    lasts_hours_ = true;
    active = hours * (3'600 * kSecond);
    plan.heal_at = Time(active);
    plan.events_max *= static_cast<uint64_t>(4 * hours);
    plan.settle_time = 600 * kSecond;
    // With shorter ones, idle nodes would use up the run's events.
    Config& config = plan.config;
    config.resend_interval = kSecond;
    config.resend_interval_max = 5 * kSecond;
    config.raft.election_timeout = 4 * kSecond;
    config.raft.heartbeat_interval = config.raft.election_timeout / 5;
    config.bracha.scrub_interval *= 1'000;
    config.bracha.forget_interval *= 1'000;
  }

  // Priorities would reorder the held messages.
  bool MayHoldLink() const {
    return plan.corners && !options_.hours.has_value() &&
           !options_.writes.has_value() && options_.schedule != Schedule::kPct;
  }

  void MakeTimeForHeldLink() {
    active =
        std::max(active, kHeldLinkTimeouts * plan.config.raft.election_timeout);
    plan.heal_at = Time(active);
  }

  // Correct clocks stay within seconds of the true time.
  void LimitDrift() {
    const int64_t most = 1'000'000 / (active / kSecond);
    for (int64_t& ppm : plan.drift_ppm) ppm = std::clamp(ppm, -most, most);
  }

  void DrawEtcdFaults() {
    const bool has_slow_disks = Choose(Decision::kEtcdWorkload, 8, 3) == 7;
    if (has_slow_disks) {
      plan.disk.fsync_time = 300 * kMillisecond;
      // With an fsync for each key, a state transfer would outlast the run.
      size_t& chunk = plan.config.snapshot_chunk_bytes;
      chunk = std::max<size_t>(chunk, 2'000);
    }
    plan.config.request_timeout = (has_slow_disks ? 20 : 2) * kSecond;
    // EtcdLeases is checked only where clocks are true.
    if (Choose(Decision::kEtcdWorkload, 2, 4) == 1) return;
    MakeClocksTrue();
  }

  void MakeClocksTrue() {
    plan.wall_offset.assign(plan.wall_offset.size(), 0);
    plan.drift_ppm.assign(plan.drift_ppm.size(), 0);
    plan.false_clocks = NodeSet();
    std::erase_if(plan.actions, [](const Action& action) {
      return std::holds_alternative<ClockJump>(action.body);
    });
  }

  // Whoever breaks its word may do so late, or speak again of what is old.
  void DrawLinger() {
    const bool may_lie = RowOf(plan.config.mode).survives_liars &&
                         !(plan.liars.empty() && plan.amnesiacs.empty());
    plan.linger = may_lie ? 1500 * kMillisecond : 0;
  }

  // An old leader beside a new one, or votes that are asked for twice, take some
  // moments in which nothing else fails.
  void MakeQuiet() {
    std::erase_if(plan.actions, [](const Action& action) {
      return std::holds_alternative<Partition>(action.body) ||
             std::holds_alternative<Pause>(action.body) ||
             std::holds_alternative<FullDisk>(action.body);
    });
    NetworkPlan& network = plan.network;
    network.loss_per_mille = network.corrupt_per_mille = 0;
    network.slow_by.clear();
    network.byte_time.clear();
    network.jitter = std::min(network.jitter, kMillisecond);
    for (Duration& delay : network.link_delay) delay /= 8;
    plan.crash.at_fsync_per_mille = plan.crash.at_write_per_mille = 0;
    DiskPlan& disk = plan.disk;
    for (Duration* time : {&disk.write_wait, &disk.fsync_wait, &disk.fsync_time,
                           &disk.fsync_jitter}) {
      *time = std::min(*time, 200 * kMicrosecond);
    }
  }

  void DrawLies() {
    for (const NodeId liar : plan.liars) {
      const uint64_t count = 1 + ChooseFor(Decision::kLiarOperations, liar, 5);
      for (uint64_t i = 0; i < count; ++i) {
        const uint64_t at = ChooseFor(Decision::kLiarOperationTime, liar,
                                      static_cast<uint64_t>(active), i);
        Act(static_cast<Duration>(at), Equivocate{liar});
      }
    }
  }

  // Each point is off in half of the seeds.
  void DrawRareEvents() {
    static constexpr uint32_t kPerMille[] = {0, 0, 0, 0, 30, 150, 500, 800};
    for (uint64_t point = 0; point < kRareEvents; ++point) {
      plan.rare_per_mille[point] = kPerMille[Choose(
          Decision::kRareEventHardness, std::size(kPerMille), point)];
    }
  }

  RunOptions options_;
  bool lasts_hours_ = false;
};

}  // namespace

NodeSet Drawer::Pick(Decision decision, NodeSet from, uint64_t count) {
  NodeSet picked;
  for (uint64_t i = 0; i < count && !from.empty(); ++i) {
    uint64_t turn = Choose(decision, static_cast<uint64_t>(from.size()), i);
    for (const NodeId node : from) {
      if (turn-- != 0) continue;
      picked.Insert(node);
      from.Erase(node);
      break;
    }
  }
  return picked;
}

Plan DrawPlan(Chooser& chooser, const RunOptions& options) {
  return PlanDrawer(chooser, options).Draw();
}

}  // namespace distdb::sim
