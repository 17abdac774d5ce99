// A leader that lies gives a node a log that is not the decided one. Nothing of it may take the
// place of what is decided, or come to stand behind that.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/config.h"
#include "core/event.h"
#include "core/ordered/liar.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/recovery.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseOrdered;

// Node 0 has answered a write, and nobody else knows that it is decided. Node 2 begins view 2 with
// it, as it has to. Then it signs a log without that write, while the disks of the others are busy.
TEST(VoidLogsTest, ALeaderCannotTakeBackTheLogWithWhichItBegan) {
  for (const bool restarts : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar liar(cluster, 2);
    const Place base = LastPlaceAt(cluster, 0);
    const auto first = liar.Write(base, 0, 1, "name", "false");
    const auto second = liar.Write(first.second, 0, 2, "other", "false");
    cluster.DropWhere([](const InFlight& sent) {
      return sent.message.kind == MessageKind::kAccept && sent.to != 0;
    });
    cluster.Put(0, "name", "answered");
    cluster.Run(10 * kMillisecond);
    ASSERT_EQ(cluster.Get(0, "name"), "answered");
    const Place answered = LastPlaceAt(cluster, 0);

    std::map<int, Payload> statements;
    std::set<int> have_asked;
    cluster.DropWhere([&](const InFlight& sent) {
      const Message& message = sent.message;
      if (message.kind == MessageKind::kLeft) {
        statements.emplace(sent.from, message.payload);
      }
      if (sent.to == 2 && message.kind == MessageKind::kAsk) {
        const uint32_t number = ReadNumbers<Ask>(message.digest).number;
        have_asked.insert(sent.from);
        liar.Order(sent.from, 2, first.first, first.second.index, number);
        liar.Order(sent.from, 2, second.first, second.second.index, number);
      }
      return sent.from == 0 || sent.to == 0 || sent.from == 2 || sent.to == 2 ||
             message.kind == MessageKind::kSafe;
    });
    for (const int node : {1, 3}) liar.GiveUp(node, 1);
    cluster.Step(3, PeerDown{NodeId(1)});
    cluster.Run(10 * kMillisecond);
    statements[2] = Payload(
        WriteStatement(liar.notary, 2, {.disk = 1, .begun = {}, .base = base}));
    for (const int node : {1, 3}) liar.Begin(node, 2, answered, statements);
    cluster.Run(10 * kMillisecond);
    for (const int node : {1, 3}) {
      liar.Safe(node, 2, answered);
      liar.Seal(node, 2, second.second);
    }
    for (int i = 0; i < 100 && have_asked.size() < 2; ++i) {
      cluster.Pass(10 * kMillisecond);
      for (const int node : {1, 3}) cluster.Tick(node);
      while (cluster.DeliverOne()) continue;
    }
    ASSERT_EQ(have_asked, (std::set<int>{1, 3}));
    for (const int node : {1, 3}) {
      ASSERT_EQ(EngineAt(cluster, node).begun().view, 2u);
      ASSERT_FALSE(cluster.IsSynced(node));
      cluster.Sync(node);
      if (restarts) {
        cluster.Crash(node);
        cluster.Restart(node);
      }
      EXPECT_TRUE(EngineAt(cluster, node).chain().Has(answered));
      liar.Seal(node, 2, second.second);
      liar.Accept(node, 2, second.second, 0, 0);
    }
    cluster.Run(100 * kMillisecond);
    cluster.Silence(2);
    cluster.Step(3, PeerUp{NodeId(1)});
    cluster.Run(30 * kSecond);
    for (const int node : {0, 1, 3}) {
      EXPECT_EQ(cluster.Get(node, "name"), "answered")
          << node << ", " << restarts;
    }
  }
}

