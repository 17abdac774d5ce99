#include "core/service/scans.h"

#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/service/pace.h"
#include "core/service/stall.h"
#include "core/service/test_util.h"
#include "core/service/validate.h"
#include "gtest/gtest.h"

namespace distdb::service {
namespace {

class ScansTest : public ::testing::Test, public TestNode {
 protected:
  static constexpr int kKeys = 300;
  static constexpr StreamId kStream = 1'000;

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
  etcd::RangeAnswer ReadAtOnce(const etcd::Range& range) const {
    ValueReader reader;
    return etcd::Copy(etcd::Read(range, store_, reader), range.keys_only,
                      reader);
  }
  // The whole response, encoded.
  std::string Join(StreamId stream) {
    const std::vector<Response>& parts = responses_[stream];
    etcd::Answer whole{parts[0].revision,
                       std::get<RangePart>(parts[0].is).outline->is};
    auto next = parts.begin();
    etcd::ForEachDeferred(whole.is, [&](auto& each) {
      each.is_deferred = false;
      for (bool is_last = false; !is_last;) {
        const auto& part = std::get<RangePart>((next++)->is);
        size_t bytes = 0;
        for (const etcd::KeyValue& kv : part.answer.kvs) {
          bytes += kv.value.size();
          AddKey(each, kv);
        }
        EXPECT_LT(bytes, size_t{512} * 1024);
        is_last = part.bytes_after == 0;
      }
    });
    EXPECT_TRUE(next == parts.end());
    return etcd::Encode(whole);
  }
  // The request is answered in parts, and as if it had been answered at once.
  void ExpectInParts(const etcd::Request& write, Request request) {
    Store copy = store_;
    copy.BeginWrite();
    const etcd::Answer at_once =
        etcd::Apply(write, {.timestamp = Timestamp(position_ + 1)}, copy);
    service_.Handle(++last_stream_, {}, std::move(request));
    for (const auto& command : service_.TakeCommands()) Commit(command);
    PutAll('x');
    CompactAll();
    Pass();
    ASSERT_GT(responses_[last_stream_].size(), 1u);
    EXPECT_TRUE(Join(last_stream_) == etcd::Encode(at_once));
  }
  // Starts sorted ranges on the streams from 1 on, whose clients stall after the first part, until
  // one has to queue. Returns that one.
  StreamId FillSortMemory() {
    for (StreamId stream = 1; stream < 40; ++stream) {
      service_.Handle(
          stream, {},
          Read{{.keys = {"k", "l"}, .target = etcd::SortTarget::kValue}});
      for (const auto& command : service_.TakeCommands()) Commit(command);
      while (responses_[stream].empty() && service_.NextDeadline() <= now_)
        service_.Tick();
      if (responses_[stream].empty()) return stream;
      slow_.insert(stream);
    }
    ADD_FAILURE() << "sorted ranges hold unbounded memory";
    return 0;
  }
  bool IsComplete(StreamId stream) {
    return !responses_[stream].empty() &&
           std::get<RangePart>(responses_[stream].back().is).IsLast();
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
        FieldWriter{&at_once}(ReadAtOnce(range));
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
  for (const etcd::Range& range : ranges) txn.failure.push_back({range});
  ExpectInParts(txn, Transact{txn});
}

TEST_F(ScansTest, ALargeRangeInAWritingTxnSeesTheWritesBeforeItAlone) {
  const etcd::Operation all{etcd::Range{.keys = {"k", "l"}}};
  const etcd::Operation put{etcd::Put{.key = "k5", .value = "new"}};
  const etcd::Operation other{etcd::Put{.key = "k6", .value = "new"}};
  const etcd::Operation drop{etcd::DeleteRange{{"k7", "k8"}, true}};
  const etcd::Operation drop_all{etcd::DeleteRange{{"k", "l"}, true}};
  const etcd::Operation nested{etcd::Txn{.success = {drop, all}}};
  for (const std::vector<etcd::Operation>& branch :
       std::vector<std::vector<etcd::Operation>>{{all, put},
                                                 {put, all},
                                                 {all, put, all, other, all},
                                                 {put, nested},
                                                 {drop_all, all},
                                                 {all, drop, drop_all}}) {
    SCOPED_TRACE(last_stream_);
    const etcd::Txn txn{.success = branch};
    ExpectInParts(txn, Transact{txn});
  }
  const auto& alone = std::get<etcd::DeleteRange>(drop_all.is);
  ExpectInParts(alone, alone);
}

TEST_F(ScansTest, EachOperationOfARandomTxnSeesTheWritesBeforeItAlone) {
  std::minstd_rand random;
  const auto key = [&] { return absl::StrCat("k", random() % (2 * kKeys)); };
  const std::string open(1, '\0');
  for (int round = 0; round < 40; ++round) {
    SCOPED_TRACE(round);
    // This range uses up the slice, so all later reads are deferred.
    etcd::Txn txn{.success = {{etcd::Range{.keys = {"k", "l"}}}}};
    while (txn.success.size() < 12) {
      const std::string first = key();
      const etcd::Operation choices[] = {
          {etcd::Put{.key = first, .value = key(), .prev_kv = true}},
          {etcd::DeleteRange{{first, random() % 4 == 0 ? open : first + "5"},
                             true}},
          {etcd::Range{.keys = {random() % 2 == 0 ? "k" : first, "l"},
                       .limit = static_cast<int64_t>(random() % 3 * 100),
                       .order = static_cast<etcd::SortOrder>(random() % 3),
                       .target = static_cast<etcd::SortTarget>(
                           random() % 2 == 0 ? 0 : random() % 5),
                       .keys_only = random() % 4 == 0}}};
      txn.success.push_back(choices[random() % 3]);
      if (!ValidateOperations(txn).ok()) txn.success.pop_back();
    }
    ExpectInParts(txn, Transact{txn});
    responses_.clear();
  }
}

TEST_F(ScansTest, AWriteWhoseResponseIsLostIsNotReportedAsRefused) {
  Do(etcd::Put{"other", "value"});
  service_.Handle(kStream, {}, etcd::DeleteRange{{"k", "l"}, true});
  for (const auto& command : service_.TakeCommands()) Commit(command);
  may_buffer_ = false;
  store_.TakeKeys();
  Pass();
  EXPECT_TRUE(absl::IsDeadlineExceeded(errors_[kStream]));
  EXPECT_EQ(errors_[kStream].message().find("retry"), std::string::npos);
}

TEST_F(ScansTest, ALargeCompareOfAReadOnlyTxnSeesOneRevision) {
  const etcd::Txn txn{.compares = {{.keys = {"k", "l"},
                                    .target = etcd::Compare::Target::kValue,
                                    .value = std::string(8'000, 'a')}}};
  service_.Handle(kStream, {}, Transact{txn});
  for (const auto& command : service_.TakeCommands()) Commit(command);
  service_.Tick();
  ASSERT_TRUE(responses_[kStream].empty());
  PutAll('b');
  Pass();
  EXPECT_TRUE(
      std::get<etcd::TxnAnswer>(responses_[kStream].at(0).is).succeeded);
  EXPECT_FALSE(
      std::get<etcd::TxnAnswer>(responses_[Ask(Transact{txn})].at(0).is)
          .succeeded);
}

TEST_F(ScansTest, ListsAndWatchesWaitWhileAWriteIsHalfApplied) {
  BeginList();
  slow_.clear();
  store_.set_mid_write(true);
  const StreamId watch = Ask(CreateWatch{.keys = {"k", "l"}, .id = 7});
  service_.Handle(watch, {}, CancelWatch{7});
  Pass(kSecond);
  EXPECT_EQ(responses_[kStream].size(), 1u);
  EXPECT_TRUE(responses_[watch].empty());
  store_.set_mid_write(false);
  EXPECT_TRUE(Resume().IsLast());
  ASSERT_EQ(responses_[watch].size(), 2u);
  EXPECT_TRUE(std::get<WatchUpdate>(responses_[watch][1].is).canceled);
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
  FillSortMemory();
  slow_.erase(kTxn);
  Pass();
  Pass(kStallTime);
  EXPECT_TRUE(IsComplete(kTxn)) << errors_[kTxn];
}

TEST_F(ScansTest, AStalledSortLosesItsMemoryOnlyToOneThatWaits) {
  const StreamId queued = FillSortMemory();
  EXPECT_GT(queued, 20u);
  service_.End(queued);
  Pass(10 * kStallTime);
  EXPECT_TRUE(errors_.empty());
  last_stream_ = queued;
  Read read{
      {.keys = {"k", "l"}, .limit = 1, .target = etcd::SortTarget::kValue}};
  EXPECT_TRUE(IsComplete(Ask(read)));
  read.range.limit = 0;
  const StreamId waiter = Ask(read);
  Pass(kSecond);
  EXPECT_TRUE(IsComplete(waiter));
  EXPECT_EQ(errors_.size(), 1u);
}

TEST_F(ScansTest, SortsThatExceedTheirMemoryTogetherAllEnd) {
  const etcd::Range range{.keys = {"k", "l"},
                          .target = etcd::SortTarget::kValue,
                          .keys_only = true};
  const Request requests[] = {
      Read{range}, Transact{{.success = {{range}, {range}}}},
      Transact{{.success = {{range}, {etcd::Put{"other"}}}}}};
  for (StreamId stream = 1; stream <= 60; ++stream)
    service_.Handle(stream, {}, requests[stream % 3]);
  Pass();
  for (StreamId stream = 1; stream <= 60; ++stream)
    EXPECT_TRUE(IsComplete(stream)) << errors_[stream];
}

TEST_F(ScansTest, AStalledClientLosesNothingThatNobodyNeeds) {
  BeginList();
  PutAll('b');
  CompactAll();
  for (int i = 0; i < 3; ++i) Pass(Pace::kPinTime);
  has_room_ = false;
  EXPECT_FALSE(service_.AwaitsRoom());
  has_room_ = true;
  EXPECT_TRUE(Resume().IsLast());
}

TEST_F(ScansTest, AClientHoldsScarceSpaceOnlyUntilItHasStalled) {
  is_short_of_space_ = true;
  BeginList();
  PutAll('b');
  CompactAll();
  Pass(kStallTime / 2);
  EXPECT_TRUE(errors_[kStream].ok());
  Pass(kStallTime / 2 + kSecond);
  EXPECT_TRUE(absl::IsUnavailable(errors_[kStream]));
  EXPECT_TRUE(store_.IsFreeing());
}

TEST_F(ScansTest, FlushAllFailsAListAndNeverShortensIt) {
  BeginList();
  store_.Clear(NextVersion());
  EXPECT_FALSE(Resume().IsLast());
  EXPECT_TRUE(absl::IsUnavailable(errors_[kStream]));
}

TEST_F(ScansTest, APausedTxnOrDeleteOutlivesItsRevisionIfItFitsInMemory) {
  const std::function<void()> losses[] = {
      [this] { store_.Clear(NextVersion()); }, [this] { store_.TakeKeys(); },
      [this] { store_.GoOnFrom(service_.revision() + 10); },
      [this] { CompactAll(); }};
  for (const auto& lose_revision : losses) {
    for (const bool fits : {true, false}) {
      has_room_ = true;
      PutAll('a');
      const std::set<StreamId> paused =
          slow_ = {last_stream_ + 1, last_stream_ + 2};
      Ask(Transact{{.success = {{etcd::Range{{"k", "l"}}}}}});
      Ask(etcd::DeleteRange{.keys = {"k", "l"}, .prev_kv = true});
      Do(etcd::Put{"other"});
      has_room_ = false;
      may_buffer_ = fits;
      is_short_of_space_ = true;
      lose_revision();
      for (int i = 0; i < 3; ++i) Pass(Pace::kPinTime);
      for (const StreamId stream : paused) {
        EXPECT_EQ(errors_[stream].ok(), fits);
        EXPECT_EQ(IsComplete(stream), fits);
      }
    }
  }
}

TEST_F(ScansTest, ResponsesThatDoNotFitInMemoryShareTheDiscardedStore) {
  const std::function<void()> losses[] = {
      [this] { store_.Clear(NextVersion()); }, [this] { store_.TakeKeys(); },
      [this] { store_.GoOnFrom(service_.revision() + 10); }};
  const etcd::Range sorted{.keys = {"k", "l"},
                           .target = etcd::SortTarget::kValue};
  const Transact txn{{.success = {{etcd::Range{{"k", "l"}}}, {sorted}}}};
  has_spare_memory_ = false;
  for (const auto& lose_revision : losses) {
    // In each phase of the scan.
    for (int ticks = 0; ticks < 60; ticks += 7) {
      PutAll('a');
      const std::string expected = Join(Ask(txn));
      const StreamId stream = ++last_stream_;
      service_.Handle(stream, {}, txn);
      for (const auto& command : service_.TakeCommands()) Commit(command);
      for (int i = 0; i < ticks; ++i) service_.Tick();
      slow_ = {stream};
      Do(etcd::DeleteRange{{"k1", "k2"}});
      Do(etcd::Put{"k5", "later"});
      const size_t sent = responses_[stream].size();
      lose_revision();
      PutAll('b');
      CompactAll();
      Pass(kSecond);
      EXPECT_EQ(responses_[stream].size(), sent);
      slow_.clear();
      Pass();
      ASSERT_TRUE(IsComplete(stream)) << errors_[stream];
      EXPECT_TRUE(Join(stream) == expected) << ticks;
      responses_.clear();
    }
  }
}

TEST_F(ScansTest, AFullNodeTakesADiscardedStoreBackFromAStalledClient) {
  slow_ = {last_stream_ + 1};
  const StreamId stalled =
      Ask(Transact{{.success = {{etcd::Range{{"k", "l"}}}}}});
  Pass(kStallTime);
  has_spare_memory_ = false;
  is_short_of_space_ = true;
  store_.Clear(NextVersion());
  Pass(kSecond);
  EXPECT_TRUE(absl::IsUnavailable(errors_[stalled]));
}

TEST_F(ScansTest, OnlyAClientThatReadsMayHaveItsResponseInScarceMemory) {
  const Transact txn{{.success = {{etcd::Range{{"k", "l"}}}}}};
  slow_ = {last_stream_ + 1, last_stream_ + 2};
  const StreamId stalled = Ask(txn);
  Pass(kStallTime);
  const StreamId reading = Ask(txn);
  has_spare_memory_ = false;
  store_.TakeKeys();
  slow_.clear();
  Pass(kSecond);
  EXPECT_TRUE(IsComplete(reading));
  EXPECT_TRUE(absl::IsUnavailable(errors_[stalled]));
}

TEST_F(ScansTest, ATxnThatQueuesToSortOutlivesFlushAll) {
  last_stream_ = FillSortMemory();
  const StreamId stream = Ask(Transact{
      {.success = {{etcd::Range{.keys = {"k", "l"},
                                .target = etcd::SortTarget::kValue}}}}});
  ASSERT_FALSE(IsComplete(stream));
  store_.Clear(NextVersion());
  Pass(kStallTime);
  Pass(kSecond);
  EXPECT_TRUE(IsComplete(stream));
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
  EXPECT_TRUE(service_.AwaitsRoom());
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
