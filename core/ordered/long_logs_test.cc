// Liars make logs long that are not decided, or that one node alone knows to be. The next view has
// to begin all the same.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "core/consensus/messages.h"
#include "core/event.h"
#include "core/ordered/expected_contents.h"
#include "core/ordered/liar.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseOrdered;

// Writes of a liar, one behind the other.
struct LongLog {
  LongLog(Liar& liar, size_t size, const std::string& value = "v")
      : places({LastPlaceAt(liar.cluster, 0)}) {
    while (entries.size() < size) {
      auto [entry, next] =
          liar.Write(places.back(), 0, entries.size() + 1, "k", value);
      entries.push_back(std::move(entry));
      places.push_back(next);
    }
  }

  // Sends the next MiB of what a node has asked the liar for.
  void Answer(Liar& liar, const InFlight& sent) const {
    if (sent.to != liar.self || sent.message.kind != MessageKind::kAsk) return;
    const auto ask = ReadNumbers<Ask>(sent.message.digest);
    if (ask.digests != 0) return AnswerWithDigests(liar, sent.from, ask);
    size_t bytes = 0;
    for (Index index = ask.after + 1; index <= ask.index && bytes < 1 << 20;
         ++index) {
      const Entry& entry = entries[index - places[0].index - 1];
      bytes += entry.payload.size();
      liar.Order(sent.from, ask.view, entry, index, ask.number);
    }
  }
  void AnswerWithDigests(Liar& liar, int to, const Ask& ask) const {
    const Index last = std::min(ask.index, ask.after + kDigestsPerAnswer);
    std::string digests;
    for (Index index = ask.after; index < last; ++index) {
      const Entry& entry = entries[index - places[0].index];
      AppendDigest(digests, liar.cluster.DigestOf(entry.instance,
                                                  entry.payload.bytes()));
    }
    liar.cluster.Inject(
        liar.self, to,
        Tell(Digests{ask.number, ask.after},
             liar.cluster.Id(liar.self, ask.view), Payload(digests)));
  }
  // As a leader, sends and signs those from `begin` to before `end`.
  void Order(Liar& liar, int to, View view, size_t begin, size_t end) const {
    for (size_t i = begin; i < end; ++i) {
      liar.Order(to, view, entries[i], places[i + 1].index);
    }
    liar.Seal(to, view, places[end]);
  }

  std::vector<Entry> entries;
  std::vector<Place> places;  // After so many of them.
};

// The liar falls silent, once the other two have left its view. Only then is node 3 heard again.
void ExpectThatWritesGoOnWithout(Liar& liar, View view) {
  Cluster& cluster = liar.cluster;
  for (int node = 0; node < 3; ++node) {
    if (node == liar.self) continue;
    liar.GiveUp(node, view);
    cluster.Step(node, PeerDown{NodeId(liar.self)});
  }
  cluster.Run(10 * kMillisecond);
  ASSERT_GT(EngineAt(cluster, 0).view(), view);
  // Votes of the last view would make it accept there.
  cluster.DropWhere([&](const InFlight& sent) {
    const bool is_early = sent.to == 3 && EngineAt(cluster, 3).view() <= view &&
                          sent.message.kind != MessageKind::kLeft;
    return sent.from == liar.self || sent.to == liar.self || is_early;
  });
  cluster.Run(20 * kSecond);
  cluster.Put(3, "after", "v");
  cluster.Run(20 * kSecond);
  EXPECT_EQ(cluster.Get(3, "after"), "v");
  cluster.DropWhere(nullptr);
}

// How many entries a node accepts past its commit index.
Index Window() { return Protocol2Window(Config(), Quorums(4)); }