// Node 2 leads view 2, and shows node 3 another log than nodes 0 and 1. Node 3 vouches for its log,
// and takes over the state that the others have decided. Only then does its view begin.
TEST(VoidLogsTest, ALogThatHasLostIsNotPutBehindTheDecidedOne) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.snapshot_log_bytes = 20'000;
  });
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 2);
  const Place base = LastPlaceAt(cluster, 0);
  const std::string value(200'000, 'x');
  const auto decided = liar.Write(base, 0, 1, "name", value);
  const auto first = liar.Write(base, 0, 1, "name", "false");
  const auto second = liar.Write(first.second, 0, 2, "other", "false");
  std::map<int, Payload> statements;
  cluster.DropWhere([&](const InFlight& sent) {
    const Message& message = sent.message;
    if (message.kind == MessageKind::kLeft) {
      statements.emplace(sent.from, message.payload);
    }
    if (sent.to == 2 && message.kind == MessageKind::kAsk) {
      const uint32_t number = ReadNumbers<Ask>(message.digest).number;
      const auto& [entry, place] = sent.from == 3 ? first : decided;
      liar.Order(sent.from, 2, entry, place.index, number);
      if (sent.from == 3)
        liar.Order(3, 2, second.first, place.index + 1, number);
    }
    const bool is_of_beginning = message.kind == MessageKind::kSafe ||
                                 message.kind == MessageKind::kBegun;
    return sent.from == 2 || sent.to == 2 || (sent.to == 3 && is_of_beginning);
  });
  for (const int node : {0, 1, 3}) liar.GiveUp(node, 1);
  cluster.Step(3, PeerDown{NodeId(1)});
  cluster.Run(10 * kMillisecond);
  cluster.Step(3, PeerUp{NodeId(1)});
  statements[2] = Payload(
      WriteStatement(liar.notary, 2, {.disk = 1, .begun = {}, .base = base}));
  for (const int node : {0, 1, 3}) {
    liar.Begin(node, 2, node == 3 ? second.second : decided.second, statements);
  }
  cluster.Run(10 * kMillisecond);
  for (const int node : {0, 1}) liar.Accept(node, 2, decided.second, 0, 0);
  cluster.Run(400 * kMillisecond);
  ASSERT_TRUE(cluster.Get(3, "name") == value);
  ASSERT_EQ(EngineAt(cluster, 3).begun().view, 1u);
  ASSERT_EQ(EngineAt(cluster, 3).view(), 2u);

  liar.Safe(3, 2, second.second);
  cluster.Settle();
  EXPECT_EQ(LastPlaceAt(cluster, 3), decided.second);

  // Nor does it wait for that log. The next write needs its vote.
  cluster.DropWhere(
      [](const InFlight& sent) { return sent.from == 2 || sent.to == 2; });
  cluster.Run(20 * kSecond);
  ASSERT_EQ(EngineAt(cluster, 0).view(), 2u);
  ASSERT_EQ(EngineAt(cluster, 3).begun().view, 2u);
  const auto [entry, place] = liar.Write(decided.second, 0, 1, "later", "v");
  for (const int node : {0, 1, 3}) {
    liar.Order(node, 2, entry, place.index);
    liar.Seal(node, 2, place);
  }
  cluster.Run(100 * kMillisecond);
  EXPECT_EQ(cluster.Get(3, "later"), "v");
}

// Node 1 leads. It sends node 3 a write at a later place than the others. Node 3 takes over their
// state, which has that write, and starts again. The records of its own log are still there.
TEST(VoidLogsTest, AStartPutsNoVoidEntryBehindASnapshot) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.snapshot_log_bytes = 20'000;
  });
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const Place base = LastPlaceAt(cluster, 0);
  const std::string value(40'000, 'x');
  const auto [write, decided] = liar.Write(base, 0, 1, "name", value);
  const Entry other = Liar(cluster, 2).Write(base, 0, 1, "other", "v").first;
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from == 1 ||
           (sent.to == 3 && sent.message.kind == MessageKind::kAccept);
  });
  liar.Order(3, 1, other, base.index + 1);
  liar.Order(3, 1, write, base.index + 2);
  for (const int node : {0, 2}) {
    liar.Order(node, 1, write, decided.index);
    liar.Seal(node, 1, decided);
    liar.Accept(node, 1, decided, 0, 0);
  }
  cluster.Run(400 * kMillisecond);
  ASSERT_EQ(LastPlaceAt(cluster, 3), decided);
  cluster.Crash(3);
  cluster.Restart(3);
  EXPECT_EQ(LastPlaceAt(cluster, 3), decided) << "or the write comes twice";
}

