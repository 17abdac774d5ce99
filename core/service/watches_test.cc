#include "core/service/watches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/service/test_util.h"
#include "core/store/entry_record.h"

namespace distdb::service {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WatchesTest : public ::testing::Test, public TestNode {
 protected:
  WatchesTest() { Do(etcd::Begin()); }

  int64_t now() const { return static_cast<int64_t>(service_.revision()); }
  void Put(const std::string& key, const std::string& value) {
    Do(etcd::Put{.key = key, .value = value});
  }
  void Delete(const std::string& key) {
    Do(etcd::DeleteRange{.keys = {key, ""}});
  }

  void Create(StreamId stream, const CreateWatch& request) {
    service_.Handle(stream, {}, request);
  }
  void Watch(StreamId stream, const std::string& key,
             const std::string& end = "", int64_t start = 0) {
    Create(stream,
           {.keys = {key, end}, .start_revision = start, .prev_kv = true});
  }
  void Publish() { service_.OnDelivered({.position = position_}); }
  void Run() {
    Publish();
    Pass(10 * kMillisecond);
  }
  const WatchUpdate& At(StreamId stream, size_t number) {
    return std::get<WatchUpdate>(responses_[stream].at(number).is);
  }

  // "a=1@5", "-a@6", "created", "canceled@7", "progress".
  std::vector<std::string> Said(StreamId stream) {
    Run();
    std::vector<std::string> all;
    for (const Response& response : std::exchange(responses_[stream], {})) {
      const auto& each = std::get<WatchUpdate>(response.is);
      if (each.created) all.emplace_back("created");
      if (each.canceled)
        all.push_back(absl::StrCat("canceled@", each.compact_revision));
      if (!each.created && !each.canceled && each.events.empty())
        all.emplace_back("progress");
      for (const auto& [deletes, kv, previous] : each.events) {
        all.push_back(
            absl::StrCat(deletes ? "-" + kv.key : kv.key + "=" + kv.value, "@",
                         kv.lineage.mod_revision));
      }
    }
    return all;
  }
};

TEST_F(WatchesTest, TellsWhatWasAndThenWhatComes) {
  const int64_t r = now();
  Put("a", "1");
  Put("b", "2");
  Delete("a");
  Watch(1, "a", "c", r + 1);
  EXPECT_THAT(Said(1), ElementsAre("created", absl::StrCat("a=1@", r + 1),
                                   absl::StrCat("b=2@", r + 2),
                                   absl::StrCat("-a@", r + 3)));
  Put("b", "3");
  Put("c", "4");
  Run();
  ASSERT_EQ(responses_[1].size(), 1u);
  EXPECT_EQ(At(1, 0).events[0].previous->value, "2");
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("b=3@", r + 4)));
}

using WatchesDeathTest = WatchesTest;

TEST_F(WatchesDeathTest, NobodyHearsOfAnOlderValueThatHasRotted) {
  Put("a", "1");
  Put("a", "2");
  const KeyHistory& history = *store_.history();
  const_cast<char&>(
      history.ChangeAt(history.end() - 1).before->value.inline_bytes()[0]) ^= 1;
  // As the value before the second put.
  EXPECT_DEATH((Watch(1, "a", "", now()), Run()), kMemoryHolds);
  // As that of the first one.
  EXPECT_DEATH(
      (Create(1, {.keys = {"a", ""}, .start_revision = now() - 1}), Run()),
      kMemoryHolds);
}

TEST_F(WatchesTest, OneFromTheFutureWaits) {
  Watch(1, "a", "", now() + 2);
  Put("a", "early");
  EXPECT_THAT(Said(1), ElementsAre("created"));
  Put("a", "1");
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("a=1@", now())));
}

TEST_F(WatchesTest, CancelsWhatBeginsBeforeACompaction) {
  Put("a", "1");
  Put("a", "2");
  Delete("a");
  const int64_t r = now();
  Do(etcd::Compact{r});
  Watch(1, "a", "", r - 1);
  EXPECT_THAT(Said(1), ElementsAre("created", absl::StrCat("canceled@", r)));
  // What was done at the compacted revision itself is still told.
  Watch(2, "a", "", r);
  EXPECT_THAT(Said(2), ElementsAre("created", absl::StrCat("-a@", r)));
}

