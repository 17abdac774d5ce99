#include "core/ordered/log_fetcher.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/config.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/log_server.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {
namespace {

using LogFetcherTest = ComponentTest;

TEST_F(LogFetcherTest, AFalseAnswerChangesTheSourceAndNotTheLog) {
  const Place head = After(Head(), Opening(1));
  fetcher_.Fetch({1, head}, NodeId(1), effects_);
  fetcher_.HandleEntry(NodeId(1),
                       OrderOf(Opening(2), 1, TakeSent<Ask>().at(0).number),
                       effects_);
  EXPECT_EQ(log_.last_index(), 0u);
  Pass(kSecond);
  fetcher_.Retry(effects_);
  fetcher_.HandleEntry(NodeId(2),
                       OrderOf(Opening(1), 1, TakeSent<Ask>().at(0).number),
                       effects_);
  EXPECT_TRUE(log_.Has(head));
}

TEST_F(LogFetcherTest, KeepsATimeoutThatASlowLinkNeeds) {
  // Only node 1 has the entry, and it answers after the shortest timeout.
  const auto round_trips_to_fetch = [&](uint32_t index) {
    const Place head = After(Head(), Opening(index));
    TakeSent<Ask>();
    fetcher_.FetchCommitted(head, NodeId(1), effects_);
    const uint32_t request = TakeSent<Ask>().at(0).number;
    int round_trips = 0;
    for (; !log_.Has(head) && round_trips < 50; ++round_trips) {
      const bool was_asked = fetcher_.source() == NodeId(1);
      Pass(node_.CatchUpInterval() * 5 / 4);
      fetcher_.Retry(effects_);
      if (!was_asked) continue;
      fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(index), index, request),
                           effects_);
    }
    EXPECT_TRUE(log_.Has(head));
    return round_trips;
  };
  EXPECT_GT(round_trips_to_fetch(1), 1);
  for (uint32_t index = 2; index <= 8; ++index) {
    // A new view makes no link faster.
    if (index % 2 == 1) fetcher_.NoteViewEntered();
    EXPECT_EQ(round_trips_to_fetch(index), 1);
  }
}

TEST_F(LogFetcherTest, ASourceThatLacksTheFirstEntriesRaisesNoTimeout) {
  AcceptEntries(1);
  for (uint32_t index = 2; index <= 8; ++index) {
    const Place head = After(Head(), Opening(index));
    fetcher_.Fetch({1, head}, NodeId(1), effects_);
    fetcher_.HandleEntry(
        NodeId(1),
        OrderOf(Opening(index), index, TakeSent<Ask>().back().number),
        effects_);
    Pass(node_.CatchUpInterval());
    fetcher_.Retry(effects_);
    ASSERT_TRUE(log_.Has(head)) << index;
  }
}

TEST_F(LogFetcherTest, OnlyACommittedLogReplacesAnAcceptedOne) {
  const Place other = After(Head(), Opening(9));
  AcceptEntries(1);
  for (const Index committed : {0, 1}) {
    fetcher_.Fetch({1, other, committed}, NodeId(2), effects_);
    fetcher_.HandleEntry(NodeId(2),
                         OrderOf(Opening(9), 1, TakeSent<Ask>().at(0).number),
                         effects_);
    EXPECT_EQ(log_.Has(other), committed == 1);
  }
  EXPECT_TRUE(node_.views.is_abandoned());
}

TEST_F(LogFetcherTest,
       GoesOnWhereAViewChangeHasInterruptedItUnlessThatWasFalse) {
  const Place head = After(After(Head(), Opening(2)), Opening(3));
  for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 2);
  const auto answer = [&](int source, Index after, uint32_t session) {
    const Ask ask = TakeSent<Ask>().at(0);
    EXPECT_EQ(ask.after, after);
    fetcher_.HandleEntry(NodeId(source),
                         OrderOf(Opening(session), after + 1, ask.number),
                         effects_);
    return ask.number;
  };
  fetcher_.FetchCommitted(head, NodeId(1), effects_);
  answer(1, /*after=*/0, /*session=*/1);
  fetcher_.NoteViewEntered();
  fetcher_.FetchCommitted(head, NodeId(2), effects_);
  answer(2, /*after=*/1, /*session=*/3);
  EXPECT_EQ(log_.last_index(), 0u);
  const uint32_t request = answer(2, /*after=*/0, /*session=*/2);
  fetcher_.HandleEntry(NodeId(2), OrderOf(Opening(3), 2, request), effects_);
  EXPECT_TRUE(log_.Has(head));
}