// Node 1 leads and equivocates. Node 3 votes for x, k with one seal, which commits x. It replaces k
// by committed entries and restarts. It must not then vote for a log without x.
TEST(CommonPrefixTest, AVoteForTheCommonPrefixSurvivesTruncationAndRestart) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  using Log = std::vector<std::pair<Entry, Place>>;
  const auto log_of = [&](const std::string& keys) {
    Log log;
    for (const char key : keys) {
      log.push_back(
          liar.Write(log.empty() ? LastPlaceAt(cluster, 0) : log.back().second,
                     0, log.size() + 1, std::string(1, key), "v"));
    }
    return log;
  };
  const Log x = log_of("x"), xk = log_of("xk"), xzz = log_of("xzz"),
            y = log_of("yyyy");
  const auto order = [&](int to, const Log& log, Index after, uint32_t asked) {
    for (const auto& [entry, place] : log) {
      if (place.index > after) liar.Order(to, 1, entry, place.index, asked);
    }
  };
  std::optional<Message> delayed;  // Node 0's vote for y.
  bool is_deaf = true;             // Node 3.
  cluster.DropWhere([&](const InFlight& sent) {
    const Message& message = sent.message;
    const auto names = [&](const Log& log) {
      return message.payload.bytes() == WriteDigest(log.back().second.digest);
    };
    if (message.kind == MessageKind::kAccept && sent.from == 0 && names(y)) {
      delayed = message;
      return true;
    }
    for (const Log* log : {&x, &xzz, &y}) {
      if (message.kind == MessageKind::kAsk && sent.to == 1 && names(*log)) {
        const auto ask = ReadNumbers<Ask>(message.digest);
        order(sent.from, *log, ask.after, ask.number);
      }
    }
    return sent.from == 1 || sent.to == 1 || (sent.to == 3 && is_deaf) ||
           message.kind == MessageKind::kSeal ||
           message.kind == MessageKind::kGiveUp;
  });
  const auto sign = [&](int to, const Log& log, Index committed = 0) {
    liar.Seal(to, 1, log.back().second);
    liar.Accept(to, 1, log.back().second, committed, 0);
    cluster.Run(3 * kSecond);
  };
  // As a release that does not abstain, which a mixed cluster may have.
  const auto restart = [&](int node) {
    cluster.Crash(node);
    std::vector<Record> disk = cluster.disk(node);
    std::erase_if(disk, [](const Record& record) {
      return record.payload.bytes() == WriteSigned(AbstentionMark());
    });
    cluster.ReplaceDisk(node, std::move(disk));
    cluster.Restart(node);
  };
  sign(0, y);
  ASSERT_TRUE(delayed.has_value());
  for (const int node : {2, 3}) order(node, xk, 0, 0);
  liar.Seal(3, 1, xk.back().second);
  sign(2, x);
  ASSERT_EQ(cluster.Get(2, "x"), "v");
  restart(0);
  sign(0, x, x.back().second.index);
  ASSERT_EQ(cluster.Get(0, "x"), "v");
  restart(0);
  for (const int node : {0, 2}) sign(node, xzz);
  ASSERT_EQ(cluster.Get(2, "z"), "v");
  is_deaf = false;
  cluster.Run(5 * kSecond);
  ASSERT_EQ(cluster.Get(3, "z"), "v");
  is_deaf = true;
  restart(3);
  sign(3, y);
  cluster.Inject(0, 3, *delayed);
  cluster.Run(kSecond);
  EXPECT_NE(EngineAt(cluster, 3).accepted(), y.back().second);
  EXPECT_EQ(cluster.Get(3, "x"), "v");
  EXPECT_EQ(cluster.Get(3, "y"), "(nil)");
}

}  // namespace
}  // namespace distdb::ordered