class CompactedWatchesTest : public WatchesTest {
 protected:
  CompactedWatchesTest() { Watch(1, "a"); }

  // One step of the replica, which frees all that it may.
  void WriteAndCompact(size_t writes, size_t bytes) {
    for (size_t i = 0; i < writes; ++i) Put("a", std::string(bytes, 'x'));
    Do(etcd::Compact{now()});
    for (size_t i = 0; i < writes; ++i) store_.BeginWrite();
    Free();
    Run();
  }
  void Free() {
    while (store_.IsFreeing()) store_.FreeCleared();
  }
  bool HasFreedAll() {
    Free();
    return store_.history()->intact() == store_.history()->compacted();
  }
  // Checks that all but the first have their previous value.
  size_t CountEvents() {
    size_t events = 0;
    for (size_t i = 0; i < responses_[1].size(); ++i) {
      for (const WatchEvent& event : At(1, i).events)
        EXPECT_EQ(event.previous.has_value(), events++ > 0);
    }
    return events;
  }
  bool IsCancelled() { return At(1, responses_[1].size() - 1).canceled; }
};

TEST_F(CompactedWatchesTest, ASyncedWatchGetsWhatOneStepWritesAndCompacts) {
  WriteAndCompact(3, KeyHistory::kLongBytes);
  WriteAndCompact(3, 1);
  WriteAndCompact(3 * Watches::kRevisionsMax, 1);
  EXPECT_EQ(CountEvents(), 6 + 3 * Watches::kRevisionsMax);
  EXPECT_FALSE(IsCancelled());
  EXPECT_TRUE(HasFreedAll());
}

TEST_F(CompactedWatchesTest, AClientMayTakeAMomentToReadABurst) {
  slow_.insert(1);
  WriteAndCompact(3, KeyHistory::kLongBytes);
  Pass(Watches::kGracePeriod / 2);
  WriteAndCompact(3, KeyHistory::kLongBytes);
  slow_.clear();
  Run();
  EXPECT_EQ(CountEvents(), 6u);
  EXPECT_FALSE(IsCancelled());
  EXPECT_TRUE(HasFreedAll());
}

TEST_F(CompactedWatchesTest, AClientThatStopsReadingHoldsNoHistory) {
  slow_.insert(1);
  WriteAndCompact(3, KeyHistory::kLongBytes);
  Pass(Watches::kGracePeriod);
  EXPECT_TRUE(HasFreedAll());
  slow_.clear();
  Run();
  EXPECT_EQ(CountEvents(), 0u);
  EXPECT_TRUE(IsCancelled());
}

TEST_F(WatchesTest, AStreamIsPermittedWhileItsUserMayReadAllItsOpenWatches) {
  const User user{.name = "u", .keys = {"a*"}};
  Watch(1, "a");
  Watch(1, "b");
  EXPECT_FALSE(service_.IsStillPermitted(1, user));
  service_.Handle(1, {}, CancelWatch{1});
  EXPECT_TRUE(service_.IsStillPermitted(1, user));
}

TEST_F(WatchesTest, WhoReadsSlowlyMissesNothing) {
  Watch(1, "a");
  EXPECT_THAT(Said(1), ElementsAre("created"));
  slow_.insert(1);
  Put("a", "1");
  EXPECT_THAT(Said(1), IsEmpty());
  Put("a", "2");
  service_.Handle(1, {}, RequestProgress());
  EXPECT_THAT(Said(1), IsEmpty());
  slow_.clear();
  Put("a", "3");
  const int64_t r = now();
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("a=1@", r - 2),
                                   absl::StrCat("a=2@", r - 1),
                                   absl::StrCat("a=3@", r), "progress"));
}

TEST_F(WatchesTest, HearsWhenAllKeysGoAtOnce) {
  Put("a", "1");
  Watch(1, "a");
  store_.Clear(NextVersion());
  EXPECT_THAT(Said(1),
              ElementsAre("created", absl::StrCat("canceled@", now())));
}

