#include "core/snapshot/value_repair.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/fields.h"
#include "core/store/value_factory.h"
#include "core/testing/cluster.h"

namespace distdb {
namespace {

struct DamagedLog final : ValueLog {
  bool Place(const Value&, Token, size_t) override { return false; }
  bool HasDamaged() const override { return true; }
  std::vector<Value> Damaged(size_t) override { return values; }
  void Repair(const Value&, absl::string_view) override { ++repaired; }

  std::vector<Value> values;
  int repaired = 0;
};

TEST(ValueRepairTest, APeerThatTricklesValuesKeepsNoOtherFromBeingAsked) {
  constexpr int kValues = 100;
  const testing::TestDigester digester;
  DamagedLog log;
  for (int i = 0; i < kValues; ++i) {
    const std::string bytes = std::to_string(i);
    log.values.push_back(
        Value::InMemory(DigestOfValue(digester, bytes), 0, bytes));
  }
  Config config;
  config.digester = &digester;
  config.value_log = &log;
  ValueRepair repair(config);
  const NodeSet peers = NodeSet::FirstN(4).Without(NodeId(0));
  Effects effects;
  for (int i = 0; i < kValues; ++i) {
    const Time now(i * config.resend_interval / 2);
    repair.Tick(now, peers, effects);
    repair.HandleValues(now, {.payload = ToPayload(std::to_string(i))});
  }
  EXPECT_EQ(log.repaired, kValues);
  NodeSet asked;
  for (const Envelope& sent : effects.send) asked = asked | sent.to;
  EXPECT_EQ(asked, peers);
}

}  // namespace
}  // namespace distdb
