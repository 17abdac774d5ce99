#include "node/etcd/history_watches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/store/entry_record.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class HistoryWatchesTest : public ::testing::Test,
                           public HistoryWatches::Listener {
 protected:
  HistoryWatchesTest()
      : loop_(EventLoop::Create().value()),
        watches_(
            [this] {
              pb::ResponseHeader header;
              header.set_revision(now());
              return header;
            },
            loop_.get(), this, /*progress_interval=*/100 * kMillisecond) {
    Do(etcd::Begin());
  }

  void Say(HistoryWatches::StreamId stream,
           const pb::WatchResponse& response) override {
    said_[stream].push_back(response);
  }
  bool IsSlow(HistoryWatches::StreamId stream) const override {
    return slow_.contains(stream);
  }

  int64_t now() const { return static_cast<int64_t>(store_.history()->now()); }
  void Do(const etcd::Request& request) {
    const Version version{Timestamp(++position_), NodeId(0), Seq(position_), 0};
    store_.BeginWrite();
    etcd::Apply(request, version, store_);
  }
  void Put(const std::string& key, const std::string& value) {
    Do(etcd::Put{.key = key, .value = value});
  }
  void Delete(const std::string& key) {
    Do(etcd::DeleteRange{.keys = {key, ""}});
  }

  void Watch(HistoryWatches::StreamId stream, const std::string& key,
             const std::string& end = "", int64_t start = 0) {
    pb::WatchCreateRequest request;
    request.set_key(key);
    request.set_range_end(end);
    request.set_start_revision(start);
    request.set_prev_kv(true);
    watches_.Create(stream, request, nullptr, store_);
  }
  // Until there is nothing more to tell.
  void Run() {
    watches_.OnNews();
    for (int i = 0; i < 20; ++i) loop_->RunOnce(0);
  }

  // "a=1@5", "-a@6", "created", "canceled@7"; "progress".
  static std::vector<std::string> Describe(
      const std::vector<pb::WatchResponse>& responses) {
    std::vector<std::string> all;
    for (const pb::WatchResponse& each : responses) {
      if (each.created()) all.emplace_back("created");
      if (each.canceled()) {
        all.push_back(absl::StrCat("canceled@", each.compact_revision()));
      }
      if (!each.created() && !each.canceled() && each.events().empty()) {
        all.emplace_back("progress");
      }
      for (const pb::Event& event : each.events()) {
        const pb::KeyValue& kv = event.kv();
        all.push_back(
            event.type() == pb::Event::PUT
                ? absl::StrCat(kv.key(), "=", kv.value(), "@",
                               kv.mod_revision())
                : absl::StrCat("-", kv.key(), "@", kv.mod_revision()));
      }
    }
    return all;
  }
  std::vector<std::string> Said(HistoryWatches::StreamId stream) {
    Run();
    return Describe(std::exchange(said_[stream], {}));
  }

  std::unique_ptr<EventLoop> loop_;
  Store store_;
  uint64_t position_ = 0;
  HistoryWatches watches_;
  std::map<HistoryWatches::StreamId, std::vector<pb::WatchResponse>> said_;
  std::set<HistoryWatches::StreamId> slow_;
};

TEST_F(HistoryWatchesTest, TellsWhatWasAndThenWhatComes) {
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
  ASSERT_EQ(said_[1].size(), 1u);
  EXPECT_EQ(said_[1][0].events(0).prev_kv().value(), "2");
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("b=3@", r + 4)));
}

using HistoryWatchesDeathTest = HistoryWatchesTest;

TEST_F(HistoryWatchesDeathTest, NobodyHearsOfAnOlderValueThatHasRotted) {
  Put("a", "1");
  Put("a", "2");
  const KeyHistory& history = *store_.history();
  const_cast<char&>(history.At(history.end() - 1).before->value[0]) ^= 1;
  // As the value before the second put.
  EXPECT_DEATH((Watch(1, "a", "", now()), Run()), kMemoryHolds);
  // As that of the first one.
  pb::WatchCreateRequest request;
  request.set_key("a");
  request.set_start_revision(now() - 1);
  EXPECT_DEATH((watches_.Create(1, request, nullptr, store_), Run()),
               kMemoryHolds);
}

TEST_F(HistoryWatchesTest, OneFromTheFutureWaits) {
  Watch(1, "a", "", now() + 2);
  Put("a", "early");
  EXPECT_THAT(Said(1), ElementsAre("created"));
  Put("a", "1");
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("a=1@", now())));
}

