#include "core/service/memory_gate.h"

#include <string>

#include "core/base/types.h"
#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "core/membership/weak_quorum.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr NodeId kSelf(0);
constexpr uint64_t kLarge = 1'000'000;

const membership::WeakQuorum kAnyPeer;
const membership::WeakQuorum kTwoVoters({{kSelf, "key"},
                                         {NodeId(1), "key"},
                                         {NodeId(2), "key"},
                                         {NodeId(3), "key"}},
                                        1);

Command Put(size_t bytes) {
  return Write{{{MutationKind::kPut, "k", std::string(bytes, 'v')}}};
}

Command Do(Operation operation) {
  return Transaction{.guards = {}, .operations = {std::move(operation)}};
}

TEST(MemoryGateTest, RefusesWhatThisNodeHasNoRoomFor) {
  const MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  EXPECT_TRUE(gate.Admits(Put(1000), kLarge - 2000));
  EXPECT_FALSE(gate.Admits(Put(2000), kLarge - 2000));
  EXPECT_FALSE(gate.Admits(Put(0), kLarge));
  EXPECT_FALSE(gate.Admits(Put(0), 2 * kLarge));
}

TEST(MemoryGateTest, ScarceMemoryCompactsNoHistoryThatIsOnDisk) {
  const std::string bytes(kLarge / 10, 'v');
  const Value stored = Value::InMemory({}, 0, bytes);
  for (const ValueView value : {ValueView(bytes), ValueView(stored)}) {
    Store store;
    store.BeginHistory(1);
    for (uint64_t position = 1; position <= 10; ++position) {
      store.BeginWrite();
      store.Put("k", {.timestamp = Timestamp(position)}, value);
    }
    const MemoryGate gate(kSelf, kLarge, &kAnyPeer, &store);
    EXPECT_EQ(gate.Relief(kLarge).has_value(), !value.is_stored());
  }
}

TEST(MemoryGateTest, LetsPassWhatAddsNothing) {
  const MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  const auto admits = [&gate](const Command& command) {
    return gate.Admits(command, 2 * kLarge);
  };
  EXPECT_TRUE(admits(Write{{{MutationKind::kDelete, "k", ""}}}));
  EXPECT_TRUE(admits(Get{"k"}));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kDelete, .key = "k"})));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kExpire, .key = "k"})));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kFlush})));
  EXPECT_FALSE(admits(Do({.kind = OperationKind::kIncrement, .key = "k"})));
  EXPECT_FALSE(admits(Do({.kind = OperationKind::kSet, .key = "k"})));
}

TEST(MemoryGateTest, CountsTheZerosOfASetRange) {
  const MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  const Operation far{.kind = OperationKind::kSetRange,
                      .key = "k",
                      .value = "v",
                      .number = kLarge / 2};
  EXPECT_TRUE(gate.Admits(Do(far), 0));
  EXPECT_FALSE(gate.Admits(Do(far), kLarge / 2));
}

TEST(MemoryGateTest, CountsTheZerosOfEachKeyUntilItsWritesAreAnswered) {
  MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  const auto far = [](const std::string& key) {
    return Do({.kind = OperationKind::kSetRange,
               .key = key,
               .value = "v",
               .number = kLarge * 2 / 5});
  };
  const ClientId client(1);
  gate.NoteTaken(client, RequestId(1), far("a"));
  gate.NoteTaken(client, RequestId(2), far("a"));
  EXPECT_TRUE(gate.Admits(far("b"), 0));
  gate.NoteTaken(client, RequestId(3), far("b"));
  EXPECT_FALSE(gate.Admits(far("c"), 0));
  gate.NoteAnswered(client, RequestId(1));
  gate.NoteAnswered(ClientId(2), RequestId(2));
  EXPECT_FALSE(gate.Admits(far("c"), 0));
  gate.NoteAnswered(client, RequestId(2));
  EXPECT_TRUE(gate.Admits(far("c"), 0));
}

TEST(MemoryGateTest, TheSmallestMemberCounts) {
  MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  gate.Hear({NodeId(1), 0, kLarge / 2}, "key");
  // It will soon hold what this one does.
  EXPECT_FALSE(gate.Admits(Put(1), kLarge / 2));
  EXPECT_EQ(gate.Tightest(0).node, NodeId(1));
  gate.Hear({NodeId(2), kLarge, kLarge}, "key");
  EXPECT_EQ(gate.Tightest(0).node, NodeId(2));
  EXPECT_FALSE(gate.Admits(Put(1), 0));
  gate.Forget(NodeId(2));
  EXPECT_TRUE(gate.Admits(Put(1), 0));
}

