// What clients get while a stored value is not cached, or is damaged.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/service/pace.h"
#include "core/service/test_util.h"

namespace distdb::service {
namespace {

class ColdValuesTest : public ::testing::Test, public TestNode {
 protected:
  struct Disk : Value::Source {
    bool Read(Value::Shared& value, std::string& to) override {
      ++reads;
      to.assign(value.size, 'v');
      return !is_damaged && !lacks_descriptor;
    }
    bool LacksDescriptor() const override { return lacks_descriptor; }
    void Release(Value::Shared&) override {}
    void Exit() override { ADD_FAILURE() << "a client has ended the node"; }
    virtual ~Disk() = default;

    int reads = 0;
    bool is_damaged = false;
    bool lacks_descriptor = false;
  };

  ColdValuesTest() {
    Do(etcd::Begin());
    first_ = static_cast<int64_t>(store_.history()->now()) + 1;
    for (const char* key : {"k/1", "k/2", "k/1"}) Put(key);
  }
  ~ColdValuesTest() override { store_ = Store(); }

  void Put(const std::string& key, size_t size = 200) {
    const Value value = Value::Unplaced({}, 0, size);
    value.shared()->source = &disk_;
    store_.Put(key, NextVersion(), value);
  }

  bool Prefetch(StreamId stream, absl::Span<const Value> values) override {
    if (is_cold_ && !values.empty()) prefetching_.insert(stream);
    return is_cold_ && !values.empty();
  }

  void FinishPrefetches() {
    for (int i = 0; i < 5; ++i) {
      for (const StreamId stream : std::exchange(prefetching_, {}))
        service_.gate().OnFetched(stream);
      Pass(10 * kMillisecond);
    }
  }

  std::vector<Request> Reads() const {
    const etcd::Range all{.keys = {"k", "l"}};
    return {Read{{.keys = {"k/1"}}},
            Read{all},
            Read{{.keys = all.keys, .target = etcd::SortTarget::kMod}},
            Transact{{.success = {{all}, {all}}}},
            Transact{{.compares = {{.keys = all.keys,
                                    .target = etcd::Compare::Target::kValue,
                                    .value = std::string(200, 'v')}}}},
            HashKv{},
            CreateWatch{
                .keys = all.keys, .start_revision = first_, .prev_kv = true}};
  }