// Node 1 has sent the first of two committed entries, and says that more is in transit.
class SlowAnswerTest : public ComponentTest {
 protected:
  SlowAnswerTest() {
    for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 2);
    node_.peers.NoteTransit({.peer = NodeId(1), .from_peer = true});
    fetcher_.FetchCommitted(head_, NodeId(1), effects_);
    request_ = TakeSent<Ask>().at(0).number;
    fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(1), 1, request_), effects_);
  }

  const Place head_ = After(After(Head(), Opening(1)), Opening(2));
  uint32_t request_ = 0;
};

TEST_F(SlowAnswerTest, IsNotRequestedAgainForEachNewView) {
  fetcher_.NoteViewEntered();
  fetcher_.Fetch({2, After(head_, Opening(3))}, NodeId(2), effects_);
  EXPECT_TRUE(TakeSent<Ask>().empty());
  fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(2), 2, request_), effects_);
  EXPECT_TRUE(log_.Has(head_));
}

TEST_F(SlowAnswerTest, IsContinuedByTheNextSource) {
  Pass(kSecond);
  fetcher_.Retry(effects_);
  EXPECT_EQ(fetcher_.source(), NodeId(2));
  EXPECT_EQ(TakeSent<Ask>().back().after, 1u);
}

// With one entry in each answer.
class LongFetchTest : public ComponentTest {
 protected:
  LongFetchTest() : ComponentTest(OneEntryEach()) {
    for (const Entry& entry : entries_) head_ = After(head_, entry);
    for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 3);
    fetcher_.FetchCommitted(head_, NodeId(1), effects_);
    AnswerWithEntry(NodeId(1));
  }
  static Config OneEntryEach() {
    Config config;
    config.ordered.fetch_bytes = 1;
    return config;
  }
  // Returns the index of the entry that was asked for.
  Index AnswerWithEntry(NodeId source) {
    const Ask ask = TakeSent<Ask>().back();
    fetcher_.HandleEntry(
        source, OrderOf(entries_.at(ask.after), ask.after + 1, ask.number),
        effects_);
    return ask.after + 1;
  }
  std::string DigestsOfTheRest() const {
    std::string digests;
    for (const Entry& entry : {entries_[1], entries_[2]})
      AppendDigest(digests,
                   digester_.Compute(entry.instance, entry.payload.bytes()));
    return digests;
  }
  void ChangeView() {
    fetcher_.NoteViewEntered();
    fetcher_.FetchCommitted(head_, NodeId(2), effects_);
  }

  const std::vector<Entry> entries_{Opening(1), Opening(2), Opening(3)};
  Place head_ = Head();
};

TEST_F(LongFetchTest, GoesOnAfterAViewChangeWithTheProvenEntries) {
  const Ask ask = TakeSent<Ask>().back();
  const std::string digests = DigestsOfTheRest();
  fetcher_.HandleDigests(
      NodeId(1), Tell(Digests{ask.number, ask.after}, {}, Payload(digests)),
      effects_);
  EXPECT_EQ(AnswerWithEntry(NodeId(1)), 2u);
  ChangeView();
  EXPECT_EQ(AnswerWithEntry(NodeId(2)), 3u);
  EXPECT_TRUE(log_.Has(head_));
}

TEST_F(LongFetchTest, KeepsNoUnprovenEntriesBeyondOneAnswer) {
  ChangeView();
  EXPECT_EQ(AnswerWithEntry(NodeId(2)), 1u);
}

// Nodes 1 and 2 name each log first, and node 1 is Byzantine.
class SourceChoiceTest : public ComponentTest {
 protected:
  // Returns the node that is asked for the next committed entry.
  NodeId FetchNext() {
    const Place head = After(Head(), Next());
    for (const int voter : {1, 2}) Vote(voter, head, head.index);
    fetcher_.FetchMissing(effects_);
    return fetcher_.source();
  }
  void Answer() {
    const Index index = log_.last_index() + 1;
    fetcher_.HandleEntry(fetcher_.source(),
                         OrderOf(Next(), index, TakeSent<Ask>().back().number),
                         effects_);
    ASSERT_EQ(log_.commit_index(), index);
  }
  // The source says that its answer is in transit, and so keeps its turn.
  void Stall() {
    const NodeId source = fetcher_.source();
    node_.peers.NoteTransit({.peer = source, .from_peer = true});
    Pass(2 * node_.RetryInterval());
    fetcher_.Retry(effects_);
    ASSERT_EQ(fetcher_.source(), source);
  }
  Entry Next() { return Opening(static_cast<uint32_t>(log_.last_index()) + 1); }
};