// Node 1 leads. It has each node accept a long log of its own, and falls silent.
TEST(LongLogsTest, NoStatementIsTooLongToBeRead) {
  for (const int entries : {100, 66'000}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar liar(cluster, 1);
    cluster.Silence(1);
    const Place base = LastPlaceAt(cluster, 0);
    for (const int node : {0, 2, 3}) {
      Place place = base;
      for (int i = 0; i < entries; ++i) {
        const auto [entry, next] = liar.Write(
            place, 0, static_cast<uint64_t>(i) + 1, "k", absl::StrCat(node));
        place = next;
        liar.Order(node, 1, entry, place.index);
      }
      liar.Seal(node, 1, place);
    }
    cluster.Run(100 * kMillisecond);
    cluster.Put(0, "after", "v");
    cluster.Run(20 * kSecond);
    EXPECT_EQ(cluster.Get(2, "after"), "v")
        << "after 20 seconds, " << entries << ", in view "
        << EngineAt(cluster, 0).view();
  }
}

// The same, where it has node 0 fetch that log.
TEST(LongLogsTest, NoFetchMakesAStatementTooLong) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const LongLog log(liar, 66'000);
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 0) log.Answer(liar, sent);
    return sent.from == 1 || sent.to == 1;
  });
  liar.Seal(0, 1, log.places.back());
  cluster.Run(kSecond);
  cluster.Put(2, "after", "v");
  cluster.Run(20 * kSecond);
  EXPECT_EQ(cluster.Get(2, "after"), "v");
}

// The same, where node 0 is far behind, and a view begins with all that it lacks. The test speaks
// for nodes 1 and 2.
void BeginAViewFarAhead(uint32_t format) {
  Cluster cluster(4, [format](Config& config) {
    UseOrdered(config);
    config.entry_format = format;
  });
  cluster.Run(kSecond);
  const Index committed = EngineAt(cluster, 0).decided();
  Liar one(cluster, 1);
  Liar two(cluster, 2);
  const LongLog log(one, ContentsMax(Quorums(4)) + 1);
  const Place place = log.places.back();
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 0) log.Answer(two, sent);
    return true;
  });
  Beginning begun{.view = 2, .place = place};
  for (const Liar* const each : {&one, &two}) {
    begun.safes.emplace_back(NodeId(each->self),
                             each->notary.Sign(Purpose::kSafe, 2, place));
  }
  std::string proof;
  AppendBeginning(proof, begun);
  cluster.Inject(1, 0,
                 Tell(Begun{2, place.index}, cluster.Id(1, 2), Payload(proof)));
  cluster.Run(100 * kMillisecond);
  ASSERT_EQ(EngineAt(cluster, 0).begun().place, place);
  if (format >= kEntryFormat3) {
    EXPECT_EQ(EngineAt(cluster, 0).decided(), place.index - Window())
        << "it infers that from the window";
  } else {
    EXPECT_EQ(EngineAt(cluster, 0).accepted().index, 0u);
    EXPECT_EQ(EngineAt(cluster, 0).decided(), committed);
  }
  for (Liar* const each : {&one, &two}) {
    each->Accept(0, 2, place, /*decided=*/place.index - 1, /*locked=*/0);
  }
  cluster.Run(100 * kMillisecond);
  EXPECT_EQ(EngineAt(cluster, 0).accepted(), place);
}

TEST(LongLogsTest, WhoIsFarBehindAcceptsOnceItKnowsWhatIsDecided) {
  BeginAViewFarAhead(kLatestEntryFormat);
}

// Its uncommitted tail may be longer than a window.
TEST(LongLogsTest, NoCommitIsInferredFromTheLengthOfAProtocol1Log) {
  BeginAViewFarAhead(kFirstEntryFormat);
}

// The same, where node 3 lies, and has a correct leader order its writes while nothing is decided.
TEST(LongLogsTest, NoLeaderOrdersMoreThanItsStatementHolds) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 3);
  cluster.Silence(3);
  cluster.Crash(2);
  const Place base = LastPlaceAt(cluster, 1);
  for (uint64_t ahead = 1; ahead <= Window() + 100; ++ahead) {
    const Entry entry = liar.Write(base, 1, ahead, "k", "v").first;
    cluster.Inject(
        3, 1,
        Tell(sequence::Propose{1, entry.life}, entry.instance, entry.payload));
  }
  cluster.Settle();
  // The four origins share half of the window.
  EXPECT_EQ(LastPlaceAt(cluster, 1).index - base.index, Window() / 8);
}

