// The runs of a mode with a Declaration. Random faults of single messages and nodes go on all the
// time. On top of them come a few episodes, each a fault of some timeouts with requests around it.
// Some runs have a held link instead of both.

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.h"
#include "core/client_model.h"
#include "core/modes.h"
#include "sim/plan/declaration.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/settings.h"

namespace distdb::sim {
namespace {

class DeclaredDrawer {
 public:
  DeclaredDrawer(Drawer* draw, const RunOptions& options)
      : draw_(*draw),
        plan_(draw->plan),
        options_(options),
        row_(RowOf(*options.mode)),
        declared_(*DeclarationOf(*options.mode)),
        timeout_(declared_.timeout) {
    DISTDB_CHECK(row_.clients != nullptr, "a declared mode has a ClientModel");
  }

  void Draw() {
    DrawCluster();
    DrawFaultyNodes();
    DrawSpeeds();
    DrawRandomFaults();
    if (!draw_.holds_link || !HoldLink()) DrawEpisodes();
    DrawCalls();
  }

 private:
  using Episode = void (DeclaredDrawer::*)(Duration at, Duration end);

  int64_t Below(int64_t n) {
    return draw_.TimeBelow(Decision::kDeclared, occurrence_++,
                           std::max<int64_t>(n, 1));
  }
  int64_t OneOf(std::initializer_list<int64_t> values) {
    return values.begin()[Below(std::ssize(values))];
  }
  uint32_t PerMille(bool is_tolerated, std::initializer_list<int64_t> values) {
    return is_tolerated ? static_cast<uint32_t>(OneOf(values)) : 0;
  }
  NodeId AnyOf(NodeSet nodes) {
    auto node = nodes.begin();
    for (int64_t i = Below(nodes.size()); i > 0; --i) ++node;
    return *node;
  }
  NodeSet SomeOf(NodeSet nodes) {
    return nodes.Where([&](NodeId) { return Below(2) == 1; });
  }

  void DrawCluster() {
    plan_ = PlanOfEmptyFile();
    plan_.config.mode = row_.mode;
    const int64_t nodes = row_.survives_liars ? OneOf({4, 4, 4, 4, 4, 5, 5, 7})
                                              : OneOf({3, 3, 3, 3, 3, 4, 5, 5});
    plan_.config.nodes = options_.nodes.value_or(nodes);
    plan_.config.request_timeout = declared_.RequestTimeout();
    plan_.also_claimed = options_.claims;
    plan_.node_seed = static_cast<uint64_t>(Below(int64_t{1} << 31));
    draw_.active = timeout_ * OneOf({8, 16, 24, 32});
    draw_.holds_link = DrawWhetherLinkIsHeld(draw_, /*one_in=*/6);
    if (draw_.holds_link) draw_.active = timeout_ * kHeldLinkTimeouts;
    plan_.heal_at = Time(draw_.active);
    plan_.settle_time = declared_.SettleTime();
    plan_.linger = 4 * timeout_;
    plan_.ask_again_after = timeout_ / 2;
    plan_.final_writes = true;
    const auto n = static_cast<uint64_t>(plan_.nodes());
    plan_.events_max = 200'000 + 5'000 * n * n;
    plan_.disk.bytes = plan_.disk.damages_tail = false;
    for (const NodeSetting& setting : kNodeSettings)
      (plan_.*setting.values).assign(n, 0);
  }

  void DrawFaultyNodes() {
    const int budget = FaultBudget(plan_.config);
    const bool has_liars =
        row_.survives_liars && (Below(4) > 0 || options_.tamper);
    const int liars =
        LiarsOf(options_, budget).value_or(has_liars ? budget : 0);
    plan_.liars = draw_.Pick(Decision::kWhoLies, draw_.All(),
                             static_cast<uint64_t>(liars));
    plan_.liars_improvise = liars > 0;
    plan_.tampers = liars > 0 && (Below(2) == 1 || options_.tamper);
    plan_.adversaries = AdversarySet();
    if (liars > 0) {
      plan_.adversaries.Set(AdversaryName::kTwins,
                            1 + static_cast<uint32_t>(Below(3)));
    }
    for (const NodeId liar : plan_.liars) {
      draw_.Act(Below(timeout_), Equivocate{liar});
      for (int64_t i = Below(4); i > 0; --i)
        draw_.Act(Below(draw_.active), Equivocate{liar});
    }
    if (!declared_.tolerates_permanent_failure || draw_.holds_link) return;
    for (int i = liars; i < budget; ++i) {
      const int64_t how = Below(8);
      const NodeId node = AnyOf(plan_.Correct());
      if (how == 5) plan_.dead.Insert(node);
      if (how == 6) plan_.left_out.push_back({node, LeftOut::How::kDown});
      if (how == 7) plan_.left_out.push_back({node, LeftOut::How::kCutOff});
    }
  }