TEST(MemoryGateTest, WhoTellsNothingDoesNotCount) {
  MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  gate.Hear({NodeId(1)}, "key");
  EXPECT_TRUE(gate.Admits(Put(1), 0));
  EXPECT_EQ(gate.Tightest(0).node, kSelf);
}

TEST(MemoryGateTest, LiarsStopNobodyAndHideNothing) {
  MemoryGate gate(kSelf, kLarge, &kTwoVoters);
  gate.Hear({NodeId(1), kLarge, 1}, "key");
  gate.Hear({NodeId(2), 0, kLarge}, "key");
  gate.Hear({NodeId(3), 0, kLarge}, "key");
  EXPECT_TRUE(gate.Admits(Put(1), 0));
  // One that lies is not the only one that says it.
  gate.Hear({NodeId(2), kLarge, kLarge}, "key");
  EXPECT_FALSE(gate.Admits(Put(1), 0));
  // What this node knows of itself is no claim.
  EXPECT_FALSE(MemoryGate(kSelf, kLarge, &kTwoVoters).Admits(Put(1), kLarge));
}

TEST(MemoryGateTest, OnlyVotersOfTheConfigurationInForceCount) {
  membership::WeakQuorum quorum;
  MemoryGate gate(kSelf, kLarge, &quorum);
  gate.Hear({NodeId(4), kLarge, kLarge}, "observer");
  gate.Hear({NodeId(5), kLarge, kLarge}, "observer");
  gate.Hear({NodeId(3), kLarge, kLarge}, "replaced");
  gate.Hear({NodeId(2), kLarge, kLarge}, "key");
  EXPECT_FALSE(gate.Admits(Put(1), 0));
  quorum = kTwoVoters;
  EXPECT_TRUE(gate.Admits(Put(1), 0));
  gate.Hear({NodeId(3), kLarge, kLarge}, "key");
  EXPECT_FALSE(gate.Admits(Put(1), 0));
}

class FullStoreTest : public ::testing::Test {
 protected:
  void Apply(const etcd::Request& request) {
    store_.BeginWrite();
    etcd::Apply(request, {.timestamp = Timestamp(++position_)}, store_);
  }
  void PutTenth(const std::string& key) {
    Apply(etcd::Put{key, std::string(kLarge / 10, 'x')});
  }

  Store store_;
  uint64_t position_ = 0;
  MemoryGate gate_{kSelf, kLarge, &kAnyPeer, &store_};
};

TEST_F(FullStoreTest, AnAppendCountsTheValueThatTheHistoryKeeps) {
  PutTenth("k");
  const Command append =
      Do({.kind = OperationKind::kAppend, .key = "k", .value = "v"});
  uint64_t taken = 0;
  while (taken < 80 && gate_.Admits(append, 0))
    gate_.NoteTaken(ClientId(1), RequestId(++taken), append);
  EXPECT_EQ(taken, 9u);
  gate_.NoteAnswered(ClientId(1), RequestId(1));
  EXPECT_TRUE(gate_.Admits(append, 0));
}

TEST_F(FullStoreTest, AnAppendCountsOnceTheStoredValueThatItLoads) {
  Transaction to_one;
  Transaction to_all;
  for (int i = 0; i < 11; ++i) {
    const std::string key = std::to_string(i);
    store_.BeginWrite();
    store_.Put(key, {.timestamp = Timestamp(++position_)},
               Value::InMemory({}, 0, std::string(kLarge / 10, 'x')));
    to_one.operations.push_back({.kind = OperationKind::kAppend, .key = "0"});
    to_all.operations.push_back({.kind = OperationKind::kSetRange, .key = key});
  }
  ASSERT_EQ(store_.history(), nullptr);
  EXPECT_TRUE(gate_.Admits(to_one, 0));
  EXPECT_FALSE(gate_.Admits(to_all, 0));
}

TEST_F(FullStoreTest, HistoryGivesWayToDataAndKeepsItsNewerPart) {
  for (int i = 0; i < 5; ++i) PutTenth("k");
  EXPECT_FALSE(gate_.Relief(kLarge / 2).has_value());
  Apply(gate_.Relief(kLarge).value());
  EXPECT_EQ(store_.history()->bytes() / (kLarge / 10), 2u);
}

TEST_F(FullStoreTest, ANodeProposesNoCompactionUntilItsDiskWorksAgain) {
  for (int i = 0; i < 5; ++i) PutTenth("k");
  for (const bool is_stalled : {true, false}) {
    gate_.NoteDisk({.is_stalled = is_stalled}, NodeSet::Of(kSelf));
    EXPECT_EQ(gate_.Relief(kLarge).has_value(), !is_stalled);
  }
}