// Node 1 leads, and votes for node 0 alone. So that one takes twice as much as node 2.
TEST(LongLogsTest, AViewBeginsWithLargeWritesBehindWhatOneNodeHasDecided) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.window_bytes_max = 1;
  });
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const std::string value(500'000, 'v');
  const size_t most = UncommittedBytesMax(cluster.config(0), 4) / value.size();
  const LongLog log(liar, 2 * most, value);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from % 2 == 1 || sent.to % 2 == 1;
  });
  for (const int node : {0, 2}) log.Order(liar, node, 1, 0, most);
  liar.Accept(0, 1, log.places[most], 0, 0);
  cluster.Run(10 * kMillisecond);
  log.Order(liar, 0, 1, most, 2 * most);
  cluster.Run(10 * kMillisecond);
  ASSERT_EQ(EngineAt(cluster, 0).accepted(), log.places.back());
  ExpectThatWritesGoOnWithout(liar, 1);
}

// The same, again and again. Node 2 hears that much is decided, but not which log.
TEST(LongLogsTest, NobodyAcceptsFarAheadOfWhatItKnowsToBeDecided) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.raft.election_timeout = 3 * kSecond;
  });
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  // The window starts at a commit index that is durable, and so lags.
  const Index step = Window() / 2;
  const LongLog log(liar, 3 * Window());
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 2) log.Answer(liar, sent);
    return sent.from % 2 == 1 || sent.to % 2 == 1;
  });
  for (size_t end = step; end <= log.entries.size(); end += step) {
    log.Order(liar, 0, 1, end - step, end);
    liar.Accept(0, 1, log.places[end], 0, 0);
    liar.Accept(2, 1, Place(), /*decided=*/log.places.back().index, 0);
    liar.Seal(2, 1, log.places[end]);
    cluster.Run(400 * kMillisecond);
  }
  ASSERT_GE(EngineAt(cluster, 0).decided(), step);
  EXPECT_LE(EngineAt(cluster, 2).accepted().index,
            EngineAt(cluster, 2).decided() + Window());
  ExpectThatWritesGoOnWithout(liar, 1);
}

// Node 1 leads. Each answer begins behind the log of node 0, as if all before were decided.
TEST(LongLogsTest, AnAnswerThatLeavesOutItsBeginningBringsNoMore) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.raft.election_timeout = 10 * kSecond;
  });
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const LongLog log(liar, Window() + 10);
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 0 && sent.to == 1 &&
        sent.message.kind == MessageKind::kAsk) {
      const uint32_t number = ReadNumbers<Ask>(sent.message.digest).number;
      for (size_t i = Window(); i < log.entries.size(); ++i) {
        liar.Order(0, 1, log.entries[i], log.places[i + 1].index, number);
      }
    }
    return true;
  });
  log.Order(liar, 0, 1, 0, Window());
  liar.Seal(0, 1, log.places.back());
  cluster.Run(2 * kSecond);
  EXPECT_EQ(LastPlaceAt(cluster, 0), log.places[Window()]);
}

// Node 1 leads, and gives node 2 an entry that the others lack. As node 2 leads, node 1 shows it a
// log that goes on from there. The others would not fetch so much.
TEST(LongLogsTest, ALeaderChoosesNoLogThatIsTooLongForTheOthers) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const LongLog log(liar, Window() + 1);
  bool is_late = true;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 2) log.Answer(liar, sent);
    return sent.from == 1 || sent.to == 1 ||
           (is_late && sent.from == 3 && sent.to == 2);
  });
  liar.Order(2, 1, log.entries[0], log.places[1].index);
  Statement shown{.disk = 1, .begun = {}, .base = log.places.back()};
  cluster.Inject(1, 2,
                 Tell(Left{2}, cluster.Id(1, 2),
                      Payload(WriteStatement(liar.notary, 2, shown))));
  for (const int node : {0, 2, 3}) {
    liar.GiveUp(node, 1);
    cluster.Step(node, PeerDown{NodeId(1)});
  }
  cluster.Run(10 * kMillisecond);
  is_late = false;
  cluster.Run(kSecond);
  EXPECT_EQ(EngineAt(cluster, 0).begun().view, 2u);
}