TEST_F(SourceChoiceTest, ASourceIsNotAskedUntilTheOthersHaveBeenAsLate) {
  ASSERT_EQ(FetchNext(), NodeId(1));
  Stall();
  Stall();
  Answer();
  for (const bool is_late : {false, false, true, false, true, true}) {
    EXPECT_EQ(FetchNext(), NodeId(2));
    if (is_late) Stall();
    Answer();
  }
  EXPECT_EQ(FetchNext(), NodeId(1));
}

TEST_F(SourceChoiceTest, ASourceThatTricklesGainsNoTime) {
  fetcher_.FetchCommitted({100, Digest{{1}}}, NodeId(1), effects_);
  const Time start = node_.now;
  uint32_t sent = 0;
  while (fetcher_.source() == NodeId(1)) {
    for (const Ask& ask : TakeSent<Ask>()) {
      ++sent;
      fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(sent), sent, ask.number),
                           effects_);
    }
    Pass(node_.RetryInterval());
    fetcher_.Retry(effects_);
  }
  EXPECT_GT(sent, 1u);
  EXPECT_LE(node_.now - start, 10 * node_.RetryInterval());
}

TEST_F(SourceChoiceTest, ALogThatNobodyHoldsDiscreditsNoSource) {
  ASSERT_EQ(FetchNext(), NodeId(1));
  Stall();
  Answer();
  fetcher_.Fetch({1, {5, Digest{{1}}}}, NodeId(2), effects_);
  Stall();
  fetcher_.Cancel();
  EXPECT_EQ(FetchNext(), NodeId(2));
}

TEST_F(SourceChoiceTest, ACommittedLogReplacesNoRequestBeforeItsTimeout) {
  const Place uncommitted{5, Digest{{1}}};
  fetcher_.Fetch({1, uncommitted}, NodeId(1), effects_);
  Pass(node_.CatchUpInterval());
  fetcher_.Retry(effects_);
  ASSERT_EQ(fetcher_.source(), NodeId(2));
  TakeSent<Ask>();
  const Place committed = After(Head(), Next());
  for (const int voter : {1, 2}) Vote(voter, committed, committed.index);
  fetcher_.Retry(effects_);
  EXPECT_TRUE(TakeSent<Ask>().empty());
  Pass(node_.CatchUpInterval());
  fetcher_.Retry(effects_);
  EXPECT_TRUE(fetcher_.IsFetching(committed));
}

TEST_F(SourceChoiceTest, ALeaderThatSeemsFarAwayGainsASourceNoTime) {
  const Duration interval = node_.RetryInterval();
  node_.peers.NoteRoundTrip(NodeId(1), 10 * interval);
  for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 1);
  ASSERT_EQ(FetchNext(), NodeId(1));
  Pass(interval);
  fetcher_.Retry(effects_);
  EXPECT_EQ(fetcher_.source(), NodeId(2));
}

TEST_F(LogFetcherTest, EndsWhenEveryNodeHasFailed) {
  fetcher_.Fetch({1, {5, Digest()}}, NodeId(1), effects_);
  for (int attempt = 1; attempt <= 4; ++attempt) {
    Pass(10 * kSecond);
    EXPECT_EQ(fetcher_.Retry(effects_) == LogFetcher::Failure::kUnavailable,
              attempt == 4);
  }
}

TEST_F(LongFetchTest, TakesOnlyTheRequestedDigestsAndTheEntriesThatTheyName) {
  const Ask ask = TakeSent<Ask>().back();
  const std::string digests = DigestsOfTheRest();
  const auto goes_on = [&](int from, const Digests& numbers) {
    fetcher_.HandleDigests(NodeId(from), Tell(numbers, {}, Payload(digests)),
                           effects_);
    return !TakeSent<Ask>().empty();
  };
  EXPECT_FALSE(goes_on(2, {ask.number, 1}));
  EXPECT_FALSE(goes_on(1, {ask.number + 1, 1}));
  EXPECT_FALSE(goes_on(1, {ask.number, 2}));
  EXPECT_TRUE(goes_on(1, {ask.number, 1}));
  EXPECT_FALSE(goes_on(1, {ask.number, 3}));
  fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(9), 2, ask.number), effects_);
  EXPECT_EQ(fetcher_.draft().last(), 1u);
}