  Disk disk_;
  int64_t first_ = 0;
  bool is_cold_ = false;
  std::multiset<StreamId> prefetching_;
};

TEST_F(ColdValuesTest, AReadWaitsForTheDiskAndEndsEvenIfNothingStaysCached) {
  is_cold_ = true;
  for (const Request& read : Reads()) {
    disk_.reads = 0;
    const StreamId stream = Ask(read);
    EXPECT_EQ(disk_.reads, 0) << stream;
    const size_t responses = responses_[stream].size();
    FinishPrefetches();
    EXPECT_GT(disk_.reads, 0) << stream;
    EXPECT_GT(responses_[stream].size(), responses) << stream;
    EXPECT_TRUE(errors_[stream].ok()) << errors_[stream];
  }
}

TEST_F(ColdValuesTest, AWriteWaitsOnlyForTheValuesThatItReads) {
  is_cold_ = true;
  const etcd::Compare is_new{.keys = {"k/1"},
                             .target = etcd::Compare::Target::kMod};
  const etcd::Compare has_value{.keys = {"k/1"},
                                .target = etcd::Compare::Target::kValue,
                                .value = std::string(200, 'v')};
  const etcd::Operation get{etcd::Range{.keys = {"k/1"}}};
  const etcd::Operation put{etcd::Put{.key = "k/1"}};
  for (const Request& write : std::vector<Request>{
           etcd::Put{.key = "k/1", .prev_kv = true},
           etcd::DeleteRange{.keys = {"k", "l"}, .prev_kv = true},
           Transact{{.compares = {is_new}, .success = {put}, .failure = {get}}},
           Transact{{.compares = {has_value}, .success = {put}}}}) {
    disk_.reads = 0;
    const StreamId stream = Ask(write);
    EXPECT_EQ(disk_.reads, 0) << stream;
    FinishPrefetches();
    EXPECT_GT(disk_.reads, 0) << stream;
    EXPECT_EQ(responses_[stream].size(), 1u) << stream;
    Put("k/1");
  }
  const Transact unread{
      {.compares = {is_new}, .success = {get}, .failure = {put}}};
  EXPECT_EQ(responses_[Ask(unread)].size(), 1u);
}

TEST_F(ColdValuesTest, TheWriteThatBeginsTheHistoryWaitsForItsValuesToo) {
  for (const uint32_t format : {kLatestEntryFormat, kFirstEntryFormat}) {
    first_format_ = format;
    store_ = Store();
    disk_.reads = 0;
    Put("k/1");
    is_cold_ = true;
    const StreamId stream = Ask(etcd::Put{.key = "k/1", .prev_kv = true});
    EXPECT_EQ(disk_.reads, 0) << format;
    FinishPrefetches();
    EXPECT_GT(disk_.reads, 0);
    EXPECT_EQ(responses_[stream].size(), 1u);
  }
}

TEST_F(ColdValuesTest, ACampaignThatEndsWhileItAwaitsTheDiskGivesUpItsKey) {
  for (const int64_t lease : {1, 2}) Ask(etcd::LeaseGrant{lease, 60});
  Ask(Acquire{"e", 1});
  const StreamId second = Ask(Acquire{"e", 2});
  Put("e/2");
  is_cold_ = true;
  Ask(etcd::LeaseRevoke{1});
  ASSERT_TRUE(prefetching_.contains(second));
  service_.End(second);
  EXPECT_EQ(service_.TakeCommands().size(), 1u);
}

TEST_F(ColdValuesTest, AWriteIsRefusedWhileTheDiskHangs) {
  is_cold_ = true;
  const Revision before = store_.history()->now();
  const StreamId stream = Ask(etcd::Put{.key = "k/1", .prev_kv = true});
  Pass(Context::kDefaultTimeout - kSecond);
  EXPECT_TRUE(errors_[stream].ok());
  Pass(kSecond);
  EXPECT_TRUE(absl::IsUnavailable(errors_[stream]));
  FinishPrefetches();
  EXPECT_EQ(store_.history()->now(), before);
}

TEST_F(ColdValuesTest, AWriteThatTimesOutBeforeItIsProposedMayBeRetried) {
  is_cold_ = true;
  const StreamId stream = Ask(etcd::Put{.key = "k/1", .prev_kv = true});
  store_.set_mid_write(true);
  FinishPrefetches();
  Pass(2 * Context::kDefaultTimeout);
  EXPECT_TRUE(absl::IsUnavailable(errors_[stream])) << errors_[stream];
  store_.set_mid_write(false);
}

TEST_F(ColdValuesTest, ASmallReadDoesNotWaitForMemory) {
  is_cold_ = true;
  has_room_ = false;
  for (const Request& read : Reads()) {
    disk_.reads = 0;
    const StreamId stream = Ask(read);
    FinishPrefetches();
    EXPECT_GT(disk_.reads, 0) << stream;
  }
}

TEST_F(ColdValuesTest, ADamagedValueFailsEachKindOfRead) {
  disk_.is_damaged = true;
  std::vector<Request> reads = Reads();
  reads.push_back(Read{{.keys = {"k", "l"},
                        .target = etcd::SortTarget::kValue,
                        .keys_only = true}});
  reads.push_back(
      Transact{{.compares = {{.keys = {"k/1"},
                              .target = etcd::Compare::Target::kValue,
                              .value = std::string(200, 'v')}}}});
  reads.push_back(FindOwner{.name = "k"});
  for (const Request& read : reads) {
    const StreamId stream = Ask(read);
    EXPECT_TRUE(absl::IsUnavailable(errors_[stream])) << stream;
  }
}

TEST_F(ColdValuesTest, AWriteIsAppliedThoughItsResponseCannotBeRead) {
  disk_.is_damaged = true;
  const etcd::Answer answer =
      Do(etcd::Put{.key = "k/1", .value = "new", .prev_kv = true});
  EXPECT_TRUE(
      absl::IsDeadlineExceeded(ToStatus(std::get<etcd::Refusal>(answer.is))));
  EXPECT_EQ(store_.Find("k/1")->value, "new");
}

TEST_F(ColdValuesTest, WritesAndKeysNeedNoValue) {
  Ask(Read{{.keys = {"k", "l"}, .keys_only = true}});
  Do(etcd::Put{.key = "k/1", .ignore_value = true});
  Do(etcd::Put{.key = "k/2", .value = "new"});
  Do(etcd::DeleteRange{.keys = {"k", "l"}});
  EXPECT_EQ(disk_.reads, 0);
}

// Its values exceed what one step may read, and what a pin holds.
class ManyColdValuesTest : public ColdValuesTest {
 protected:
  static constexpr size_t kKeys = 70;
  static constexpr size_t kValueBytes = 4 << 20;
  static_assert(kKeys * kValueBytes > ValueReader::kBytesMax);