// Many watches from drawn revisions, of clients that are slow at times.
TEST_F(WatchesTest, EachHearsOfEachChangeOnceAndInOrder) {
  std::minstd_rand random;
  const auto below = [&](int end) {
    return std::uniform_int_distribution<int>(0, end - 1)(random);
  };
  const auto key = [&] {
    return std::string(1, static_cast<char>('a' + below(4)));
  };
  std::vector<std::string> all;  // From this revision on:
  const int64_t first = now() + 1;
  std::map<StreamId, int64_t> starts;
  for (int i = 0; i < 2'000; ++i) {
    if (below(3) == 0) {
      const std::string gone = key();
      if (store_.entries().Find(gone) != nullptr) {
        Delete(gone);
        all.push_back(absl::StrCat("-", gone, "@", now()));
      }
    } else {
      const std::string put = key();
      Put(put, absl::StrCat(i));
      all.push_back(absl::StrCat(put, "=", i, "@", now()));
    }
    if (below(4) != 0) Publish();
    if (below(4) == 0) Pass(kMillisecond);
    if (i % 100 == 0) {
      const StreamId stream = i + 1;
      starts[stream] = first + below(static_cast<int>(all.size()) + 1);
      Watch(stream, "a", "z", starts[stream]);
    }
    const StreamId any = 100 * below(20) + 1;
    if (!slow_.insert(any).second) slow_.erase(any);
  }
  slow_.clear();
  for (const auto& [stream, start] : starts) {
    std::vector<std::string> expected = {"created"};
    expected.insert(expected.end(), all.begin() + (start - first), all.end());
    ASSERT_EQ(Said(stream), expected) << start;
  }
}

TEST_F(WatchesTest, RequestedProgressNeverLiesBeforeTheStartOfAWatch) {
  Watch(1, "a");
  Watch(1, "a", "", now() + 2);
  service_.Handle(1, {}, RequestProgress());
  EXPECT_THAT(Said(1), ElementsAre("created", "created"));
  Put("b", "1");
  service_.Handle(1, {}, RequestProgress());
  EXPECT_THAT(Said(1), ElementsAre("progress"));
}

TEST_F(WatchesTest, RefusesAnEmptyRangeAndOneThatIsForbidden) {
  Watch(1, "b", "a");
  const User user{.name = "u", .keys = {"a*"}};
  service_.Handle(1, {&user}, CreateWatch{{"a", "c"}});
  EXPECT_THAT(At(1, 0).reason.message(), HasSubstr("range is empty"));
  EXPECT_EQ(At(1, 1).reason, PermissionDenied());
  EXPECT_EQ(At(1, 1).id, WatchUpdate::kNoId);
}

TEST_F(WatchesTest, PeriodicProgressNeverLiesBeforeTheStartOfAWatch) {
  for (const int ahead : {2, 1}) {
    Create(ahead, {.keys = {"a", ""},
                   .start_revision = now() + ahead,
                   .progress_notify = true});
  }
  Pass(kSecond);
  EXPECT_THAT(Said(1), ElementsAre("created", "progress"));
  EXPECT_THAT(Said(2), ElementsAre("created"));
}

TEST_F(WatchesTest, FragmentsFitEtcdsDefaultMessageSize) {
  Create(1, {.keys = {"a", ""}, .fragment = true});
  // Three of these would fill a fragment, and leave no room for the framing.
  for (int i = 0; i < 10; ++i)
    Put("a", std::string(Watches::kFragmentBytes / 3 - 1, 'x'));
  Run();
  ASSERT_EQ(responses_[1].size(), 6u);
  for (size_t i = 1; i <= 5; ++i) {
    EXPECT_EQ(At(1, i).events.size(), 2u);
    EXPECT_EQ(At(1, i).fragment, i < 5);
  }
}

