#include "core/transfer/scrub.h"

#include <deque>
#include <string>
#include <utility>

#include "core/base/fields.h"
#include "core/store/entry_codec.h"
#include "core/testing/cluster.h"
#include "core/transfer/range.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

constexpr int kKeys = 50;

std::string Key(int i) { return "key" + std::to_string(1000 + i); }

class ScrubTest : public ::testing::Test {
 protected:
  ScrubTest()
      : cluster_(4, [](Config& config) {
          config.bracha.scrub_interval = kSecond;
          config.snapshot_chunk_bytes = 300;  // Some keys.
        }) {
    for (int i = 0; i < kKeys; ++i) {
      cluster_.Put(i % 4, Key(i), std::to_string(i));
    }
    cluster_.Run();
  }

  // As a failing memory changes it.
  Store& StoreOf(int node) {
    return const_cast<Store&>(cluster_.replica(node).store());
  }
  Entry EntryOf(const std::string& key) {
    return *StoreOf(0).entries().Find(key);
  }
  // At node 2.
  void FlipValue(const std::string& key, char bits) {
    Entry entry = EntryOf(key);
    std::string value(entry.value);
    value[0] = static_cast<char>(value[0] ^ bits);
    entry.value = value;
    StoreOf(2).Restore(key, entry);
  }
  void ExpectAllTheSame() {
    for (int node = 1; node < 4; ++node) {
      EXPECT_TRUE(StoreOf(node).entries() == StoreOf(0).entries()) << node;
      EXPECT_EQ(StoreOf(node).live_keys(), kKeys) << node;
    }
  }
  uint64_t Corrected(int node) {
    return cluster_.replica(node).scrub().corrected();
  }

  Cluster cluster_;
};

TEST_F(ScrubTest, WhereAllIsWellNothingIsCorrected) {
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Corrected(node), 0u);
  ExpectAllTheSame();
}

TEST_F(ScrubTest, AFlippedBitOfAValueIsMended) {
  FlipValue(Key(20), 1);
  cluster_.Run();
  EXPECT_EQ(Corrected(2), 1u);
  ExpectAllTheSame();
}

TEST_F(ScrubTest, AFlippedBitOfAKeyIsMended) {
  const Entry entry = EntryOf(Key(20));
  StoreOf(2).Remove(Key(20), entry.version);
  StoreOf(2).Restore("kez1020", entry);
  cluster_.Run();
  EXPECT_EQ(Corrected(2), 2u);
  ExpectAllTheSame();
}

// After a restart a node no longer knows up to when it has forgotten deleted keys.
TEST_F(ScrubTest, ADeletedKeyThatOneHasForgottenIsNotWrong) {
  const Entry entry = EntryOf(Key(20));
  StoreOf(2).Remove(Key(20), entry.version);
  for (const int node : {0, 1, 3}) {
    StoreOf(node).Restore(Key(20), TombstoneOf(entry));
  }
  cluster_.Run();
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Corrected(node), 0u);
  EXPECT_EQ(StoreOf(2).entries().Find(Key(20)), nullptr);
}

// The clocks of the others are ahead.
TEST_F(ScrubTest, AKeyOfAnEarlierEpochThatHasExpiredElsewhereIsNotLost) {
  const Version lowest{Timestamp(0), NodeId(0), Seq(1), 0};
  StoreOf(2).Restore(
      "expires", {.version = lowest, .value = "v", .expires_at = kExpiryMax});
  StoreOf(2).Restore("stays", {.version = lowest, .value = "v"});
  cluster_.Run();
  EXPECT_EQ(cluster_.replica(2).scrub().lost_by_peers(), 1u);
  EXPECT_EQ(cluster_.Get(2, "expires"), "v");
}

TEST_F(ScrubTest, WhatWritesChangeMeanwhileIsNotWrong) {
  for (int round = 0; round < 200; ++round) {
    cluster_.Put(round % 4, Key(round % kKeys), std::to_string(round));
    cluster_.Run(100 * kMillisecond);
  }
  cluster_.Run();
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Corrected(node), 0u);
  ExpectAllTheSame();
}

// Node 3 says of each key that it stands for something else.
TEST_F(ScrubTest, ALiarAloneCorrectsNothing) {
  cluster_.EditSent([&](InFlight& sent) {
    if (sent.from != 3 || sent.message.kind != MessageKind::kCompared) return;
    RangeReply answer;
    FieldReader reader(sent.message.payload.bytes());
    reader(answer);
    answer.is_same = false;
    answer.entries.clear();
    for (const auto& [key, entry] : StoreOf(0).entries()) {
      Entry lie = entry;
      lie.value = "lie";
      AppendEntry(answer.entries, key, lie);
    }
    std::string bytes;
    FieldWriter writer(&bytes);
    writer(answer);
    sent.message.payload = Payload(std::move(bytes));
  });
  cluster_.Run();
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Corrected(node), 0u);
  ExpectAllTheSame();
}

// It says that it has the same. Another one is asked in the next pass.
TEST_F(ScrubTest, ALiarHidesNothingForLong) {
  cluster_.EditSent([&](InFlight& sent) {
    if (sent.from != 3 || sent.message.kind != MessageKind::kCompared) return;
    std::string bytes;
    FieldWriter writer(&bytes);
    RangeReply same{.is_same = true};
    writer(same);
    sent.message.payload = Payload(std::move(bytes));
  });
  for (int i = 0; i < kKeys; ++i) {
    FlipValue(Key(i), 2);
  }
  cluster_.Run(4 * kSecond);
  EXPECT_EQ(Corrected(2), uint64_t{kKeys});
  ExpectAllTheSame();
}

// Also where answers take longer than the first wait for them.
TEST_F(ScrubTest, AFlippedBitIsMendedOverLongLinks) {
  std::deque<std::pair<Time, InFlight>> late;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (sent.message.kind != MessageKind::kCompared) return false;
    late.emplace_back(cluster_.now() + 300 * kMillisecond, sent);
    return true;
  });
  FlipValue(Key(20), 4);
  for (int turn = 0; turn < 3'000 && Corrected(2) == 0; ++turn) {
    cluster_.Run(20 * kMillisecond);
    while (!late.empty() && late.front().first <= cluster_.now()) {
      const InFlight sent = late.front().second;
      late.pop_front();
      cluster_.Step(sent.to, Receive{NodeId(sent.from), sent.message});
    }
  }
  EXPECT_EQ(Corrected(2), 1u);
  ExpectAllTheSame();
}

TEST_F(ScrubTest, WithoutAnIntervalNobodyAsks) {
  Cluster quiet(4);
  quiet.Put(0, "name", "alice");
  bool asks = false;
  quiet.EditSent([&](InFlight& sent) {
    asks = asks || sent.message.kind == MessageKind::kCompare;
  });
  quiet.Run();
  EXPECT_FALSE(asks);
}

}  // namespace
}  // namespace distdb::transfer
