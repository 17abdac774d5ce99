// Large values on thin links, as real nodes have them: no more is sent than must be.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "gtest/gtest.h"
#include "sim/plan/calm_plan.h"
#include "sim/run/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

constexpr size_t kLarge = 10'000;

// How many bytes of large payloads were sent, and how many of them to nodes that had
// been sent them before.
class SentAgain : public Observer {
 public:
  void OnTransmission(Time, const Transmission& transmission,
                      const Message& message) override {
    if (transmission.fate != Fate::kSent || message.payload.size() < kLarge)
      return;
    bytes_ += message.payload.size();
    // In mode raft a write comes back from the leader, with its place in the log.
    const bool is_asked = message.kind == MessageKind::kPropose;
    if (++times_[{transmission.to, is_asked, message.instance}] > 1) {
      again_ += message.payload.size();
    }
  }

  uint64_t bytes() const { return bytes_; }
  uint64_t again() const { return again_; }

 private:
  std::map<std::tuple<NodeId, bool, InstanceId>, int> times_;
  uint64_t bytes_ = 0;
  uint64_t again_ = 0;
};

// 2 to 16 Mbit/s, and up to 80 ms from node to node.
Plan ThinLinks(Mode mode, uint64_t seed) {
  SeedDriver driver(seed);
  Chooser chooser(&driver);
  uint32_t asked = 0;
  const auto below = [&](uint64_t n) {
    return chooser.Choose(
        {.decision = Decision::kBandwidth, .occurrence = ++asked}, n);
  };
  const int nodes = mode == Mode::kRaft ? 3 : 4;
  Plan plan = CalmPlan(nodes);
  plan.config.mode = mode;
  plan.config.request_timeout = 60 * kSecond;
  plan.network.tells_transit = true;
  plan.network.backlog_max = 1000 * kSecond;
  const Duration byte_time = 500 + static_cast<Duration>(below(3500));
  for (Duration& delay : plan.network.link_delay) {
    delay = kMillisecond + static_cast<Duration>(below(80)) * kMillisecond;
    plan.network.byte_time.push_back(byte_time);
  }
  constexpr uint64_t kWrites = 8;
  for (uint64_t i = 1; i <= kWrites; ++i) {
    Write write;
    write.mutations.push_back({MutationKind::kPut, absl::StrCat("k", i),
                               std::string(kLarge + below(1'000'000), 'v')});
    const auto at =
        2 * kSecond + static_cast<Duration>(below(5'000)) * kMillisecond;
    plan.actions.push_back(
        {{.at = Time(at), .after = {}},
         Ask{.node = NodeId(static_cast<uint32_t>(below(nodes))),
             .request = RequestId(i),
             .command = std::move(write)}});
  }
  std::stable_sort(
      plan.actions.begin(), plan.actions.end(),
      [](const Action& a, const Action& b) { return a.when.at < b.when.at; });
  plan.heal_at = Time(120 * kSecond);
  return plan;
}

class ThinLinksTest : public ::testing::TestWithParam<Mode> {};

TEST_P(ThinLinksTest, NoMoreIsSentThanMustBe) {
  InstallThrowingCheckHandler();
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SentAgain sent;
    SeedDriver driver(seed);
    const RunResult result =
        RunPlan(ThinLinks(GetParam(), seed), &driver, {{&sent}});
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->what;
    EXPECT_GT(sent.bytes(), 1'000'000u) << "seed " << seed;
    EXPECT_LE(sent.again(), sent.bytes() / 10) << "seed " << seed;
  }
}

TEST_P(ThinLinksTest, WhoIsNotToldWhatIsOnItsWaySendsMuchAgain) {
  InstallThrowingCheckHandler();
  uint64_t found = 0;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    SentAgain sent;
    SeedDriver driver(seed);
    Plan plan = ThinLinks(GetParam(), seed);
    plan.network.tells_transit = false;
    RunPlan(plan, &driver, {{&sent}});
    if (sent.again() > sent.bytes() / 10) ++found;
  }
  EXPECT_GE(found, 3u);
}

INSTANTIATE_TEST_SUITE_P(Modes, ThinLinksTest,
                         ::testing::Values(Mode::kRaft, Mode::kBracha),
                         [](const auto& mode) {
                           return mode.param == Mode::kRaft ? "Raft" : "Bracha";
                         });

}  // namespace
}  // namespace distdb::sim