TEST_F(HistoryWatchesTest, CancelsWhatBeginsBeforeACompaction) {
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

TEST_F(HistoryWatchesTest, WhoReadsSlowlyMissesNothing) {
  Watch(1, "a");
  EXPECT_THAT(Said(1), ElementsAre("created"));
  slow_.insert(1);
  Put("a", "1");
  EXPECT_THAT(Said(1), IsEmpty());
  Put("a", "2");
  watches_.TellProgress(1);
  EXPECT_THAT(Said(1), IsEmpty());
  slow_.clear();
  Put("a", "3");
  const int64_t r = now();
  // The next try comes by the clock.
  while (said_[1].size() < 2) loop_->RunOnce(kSecond);
  EXPECT_THAT(Said(1), ElementsAre(absl::StrCat("a=1@", r - 2),
                                   absl::StrCat("a=2@", r - 1),
                                   absl::StrCat("a=3@", r), "progress"));
}

TEST_F(HistoryWatchesTest, HearsWhenAllKeysGoAtOnce) {
  Put("a", "1");
  Watch(1, "a");
  store_.BeginWrite();
  store_.Clear({Timestamp(++position_), NodeId(0), Seq(position_), 0});
  EXPECT_THAT(Said(1),
              ElementsAre("created", absl::StrCat("canceled@", now())));
}

TEST_F(HistoryWatchesTest, RefusesAnEmptyRangeAndOneThatIsForbidden) {
  Watch(1, "b", "a");
  pb::WatchCreateRequest request;
  request.set_key("a");
  request.set_range_end(std::string(1, '\0'));
  const User user{.name = "u", .keys = {"a*"}};
  watches_.Create(1, request, &user, store_);
  ASSERT_EQ(said_[1].size(), 2u);
  EXPECT_THAT(said_[1][0].cancel_reason(), HasSubstr("range is empty"));
  EXPECT_THAT(said_[1][1].cancel_reason(), HasSubstr("permission denied"));
  EXPECT_EQ(said_[1][1].watch_id(), -1);
}

// Many watches from drawn revisions, of clients that are slow at times.
TEST_F(HistoryWatchesTest, EachHearsOfEachChangeOnceAndInOrder) {
  std::minstd_rand random;
  const auto below = [&](int end) {
    return std::uniform_int_distribution<int>(0, end - 1)(random);
  };
  const auto key = [&] {
    return std::string(1, static_cast<char>('a' + below(4)));
  };
  std::vector<std::string> all;  // From this revision on:
  const int64_t first = now() + 1;
  std::map<HistoryWatches::StreamId, int64_t> starts;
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
    if (below(4) != 0) watches_.OnNews();
    if (below(4) == 0) loop_->RunOnce(0);
    if (i % 100 == 0) {
      const HistoryWatches::StreamId stream = i + 1;
      starts[stream] = first + below(static_cast<int>(all.size()) + 1);
      Watch(stream, "a", "z", starts[stream]);
    }
    const HistoryWatches::StreamId any = 100 * below(20) + 1;
    if (!slow_.insert(any).second) slow_.erase(any);
  }
  slow_.clear();
  for (const auto& [stream, start] : starts) {
    std::vector<std::string> expected = {"created"};
    expected.insert(expected.end(), all.begin() + (start - first), all.end());
    while (Describe(said_[stream]).size() < expected.size()) {
      loop_->RunOnce(kSecond);
    }
    ASSERT_EQ(Said(stream), expected) << start;
  }
}

TEST_F(HistoryWatchesTest, RequestedProgressNeverLiesBeforeTheStartOfAWatch) {
  Watch(1, "a");
  Watch(1, "a", "", now() + 2);
  watches_.TellProgress(1);
  EXPECT_THAT(Said(1), ElementsAre("created", "created"));
  Put("b", "1");
  watches_.TellProgress(1);
  EXPECT_THAT(Said(1), ElementsAre("progress"));
}

TEST_F(HistoryWatchesTest, PeriodicProgressNeverLiesBeforeTheStartOfAWatch) {
  pb::WatchCreateRequest request;
  request.set_key("a");
  request.set_progress_notify(true);
  for (const int ahead : {2, 1}) {
    request.set_start_revision(now() + ahead);
    watches_.Create(ahead, request, nullptr, store_);
  }
  while (said_[1].size() < 2) loop_->RunOnce(kSecond);
  EXPECT_EQ(Said(1)[1], "progress");
  EXPECT_THAT(Said(2), ElementsAre("created"));
}

TEST_F(HistoryWatchesTest, FragmentsFitEtcdsDefaultMessageSize) {
  pb::WatchCreateRequest request;
  request.set_key("a");
  request.set_fragment(true);
  watches_.Create(1, request, nullptr, store_);
  for (int i = 0; i < 10; ++i) Put("a", std::string(512 * 1024, 'x'));
  Run();
  int events = 0;
  for (const pb::WatchResponse& response : said_[1]) {
    EXPECT_LE(response.ByteSizeLong(), 1536u * 1024);
    events += response.events_size();
    EXPECT_EQ(response.fragment(), events > 0 && events < 10);
  }
  EXPECT_EQ(events, 10);
}

}  // namespace
}  // namespace distdb
