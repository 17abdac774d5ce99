// In mode raft, a follower that starts from an old copy of its disk gets its entries back, provided
// that the leader has led all the time. Seeds cannot promise that, so it is drawn here.

#include <cstdint>
#include <random>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "gtest/gtest.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"

namespace distdb::sim {
namespace {

std::string DrawOldCopyScenario(uint64_t seed) {
  std::mt19937_64 random(seed);
  const uint64_t nodes = 3 + random() % 3;
  const uint64_t follower = 1 + random() % (nodes - 1);
  const uint64_t writes = 1 + random() % 30;
  const uint64_t kept_records = 1 + random() % (4 + writes);
  const uint64_t down_ms = 1 + random() % 500;
  std::string text = absl::Substitute(
      R"(name: "old_copy" mode: RAFT nodes: $0 heal_at: "6s" final_writes: true
         ask_again_after: "100ms" limits { transfers: true }
         action { when: "1s" lead { node: "p0" } }
         action { when: "3s" lose_disk { node: "p$1" keeps: $2 } }
         action { when: "$3ms" restart { node: "p$1" } }
         expect {})",
      nodes, follower, kept_records, 3'000 + down_ms);
  if (nodes > 3 && random() % 2 == 0) {
    // The last node joins first, so the copy may lack its configuration.
    for (uint64_t node = 0; node < nodes - 1; ++node)
      absl::StrAppend(&text, " members: \"p", node, "\"");
    absl::SubstituteAndAppend(
        &text, R"( action { when: "1500ms" change { node: "p$0" } })",
        nodes - 1);
  }
  for (uint64_t write = 0; write < writes; ++write) {
    absl::SubstituteAndAppend(
        &text, R"( action { when: "$0ms" put { node: "p0" key: "k$1" } })",
        2'000 + random() % 1'200, write);
  }
  return text;
}

TEST(OldCopiesTest, AFollowerOfRaftRecoversUnderItsLeader) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const std::string text = DrawOldCopyScenario(seed);
    const absl::StatusOr<Scenario> scenario = ParseScenario("drawn", text);
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    ASSERT_EQ(ResultWord(RunScenario(*scenario).run), "held") << text;
  }
}

}  // namespace
}  // namespace distdb::sim