TEST_F(FullStoreTest, AFullDiskCompactsNoHistoryAndAdmitsNoCopyOfAValue) {
  MemoryGate gate(kSelf, uint64_t{1} << 40, &kAnyPeer, &store_);
  for (int key = 0; key < 20; ++key)
    Apply(etcd::Put{"k", std::string(1 << 20, 'x')});
  const Transaction persist{
      .operations = {{.kind = OperationKind::kPersist, .key = "k"}}};
  EXPECT_TRUE(gate.Admits(persist, 0));
  gate.NoteDisk({.holds_values = true, .is_short = true}, NodeSet::Of(kSelf));
  EXPECT_FALSE(gate.Relief(0).has_value());
  EXPECT_FALSE(gate.Admits(persist, 0));
}

TEST_F(FullStoreTest, WhatTheLastRevisionHasDeletedIsFreedToo) {
  for (const char* key : {"a", "b", "c"}) PutTenth(key);
  EXPECT_FALSE(gate_.Relief(kLarge).has_value()) << "there is nothing to gain";
  Apply(etcd::DeleteRange{{"a", "z"}});
  Apply(gate_.Relief(kLarge).value());
  EXPECT_EQ(store_.history()->bytes(), 0u);
}

TEST_F(FullStoreTest, AShortDiskCompletesACompactionAndLosesNoLargeRevision) {
  const auto relief = [&](bool is_short) {
    gate_.NoteDisk({.is_short = is_short}, NodeSet::Of(kSelf));
    return gate_.Relief(0);
  };
  const auto delete_and_compact = [&] {
    for (const char* key : {"a", "b", "c", "keep"}) PutTenth(key);
    Apply(etcd::DeleteRange{{"a", "d"}});
    EXPECT_FALSE(relief(true).has_value()) << "nobody has compacted it";
    Apply(etcd::Compact{static_cast<int64_t>(store_.history()->now())});
    EXPECT_FALSE(relief(false).has_value());
  };
  for (const int later_writes : {0, 1, 3}) {
    delete_and_compact();
    const Revision compacted = store_.history()->compacted();
    for (int i = 0; i < later_writes; ++i) Apply(etcd::Put{.key = "small"});
    Apply(relief(true).value());
    EXPECT_EQ(store_.history()->compacted(), compacted + 1);
    EXPECT_LT(store_.history()->bytes(), kLarge / 10);
    EXPECT_FALSE(relief(true).has_value());
  }
  delete_and_compact();
  Apply(etcd::DeleteRange{{"keep", ""}});
  EXPECT_FALSE(relief(true).has_value());
}

TEST_F(FullStoreTest, ADeleteIsKeptWhileMemoryIsFarFromFull) {
  for (const char* key : {"a", "b", "c", "d", "e", "f"}) PutTenth(key);
  Apply(etcd::DeleteRange{{"a", "z"}});
  const uint64_t used = kLarge / 10 * 7;
  EXPECT_FALSE(gate_.Relief(used).has_value());
  const uint64_t room = gate_.RoomBeforeRelief(used, 0);
  EXPECT_FALSE(gate_.Relief(used + room - 1).has_value());
  EXPECT_TRUE(gate_.Relief(used + room + kLarge / 100).has_value());
}

TEST_F(FullStoreTest, TheReliefIsATrimWhichAnyGrantMayPropose) {
  for (int i = 0; i < 5; ++i) PutTenth("k");
  Apply(std::get<etcd::Trim>(gate_.Relief(kLarge).value()));
  EXPECT_EQ(store_.history()->bytes() / (kLarge / 10), 2u);
  const Revision now = store_.history()->now();
  Apply(etcd::Trim{UINT64_MAX});
  EXPECT_EQ(store_.history()->bytes(), 0u);
  EXPECT_EQ(store_.history()->now(), now + 1);
}

TEST_F(FullStoreTest, TheAlarmLastsUntilThereIsRoomOrItIsDisarmed) {
  gate_.NoteRefused(Put(kLarge));
  EXPECT_EQ(gate_.Alarm(kLarge / 4), std::nullopt) << "it would never fit";
  gate_.NoteRefused(Put(kLarge / 3));
  EXPECT_EQ(gate_.Alarm(kLarge * 3 / 4), kSelf);
  EXPECT_EQ(gate_.Alarm(kLarge / 4), std::nullopt);
  gate_.Disarm();
  EXPECT_EQ(gate_.Alarm(kLarge * 3 / 4), std::nullopt);
  EXPECT_EQ(gate_.Alarm(kLarge), kSelf);
}

