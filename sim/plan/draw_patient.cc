// Runs of minutes in which little fails but the Byzantine voters (adversary/ordered/pattern.h).
// They have the timers of real nodes, and limits so small that a pattern can reach them.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/plan/calm_plan.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/latency.h"

namespace distdb::sim {
namespace {

class PatientDrawer {
 public:
  explicit PatientDrawer(Drawer& draw) : draw_(draw), plan_(draw.plan) {}

  void Draw(const RunOptions& options) {
    plan_ = CalmPlan(options.nodes.value_or(OneOf({4, 4, 4, 4, 5, 7})));
    plan_.also_claimed = options.claims;
    plan_.wire = options.wire;
    DrawCluster();
    DrawByzantineVoters();
    DrawClients();
    if (Below(3) == 2) DrawRestart();
    plan_.progress_bound = ProgressBound(plan_);
    plan_.settle_time = plan_.progress_bound + kSecond;
  }

 private:
  int64_t Below(int64_t n) {
    return static_cast<int64_t>(
        draw_.Choose(Decision::kPatient, static_cast<uint64_t>(n), ++asked_));
  }
  int OneOf(std::initializer_list<int> values) {
    return values.begin()[Below(std::ssize(values))];
  }
  NodeId AnyCorrect() {
    auto node = plan_.Correct().begin();
    for (int64_t left = Below(plan_.Correct().size()); left > 0; --left) ++node;
    return *node;
  }

  void DrawCluster() {
    Config& config = plan_.config;
    config.mode = Mode::kOrdered;
    config.raft.heartbeat_interval = config.raft.election_timeout / 5;
    config.snapshot_log_bytes = static_cast<size_t>(OneOf({2'000, 8'000}));
    config.snapshot_chunk_bytes = 100;
    config.retained_bytes_max = static_cast<size_t>(OneOf({8'000, 100'000}));
    config.retained_memory_bytes_max = config.retained_bytes_max / 2;
    config.ordered.fetch_bytes = 2'000;
    draw_.active = OneOf({60, 120, 180}) * kSecond;
    plan_.heal_at = Time(draw_.active);
    plan_.events_max *= static_cast<uint64_t>(plan_.nodes());
    for (Duration& delay : plan_.network.link_delay)
      delay = OneOf({100, 100, 1'000, 8'000}) * kMicrosecond;
  }

  // In half of the runs, one of them leads the first view.
  void DrawByzantineVoters() {
    const NodeId leader(1);
    if (Below(2) == 1) plan_.liars.Insert(leader);
    const int others = FaultBudget(plan_.config) - plan_.liars.size();
    plan_.liars = plan_.liars |
                  draw_.Pick(Decision::kWhoLies, draw_.All().Without(leader),
                             static_cast<uint64_t>(others));
    plan_.liars_improvise = true;
    plan_.adversaries = AdversarySet();
    plan_.attack = Attack::kPatient;
  }

  void DrawClients() {
    const Duration pause = OneOf({1, 3, 10}) * kSecond;
    plan_.ask_again_after = kSecond;
    RequestId request(0);
    for (Duration at = kSecond; at < draw_.active;
         at += Below(2 * pause) + kMillisecond) {
      const std::string key = absl::StrCat("k", Below(8));
      Command command = Get{.key = key};
      if (Below(3) > 0)
        command = Write{{{.kind = MutationKind::kPut,
                          .key = key,
                          .value = absl::StrCat(at)}}};
      draw_.Act(at, Ask{AnyCorrect(), ++request, std::move(command)});
    }
  }

  void DrawRestart() {
    const NodeId node = AnyCorrect();
    const Duration at = 5 * kSecond + Below(draw_.active / 2);
    draw_.Act(at, Crash{.node = node, .keeps = {}});
    draw_.Act(at + OneOf({1, 20}) * kSecond, Restart{node});
  }

  Drawer& draw_;
  Plan& plan_;
  uint64_t asked_ = 0;
};

}  // namespace

bool DrawPatient(Drawer& draw, const RunOptions& options) {
  constexpr uint64_t kSeedsPerPattern = 40;
  if (!AllowsPatient(options)) return false;
  if (!options.patient &&
      draw.Choose(Decision::kPatient, kSeedsPerPattern) + 1 < kSeedsPerPattern)
    return false;
  PatientDrawer(draw).Draw(options);
  return true;
}

}  // namespace distdb::sim