TEST_F(LogFetcherTest, TakesABoundedAnswerAndOnlyFromItsSource) {
  const auto drafts_after = [&](int from, Index early, size_t bytes) {
    fetcher_.Fetch({1, {1 << 20, Digest()}}, NodeId(1), effects_);
    const uint32_t asked = TakeSent<Ask>().back().number;
    const Entry filler{.payload = Payload(std::string(bytes, 'x'))};
    for (Index i = 0; i < early; ++i)
      fetcher_.HandleEntry(NodeId(1), OrderOf(filler, 9 + i, asked), effects_);
    fetcher_.HandleEntry(NodeId(from), OrderOf(Opening(1), 1, asked), effects_);
    return fetcher_.draft().last() == 1;
  };
  EXPECT_TRUE(drafts_after(1, /*early=*/1, /*bytes=*/1));
  EXPECT_FALSE(drafts_after(2, /*early=*/0, /*bytes=*/0));
  EXPECT_FALSE(drafts_after(1, /*early=*/4, /*bytes=*/1 << 20));
  // A full buffer grows no more, but still takes the entry that comes next.
  std::string states[2];
  for (const int more : {0, 1}) {
    EXPECT_TRUE(drafts_after(1, (Index{1} << 16) + Index{100} * more, 0));
    FieldWriter{&states[more]}(fetcher_);
  }
  EXPECT_EQ(states[0].size(), states[1].size());
}

using FetchLimitsTest = SmallWindowTest;

TEST_F(FetchLimitsTest, AProposedLogEndsWithinTheWindow) {
  fetcher_.Fetch({2, {9, Digest()}}, NodeId(2), effects_);
  const uint32_t asked = TakeSent<Ask>().back().number;
  for (const uint32_t i : {1, 2, 3}) {
    const auto failure = fetcher_.HandleEntry(
        NodeId(2), OrderOf(Opening(i), i, asked), effects_);
    EXPECT_EQ(failure == LogFetcher::Failure::kTooLong, i == 3);
  }
}

TEST_F(LogFetcherTest, APeerAnswersOnlyWhatItKnowsAndMayVouchFor) {
  log_.Install(
      {.place = {5, Digest{{1}}}, .sessions = log_.applied_sessions()});
  const auto answer = [&](const Ask& ask, const Digest& digest) {
    AnswerFetch(node_, fetcher_, checkpoints_, NodeId(2),
                Tell(ask, {}, Payload(WriteDigest(digest))), effects_);
    return TakeSent<Accept>().size() + TakeSent<Digests>().size();
  };
  EXPECT_EQ(answer({.index = 5, .digests = 1}, Head().digest), 0u);
  EXPECT_EQ(answer({.index = 5}, {}), 0u);  // It may be of a later view.
  Apply(Opening(1));
  EXPECT_EQ(answer({.index = 6}, {}), 1u);
  node_.disk.Revoke();
  EXPECT_EQ(answer({.index = 6}, {}), 0u);
}

TEST_F(FetchLimitsTest,
       AnAnswerThatDoesNotFitEndsTheGuessAtOnceAndNotItsSourcesTurn) {
  for (uint32_t i = 1; i <= 40; ++i) log_.Append(Opening(i), /*record=*/0);
  fetcher_.FetchCommitted({50, Digest()}, NodeId(1), effects_);
  const Ask ask = TakeSent<Ask>().back();
  EXPECT_EQ(ask.after, 40u);
  fetcher_.Retry(effects_);  // It is too early.
  fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(1), 41, ask.number),
                       effects_);
  EXPECT_EQ(fetcher_.source(), NodeId(1));
  EXPECT_EQ(TakeSent<Ask>().at(0).after, 0u);
}

TEST_F(LogFetcherTest, VotesOfAnotherViewStartNoFetch) {
  for (const int voter : {1, 2})
    Vote(voter, After({}, Opening(1)), 1, /*view=*/2);
  fetcher_.FetchMissing(effects_);
  EXPECT_EQ(fetcher_.target(), nullptr);
}

TEST_F(LogFetcherTest, UncountedVotesForACommittedLogStartNoFetch) {
  AcceptEntries(1);
  log_.Commit(1, CommitReason::kQuorum);
  for (const int voter : {1, 2})
    node_.votes.Add(NodeId(voter), {1, 1, 1}, Head().digest);
  fetcher_.FetchMissing(effects_);
  EXPECT_EQ(fetcher_.target(), nullptr);
}

// A view change has interrupted a fetch after two entries.
class InterruptedFetchTest : public ComponentTest {
 protected:
  InterruptedFetchTest() {
    for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 9);
    const uint32_t asked = Fetch().number;
    for (const uint32_t i : {1, 2})
      fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(i + 1), i, asked),
                           effects_);
    fetcher_.NoteViewEntered();
  }
  Ask Fetch() {
    fetcher_.FetchCommitted({9, Digest()}, NodeId(1), effects_);
    return TakeSent<Ask>().back();
  }
};

TEST_F(InterruptedFetchTest, IsNotResumedOnAnotherCommittedLog) {
  Apply(Opening(1));
  EXPECT_EQ(Fetch().after, 1u);
}

