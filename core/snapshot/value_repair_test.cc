#include "core/snapshot/value_repair.h"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/snapshot/value_messages.h"
#include "core/snapshot/value_server.h"
#include "core/testing/cluster.h"

namespace distdb {
namespace {

// Node 0 has damaged values. Its three peers have one intact store, and share a link to it.
class ValueRepairTest : public ::testing::Test, public ValueLog {
 protected:
  static constexpr size_t kValueBytes = 400;

  ValueRepairTest() {
    config_.digester = &digester_;
    config_.value_log = this;
    own_.BeginHistory(1);
    intact_.BeginHistory(1);
    for (int node = 0; node < 4; ++node)
      servers_.emplace_back(config_, intact_, &Unused());
  }

  Replicator& Unused() {
    return const_cast<Replicator&>(cluster_.replica(0).replicator());
  }
  bool Place(const Value&, Token, size_t) override { return false; }
  bool HasDamaged() const override { return repaired_ < lost_.size(); }
  std::vector<Value> Damaged(size_t count_max) override {
    std::vector<Value> values;
    for (const Value& value : lost_) {
      if (value.is_damaged() && values.size() < count_max)
        values.push_back(value);
    }
    return values;
  }
  void Repair(const Value& value, absl::string_view bytes) override {
    EXPECT_TRUE(ValueView(value) == bytes);
    repaired_ += value.shared()->is_damaged;
    value.shared()->is_damaged = 0;
  }

  // Every other write is lost. At the peers, keys have that prefix.
  void Fill(int writes, int keys, const std::string& prefix = "") {
    for (int i = 0; i < writes; ++i) {
      std::string bytes = std::to_string(i);
      bytes.resize(kValueBytes);
      for (Store* const store : {&own_, &intact_}) {
        const Value value =
            Value::InMemory(DigestOfValue(digester_, bytes), 0, bytes);
        store->BeginWrite();
        store->Put((store == &own_ ? "" : prefix) + std::to_string(i % keys),
                   {.timestamp = Timestamp(i + 2)}, value);
        if (store == &own_ && i % 2 == 0)
          lost_.emplace_back(value).shared()->is_damaged = 1;
      }
    }
  }

  // Returns how long it has taken.
  Duration RunRepair(int64_t bytes_per_second) {
    ValueRepair repair(config_, own_);
    std::deque<std::pair<Time, Receive>> link;
    const Time began = now_;
    for (; HasDamaged() && now_ < began + 300 * kSecond;
         now_ = now_ + kMillisecond) {
      Effects asked;
      repair.Tick(now_, peers_, asked);
      for (const NodeId peer : peers_) {
        Effects answers;
        for (Envelope& each : asked.send) {
          if (each.to.Contains(peer) && intercept_(peer, each.message))
            servers_[peer.value()].HandleWant(NodeId(0), each.message, answers);
        }
        servers_[peer.value()].Tick(now_, answers);
        for (const Envelope& each : answers.send) {
          const auto size = static_cast<int64_t>(each.message.payload.size());
          received_ += size;
          const Time sent = link.empty() ? now_ : link.back().first;
          link.emplace_back(sent + size * kSecond / bytes_per_second,
                            Receive{peer, each.message});
        }
      }
      for (; !link.empty() && link.front().first <= now_; link.pop_front())
        repair.HandleValues(now_, link.front().second.from,
                            link.front().second.message);
    }
    EXPECT_FALSE(HasDamaged());
    return now_ - began;
  }
  size_t LostBytes() const { return lost_.size() * kValueBytes; }

  testing::Cluster cluster_{1};
  testing::TestDigester digester_;
  Config config_;
  Time now_;
  Store own_;
  Store intact_;
  const NodeSet peers_ = NodeSet::FirstN(4).Without(NodeId(0));
  std::deque<ValueServer> servers_;
  std::function<bool(NodeId, Message&)> intercept_ = [](NodeId, Message&) {
    return true;
  };
  std::vector<Value> lost_;
  size_t repaired_ = 0;
  size_t received_ = 0;
};

TEST_F(ValueRepairTest, FetchesEachValueOnceAndNearlyAtTheSpeedOfTheLink) {
  Fill(60'000, 40'000);
  for (const int64_t speed : {200'000, 2'000'000, 20'000'000}) {
    for (const Value& value : lost_) value.shared()->is_damaged = 1;
    repaired_ = received_ = 0;
    EXPECT_LT(RunRepair(speed),
              static_cast<int64_t>(LostBytes()) * 3 / 2 * kSecond / speed);
    EXPECT_LT(received_, LostBytes() / 10 * 11) << speed;
  }
}

TEST_F(ValueRepairTest, AdaptsToALinkThatIsSlowerThanItsPatience) {
  Fill(20'000, 20'000);
  RunRepair(30'000);
  EXPECT_LT(received_, LostBytes() / 2 * 3);
}

TEST_F(ValueRepairTest, FindsTheOldVersionsOfAHotKey) {
  Fill(30'000, 1);
  EXPECT_LT(RunRepair(20'000'000), 2 * kSecond);
}

TEST_F(ValueRepairTest, FindsValuesThatHaveOtherKeysAtThePeers) {
  Fill(1'000, 1'000, "renamed/");
  RunRepair(20'000'000);
  EXPECT_LT(received_, LostBytes() / 10 * 11);
}

TEST_F(ValueRepairTest, PeersOfAnEarlierReleaseSearchForWhatIsAskedByKey) {
  Fill(20'000, 20'000);
  intercept_ = [](NodeId, Message& want) {
    want.digest = WriteNumbers(WantValues());
    return true;
  };
  RunRepair(20'000'000);
  EXPECT_LT(received_, LostBytes() / 2 * 3);
}

TEST_F(ValueRepairTest, ASilentPeerIsWaitedForOnlyOnce) {
  Fill(20'000, 20'000);
  intercept_ = [](NodeId peer, Message&) { return peer != NodeId(1); };
  EXPECT_LT(RunRepair(20'000'000), kSecond);
}

TEST_F(ValueRepairTest, APeerThatTricklesValuesKeepsNoOtherFromBeingAsked) {
  Fill(200, 200);
  ValueRepair repair(config_, own_);
  Effects effects;
  for (const Value& value : lost_) {
    repair.Tick(now_, peers_, effects);
    repair.HandleValues(now_, NodeId(1),
                        {.payload = ToPayload(std::string(ValueView(value)))});
    now_ = now_ + config_.resend_interval / 2;
  }
  EXPECT_FALSE(HasDamaged());
  NodeSet asked;
  for (const Envelope& sent : effects.send) asked = asked | sent.to;
  EXPECT_EQ(asked, peers_);
}

}  // namespace
}  // namespace distdb
