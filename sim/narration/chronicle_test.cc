#include "sim/narration/chronicle.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/client/command.h"
#include "gtest/gtest.h"
#include "sim/choice/choice.h"
#include "sim/narration/replica_state.h"
#include "sim/plan/calm_plan.h"
#include "sim/run/run.h"

namespace distdb::sim {
namespace {

using Kind = Happening::Kind;

struct Told {
  Plan plan;
  std::optional<Chronicle> chronicle;
  RunResult result;
};

std::unique_ptr<Told> Watch(uint64_t seed, const Focus& focus = {},
                            size_t max = Chronicle::kHappeningsMax) {
  auto told = std::make_unique<Told>();
  told->plan = PlanOfSeed(seed, {});
  told->chronicle.emplace(&told->plan, ValueNames(), focus, max);
  Observer* const observers[] = {&*told->chronicle};
  told->result = RunSeed(seed, {}, observers);
  told->chronicle->Finish();
  return told;
}

std::vector<StateLines> StateAtEnd(const Chronicle& chronicle) {
  std::vector<StateLines> state = chronicle.base();
  for (const Happening& happening : chronicle.happenings()) {
    if (!happening.node.has_value()) continue;
    Apply(happening.changes, state[happening.node->value()]);
  }
  return state;
}

// Keeps each node's state after its last step, as the replica tells it.
class LastState : public Observer {
 public:
  explicit LastState(int nodes) : states(static_cast<size_t>(nodes)) {}
  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnStep(Time, NodeId node, const Event&, const Effects&) override {
    states[node.value()] = DescribeState(*replicas_->replica(node), names_);
  }
  void OnCrash(Time, NodeId node, Token) override {
    states[node.value()].clear();
  }
  std::vector<StateLines> states;

 private:
  const Replicas* replicas_ = nullptr;
  ValueNames names_;
};

TEST(ChronicleTest, WatchingChangesNothing) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    EXPECT_EQ(Watch(seed)->result.hash, RunSeed(seed, {}).hash);
  }
}

TEST(ChronicleTest, EveryStepIsAHappeningWithItsNumber) {
  const auto told = Watch(3);
  uint64_t event = 0;
  Time at;
  for (const Happening& happening : told->chronicle->happenings()) {
    EXPECT_GE(happening.at, at);
    at = happening.at;
    if (happening.event == 0) continue;
    EXPECT_EQ(happening.event, ++event);
  }
  EXPECT_EQ(event, told->result.events);
}

TEST(ChronicleTest, WhatIsHeardIsHeardByTheStepThatTheMessageCaused) {
  bool seen[8] = {};
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    const auto told = Watch(seed);
    const auto& happenings = told->chronicle->happenings();
    for (const Arrow& arrow : told->chronicle->arrows()) {
      seen[static_cast<size_t>(arrow.fate)] = true;
      ASSERT_NE(arrow.said_by, Arrow::kNone);
      const Happening& said = happenings[arrow.said_by];
      EXPECT_EQ(said.node, arrow.from);
      EXPECT_EQ(said.at, arrow.said);
      if (arrow.fate != Fate::kReceived) {
        EXPECT_EQ(arrow.heard_by, Arrow::kNone);
        continue;
      }
      ASSERT_NE(arrow.heard_by, Arrow::kNone);
      const Happening& heard = happenings[arrow.heard_by];
      EXPECT_EQ(heard.node, arrow.to);
      EXPECT_EQ(heard.at, arrow.ended);
      EXPECT_TRUE(heard.kind == Kind::kReceive ||
                  heard.kind == Kind::kLiarHears);
      EXPECT_GT(arrow.heard_by, arrow.said_by);
    }
  }
  for (const Fate fate : {Fate::kLost, Fate::kCut, Fate::kChannelDown,
                          Fate::kReceived, Fate::kToCrashed}) {
    EXPECT_TRUE(seen[static_cast<size_t>(fate)]) << FateName(fate);
  }
}

