#include "node/run/key_events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/apply/ordered_batch.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/effects.h"
#include "core/etcd/apply.h"
#include "core/ordered/forged_log.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "node/redis/subscriptions.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

constexpr int64_t kNow = 1'000'000;  // In milliseconds.

class KeyEventsTest : public ::testing::Test {
 protected:
  // What is told of a write in a mode with one order of all writes.
  std::vector<std::pair<std::string, KeyEvent>> Set(const std::string& key,
                                                    Expiry expiry) {
    const Operation operation{.kind = OperationKind::kSet,
                              .key = key,
                              .value = "value",
                              .expiry = expiry};
    BatchBuilder builder;
    builder.Add(Transaction{{}, {operation}});
    ++position_;
    Delivery delivery;
    delivery.instance = {Epoch(1), NodeId(0), Seq(position_)};
    delivery.payload = Payload(
        builder.Build(Timestamp(static_cast<uint64_t>(kNow * kMillisecond))));
    delivery.position = position_;
    const BatchView batch =
        DecodeOrderedBatch(delivery.payload.bytes()).value();
    ApplyInOrder(delivery.instance, position_, batch, kValueBytesMax, store_);
    std::vector<std::pair<std::string, KeyEvent>> told;
    events_.Deliver(delivery, store_,
                    [&](absl::string_view name, KeyEvent event) {
                      told.emplace_back(name, event);
                    });
    return told;
  }

  Store store_;
  KeyEvents events_;
  uint64_t position_ = 0;
};

TEST_F(KeyEventsTest, AKeyThatIsSetUntilATimeThatIsOverIsDeleted) {
  EXPECT_THAT(Set("k", {}), ElementsAre(Pair("k", KeyEvent::kSet)));
  EXPECT_THAT(Set("k", {Expiry::Kind::kAt, kNow + 1}),
              ElementsAre(Pair("k", KeyEvent::kSet)));
  EXPECT_THAT(Set("k", {Expiry::Kind::kAt, kNow - 1}),
              ElementsAre(Pair("k", KeyEvent::kDeleted)));
}

TEST_F(KeyEventsTest, EachChangeOfAStepIsToldOnceAlsoThatOfATick) {
  const Members configuration;
  const auto step = [&](const std::vector<std::string>& batches) {
    std::vector<Delivery> deliveries;
    for (const std::string& batch : batches) {
      const InstanceId id{Epoch(1), NodeId(0), Seq(++position_)};
      deliveries.push_back(
          {.instance = id, .payload = Payload(batch), .position = position_});
      ApplyInOrder(id, position_, *DecodeOrderedBatch(batch), kValueBytesMax,
                   store_, etcd::AnswerKeys::kNone, kEntryFormat3,
                   &configuration);
    }
    std::string told;
    const auto tell = [&](absl::string_view key, KeyEvent event) {
      told += (event == KeyEvent::kSet ? "+" : "-") + std::string(key);
    };
    for (const Delivery& each : deliveries) events_.Deliver(each, store_, tell);
    events_.FinishStep(store_, tell);
    return told;
  };
  using ordered::BatchWith;
  EXPECT_EQ(step({EmptyBatch(Timestamp(0)),
                  BatchWith(etcd::AsOperation(etcd::LeaseGrant{1, 9})),
                  BatchWith({OperationKind::kSet, "a"}),
                  BatchWith(etcd::AsOperation(etcd::Put{"b", "", 1}))}),
            "+a+b");
  EXPECT_EQ(step({ordered::FalseTick(store_, /*quorum=*/1)}), "-b");
}

class LargeDeleteTest : public KeyEventsTest {
 protected:
  static constexpr uint64_t kKeys = 2 * KeyEvents::kSliceChanges + 1;

  LargeDeleteTest() {
    store_.BeginHistory(1);
    for (uint64_t i = 0; i < kKeys; ++i)
      store_.Put("a" + std::to_string(i), {.timestamp = Timestamp(++position_)},
                 "");
    events_.Reset(store_);
    Step(etcd::AsOperation(etcd::DeleteRange{{"a", "b"}}));
  }

  void Step(const Operation& operation) {
    const std::string batch = ordered::BatchWith(operation);
    const InstanceId id{Epoch(1), NodeId(0), Seq(++position_)};
    ApplyInOrder(id, position_, *DecodeOrderedBatch(batch), kValueBytesMax,
                 store_);
    events_.Deliver(
        {.instance = id, .payload = Payload(batch), .position = position_},
        store_, tell_);
    events_.FinishStep(store_, tell_);
    while (store_.IsFreeing()) store_.FreeCleared();
  }

  std::map<std::string, KeyEvent> last_;
  const std::function<void(absl::string_view, KeyEvent)> tell_ =
      [this](absl::string_view key, KeyEvent event) {
        last_[std::string(key)] = event;
      };
};

TEST_F(LargeDeleteTest, IsToldInSlicesThatOutlastACompaction) {
  EXPECT_TRUE(last_.empty());
  Step(etcd::AsOperation(etcd::Put{"a7"}));
  Step(etcd::AsOperation(
      etcd::Compact{static_cast<int64_t>(store_.history()->now())}));
  for (int slice = 0; slice < 3; ++slice) {
    ASSERT_TRUE(events_.HasBacklog());
    EXPECT_TRUE(events_.TellBacklog(store_, tell_));
  }
  EXPECT_FALSE(events_.HasBacklog());
  EXPECT_EQ(last_.size(), kKeys);
  EXPECT_EQ(last_["a6"], KeyEvent::kDeleted);
  EXPECT_EQ(last_["a7"], KeyEvent::kSet);
}

TEST_F(KeyEventsTest, AFlushIsToldOnlyIfItTookEffect) {
  const std::string batch = ordered::BatchWith({OperationKind::kFlush});
  for (const bool takes_effect : {false, true, false}) {
    const InstanceId id{Epoch(1), NodeId(0), Seq(++position_)};
    if (takes_effect)
      ApplyInOrder(id, position_, *DecodeOrderedBatch(batch), kValueBytesMax,
                   store_);
    int flushes = 0;
    events_.Deliver(
        {.instance = id, .payload = Payload(batch), .position = position_},
        store_, [&](absl::string_view, KeyEvent event) {
          flushes += event == KeyEvent::kFlushed;
        });
    EXPECT_EQ(flushes, takes_effect ? 1 : 0);
  }
}

TEST_F(LargeDeleteTest, IsReportedAsLostAfterAFlush) {
  Step(etcd::AsOperation(etcd::Put{"b"}));
  Step({OperationKind::kFlush});
  EXPECT_FALSE(events_.TellBacklog(store_, tell_));
  EXPECT_FALSE(events_.HasBacklog());
}

}  // namespace
}  // namespace distdb