TEST_F(FullStoreTest, EachWayToDuplicateAValueCountsAlsoWhileThatIsInFlight) {
  using enum OperationKind;
  Apply(etcd::Begin());
  for (const Operation& copy :
       {Operation{.kind = kAppend, .key = "k"},
        Operation{.kind = kSetRange, .key = "k"},
        Operation{.kind = kRename, .key = "k", .value = "l"},
        Operation{.kind = kExpire, .key = "k"},
        Operation{.kind = kPersist, .key = "k"},
        etcd::AsOperation(etcd::Txn{
            .failure = {{etcd::Put{.key = "k", .ignore_value = true}}}})}) {
    uint64_t taken = 0;
    const auto take = [&](const Operation& operation) {
      gate_.NoteTaken(ClientId(1), RequestId(++taken), Do(operation));
    };
    take({.kind = kSet, .key = "j", .value = std::string(kLarge / 10, 'x')});
    take({.kind = kRename, .key = "j", .value = "k"});
    while (taken < 80 && gate_.Admits(Do(copy), 0)) take(copy);
    EXPECT_EQ(taken, BytesAdded(Do(copy)) > 0 ? 10u : 13u)
        << static_cast<int>(copy.kind);
    while (taken > 0) gate_.NoteAnswered(ClientId(1), RequestId(taken--));
  }
}

TEST_F(FullStoreTest, ARestoreMayExceedTheLimitByAQuarter) {
  EXPECT_TRUE(gate_.Admits(Put(kLarge / 5), kLarge, /*restores=*/true));
  EXPECT_FALSE(gate_.Admits(Put(kLarge / 3), kLarge, /*restores=*/true));
}

TEST_F(FullStoreTest, TheDefaultRetentionFollowsTheLeastMemoryThatCounts) {
  constexpr uint64_t kMiB = HistoryRetention::kBytesMin;
  MemoryGate gate(kSelf, 64 * kMiB, &kTwoVoters, &store_);
  gate.Hear({NodeId(1), 0, kMiB}, "key");
  gate.Hear({NodeId(2), 0, 32 * kMiB}, "key");
  gate.Hear({NodeId(5), 0, kMiB}, "key");
  Apply(etcd::Retain{.bytes = kMiB, .is_default = true});
  EXPECT_FALSE(gate.DefaultRetention(UINT64_MAX, 0).has_value());
  Apply(etcd::Put{
      "k", std::string(kMiB / 2, 'v')});  // A delete would move it there.
  EXPECT_FALSE(gate.DefaultRetention(/*ceiling=*/kMiB, 0).has_value());
  Apply(gate.DefaultRetention(UINT64_MAX, 0).value());
  EXPECT_EQ(store_.history()->BytesMax(), 32 * kMiB);
}

TEST_F(FullStoreTest, AnOperatorsRetentionStays) {
  constexpr uint64_t kMiB = HistoryRetention::kBytesMin;
  Apply(etcd::Retain{.bytes = kMiB});
  Apply(etcd::Put{"k", std::string(kMiB / 2, 'v')});
  gate_.SetMax(64 * kMiB);
  EXPECT_FALSE(gate_.DefaultRetention(UINT64_MAX, 0).has_value());
}

TEST_F(FullStoreTest, NoShortageCompactsWhatAnOperatorsRetentionKeeps) {
  for (const uint64_t max_size : {uint64_t{1} << 30, uint64_t{0}}) {
    Apply(etcd::Retain{.bytes = max_size});
    for (int i = 0; i < 5; ++i) PutTenth("k");
    const auto expect = [&](const MemoryGate& gate, uint64_t used) {
      EXPECT_EQ(gate.Relief(used).has_value(), max_size == 0);
      EXPECT_FALSE(gate.Admits(Put(1), used));
    };
    expect(gate_, kLarge);
    MemoryGate of_peer(kSelf, 100 * kLarge, &kAnyPeer, &store_);
    of_peer.Hear({NodeId(1), kLarge, kLarge}, "key");
    expect(of_peer, 0);
  }
}