TEST(ChronicleTest, DifferencesAddUpToWhatTheReplicasHold) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    const Plan plan = PlanOfSeed(seed, {});
    Chronicle chronicle(&plan, ValueNames());
    LastState last(plan.nodes());
    Observer* const observers[] = {&chronicle, &last};
    RunSeed(seed, {}, observers);
    const std::vector<StateLines> state = StateAtEnd(chronicle);
    for (const NodeId node : plan.Replicas()) {
      const StateLines& held = last.states[node.value()];
      if (held.empty()) continue;
      // Names of values depend on who asks first; the lines do not.
      ASSERT_EQ(state[node.value()].size(), held.size()) << seed;
    }
  }
}

// Adds up what a watch says has changed, and compares it with the whole state.
class Adder : public Observer {
 public:
  explicit Adder(int nodes)
      : watches_(static_cast<size_t>(nodes)), sums_(watches_.size()) {}
  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnStep(Time, NodeId node, const Event&, const Effects&) override {
    const Replica* replica = replicas_->replica(node);
    StateLines& sum = sums_[node.value()];
    Apply(watches_[node.value()].Look(replica, names_), sum);
    const StateLines whole = DescribeState(*replica, names_);
    differences += sum != whole;
    lines_max = std::max(lines_max, whole.size());
  }
  void OnCrash(Time, NodeId node, Token) override {
    StateLines& sum = sums_[node.value()];
    Apply(watches_[node.value()].Look(nullptr, names_), sum);
    differences += !sum.empty();
  }
  int differences = 0;
  size_t lines_max = 0;

 private:
  const Replicas* replicas_ = nullptr;
  ValueNames names_;
  std::vector<StateWatch> watches_;
  std::vector<StateLines> sums_;
};

TEST(ChronicleTest, WhatAWatchSaysAddsUpToTheWholeState) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    Adder adder(PlanOfSeed(seed, {}).nodes());
    Observer* const observers[] = {&adder};
    RunSeed(seed, {}, observers);
    EXPECT_EQ(adder.differences, 0) << seed;
  }
}

TEST(ChronicleTest, SoItDoesWhereAStoreHasMoreKeysThanAreListed) {
  Plan plan = CalmPlan(4);
  const auto put = [&plan](int64_t ms, int first, int last) {
    const std::string prefix = "as long as keys often are:";
    Write write;
    for (int i = first; i <= last; ++i) {
      write.mutations.push_back({.kind = MutationKind::kPut,
                                 .key = prefix + std::to_string(i),
                                 .value = std::to_string(ms),
                                 .expiry = {}});
    }
    plan.actions.push_back({{.at = Time(ms * kMillisecond), .after = {}},
                            Ask{.node = NodeId(1),
                                .request = RequestId(static_cast<uint64_t>(ms)),
                                .command = std::move(write)}});
  };
  put(5, 100, 350);
  put(30, 100, 100);  // One that is listed.
  put(50, 350, 351);  // Others, and there is one more.
  put(70, 10, 10);    // It comes first.
  Adder adder(4);
  Observer* const observers[] = {&adder};
  SeedDriver driver(1);
  RunPlan(plan, &driver, observers);
  EXPECT_EQ(adder.differences, 0);
  EXPECT_GT(adder.lines_max, 200u);
}

TEST(ChronicleTest, OfALongRunTheEndIsKeptAndTheSameStateReached) {
  const auto all = Watch(2);
  const auto some = Watch(2, {}, 100);
  EXPECT_EQ(some->chronicle->happenings().size(), 100u);
  EXPECT_EQ(some->chronicle->first() + 100,
            all->chronicle->happenings().size());
  EXPECT_LT(some->chronicle->arrows().size(), 2000u);
  EXPECT_EQ(StateAtEnd(*some->chronicle), StateAtEnd(*all->chronicle));
}

