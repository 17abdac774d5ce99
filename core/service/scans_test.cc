#include "core/service/scans.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/fields.h"
#include "core/service/test_util.h"
#include "gtest/gtest.h"

namespace distdb::service {
namespace {

class ScansTest : public ::testing::Test, public TestNode {
 protected:
  static constexpr int kKeys = 300;
  static constexpr StreamId kStream = 1;

  ScansTest() { PutAll('a'); }

  void PutAll(char letter) {
    for (int i = 0; i < kKeys; ++i)
      Do(etcd::Put{absl::StrCat("k", i), std::string(8'000, letter)});
  }
  void CompactAll() {
    Do(etcd::Compact{static_cast<int64_t>(service_.revision())});
    while (store_.IsFreeing()) store_.FreeCleared();
  }
  // Its client takes the first part, and then stalls.
  void BeginList(int64_t limit = 0) {
    service_.Handle(kStream, {}, Read{{.keys = {"k", "l"}, .limit = limit}});
    for (const auto& command : service_.TakeCommands()) Commit(command);
    while (responses_[kStream].empty()) service_.Tick();
    slow_.insert(kStream);
    Pass(kSecond);
    ASSERT_EQ(responses_[kStream].size(), 1u);
  }
  const RangePart& Resume() {
    slow_.clear();
    Pass();
    return std::get<RangePart>(responses_[kStream].back().is);
  }
};

TEST_F(ScansTest, AllPartsAreOfOneRevisionWhateverIsWrittenAndCompacted) {
  const Revision then = service_.revision();
  BeginList(kKeys - 1);
  PutAll('b');
  Do(etcd::DeleteRange{{"k2", "k5"}});
  Do(etcd::Put{"k7new", "b"});
  CompactAll();
  const RangePart& last = Resume();
  EXPECT_TRUE(last.IsLast() && last.answer.more);
  EXPECT_EQ(last.answer.count, kKeys);
  std::set<std::string> keys;
  for (const Response& response : responses_[kStream]) {
    EXPECT_EQ(response.revision, then);
    for (const etcd::KeyValue& kv :
         std::get<RangePart>(response.is).answer.kvs) {
      EXPECT_TRUE(keys.insert(kv.key).second &&
                  kv.value == std::string(8'000, 'a'))
          << kv.key;
    }
  }
  EXPECT_EQ(std::ssize(keys), kKeys - 1);
  EXPECT_TRUE(store_.IsFreeing());
}

TEST_F(ScansTest, ARangeInAnyOrderComesInPartsAndEqualsTheOneSortedAtOnce) {
  for (int i = 0; i < kKeys; i += 3)
    Do(etcd::Put{absl::StrCat("k", i * 7 % kKeys),
                 std::string(8'000, static_cast<char>('a' + i % 5))});
  const auto then = static_cast<int64_t>(service_.revision());
  PutAll('z');
  for (int target = 0; target <= static_cast<int>(etcd::SortTarget::kValue);
       ++target) {
    for (const auto order :
         {etcd::SortOrder::kAscend, etcd::SortOrder::kDescend}) {
      for (const int64_t limit : {0, 100, kKeys}) {
        const etcd::Range range{
            .keys = {"k", "l"},
            .limit = limit,
            .revision = then,
            .order = order,
            .target = static_cast<etcd::SortTarget>(target)};
        const std::vector<Response>& parts = responses_[Ask(Read{range})];
        EXPECT_GT(parts.size(), 1u);
        etcd::RangeAnswer whole = std::get<RangePart>(parts.back().is).answer;
        whole.kvs.clear();
        for (const Response& part : parts) {
          const auto& kvs = std::get<RangePart>(part.is).answer.kvs;
          whole.kvs.insert(whole.kvs.end(), kvs.begin(), kvs.end());
        }
        std::string sliced, at_once;
        FieldWriter{&sliced}(whole);
        FieldWriter{&at_once}(etcd::CopyRange(range, store_));
        EXPECT_TRUE(sliced == at_once) << target << " " << limit;
      }
    }
  }
}

TEST_F(ScansTest, ALargeReadOnlyTxnComesInPartsOfTheRevisionsThatItNames) {
  const auto earlier = static_cast<int64_t>(service_.revision());
  PutAll('b');
  const std::vector<etcd::Range> ranges = {
      {.keys = {"none", ""}},
      {.keys = {"k", "l"}, .limit = 200},
      {.keys = {"k", "l"}, .count_only = true},
      {.keys = {"k1", "k3"},
       .revision = earlier,
       .order = etcd::SortOrder::kDescend},
      {.keys = {"k", "l"}, .keys_only = true},
      {.keys = {"x", "y"}}};
  // Its compare fails.
  etcd::Txn txn{.compares = {{.keys = {"none", ""}, .number = 1}}};
  std::string at_once;
  for (const etcd::Range& range : ranges) {
    txn.failure.push_back({range});
    FieldWriter{&at_once}(etcd::CopyRange(range, store_));
  }
  service_.Handle(kStream, {}, Transact{txn});
  for (const auto& command : service_.TakeCommands()) Commit(command);
  PutAll('c');
  CompactAll();
  EXPECT_TRUE(Resume().IsLast());

  std::vector<etcd::RangeAnswer> answers;
  for (const Response& response : responses_[kStream]) {
    const auto& part = std::get<RangePart>(response.is);
    EXPECT_FALSE(part.txn->succeeded);
    EXPECT_LT(part.answer.kvs.size() * (part.range == 1 ? 8'000 : 1),
              size_t{512} * 1024);
    if (part.is_first)
      answers.push_back({.more = part.answer.more, .count = part.answer.count});
    ASSERT_EQ(part.range + 1, answers.size());
    std::vector<etcd::KeyValue>& kvs = answers.back().kvs;
    kvs.insert(kvs.end(), part.answer.kvs.begin(), part.answer.kvs.end());
  }
  std::string sliced;
  for (const etcd::RangeAnswer& answer : answers) FieldWriter{&sliced}(answer);
  EXPECT_TRUE(sliced == at_once);
}

TEST_F(ScansTest, ATxnHoldsTheSortedKeysOfOneRangeAtATime) {
  const etcd::Range by_value{.keys = {"k", "l"},
                             .target = etcd::SortTarget::kValue,
                             .keys_only = true};
  // Sorted all at once, these would take more than all scans together may.
  etcd::Txn txn{.success = {{etcd::Range{.keys = {"k", "l"}}}}};
  txn.success.resize(64, {by_value});
  service_.Handle(kStream, {}, Transact{txn});
  for (const auto& command : service_.TakeCommands()) Commit(command);
  while (responses_[kStream].empty()) service_.Tick();
  slow_.insert(kStream);
  EXPECT_FALSE(responses_[Ask(Read{by_value})].empty());
  slow_.clear();
  while (!std::get<RangePart>(responses_[kStream].back().is).IsLast())
    service_.Tick();
}

TEST_F(ScansTest, ATxnThatHasBegunToAnswerIsNotRefusedForOtherSorts) {
  const etcd::Range by_value{.keys = {"k", "l"},
                             .target = etcd::SortTarget::kValue};
  constexpr StreamId kTxn = 100;
  service_.Handle(kTxn, {}, Transact{{.success = {{by_value}, {by_value}}}});
  for (const auto& command : service_.TakeCommands()) Commit(command);
  while (responses_[kTxn].empty()) service_.Tick();
  slow_.insert(kTxn);
  for (StreamId stream = 1; stream == 1 || errors_[stream - 1].ok(); ++stream) {
    service_.Handle(stream, {}, Read{by_value});
    for (const auto& command : service_.TakeCommands()) Commit(command);
    while (responses_[stream].empty() && errors_[stream].ok()) service_.Tick();
    slow_.insert(stream);
  }
  slow_.erase(kTxn);
  while (errors_[kTxn].ok() &&
         !std::get<RangePart>(responses_[kTxn].back().is).IsLast())
    service_.Tick();
  EXPECT_TRUE(errors_[kTxn].ok()) << errors_[kTxn];
}

TEST_F(ScansTest, StalledSortedRangesHoldBoundedMemory) {
  const Read by_value{{.keys = {"k", "l"}, .target = etcd::SortTarget::kValue}};
  size_t held = 0;
  for (StreamId stream = 1; stream <= 40; ++stream) {
    service_.Handle(stream, {}, by_value);
    for (const auto& command : service_.TakeCommands()) Commit(command);
    while (responses_[stream].empty() && errors_[stream].ok()) service_.Tick();
    slow_.insert(stream);
    held += errors_[stream].ok() ? 1 : 0;
  }
  EXPECT_GT(held, 20u);
  EXPECT_TRUE(absl::IsUnavailable(errors_[40]));
}

TEST_F(ScansTest, AStalledClientHoldsCompactedHistoryOnlyForAWhile) {
  BeginList();
  Pass(2 * Scans::kPinTime);
  PutAll('b');
  CompactAll();
  Pass(kSecond);
  EXPECT_TRUE(errors_[kStream].ok());
  Pass(Scans::kPinTime);
  EXPECT_TRUE(absl::IsUnavailable(errors_[kStream]));
  EXPECT_TRUE(store_.IsFreeing());
}

TEST_F(ScansTest, FlushAllFailsAListAndNeverShortensIt) {
  BeginList();
  store_.Clear(NextVersion());
  EXPECT_FALSE(Resume().IsLast());
  EXPECT_TRUE(absl::IsUnavailable(errors_[kStream]));
}

TEST_F(ScansTest, AStalledListHoldsUpNoOther) {
  BeginList();
  last_stream_ = kStream;
  EXPECT_TRUE(
      std::get<RangePart>(responses_[Ask(Read{{.keys = {"k", "l"}}})].back().is)
          .IsLast());
  service_.End(kStream);
  EXPECT_TRUE(service_.IsIdle());
}

TEST_F(ScansTest, AListPausesWhileTheNodeHasNoRoom) {
  BeginList();
  has_room_ = false;
  slow_.clear();
  Pass(kSecond);
  EXPECT_EQ(responses_[kStream].size(), 1u);
  has_room_ = true;
  EXPECT_TRUE(Resume().IsLast());
}

TEST_F(ScansTest, ASliceWithoutMatchesSendsNoPart) {
  for (int i = 0; i < 10; ++i)
    Do(etcd::Put{absl::StrCat(std::string(60'000, 'x'), i)});
  const auto last = static_cast<int64_t>(Do(etcd::Put{"y"}).revision);
  const Read read{{.keys = {"x", "z"}, .min_mod_revision = last}};
  EXPECT_EQ(responses_[Ask(read)].size(), 1u);
}

TEST_F(ScansTest, AHashCoversTheLastSlice) {
  const auto hash = [this] {
    return std::get<KvHash>(responses_[Ask(HashKv())].at(0).is).hash;
  };
  const uint32_t before = hash();
  Do(etcd::Put{"z"});
  EXPECT_NE(hash(), before);
}

TEST_F(ScansTest, AHashFailsIfTheStoreIsReplacedByOneWithoutItsRevision) {
  for (const bool has_history : {true, false}) {
    Do(etcd::Put{"z"});
    service_.Handle(++last_stream_, {}, HashKv());
    for (const auto& command : service_.TakeCommands()) Commit(command);
    store_ = Store();
    if (has_history) Do(etcd::BeginAtOne());
    Pass();
    EXPECT_TRUE(absl::IsUnavailable(errors_[last_stream_]));
  }
}

}  // namespace
}  // namespace distdb::service