TEST_F(FullStoreTest, ALowerRetentionTakesEffectWhileWritesAreRefused) {
  constexpr uint64_t kMiB = HistoryRetention::kBytesMin;
  Apply(etcd::Retain{.bytes = 100 * kMiB});
  const auto write_at = [&](int64_t minute) {
    store_.LetTimeGoOn(minute * KeyHistory::kMinute,
                       {.timestamp = Timestamp(++position_)});
    Apply(etcd::Put{"k", std::string(kMiB, 'v')});
  };
  for (int minute = 1; minute <= 10; ++minute) write_at(minute);
  EXPECT_FALSE(gate_.Relief(kLarge).has_value());
  Apply(etcd::Retain{.bytes = 8 * kMiB});
  Apply(gate_.Relief(kLarge).value());
  EXPECT_EQ(store_.history()->bytes() / kMiB, 5u);
  EXPECT_FALSE(gate_.Relief(kLarge).has_value());
  Apply(etcd::Retain{.seconds = 60});
  Apply(gate_.Relief(kLarge).value());
  EXPECT_EQ(store_.history()->bytes() / kMiB, 3u);
  EXPECT_FALSE(gate_.Relief(kLarge).has_value());
}

TEST_F(FullStoreTest, WithoutAHistoryThereIsNothingToPropose) {
  EXPECT_FALSE(gate_.Relief(kLarge).has_value());
  EXPECT_FALSE(gate_.DefaultRetention(UINT64_MAX, 0).has_value());
}

TEST_F(FullStoreTest, OnlyTheNumberOfASetRangeReservesMemory) {
  gate_.NoteTaken(ClientId(1), RequestId(1), Put(1));
  gate_.NoteTaken(
      ClientId(1), RequestId(2),
      Do({.kind = OperationKind::kIncrement, .key = "k", .number = kLarge}));
  EXPECT_TRUE(gate_.Admits(Put(kLarge / 2), 0));
}

TEST(MemoryGateTest, AMalformedRequestAddsNothing) {
  Operation put = etcd::AsOperation(etcd::Put{"k", "v"});
  put.value += "?";
  EXPECT_EQ(BytesAdded(Do(put)), 0u);
}

TEST_F(FullStoreTest, OneShortDiskCompactsNothingAndRefusesOnlyItsOwnWrites) {
  for (int key = 0; key < 20; ++key)
    Apply(etcd::Put{"k", std::string(1 << 20, 'x')});
  for (const membership::WeakQuorum* quorum : {&kAnyPeer, &kTwoVoters}) {
    for (const bool is_own : {true, false}) {
      constexpr uint64_t kMemory = 256 << 20;
      MemoryGate gate(kSelf, kMemory, quorum, &store_);
      gate.NoteDisk({.holds_values = true, .is_short = is_own},
                    NodeSet::FirstN(4));
      for (const int peer : {1, 2, 3, 4})
        gate.Hear({NodeId(peer), 0, kMemory}, "key");
      gate.Hear({NodeId(1), 0, kMemory, !is_own}, "key");
      gate.Hear({NodeId(4), 0, kMemory, true}, "key");  // It does not vote.
      EXPECT_EQ(gate.Admits(Put(1), 0), !is_own);
      EXPECT_FALSE(gate.Relief(0).has_value());
      gate.Forget(NodeId(2));
      EXPECT_FALSE(gate.Admits(Put(1), 0)) << "deletes need that disk now";
      EXPECT_FALSE(gate.Relief(0).has_value());
      gate.Hear({NodeId(2), 0, kMemory, true, /*limits_writes=*/false}, "key");
      EXPECT_FALSE(gate.Admits(Put(1), 0));
      EXPECT_FALSE(gate.Relief(0).has_value());
    }
  }
}

TEST_F(FullStoreTest, OnAShortDiskACompactionNeedsNoWriteToFreeTheLastDelete) {
  MemoryGate gate(kSelf, uint64_t{1} << 40, &kAnyPeer, &store_);
  gate.NoteDisk({.holds_values = true, .is_short = true}, NodeSet::FirstN(3));
  Apply(etcd::Put{"k", std::string(1 << 20, 'x')});
  Apply(etcd::DeleteRange{{"k"}});
  EXPECT_FALSE(gate.Relief(0).has_value());
  Apply(etcd::Compact{static_cast<int64_t>(store_.history()->now())});
  Apply(gate.Relief(0).value());
  EXPECT_EQ(store_.history()->bytes(), 0u);
}

TEST(MemoryGateTest, EntriesThatWaitForAPeersDiskRefuseNoWrite) {
  MemoryGate gate(kSelf, kLarge, &kAnyPeer);
  gate.Hear({NodeId(1), kLarge, kLarge, false, /*limits_writes=*/false}, "key");
  EXPECT_TRUE(gate.Admits(Put(1), 0));
}

}  // namespace
}  // namespace distdb