TEST(ChronicleTest, ALongRunMayKeepItsStartAndItsFaults) {
  Plan plan = PlanOfSeed(2, {});
  plan.actions.push_back(
      {{.at = Time(plan.heal_at.value() / 2)}, Pause{*plan.Correct().begin()}});
  Chronicle all(&plan, ValueNames());
  Chronicle some(&plan, ValueNames(), {}, 50);
  some.KeepStart(150);
  Observer* const observers[] = {&all, &some};
  SeedDriver driver(2);
  RunPlan(plan, &driver, observers);
  some.Finish();
  const auto count = [](const Chronicle& chronicle, Kind kind) {
    return std::ranges::count(chronicle.happenings(), kind, &Happening::kind);
  };
  EXPECT_GT(some.omitted(), 0u);
  EXPECT_GT(count(some, Kind::kOmitted), 0);
  for (const Kind kind :
       {Kind::kStart, Kind::kPause, Kind::kCrash, Kind::kHeal})
    EXPECT_EQ(count(some, kind), count(all, kind));
  EXPECT_EQ(StateAtEnd(some), StateAtEnd(all));
  for (const Arrow& arrow : some.arrows()) {
    if (arrow.heard_by == Arrow::kNone) continue;
    EXPECT_EQ(some.happenings()[arrow.heard_by].node, arrow.to);
    EXPECT_EQ(some.happenings()[arrow.heard_by].at, arrow.ended);
  }
}

TEST(ChronicleTest, AStretchBeginsWithTheStateBeforeIt) {
  const auto all = Watch(2);
  const uint64_t events = all->result.events;
  ASSERT_GT(events, 300u);
  const auto some =
      Watch(2, {.from = Moment(uint64_t{200}), .to = Moment(events)});
  for (const Happening& happening : some->chronicle->happenings()) {
    if (happening.event == 0) continue;
    EXPECT_GE(happening.event, 200u);
  }
  EXPECT_EQ(StateAtEnd(*some->chronicle), StateAtEnd(*all->chronicle));
}

TEST(ChronicleTest, WhatBefallsANodeIsAHappeningOnItsLane) {
  constexpr NodeId kP1{1};
  constexpr NodeId kP2{2};
  Plan plan = CalmPlan(4);
  plan.amnesiacs = NodeSet::Of(kP2);
  const auto act = [&plan](int64_t ms, ActionBody body) {
    plan.actions.push_back(
        {{.at = Time(ms * kMillisecond), .after = {}}, body});
  };
  act(5, Pause{kP1, true});
  act(6, Pause{kP1, false});
  act(7, FullDisk{kP1, true});
  act(8, ClockJump{kP1, kMillisecond});
  act(9, LoseDisk{kP2});
  act(10, Pause{kP1, true});
  act(11, Crash{.node = kP1, .keeps = {}});
  Chronicle chronicle(&plan, ValueNames());
  Observer* const observers[] = {&chronicle};
  SeedDriver driver(1);
  RunPlan(plan, &driver, observers);
  std::vector<std::pair<NodeId, Kind>> befell;
  for (const Happening& happening : chronicle.happenings()) {
    if (happening.kind < Kind::kPause || happening.kind > Kind::kDiskForgets)
      continue;
    befell.emplace_back(*happening.node, happening.kind);
  }
  // A crash ends the second pause, and the healing makes room.
  EXPECT_EQ(befell,
            (std::vector<std::pair<NodeId, Kind>>{{kP1, Kind::kPause},
                                                  {kP1, Kind::kGoesOn},
                                                  {kP1, Kind::kDiskFills},
                                                  {kP1, Kind::kClockJump},
                                                  {kP2, Kind::kDiskForgets},
                                                  {kP1, Kind::kPause},
                                                  {kP1, Kind::kDiskHasRoom}}));
}

TEST(ChronicleTest, MarksLiesForgeriesCopiesAndWhatIsLate) {
  int lies = 0;
  int forged = 0;
  int copies = 0;
  int late = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    const auto told = Watch(seed);
    for (const Arrow& arrow : told->chronicle->arrows()) {
      lies += arrow.lie;
      forged += arrow.forged;
      copies += arrow.copy;
      late += arrow.late;
      EXPECT_EQ(arrow.lie, told->plan.liars.Contains(arrow.from));
    }
  }
  EXPECT_GT(lies, 0);
  EXPECT_GT(forged, 0);
  EXPECT_GT(copies, 0);
  EXPECT_GT(late, 0);
}

}  // namespace
}  // namespace distdb::sim