// Node 2 leads view 2, and asks node 0 for the log that it shows. Node 0 sends its first entry
// again and again.
TEST(LongLogsTest, NoLiarKeepsALeaderWaitingForItsLog) {
  for (const bool is_new : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    Liar liar(cluster, 0);
    const LongLog log(liar, 20, std::string(kValueBytesMax, 'v'));
    bool is_late = true;
    std::optional<Ask> asked;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.to == 0 && sent.message.kind == MessageKind::kAsk) {
        asked = ReadNumbers<Ask>(sent.message.digest);
      }
      return sent.from == 0 || sent.to == 0 ||
             (is_late && sent.from == 1 && sent.to == 2);
    });
    const Statement shown{.disk = 1, .begun = {}, .base = log.places.back()};
    cluster.Inject(0, 2,
                   Tell(Left{2}, cluster.Id(0, 2),
                        Payload(WriteStatement(liar.notary, 2, shown))));
    for (const int node : {1, 2, 3}) liar.GiveUp(node, 1);
    for (const int node : {2, 3}) cluster.Step(node, PeerDown{NodeId(1)});
    cluster.Run(10 * kMillisecond);
    ASSERT_TRUE(asked.has_value());
    is_late = false;
    // Or it sends them all, but slowly.
    for (size_t i = 0; i < 10; ++i) {
      const size_t next = is_new ? i : 0;
      liar.Order(2, 2, log.entries[next], log.places[next + 1].index,
                 asked->number);
      cluster.Run(80 * kMillisecond);
    }
    EXPECT_EQ(EngineAt(cluster, 3).begun().view, 2u) << is_new;
  }
}

// Node 1 lies. It tells node 0 that view 2 has begun, and names itself as the first who vouches.
TEST(LongLogsTest, TheLeaderOfAViewIsAskedFirstForItsLog) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const Place place = LongLog(liar, 1).places.back();
  std::vector<int> asked;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.message.kind == MessageKind::kAsk) asked.push_back(sent.to);
    return true;
  });
  Beginning begun{.view = 2, .place = place};
  for (const int node : {1, 3}) {
    begun.safes.emplace_back(
        NodeId(node),
        Liar(cluster, node).notary.Sign(Purpose::kSafe, 2, place));
  }
  std::string proof;
  AppendBeginning(proof, begun);
  cluster.Inject(1, 0,
                 Tell(Begun{2, place.index}, cluster.Id(1, 2), Payload(proof)));
  cluster.Settle();
  EXPECT_EQ(asked, std::vector<int>{2});
}

// Node 2 begins view 2 with a long log. It votes for node 0 alone, and gives that one more.
TEST(LongLogsTest, AViewBeginsBehindALongFirstLogThatOneNodeHasDecided) {
  for (const size_t first : {Window(), 3 * Window()}) {
    SCOPED_TRACE(first);
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    Liar liar(cluster, 2);
    const LongLog log(liar, first + Window());
    std::map<int, Payload> statements;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.message.kind == MessageKind::kLeft) {
        statements.emplace(sent.from, sent.message.payload);
      }
      log.Answer(liar, sent);
      return sent.from >= 2 || sent.to >= 2;
    });
    for (const int node : {0, 1}) {
      liar.GiveUp(node, 1);
      cluster.Inject(3, node, Tell(GiveUp{1}, cluster.Id(3, 1)));
    }
    cluster.Run(10 * kMillisecond);
    statements[2] = Payload(WriteStatement(
        liar.notary, 2, {.disk = 1, .begun = {}, .base = log.places[0]}));
    for (const int node : {0, 1}) {
      liar.Begin(node, 2, log.places[first], statements);
    }
    cluster.Run(10 * kMillisecond);
    liar.Accept(0, 2, log.places[first], 0, 0);
    cluster.Run(10 * kMillisecond);
    log.Order(liar, 0, 2, first, first + Window());
    cluster.Run(10 * kMillisecond);
    if (first == Window()) {
      // The window moves only once 2f + 1 voters report the commit.
      ASSERT_EQ(EngineAt(cluster, 0).accepted(), log.places[first]);
    }
    ExpectThatWritesGoOnWithout(liar, 2);
  }
}

}  // namespace
}  // namespace distdb::ordered