  // These also hold after the faults, so they stay far below the timeout.
  void DrawSpeeds() {
    NetworkPlan& network = plan_.network;
    const Duration slowest = timeout_ / OneOf({100, 40, 20});
    for (int i = 0; i < plan_.nodes() * plan_.nodes(); ++i)
      network.link_delay.push_back(timeout_ / 200 + Below(slowest));
    network.jitter = timeout_ / 100 * OneOf({0, 1, 5});
    network.in_order = !declared_.tolerates_reordering || Below(3) == 0;
    plan_.disk.fsync_time = timeout_ / OneOf({500, 100, 40});
    plan_.disk.fsync_jitter = timeout_ / 40 * Below(2);
    const int64_t drift = OneOf({0, 0, 200, kDriftMax});
    for (int64_t& ppm : plan_.drift_ppm) ppm = Below(2 * drift + 1) - drift;
  }

  void DrawRandomFaults() {
    NetworkPlan& network = plan_.network;
    network.loss_per_mille =
        PerMille(declared_.tolerates_loss, {0, 0, 10, 80, 250});
    network.duplicate_per_mille =
        PerMille(declared_.tolerates_duplication, {0, 0, 20, 100, 300});
    if (Below(3) == 2) {
      for (size_t i = 0; i < network.link_delay.size(); ++i)
        network.slow_by.push_back(Below(4) == 3 ? Below(2 * timeout_) : 0);
    }
    DrawCrashes(draw_);
    // Some bugs need a cluster that works until an episode strikes.
    const bool is_quiet = Below(2) == 0;
    if (!is_quiet) {
      DrawPartitions(draw_);
      DrawAimedFaults(draw_);
    }
    if (declared_.tolerates_restart && !is_quiet) {
      plan_.messages_outlive_restarts =
          declared_.tolerates_reordering && Below(3) == 2;
      if (Below(8) == 7) plan_.crash.count_max = 30;
      return;
    }
    plan_.crash = CrashPlan();
    std::erase_if(plan_.actions, [](const Action& action) {
      const Crash* const crash = std::get_if<Crash>(&action.body);
      return crash != nullptr ? !crash->for_good
                              : std::holds_alternative<Restart>(action.body);
    });
  }

  bool HoldLink() {
    const std::optional<Rule> rule = DrawHeldLink(draw_, timeout_);
    if (!rule.has_value()) return false;
    const Duration begin = rule->from_time.value();
    const Duration release = rule->arrives->value();
    AddCalls(6, begin, begin + timeout_);
    AddCalls(Below(12), begin, release);
    AddCalls(6, release - timeout_, release + timeout_ / 2);
    return true;
  }

  // Each seed has only some kinds of them.
  void DrawEpisodes() {
    if (plan_.nodes() < 2) return;
    const bool may_delay = declared_.tolerates_reordering;
    std::vector<Episode> kinds;
    for (const auto& [kind, is_tolerated] :
         std::initializer_list<std::pair<Episode, bool>>{
             {&DeclaredDrawer::Split, true},
             {&DeclaredDrawer::PauseNode, true},
             {&DeclaredDrawer::IsolateLate, may_delay},
             {&DeclaredDrawer::IsolateLate, may_delay},
             {&DeclaredDrawer::SlowDownNode, may_delay},
             {&DeclaredDrawer::StopKind, may_delay || declared_.tolerates_loss},
             {&DeclaredDrawer::CutPower, declared_.tolerates_restart}}) {
      if (is_tolerated && Below(2) == 1) kinds.push_back(kind);
    }
    // A protocol that decides once does so at the start.
    Duration at = Below(2) == 0 ? 0 : 2 * timeout_ + Below(3 * timeout_);
    while (!kinds.empty()) {
      const Duration end = at + timeout_ + Below(5 * timeout_);
      if (end >= draw_.active) break;
      (this->*kinds[static_cast<size_t>(Below(std::ssize(kinds)))])(at, end);
      AddCalls(4, at - timeout_, at);
      AddCalls(Below(10), at, end);
      // The next one may overlap it, or wait until the cluster has recovered.
      at = end - timeout_ + Below(4 * timeout_);
    }
  }