TEST_F(LogFetcherTest, AFetchThatSkippedCompactedEntriesIsResumed) {
  for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 99);
  AcceptEntries(1);
  for (uint32_t last = 1; last <= 3; ++last) {
    fetcher_.FetchCommitted({99, Digest()}, NodeId(1), effects_);
    fetcher_.HandleEntry(
        NodeId(1),
        OrderOf(Opening(last + 1), last + 1, TakeSent<Ask>().back().number),
        effects_);
    if (last == 1) {
      Pass(node_.CatchUpInterval());
      fetcher_.Retry(effects_);
    }
    ASSERT_EQ(fetcher_.draft().last(), last + 1);
    fetcher_.NoteViewEntered();
    fetcher_.DropConflictingDrafts();
  }
}

TEST_F(InterruptedFetchTest, IsNotResumedOnceTheLocalLogIsAsLong) {
  for (const uint32_t i : {1, 2}) log_.Append(Opening(i), /*record=*/0);
  EXPECT_EQ(Fetch().after, 0u);
}

class Protocol1FetchTest : public Protocol1Test {
 protected:
  Protocol1FetchTest() : Protocol1Test({.ordered = {.fetch_bytes = 1}}) {}
};

TEST_F(Protocol1FetchTest, GuessesNoPrefix) {
  for (uint32_t i = 1; i <= 40; ++i) log_.Append(Opening(i), /*record=*/0);
  fetcher_.FetchCommitted({50, Digest()}, NodeId(1), effects_);
  EXPECT_EQ(TakeSent<Ask>().back().after, 0u);
}

TEST_F(FetchLimitsTest, AResumedFetchGuessesNoLocalEntriesOnTop) {
  Place head;
  std::string digests;  // Of all but the first entry.
  for (uint32_t i = 1; i <= 50; ++i) {
    const Entry entry = Opening(i);
    head = After(head, entry);
    if (i > 1)
      AppendDigest(digests,
                   digester_.Compute(entry.instance, entry.payload.bytes()));
  }
  for (const int peer : {1, 2}) node_.peers.NoteCommitIndex(NodeId(peer), 50);
  fetcher_.FetchCommitted(head, NodeId(1), effects_);
  const uint32_t asked = TakeSent<Ask>().back().number;
  fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(1), 1, asked), effects_);
  fetcher_.HandleDigests(
      NodeId(1), Tell(Digests{asked, 1}, {}, Payload(digests)), effects_);
  for (uint32_t i = 2; i <= 45; ++i)
    fetcher_.HandleEntry(NodeId(1), OrderOf(Opening(i), i, asked), effects_);
  fetcher_.NoteViewEntered();
  for (uint32_t i = 1; i <= 40; ++i)
    log_.Append(Opening(100 + i), /*record=*/0);
  fetcher_.FetchCommitted(head, NodeId(2), effects_);
  EXPECT_EQ(TakeSent<Ask>().back().after, 45u);
}

// The local log has more uncommitted bytes than a fetch may add.
class LargeGuessTest : public ComponentTest {
 protected:
  LargeGuessTest() : ComponentTest(FewBytes()) {
    for (uint32_t i = 1; i <= 40; ++i) log_.Append(Opening(i), /*record=*/0);
  }
  static Config FewBytes() {
    Config config;
    config.ordered.fetch_bytes = 1;
    config.window_bytes_max = config.payload_bytes_max = 200;
    return config;
  }
  bool GoesOnAfterOneEntry(View view) {
    fetcher_.Fetch({view, {50, Digest()}}, NodeId(2), effects_);
    const Ask ask = TakeSent<Ask>().back();
    EXPECT_EQ(ask.after, 40u);
    fetcher_.HandleEntry(NodeId(2), OrderOf(Opening(41), 41, ask.number),
                         effects_);
    return fetcher_.target() != nullptr;
  }
};

TEST_F(LargeGuessTest, CountsAgainstTheLimitOnlyInTheInstalledView) {
  EXPECT_TRUE(GoesOnAfterOneEntry(/*view=*/2));
  EXPECT_FALSE(GoesOnAfterOneEntry(/*view=*/1));
}

TEST_F(FetchLimitsTest, AFewLocalEntriesThatFillAnAnswerAreNotFetchedAgain) {
  for (uint32_t i = 1; i <= 10; ++i) log_.Append(Opening(i), /*record=*/0);
  fetcher_.FetchCommitted({12, Digest()}, NodeId(1), effects_);
  EXPECT_EQ(TakeSent<Ask>().back().after, 10u);
}

}  // namespace
}  // namespace distdb::ordered
