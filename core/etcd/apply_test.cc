#include "core/etcd/apply.h"

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/client/command.h"
#include "core/etcd/read.h"
#include "core/etcd/refusals.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_record.h"
#include "core/store/history.h"
#include "core/store/leases.h"
#include "gtest/gtest.h"

namespace distdb::etcd {
namespace {

constexpr int64_t kSecondMs = 1'000;

class ApplyTest : public testing::Test {
 protected:
  // As a batch of its own.
  Answer Do(const Request& request) {
    const Version version{Timestamp(++position_), NodeId(0), Seq(position_), 0};
    store_.BeginBatch(version);
    store_.LetTimeGoOn(time_, version);
    store_.BeginWrite();
    return Apply(request, version, store_);
  }
  Refusal Refused(const Request& request) {
    const Answer answer = Do(request);
    const Refusal* const refusal = std::get_if<Refusal>(&answer.is);
    return refusal == nullptr ? Refusal() : *refusal;
  }
  Revision now() const { return store_.history()->now(); }

  Store store_;
  uint64_t position_ = 0;
  int64_t time_ = 0;
};

// As before a FLUSHALL in the same step, which leaves no revision to stream it from.
TEST_F(ApplyTest, AnAnswerThatIsCopiedAtOnceMayHaveAllThatIsInMemory) {
  constexpr size_t kValueBytes = 1 << 20;
  constexpr size_t kKeys = ValueReader::kBytesMax / kValueBytes + 2;
  for (size_t i = 0; i < kKeys; ++i)
    Do(Put{absl::StrCat("k", i), std::string(kValueBytes, 'v')});
  const Operation all{Range{.keys = {"k", "l"}}};
  EXPECT_NE(Refused(Txn{.success = {all, all, all}}), Refusal());
  const Answer answer = Do(DeleteRange{.keys = {"k", "l"}, .prev_kv = true});
  const auto* const deletion = std::get_if<DeleteAnswer>(&answer.is);
  ASSERT_NE(deletion, nullptr);
  EXPECT_EQ(deletion->previous.size(), kKeys);
}

// A member that lies may write any request. All nodes apply it, and write a snapshot some time.
TEST_F(ApplyTest, NoNumberMakesAStoreThatCannotBeRead) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  for (const int64_t number :
       {kMax, kMax - 1, -kMax - 1, int64_t{-1}, int64_t{0}}) {
    const auto revision = static_cast<Revision>(number);
    for (const std::string& key :
         {std::string(), std::string("k"), std::string(1'000'000, 'k')}) {
      const Restore::Key restored{
          .key = key, .create_revision = revision, .version = revision};
      for (const Request& request : std::vector<Request>{
               Restore{.revision = revision, .keys = {restored}},
               Restore{.leases = {{number, number}}, .keys = {restored}},
               LeaseGrant{number ^ 1, number}, LeaseKeepAlive{number},
               ExtendLeases{number}, Put{.key = key, .lease = number},
               Compact{number}, EndLeases(), LeaseRevoke{number}}) {
        Do(request);
        ASSERT_LE(store_.history()->compacted(), now());
        ASSERT_LT(now(), static_cast<Revision>(kMax));
      }
    }
    Store copy;
    store_.past().Begin(Seq(1), position_);
    for (bool last = false; !last;) {
      ASSERT_TRUE(
          DecodeEntries(EncodeSnapshot(store_, last, 65'536), copy).ok());
    }
  }
}

TEST_F(ApplyTest, AnAnswerThatNobodyWaitsForHasNoValues) {
  const std::string value(10'000, 'v');
  Do(Put{.key = "a", .value = value});
  Do(Put{.key = "b", .value = value});
  const Txn txn{.success = {{Range{.keys = {"a"}}},
                            {Put{.key = "a", .prev_kv = true}},
                            {DeleteRange{.keys = {"b"}, .prev_kv = true}}}};
  store_.BeginWrite();
  const Answer answer =
      Apply(txn, {Timestamp(++position_)}, store_, AnswerKeys::kNone);
  EXPECT_LT(Encode(answer).size(), value.size());
  EXPECT_EQ(store_.Find("a")->value, "");
  EXPECT_EQ(store_.Find("b"), nullptr);
}

using ApplyDeathTest = ApplyTest;

TEST_F(ApplyDeathTest, AnOlderVersionThatHasRottedIsNeitherReadNorSaved) {
  Do(Put{.key = "k", .value = "old"});
  const Range then{.keys = {"k"}, .revision = static_cast<int64_t>(now())};
  Do(Put{.key = "k", .value = "new"});
  const KeyHistory& history = *store_.history();
  const KeyChange& change = history.ChangeAt(history.end() - 1);
  store_.past().Begin(Seq(1), position_);
  const auto save = [&] {
    for (bool last = false; !last;) EncodeSnapshot(store_, last, 65'536);
  };
  const void* const places[] = {change.before->value.inline_bytes().data(),
                                change.key.data()};
  ValueReader reader;
  for (const void* const place : places) {
    char& byte = *static_cast<char*>(const_cast<void*>(place));
    byte ^= 1;
    EXPECT_DEATH(Read(then, store_, reader), kMemoryHolds);
    EXPECT_DEATH(save(), kMemoryHolds);
    // A later write of the key does not hide it.
    EXPECT_DEATH((Do(Put{.key = "k"}), Read(then, store_, reader)),
                 kMemoryHolds);
    byte ^= 1;
  }
  EXPECT_EQ(Read(then, store_, reader).kvs.at(0).value, "old");
}

TEST_F(ApplyTest, NoKeyIsLongerThanAClientMayWrite) {
  const std::string key(kKeyBytesMax + 1, 'k');
  EXPECT_EQ(Refused(Put{.key = key}).code, kInvalidArgument);
  EXPECT_EQ(Refused(Restore{.keys = {{.key = key}}}).code, kInvalidArgument);
  EXPECT_EQ(Refused(Put{.key = key.substr(1)}), Refusal());
}

TEST_F(ApplyTest, NoLeaseIsGrantedThatABackupCannotHold) {
  const LeaseGrant grant{.id = 0, .ttl = 60};
  EXPECT_EQ(Refused(grant), NoSuchLease());
  EXPECT_EQ(Refused(Restore{.leases = {grant}}), NoSuchLease());
  EXPECT_TRUE(store_.leases()->all().empty());
}

// A run has to fit into a frame, and into a record.
TEST_F(ApplyTest, ManyLeasesTakeSeveralRunsOfASnapshot) {
  constexpr int64_t kLeases = 250'000;
  Restore restore;
  for (int64_t id = 1; id <= kLeases; ++id) restore.leases.push_back({id, 60});
  Do(restore);
  store_.past().Begin(Seq(1), position_);
  Store copy;
  int64_t id = kLeases;
  for (bool last = false; !last; --id) {
    const std::string run = EncodeSnapshot(store_, last);
    ASSERT_LT(run.size(), 2'000'000u);
    ASSERT_TRUE(DecodeEntries(run, copy).ok());
    // The snapshot has none of these.
    Do(LeaseRevoke{id});
    Do(Put{.key = absl::StrCat("k", id)});
  }
  EXPECT_EQ(copy.leases()->all().size(), static_cast<size_t>(kLeases));
  EXPECT_TRUE(copy.entries().empty());
  EXPECT_EQ(copy.history()->first(), copy.history()->end());
}

TEST(DecodeTest, TransactionsHaveABoundOnTheirLevels) {
  for (const int levels : {1, 100, 101, 230'000}) {
    // Each has no compare, and one operation where that succeeds.
    const std::string operation = Encode(Txn{.success = {{Txn()}}});
    const std::string down = operation.substr(1, 9);
    const std::string up = operation.substr(operation.size() - 4);
    std::string bytes = operation.substr(0, 1);
    for (int i = 1; i < levels; ++i) bytes += down;
    bytes += Encode(Txn()).substr(1);
    for (int i = 1; i < levels; ++i) bytes += up;
    Request request;
    ASSERT_EQ(Decode(bytes, request), levels <= 100) << levels;
    EXPECT_TRUE(levels > 100 || Encode(request) == bytes);
  }
}

TEST_F(ApplyTest, DeletesKeysOfAnyLength) {
  const auto key = [](int i) {
    return absl::StrCat("/a/key/that/needs/memory/of/its/own/", i);
  };
  for (int i = 0; i < 100; ++i) Do(Put{.key = key(i * 37 % 100), .value = "v"});
  for (int i = 0; i < 100; ++i) Do(DeleteRange{.keys = {key(i), ""}});
  EXPECT_EQ(store_.entries().size(), 0u);
}

TEST_F(ApplyTest, OneTransactionIsOneRevision) {
  Do(Begin());
  const Revision before = now();
  const Answer answer =
      Do(Txn{.success = {{Put{.key = "a", .value = "1"}},
                         {Range{.keys = {"a", ""}}},
                         {DeleteRange{.keys = {"nobody", ""}}},
                         {Txn{.compares = {{.keys = {"a", ""},
                                            .target = Compare::Target::kVersion,
                                            .number = 0}},
                              .success = {{Put{.key = "b", .value = "2"}}}}}}});
  EXPECT_EQ(answer.revision, before + 1);
  const TxnAnswer& txn = std::get<TxnAnswer>(answer.is);
  ASSERT_EQ(txn.responses.size(), 4u);
  // A read sees what was written before it; a compare only what was there before all.
  EXPECT_EQ(std::get<RangeAnswer>(txn.responses[1].is).kvs[0].value, "1");
  EXPECT_TRUE(std::get<TxnAnswer>(txn.responses[3].is).succeeded);
  EXPECT_EQ(LineageOf(*store_.entries().Find("b")).create_revision, before + 1);
}

TEST_F(ApplyTest, WhatIsRefusedChangesNothing) {
  Do(Put{.key = "a", .value = "1"});
  const Revision before = now();
  EXPECT_EQ(Refused(Txn{.success = {{Put{.key = "b", .value = "2"}},
                                    {Put{.key = "c", .lease = 7}}}}),
            NoSuchLease());
  EXPECT_EQ(Refused(Txn{.success = {{Put{.key = "b", .value = "2"}},
                                    {Put{.key = "c", .ignore_value = true}}}}),
            NoSuchKey());
  EXPECT_EQ(
      Refused(Txn{
          .success = {{Put{.key = "b", .value = "2"}},
                      {Range{.keys = {"a", ""},
                             .revision = static_cast<int64_t>(before + 1)}}}}),
      IsInFuture());
  EXPECT_EQ(now(), before);
  EXPECT_EQ(store_.entries().size(), 1u);
}

TEST_F(ApplyTest, AllKeysOfALeaseEndInOneRevision) {
  Do(LeaseGrant{.id = 7, .ttl = 10});
  for (const char* key : {"b", "a", "c"}) Do(Put{.key = key, .lease = 7});
  Do(Put{.key = "c", .value = "stays"});  // Without the lease.
  time_ = 9 * kSecondMs;
  Do(LeaseKeepAlive{7});
  time_ = 18 * kSecondMs;
  Do(EndLeases());
  EXPECT_EQ(store_.entries().size(), 3u);
  time_ = 19 * kSecondMs;
  // It is over, and may not be kept alive any more.
  EXPECT_EQ(std::get<LeaseAnswer>(Do(LeaseKeepAlive{7}).is).ttl, 0);
  const Revision before = now();
  Do(EndLeases());
  EXPECT_EQ(now(), before + 1);
  EXPECT_EQ(store_.entries().size(), 1u);
  EXPECT_EQ(store_.leases()->Find(7), nullptr);
  EXPECT_EQ(Refused(LeaseRevoke{7}), NoSuchLease());
}

TEST_F(ApplyTest, ANewLeaderLeavesTimeToKeepALeaseAlive) {
  Do(LeaseGrant{.id = 7, .ttl = 3});
  Do(LeaseGrant{.id = 8, .ttl = 100});
  Do(Put{.key = "a", .lease = 7});
  time_ = 4 * kSecondMs;  // Nobody led for a while.
  Do(ExtendLeases{5 * kSecondMs});
  Do(EndLeases());  // Of the leader before.
  EXPECT_EQ(store_.entries().size(), 1u);
  EXPECT_EQ(store_.leases()->Find(8)->ends_at, 100 * kSecondMs);
  time_ = 8 * kSecondMs;
  EXPECT_EQ(std::get<LeaseAnswer>(Do(LeaseKeepAlive{7}).is).ttl, 3);
  time_ = 11 * kSecondMs;
  Do(EndLeases());
  EXPECT_TRUE(store_.entries().empty());
}

TEST_F(ApplyTest, ARestoredStoreGoesOnFarAbove) {
  Do(Put{.key = "a", .value = "1"});
  const Revision far = now() + 1'000;
  EXPECT_EQ(Refused(Restore{.revision = far,
                            .leases = {{.id = 7, .ttl = 10}},
                            .keys = {{.key = "b", .lease = 8}}}),
            NoSuchLease());
  EXPECT_LT(now(), far) << "what is refused changes nothing";
  Do(Restore{.revision = far,
             .leases = {{.id = 7, .ttl = 10}},
             .keys = {{.key = "b",
                       .value = "2",
                       .lease = 7,
                       .create_revision = 3,
                       .version = 5}}});
  EXPECT_EQ(now(), far + 1);
  EXPECT_EQ(store_.history()->compacted(), far);
  EXPECT_EQ(
      Refused(
          Txn{.success = {{Range{.keys = {"a", ""},
                                 .revision = static_cast<int64_t>(far) - 1}}}}),
      IsCompacted());
  EXPECT_EQ(LineageOf(*store_.entries().Find("b")),
            (Lineage{.create_revision = 3,
                     .mod_revision = far + 1,
                     .version = 5,
                     .lease = 7}));
  Do(Restore{.revision = 10, .keys = {{.key = "c"}}});
  EXPECT_EQ(
      LineageOf(*store_.entries().Find("c")),
      (Lineage{
          .create_revision = far + 2, .mod_revision = far + 2, .version = 1}))
      << "it never goes back";
  time_ = 10 * kSecondMs;
  Do(EndLeases());
  EXPECT_EQ(store_.entries().Find("b"), nullptr);
}

TEST_F(ApplyTest, ASnapshotOfTheWriteThatBeginsTheHistoryHasIt) {
  // A replica says so before it does that write.
  store_.past().Begin(Seq(1), position_ + 1);
  Do(Put{.key = "a", .value = "1"});
  const Revision then = now();
  Do(Put{.key = "a", .value = "2"});
  Store copy;
  bool last = false;
  ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store_, last), copy).ok());
  EXPECT_TRUE(last);
  ASSERT_NE(copy.history(), nullptr);
  EXPECT_EQ(copy.history()->now(), then);
}

// Draws writes of few keys, and keeps a copy of all that there was at each revision.
class HistoryTest : public ApplyTest {
 protected:
  using State = std::map<std::string, KeyValue>;

  static KeyRange All() { return {std::string(1, '\0'), std::string(1, '\0')}; }
  State StateAt(const Store& store, int64_t revision) const {
    State state;
    const Range range{.keys = All(), .revision = revision};
    ValueReader reader;
    for (const KeyValueView& kv : Read(range, store, reader).kvs) {
      state[std::string(kv.key)] = Copy(kv, reader);
    }
    return state;
  }
  static bool AreEqual(const State& a, const State& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const auto& x, const auto& y) {
                        return x.first == y.first &&
                               x.second.value == y.second.value &&
                               x.second.lineage == y.second.lineage;
                      });
  }
  int Below(int end) {
    return std::uniform_int_distribution<int>(0, end - 1)(random_);
  }
  std::string Key() {
    return std::string(1, static_cast<char>('a' + Below(6)));
  }

  Request Draw() {
    switch (Below(8)) {
      case 0:
        return DeleteRange{.keys = {Key(), Below(2) == 0 ? "" : Key()}};
      case 1:
        return Txn{.success = {{Put{.key = Key(), .value = "t"}},
                               {DeleteRange{.keys = {"x", ""}}},
                               {Range{.keys = {Key(), ""}}}}};
      case 2:
        return Txn{.success = {{DeleteRange{.keys = {"a", "c"}}},
                               {Put{.key = "d", .value = "after"}}}};
      case 3:
        return LeaseGrant{.id = 1 + Below(2), .ttl = 2 + Below(5)};
      case 4:
        return EndLeases();
      case 5:
        if (Below(4) == 0) {
          return Compact{static_cast<int64_t>(now()) - Below(10)};
        }
        [[fallthrough]];
      default: {
        const int lease = Below(3);
        const bool has_one = store_.leases()->Find(lease) != nullptr;
        return Put{.key = Key(),
                   .value = absl::StrCat(position_),
                   .lease = has_one ? lease : 0};
      }
    }
  }

  std::minstd_rand random_;
  std::map<Revision, State> states_;
};

TEST_F(HistoryTest, IsReadAsItWas) {
  Do(Begin());
  for (int i = 0; i < 3'000; ++i) {
    time_ += 100 * Below(10);
    Do(Draw());
    store_.FreeCleared();
    states_[now()] = StateAt(store_, 0);
    if (i % 500 != 0) continue;
    for (const auto& [revision, state] : states_) {
      if (revision < store_.history()->compacted()) continue;
      ASSERT_TRUE(
          AreEqual(StateAt(store_, static_cast<int64_t>(revision)), state))
          << revision;
    }
  }
  EXPECT_GT(states_.size(), 1'000u);
}

TEST_F(HistoryTest, ASnapshotHasItAsItWasWhileWritesGoOn) {
  Do(Begin());
  for (uint64_t number = 1; number <= 50; ++number) {
    for (int i = 0; i < 20; ++i) Do(Draw());
    // What the store was at the snapshot's position.
    Store then = store_;
    while (then.FreeCleared()) {
    }  // A snapshot omits what is compacted.
    store_.past().Begin(Seq(number), position_);
    Store copy;
    Store at_start;  // A start indexes all keys at once.
    at_start.BeginRestore();
    for (bool last = false; !last;) {
      if (Below(4) == 0) {
        time_ += 100 * Below(20);
        Do(Draw());
        store_.FreeCleared();
      }
      const std::string run = EncodeSnapshot(store_, last, /*bytes=*/1'000);
      ASSERT_TRUE(CheckEntries(run).ok());
      ASSERT_TRUE(DecodeEntries(run, copy).ok());
      ASSERT_TRUE(DecodeEntries(run, at_start).ok());
    }
    at_start.EndRestore();
    ASSERT_EQ(at_start.entries(), then.entries());
    ASSERT_EQ(copy.entries(), then.entries());
    ASSERT_EQ(*copy.leases(), *then.leases());
    ASSERT_EQ(*copy.history(), *then.history());
    ASSERT_EQ(copy.history()->bytes(), then.history()->bytes());
  }
}

// As a recording does that begins while a snapshot is being written.
TEST_F(HistoryTest, ASnapshotGoesOnInAnotherStoreWithTheSameFields) {
  Do(Begin());
  for (int i = 0; i < 200; ++i) Do(Draw());
  store_.past().Begin(Seq(1), position_);
  bool last = false;
  EncodeSnapshot(store_, last, /*bytes=*/300);
  for (int i = 0; i < 20; ++i) Do(Draw());
  std::string fields;
  FieldWriter{&fields}(store_);
  Store other;
  std::optional<std::string> after;
  for (last = false; !last;) {
    ASSERT_TRUE(DecodeEntries(EncodeEntries(store_, after, last), other).ok());
  }
  ASSERT_TRUE(ReadAll(fields, other));
  for (last = false; !last;) {
    bool is_last = false;
    ASSERT_EQ(EncodeSnapshot(other, is_last, /*bytes=*/300),
              EncodeSnapshot(store_, last, /*bytes=*/300));
    ASSERT_EQ(is_last, last);
  }
}

// Each of these writes takes a few bytes of the log, and copies the value.
TEST_F(HistoryTest, OneBatchCannotMakeItHoldMoreThanItsLimit) {
  const std::string value(kValueBytesMax, 'v');
  Do(Put{.key = "a", .value = value});
  Do(Put{.key = "a", .ignore_value = true});
  const Revision before = now() - 1;
  // Nor can a snapshot that is under way, and that has all that there was.
  store_.past().Begin(Seq(1), position_);
  const Version version{Timestamp(++position_)};
  store_.BeginBatch(version);
  const auto copy_values = [&](size_t bytes) {
    for (size_t i = 0; i < bytes / value.size(); ++i) {
      store_.BeginWrite();
      Apply(Put{.key = "a", .ignore_value = true}, version, store_);
    }
  };
  const KeyHistory& history = *store_.history();
  copy_values(KeyHistory::kBytesMax + KeyHistory::kBytesWanted / 2);
  EXPECT_LE(history.compacted(), before) << "watches have yet to hear of it";
  copy_values(KeyHistory::kBytesWanted);
  size_t held = 0;
  for (uint64_t number = history.first(); number != history.end(); ++number) {
    const auto& was = history.ChangeAt(number).before;
    if (was.has_value()) held += was->value.size();
  }
  EXPECT_LT(held, KeyHistory::kBytesMax);
  const auto compacted = static_cast<int64_t>(history.compacted());
  EXPECT_TRUE(StateAt(store_, compacted).at("a").value == value);
  Store copy;
  for (bool last = false; !last;) {
    ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store_, last, 1'000), copy).ok());
  }
  EXPECT_TRUE(StateAt(copy, static_cast<int64_t>(before)).at("a").value ==
              value);
}

TEST_F(HistoryTest, ForgetsByItselfWhatIsOlderThanADay) {
  Do(Put{.key = "a", .value = "1"});
  const auto first = static_cast<int64_t>(now()) - 1;
  for (int hour = 0; hour < 23; ++hour) {
    time_ += 60 * KeyHistory::kMinute;
    Do(Put{.key = "a", .value = absl::StrCat(hour)});
  }
  EXPECT_EQ(CheckRevision(first, store_), std::nullopt);
  time_ += 2 * 60 * KeyHistory::kMinute;
  Do(Put{.key = "b"});
  EXPECT_EQ(CheckRevision(first, store_), IsCompacted());
  EXPECT_EQ(CheckRevision(first + 1, store_), std::nullopt);
}

TEST_F(ApplyTest, AFullHistoryKeepsItsNewerPartAndASnapshotKeepsTheLimit) {
  constexpr uint64_t kLimit = 4 * HistoryRetention::kBytesMin;
  Do(Retain{.bytes = kLimit, .seconds = 600});
  Do(Retain{.bytes = 2 * kLimit, .is_default = true});
  const std::string value(kLimit / 100, 'v');
  for (int i = 0; i < 300; ++i) {
    Do(Put{.key = "k", .value = value});
    ASSERT_LT(store_.history()->bytes(), kLimit + 2 * value.size());
    ASSERT_GE(now() - store_.history()->compacted(), std::min<Revision>(i, 70));
  }
  EXPECT_EQ(store_.history()->forced(), store_.history()->compacted());
  Store copy;
  for (bool last = false; !last;)
    ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store_, last), copy).ok());
  EXPECT_EQ(copy.history()->retention(),
            (HistoryRetention{kLimit, 600, false}));
  EXPECT_EQ(copy.history()->bytes(), store_.history()->bytes());
}

TEST_F(ApplyTest, HistoryIsCompactedAtTheAgeOfItsRetention) {
  Do(Retain{.seconds = 180});
  for (int minute = 0; minute < 10; ++minute) {
    time_ += KeyHistory::kMinute;
    Do(Put{.key = "k"});
  }
  EXPECT_EQ(now() - store_.history()->compacted(), 4u);
  EXPECT_EQ(store_.history()->forced(), 0u);
}

TEST_F(ApplyTest, APinHoldsOnlySoMuchCompactedHistory) {
  Do(Begin());
  const Revision pinned = now();
  const auto pin = store_.history()->Pin(pinned);
  const std::string value(KeyHistory::kBytesWanted / 100, 'v');
  for (int i = 1; i <= 110; ++i) {
    Do(Put{.key = "k", .value = value});
    Do(Compact{static_cast<int64_t>(now())});
    store_.FreeCleared();
    ASSERT_TRUE(i > 100 || store_.history()->intact() == pinned);
  }
  EXPECT_EQ(store_.history()->intact(), now());
}

}  // namespace
}  // namespace distdb::etcd