class LargeRevisionTest : public WatchesTest {
 protected:
  static std::string KeyOf(int number) {
    return absl::StrCat("k", 100'000 + number);
  }
  void Fill(int keys, size_t value_bytes) {
    for (int i = 0; i < keys; ++i) Put(KeyOf(i), std::string(value_bytes, 'v'));
    Run();
  }
  void DeleteAll() {
    Do(etcd::Txn{.success = {{etcd::DeleteRange{.keys = {"k", "l"}}}}});
  }

  void Respond(StreamId stream, Response response) override {
    for (const WatchEvent& event : std::get<WatchUpdate>(response.is).events)
      step_bytes_ +=
          128 + event.kv.value.size() +
          (event.previous.has_value() ? event.previous->value.size() : 0);
    const auto& update = std::get<WatchUpdate>(response.is);
    size_t bytes = update.bytes_after;
    for (const auto& [deletes, kv, previous] : update.events) {
      bytes += WireBytes({kv.key, kv.value});
      if (previous.has_value())
        bytes += WireBytes({previous->key, previous->value});
    }
    EXPECT_EQ(std::exchange(announced_[stream], update.bytes_after),
              update.is_first ? 0 : bytes);
    TestNode::Respond(stream, std::move(response));
  }
  // Returns the most that one step has sent.
  size_t RunInSteps() {
    step_bytes_ = 0;
    Publish();
    size_t most = 0;
    while (true) {
      most = std::max(most, std::exchange(step_bytes_, 0));
      if (service_.NextDeadline() > now_) return most;
      service_.Tick();
    }
  }
  void PauseAfterFirstPart(StreamId stream) {
    Publish();
    while (At(stream, responses_[stream].size() - 1).events.empty())
      service_.Tick();
    slow_.insert(stream);
  }
  void CompactAll() {
    Put("other", "v");
    Do(etcd::Compact{.revision = now()});
    Run();
    while (store_.IsFreeing()) store_.FreeCleared();
  }
  // The deleted keys of each response, as the client would join them.
  std::vector<std::vector<std::string>> Joined(StreamId stream) {
    std::vector<std::vector<std::string>> joined(1);
    for (const Response& response : responses_[stream]) {
      const auto& update = std::get<WatchUpdate>(response.is);
      if (update.created) continue;
      EXPECT_FALSE(update.events.empty());
      for (const WatchEvent& event : update.events)
        joined.back().push_back(event.kv.key);
      if (update.bytes_after == 0 && !update.fragment) joined.emplace_back();
    }
    EXPECT_THAT(joined.back(), IsEmpty());
    joined.pop_back();
    return joined;
  }
  static std::vector<std::string> Keys(int begin, int end) {
    std::vector<std::string> keys;
    for (int i = begin; i < end; ++i) keys.push_back(KeyOf(i));
    return keys;
  }

  size_t step_bytes_ = 0;
  std::map<StreamId, size_t> announced_;  // The rest of an open response.
};

TEST_F(LargeRevisionTest, ItIsSentInSlicesAndStaysOneResponse) {
  constexpr int kKeys = 40'000;
  Fill(kKeys, 1);
  const std::pair<int, int> ranges[] = {
      {0, kKeys}, {0, 9'000}, {30'000, kKeys}, {7, 3'000}, {5, 6}};
  StreamId stream = 0;
  for (const auto& [begin, end] : ranges)
    Watch(++stream, KeyOf(begin), KeyOf(end));
  DeleteAll();
  EXPECT_LT(RunInSteps(), 3 * Watches::kSliceBytes);
  Put(KeyOf(5), "again");
  RunInSteps();
  stream = 0;
  for (const auto& [begin, end] : ranges) {
    std::vector<std::vector<std::string>> expected = {Keys(begin, end)};
    if (begin <= 5) expected.push_back(Keys(5, 6));
    EXPECT_TRUE(Joined(++stream) == expected) << begin << " to " << end;
  }
}

TEST_F(LargeRevisionTest, SoIsOneWithManyWatchersOrLargePreviousValues) {
  for (const auto& [keys, watchers, value_bytes] :
       {std::tuple(1'000, 100, 1), std::tuple(100, 1, 100'000)}) {
    Fill(keys, static_cast<size_t>(value_bytes));
    const auto last = static_cast<StreamId>(watchers);
    for (StreamId stream = 1; stream <= last; ++stream) Watch(stream, "k", "l");
    DeleteAll();
    EXPECT_LT(RunInSteps(), 3 * Watches::kSliceBytes);
    for (StreamId stream = 1; stream <= last; ++stream) {
      EXPECT_THAT(Joined(stream), ElementsAre(Keys(0, keys)));
      service_.End(stream);
    }
    responses_.clear();
  }
}

TEST_F(LargeRevisionTest, ALargeValueReachesManyWatchersInSeveralSteps) {
  for (StreamId stream = 1; stream <= 40; ++stream) Watch(stream, "k", "l");
  Put(KeyOf(0), std::string(1'000'000, 'v'));
  EXPECT_LT(RunInSteps(), 10'000'000u);
  for (StreamId stream = 1; stream <= 40; ++stream)
    EXPECT_THAT(Joined(stream), ElementsAre(Keys(0, 1)));
}

TEST_F(LargeRevisionTest, APausedClientGetsNoMoreAndHoldsUpNoOther) {
  Fill(100, 100'000);
  for (StreamId stream = 1; stream <= 2; ++stream) Watch(stream, "k", "l");
  DeleteAll();
  PauseAfterFirstPart(1);
  RunInSteps();
  EXPECT_EQ(responses_[1].size(), 2u);
  EXPECT_THAT(Joined(2), ElementsAre(Keys(0, 100)));
  has_room_ = false;
  EXPECT_FALSE(service_.AwaitsRoom());
}

TEST_F(LargeRevisionTest, OnlyALargeResponseWaitsForRoom) {
  Fill(100, 100'000);
  Watch(1, "k", "l");
  Watch(2, KeyOf(0), KeyOf(2));
  has_room_ = false;
  DeleteAll();
  RunInSteps();
  EXPECT_THAT(Joined(1), IsEmpty());
  EXPECT_THAT(Joined(2), ElementsAre(Keys(0, 2)));
  EXPECT_TRUE(service_.AwaitsRoom());
  has_room_ = true;
  Run();
  EXPECT_THAT(Joined(1), ElementsAre(Keys(0, 100)));
}

TEST_F(LargeRevisionTest,
       APausedClientKeepsCompactedHistoryUntilWritesNeedItsSpace) {
  Fill(100, 100'000);
  for (const StreamId stream : {1, 1, 2}) Watch(stream, "k", "l");
  DeleteAll();
  PauseAfterFirstPart(1);
  PauseAfterFirstPart(2);
  CompactAll();
  Pass(100 * Watches::kGracePeriod);
  slow_.erase(1);
  Run();
  EXPECT_THAT(Joined(1), ElementsAre(Keys(0, 100), Keys(0, 100)));
  EXPECT_TRUE(errors_[2].ok());
  is_short_of_space_ = true;
  may_buffer_ = false;
  Pass(Watches::kGracePeriod);
  EXPECT_TRUE(absl::IsUnavailable(errors_[2]));
  EXPECT_TRUE(store_.IsFreeing());
}

TEST_F(LargeRevisionTest, AllElseOnItsStreamFollowsItsLastPartOrFragment) {
  for (const StreamId stream : {1, 2}) {
    Fill(100, 100'000);
    Create(stream,
           {.keys = {"k", "l"}, .prev_kv = true, .fragment = stream == 2});
    DeleteAll();
    PauseAfterFirstPart(stream);
    slow_.clear();
    service_.Handle(stream, {}, CancelWatch{0});
    EXPECT_FALSE(service_.IsStillPermitted(stream, {.keys = {"a*"}}));
    service_.Handle(stream, {}, RequestProgress());
    Watch(stream, "a");
    Put("a", "1");
    const std::vector<std::string> said = Said(stream);
    ASSERT_EQ(said.size(), 105u);
    EXPECT_THAT(std::vector(said.begin() + 101, said.end()),
                ElementsAre("canceled@0", "created",
                            absl::StrCat("a=1@", now()), "progress"));
  }
}

TEST_F(LargeRevisionTest, ItSurvivesTheCompactionThatRelievesAFullNode) {
  is_short_of_space_ = true;
  for (const StreamId stream : {1, 2}) {
    Fill(100, 100'000);
    Watch(stream, "k", "l");
    DeleteAll();
    Publish();
    const Revision next = service_.revision() + 1;
    Do(stream == 1 ? etcd::Request(etcd::Trim{next})
                   : etcd::Restore{.revision = next});
    while (store_.IsFreeing()) store_.FreeCleared();
    RunInSteps();
    EXPECT_THAT(Joined(stream), ElementsAre(Keys(0, 100)));
    EXPECT_TRUE(store_.IsFreeing());
    service_.End(stream);
  }
}

TEST_F(LargeRevisionTest, AClientThatBarelyReadsHoldsScarceSpaceOnlyForAWhile) {
  is_short_of_space_ = true;
  for (const StreamId stream : {1, 2}) {
    may_buffer_ = stream == 1;
    Fill(100, 100'000);
    Watch(stream, "k", "l");
    DeleteAll();
    PauseAfterFirstPart(stream);
    CompactAll();
    for (int step = 0; step < 10; ++step) {
      slow_.clear();
      now_ = now_ + Watches::kGracePeriod;
      service_.Tick();
    }
    slow_.insert(stream);
    Pass(kSecond);
    EXPECT_TRUE(store_.IsFreeing());
    service_.End(stream);
  }
  EXPECT_THAT(Joined(1), ElementsAre(Keys(0, 100)));
  EXPECT_TRUE(absl::IsUnavailable(errors_[2]));
}

TEST_F(LargeRevisionTest, AnOpenResponseOutlivesItsRevisionIfItFitsInMemory) {
  const std::function<void()> losses[] = {
      [this] { store_.Clear(NextVersion()); }, [this] { store_.TakeKeys(); },
      [this] { store_.GoOnFrom(service_.revision() + 10); }};
  StreamId stream = 0;
  for (const auto& lose_revision : losses) {
    for (const bool fits : {true, false}) {
      Fill(100, 100'000);
      Watch(++stream, "k", "l");
      DeleteAll();
      PauseAfterFirstPart(stream);
      Put("other", "v");
      may_buffer_ = fits;
      lose_revision();
      for (int i = 0; i < 3; ++i) Pass(Pace::kPinTime);
      if (fits) {
        EXPECT_THAT(Joined(stream), ElementsAre(Keys(0, 100)));
      } else {
        slow_.clear();
        Run();
        EXPECT_EQ(responses_[stream].size(), 2u);
      }
      EXPECT_EQ(absl::IsUnavailable(errors_[stream]), !fits);
      service_.End(stream);
    }
  }
}

TEST_F(LargeRevisionTest, ACompactionCancelsNoWatchThatWaitsForItsSlices) {
  Fill(100, 100'000);
  for (StreamId stream = 1; stream <= 3; ++stream) Watch(stream, "k", "l");
  DeleteAll();
  Publish();
  Put("other", "v");
  Do(etcd::Compact{.revision = now()});
  slow_.insert(3);
  is_short_of_space_ = true;
  for (int step = 0; step < 5; ++step) {
    now_ = now_ + Watches::kGracePeriod;
    service_.Tick();
    store_.FreeCleared();
  }
  ASSERT_GT(announced_[1], 0u);
  slow_.clear();
  RunInSteps();
  for (StreamId stream = 1; stream <= 2; ++stream)
    EXPECT_THAT(Joined(stream), ElementsAre(Keys(0, 100)));
  EXPECT_TRUE(At(3, 1).canceled);
}

TEST_F(LargeRevisionTest, AStreamHasOnePartialResponseAtATime) {
  Fill(100, 100'000);
  for (int watches = 0; watches < 3; ++watches) Watch(1, "k", "l");
  DeleteAll();
  RunInSteps();
  EXPECT_THAT(Joined(1), ElementsAre(Keys(0, 100), Keys(0, 100), Keys(0, 100)));
}

TEST_F(LargeRevisionTest,
       AWatchThatKeptUpGetsPreviousValuesAtTheCompactedRevision) {
  Fill(100, 100'000);
  Watch(1, "k", "l");
  slow_.insert(1);
  DeleteAll();
  Publish();
  Do(etcd::Compact{.revision = now()});
  Pass(2 * Watches::kGracePeriod);
  slow_.clear();
  Pass(kSecond);
  EXPECT_TRUE(At(1, 1).events.front().previous.has_value());
}

TEST_F(LargeRevisionTest, AllItsEventsHavePreviousValuesIfTheFirstHasOne) {
  Fill(100, 100'000);
  DeleteAll();
  Watch(1, "k", "l", now());
  PauseAfterFirstPart(1);
  slow_.clear();
  Do(etcd::Compact{.revision = now()});
  RunInSteps();
  EXPECT_THAT(Joined(1), ElementsAre(Keys(0, 100)));
  EXPECT_TRUE(
      At(1, responses_[1].size() - 1).events.back().previous.has_value());
}

TEST_F(WatchesTest,
       ResumingTakesBoundedTicksThatDoNotGrowWithUnrelatedChanges) {
  constexpr size_t kWatches = 2'000;
  const int64_t start = now() + 1;
  for (int i = 0; i < 30'000; ++i) Put(absl::StrCat("k", i), "v");
  for (size_t i = 0; i < kWatches; ++i)
    Watch(1, absl::StrCat("k", i), "", start);
  service_.Tick();
  EXPECT_LT(responses_[1].size(), 2 * kWatches);
  for (int i = 0; i < 5; ++i) service_.Tick();
  EXPECT_EQ(responses_[1].size(), 2 * kWatches);
}

TEST_F(WatchesTest, ResumingAWideWatchDoesNotVisitItsUnchangedKeys) {
  for (int i = 0; i < 10'000; ++i) Put(absl::StrCat("k", i), "v");
  for (int i = 0; i < 10; ++i) Watch(1, "k", "l", now());
  service_.Tick();
  EXPECT_EQ(responses_[1].size(), 20u);
}

TEST_F(WatchesTest, ABacklogComesInBoundedResponses) {
  const int64_t start = now() + 1;
  for (Revision i = 0; i <= Watches::kRevisionsMax; ++i) Put("a", "");
  Watch(1, "a", "", start);
  Run();
  EXPECT_EQ(At(1, 1).events.size(), Watches::kRevisionsMax);
  EXPECT_EQ(At(1, 2).events.size(), 1u);
}

TEST_F(WatchesTest, ABacklogIsCancelledWhenTheNodeDropsItsState) {
  Put("a", "1");
  const int64_t start = now();
  Watch(1, "a", "", start);
  store_ = Store();
  service_.OnStateTransfer();
  Pass();
  EXPECT_TRUE(At(1, 1).canceled);
}

TEST_F(WatchesTest, PeriodicProgressGoesOnlyToIdleSyncedWatchesThatAsk) {
  // The backlog of stream 1 fills the first tick, so that of stream 2 waits.
  Put("b", std::string(Watches::kSliceBytes, 'x'));
  for (const StreamId stream : {1, 2})
    Create(stream,
           {.keys = {"b"}, .start_revision = now(), .progress_notify = true});
  for (const StreamId stream : {3, 4, 5})
    Create(stream, {.keys = {"a"}, .progress_notify = stream != 3});
  slow_.insert(4);
  Pass(kSecond);
  std::vector<StreamId> notified;
  for (StreamId stream = 1; stream <= 5; ++stream) {
    for (const std::string& said : Said(stream))
      if (said == "progress") notified.push_back(stream);
  }
  EXPECT_THAT(notified, ElementsAre(5));
}

TEST_F(WatchesTest, AnIdIsUniqueAndKnownOnlyWithinItsStream) {
  for (int i = 0; i < 2; ++i) Create(1, {.keys = {"a"}, .id = 7});
  EXPECT_THAT(At(1, 1).reason.message(), HasSubstr("duplicate watch ID"));
  service_.Handle(2, {}, CancelWatch{7});
  EXPECT_THAT(Said(2), IsEmpty());
  EXPECT_EQ(responses_[1].size(), 2u);
}

TEST_F(WatchesTest, TheirNumberIsBounded) {
  Watches watches(this, &service_.gate(), kSecond);
  for (size_t i = 0; i <= Watches::kWatchesMax; ++i) {
    responses_[1].clear();
    service_.gate().TryRead({}, [&](const StoreView& view) {
      watches.Create(view, 1, {.keys = {std::to_string(i)}});
    });
  }
  EXPECT_THAT(At(1, 0).reason.message(), HasSubstr("too many watches"));
}

}  // namespace
}  // namespace distdb::service