  void Split(Duration at, Duration end) {
    const NodeId node = AnyOf(draw_.All());
    const NodeId other = AnyOf(draw_.All().Without(node));
    Partition partition{.side = NodeSet::Of(node),
                        .one_way = Below(4) == 3,
                        .under_way = Partition::UnderWay(Below(3))};
    const int64_t shape = Below(4);
    if (shape == 2)
      partition.side = SomeOf(draw_.All()).With(node).Without(other);
    if (shape == 3 && plan_.nodes() > 2) partition.bridges.Insert(other);
    draw_.Act(at, partition);
    partition.begins = false;
    partition.under_way = Partition().under_way;
    draw_.Act(end, partition);
  }

  void PauseNode(Duration at, Duration end) {
    const NodeId node = AnyOf(plan_.Replicas());
    draw_.Act(at, Pause{node});
    draw_.Act(end, Pause{node, /*begins=*/false});
  }

  void IsolateLate(Duration at, Duration end) {
    const NodeId node = AnyOf(plan_.Replicas());
    const Duration again = end - 1 - Below((end - at) / 4);
    const bool copies = declared_.tolerates_duplication && Below(4) > 0;
    IsolateWithLateMessages(draw_, {node, timeout_, at, again, end, copies});
    for (int i = 0; i < 3; ++i)
      calls_.emplace_back(again - Below((end - at) / 4), node);
  }

  // Byzantine nodes stay fast, so that their messages come first.
  void SlowDownNode(Duration at, Duration end) {
    const NodeId node = AnyOf(plan_.Replicas());
    const bool is_inbound = Below(3) > 0;
    const Duration delay = 1 + Below(end - at);
    for (const NodeId peer : plan_.Replicas().Without(node)) {
      plan_.rules.push_back({.from = is_inbound ? peer : node,
                             .to = is_inbound ? node : peer,
                             .from_time = Time(at),
                             .to_time = Time(end),
                             .delay = delay});
    }
  }

  // So the protocol repeats one of its phases, or completes it at only some nodes.
  void StopKind(Duration at, Duration end) {
    if (row_.messages.empty()) return;
    Rule rule{.from_time = Time(at), .to_time = Time(end)};
    rule.lost = declared_.tolerates_loss &&
                (!declared_.tolerates_reordering || Below(4) > 0);
    if (!rule.lost) rule.delay = 1 + Below(end - at);
    if (Below(3) > 0) rule.to = AnyOf(plan_.Replicas());
    // Most protocols seldom send most of their kinds.
    const int64_t kinds = std::ssize(row_.messages);
    for (int64_t i = 0; i <= kinds / 5; ++i) {
      rule.message = row_.messages[static_cast<size_t>(Below(kinds))].kind;
      plan_.rules.push_back(rule);
    }
  }

  // Several nodes fail at once, and lose what their hung disks have not synced.
  void CutPower(Duration at, Duration end) {
    const Duration cut = at + Below(std::min(end - at, 2 * timeout_));
    const bool of_all = Below(2) == 0;
    for (const NodeId node : plan_.Replicas()) {
      const bool hangs = Below(3) > 0 && at < cut;
      if (hangs) plan_.disk.hung.push_back({node, Time(at), Time(cut + 1)});
      if (!hangs && !of_all) continue;
      draw_.Act(cut, Crash{.node = node});
      draw_.Act(cut + 1 + Below(end - cut), Restart{node});
    }
    AddCalls(3, at, cut);
  }

  void AddCalls(int64_t count, Duration from, Duration to) {
    for (; count > 0; --count) {
      const Duration at = std::max<Duration>(from + Below(to - from), 0);
      calls_.emplace_back(at, AnyOf(plan_.Replicas()));
    }
  }

  // They are numbered in the order of time, so that a model can refer to recent values.
  void DrawCalls() {
    for (const NodeId node : plan_.Replicas())
      calls_.emplace_back(Below(timeout_), node);
    AddCalls(Below(12), 0, draw_.active);
    std::ranges::sort(calls_);
    uint64_t number = 0;
    for (const auto& [at, node] : calls_) {
      const uint64_t random =
          draw_.Choose(Decision::kCall, kCallsDrawn, ++number);
      Call call{declared_.draw_call != nullptr
                    ? declared_.draw_call(number, random, plan_.nodes())
                    : row_.clients->draw(number, random)};
      draw_.Act(at, Ask{node, RequestId(number), std::move(call)});
    }
  }

  Drawer& draw_;
  Plan& plan_;
  const RunOptions& options_;
  const ModeRow& row_;
  const Declaration& declared_;
  const Duration timeout_;
  uint64_t occurrence_ = 0;
  std::vector<std::pair<Duration, NodeId>> calls_;
};

}  // namespace

void DrawDeclared(Drawer& draw, const RunOptions& options) {
  DeclaredDrawer(&draw, options).Draw();
}

}  // namespace distdb::sim