  ManyColdValuesTest() {
    for (size_t i = 0; i < kKeys; ++i)
      Put(KeyOf(i), kValueBytes + i * 3 % kKeys);
  }
  static std::string KeyOf(size_t i) { return "m/" + std::to_string(i); }

  // Keeps only the sizes of the large values.
  void Respond(StreamId stream, Response response) override {
    std::vector<size_t>& sizes = sizes_[stream];
    const size_t before = sizes.size();
    if (const auto* const update = std::get_if<WatchUpdate>(&response.is)) {
      EXPECT_FALSE(update->canceled);
      for (const WatchEvent& event : update->events)
        sizes.push_back(event.previous->value.size());
    } else {
      for (const etcd::KeyValue& kv :
           std::get<RangePart>(response.is).answer.kvs) {
        if (!kv.value.empty()) sizes.push_back(kv.value.size());
      }
    }
    EXPECT_LE(sizes.size(), before + 1);
  }

  const etcd::KeyRange all_{"m", "n"};
  std::map<StreamId, std::vector<size_t>> sizes_;
};

TEST_F(ManyColdValuesTest,
       ADeleteAndItsWatchesGetAllPreviousValuesDespiteACompaction) {
  for (const bool fragment : {false, true})
    Ask(CreateWatch{.keys = all_, .prev_kv = true, .fragment = fragment});
  slow_ = {1, 2, 3};
  Ask(etcd::DeleteRange{.keys = all_, .prev_kv = true});
  Do(etcd::Compact{static_cast<int64_t>(Do(etcd::Put{"other"}).revision)});
  while (store_.IsFreeing()) store_.FreeCleared();
  slow_.clear();
  Pass();
  for (const StreamId stream : {1, 2, 3})
    EXPECT_EQ(sizes_[stream].size(), kKeys) << errors_[stream];
}

TEST_F(ManyColdValuesTest, ATxnReadsThemBetweenItsWrites) {
  const Transact call{
      {.success = {
           {etcd::Put{"m/a"}}, {etcd::Range{all_}}, {etcd::Put{"m/b"}}}}};
  EXPECT_EQ(sizes_[Ask(call)].size(), kKeys);
}

TEST_F(ManyColdValuesTest, ATxnRereadsThemAsItsOwnPuts) {
  Transact call;
  for (size_t i = 0; i < kKeys; ++i)
    call.txn.success.push_back(
        {etcd::Put{.key = KeyOf(i), .ignore_value = true}});
  call.txn.success.push_back({etcd::Range{all_}});
  call.txn.success.push_back({etcd::Put{"m/z"}});
  EXPECT_EQ(sizes_[Ask(call)].size(), kKeys);
}

TEST_F(ManyColdValuesTest,
       APausedTxnOrDeleteSurvivesTheirCompactionIfItFitsInMemory) {
  const etcd::KeyRange few{"x", "y"};
  for (const bool fits : {true, false}) {
    has_room_ = true;
    for (const char* key : {"x1", "x2", "x3"}) Put(key, 1 << 20);
    const std::set<StreamId> paused =
        slow_ = {last_stream_ + 1, last_stream_ + 2};
    Ask(Transact{{.success = {{etcd::Range{few}}}}});
    Ask(etcd::DeleteRange{.keys = few, .prev_kv = true});
    for (size_t i = 0; i < kKeys; ++i) Put(KeyOf(i), kValueBytes);
    Do(etcd::Compact{static_cast<int64_t>(Do(etcd::Put{"other"}).revision)});
    has_room_ = false;
    may_buffer_ = fits;
    for (int i = 0; i < 3; ++i) {
      while (store_.IsFreeing()) store_.FreeCleared();
      Pass(Pace::kPinTime);
    }
    EXPECT_EQ(store_.history()->intact(), store_.history()->compacted());
    for (const StreamId stream : paused) {
      EXPECT_EQ(errors_[stream].ok(), fits);
      EXPECT_EQ(sizes_[stream].size(), fits ? 3u : 0u);
    }
  }
}

TEST_F(ManyColdValuesTest, SoDoesAPausedWatchResponse) {
  const etcd::KeyRange few{"x", "y"};
  for (const bool fits : {true, false}) {
    for (const char* key : {"x1", "x2", "x3"}) Put(key, 1 << 20);
    const StreamId stream = Ask(CreateWatch{.keys = few, .prev_kv = true});
    // It waits for room before its first part.
    slow_ = {stream};
    has_room_ = false;
    Do(etcd::DeleteRange{.keys = few});
    service_.OnDelivered({.position = position_});
    slow_.clear();
    service_.Tick();
    slow_ = {stream};
    for (size_t i = 0; i < kKeys; ++i) Put(KeyOf(i), kValueBytes);
    Do(etcd::Compact{static_cast<int64_t>(Do(etcd::Put{"other"}).revision)});
    may_buffer_ = fits;
    for (int i = 0; i < 3; ++i) {
      while (store_.IsFreeing()) store_.FreeCleared();
      Pass(Pace::kPinTime);
    }
    EXPECT_EQ(store_.history()->intact(), store_.history()->compacted());
    EXPECT_EQ(errors_[stream].ok(), fits);
    EXPECT_EQ(sizes_[stream].size(), fits ? 3u : 0u);
    service_.End(stream);
  }
}

TEST_F(ManyColdValuesTest, ATxnOverwritesThemAndGetsTheirPreviousValues) {
  Transact call;
  for (size_t i = 0; i < kKeys; ++i)
    call.txn.success.push_back({etcd::Put{.key = KeyOf(i), .prev_kv = true}});
  EXPECT_EQ(sizes_[Ask(call)].size(), kKeys - 1) << "the outline has the first";
}

TEST_F(ManyColdValuesTest, ARangeSortsThemByValue) {
  const StreamId stream =
      Ask(Read{{.keys = all_, .target = etcd::SortTarget::kValue}});
  EXPECT_EQ(sizes_[stream].size(), kKeys);
  EXPECT_TRUE(std::ranges::is_sorted(sizes_[stream]));
}

TEST_F(ColdValuesTest, AFullSortHoldsOnlyTheHeadsOfValuesAndReportsDamage) {
  SortedKeys sorted({.target = etcd::SortTarget::kValue}, /*full_bytes=*/0);
  for (const char* key : {"a", "b", "c"}) {
    Put(key, 10'000);
    sorted.Add({key, store_.Find(key)->value}, 1);
  }
  EXPECT_LT(sorted.memory_bytes(), 2'000u);
  disk_.is_damaged = true;
  sorted.Add({"d", std::string(1'000, 'v')}, 1);
  EXPECT_TRUE(absl::IsUnavailable(sorted.status()));
}

TEST_F(ColdValuesTest, ARangeThatIsNotDeferredHasALimit) {
  Put("k/3", ValueReader::kBytesMax + 1);
  const etcd::Answer answer =
      Do(etcd::Txn{.success = {{etcd::Range{.keys = {"k", "l"}}},
                               {etcd::Put{.key = "new"}}}});
  EXPECT_TRUE(
      absl::IsDeadlineExceeded(ToStatus(std::get<etcd::Refusal>(answer.is))));
  EXPECT_NE(store_.Find("new"), nullptr);
  EXPECT_EQ(disk_.reads, 2);
}

TEST_F(ColdValuesTest, ComparedValuesAreKeptForPeersThatCannotReadTheirs) {
  const Value first = store_.Find("k/1")->value.stored();
  const Value second = store_.Find("k/2")->value.stored();
  const etcd::Request swap =
      etcd::Txn{.compares = {{.keys = {"k", "l"},
                              .target = etcd::Compare::Target::kValue,
                              .value = std::string(200, 'v')}},
                .success = {{etcd::DeleteRange{.keys = {"k", "l"}}}}};
  const Version version = NextVersion();
  const WriteRules rules;
  Slicer slicer;
  slicer.Finish(etcd::Apply(swap, version, store_, etcd::AnswerKeys::kNone,
                            rules, slicer));
  const std::vector<Value> read = slicer.TakeRead();
  ASSERT_EQ(read.size(), 2u);
  EXPECT_EQ(read[0].shared(), first.shared());
  EXPECT_EQ(read[1].shared(), second.shared());
}

TEST_F(ColdValuesTest, AWriteAwaitsADescriptorEvenWithoutPeers) {
  disk_.lacks_descriptor = true;
  Slicer slicer;
  slicer.BeginSlice(/*awaits_repairs=*/false);
  std::string bytes;
  Sliced<> work = slicer.Read(store_.Find("k/1")->value.stored(), bytes);
  EXPECT_TRUE(slicer.awaited().has_value());
  disk_.lacks_descriptor = false;
  work.Resume();
  EXPECT_TRUE(work.done());
}

TEST_F(ColdValuesTest, NoResponseHoldsMoreOfTheLogThanItsLimit) {
  Put("k/3", ValueReader::kBytesMax + 1);
  const etcd::Answer answer =
      Do(etcd::DeleteRange{.keys = {"k", "l"}, .prev_kv = true});
  EXPECT_TRUE(std::holds_alternative<etcd::Refusal>(answer.is));
  EXPECT_EQ(disk_.reads, 2);
  EXPECT_EQ(store_.live_keys(), 0u);
}

}  // namespace
}  // namespace distdb::service
