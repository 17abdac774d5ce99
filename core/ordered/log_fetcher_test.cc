#include "core/ordered/log_fetcher.h"

#include <gtest/gtest.h>

#include "core/digest.h"
#include "core/ordered/component_test_util.h"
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

TEST_F(LogFetcherTest, EndsWhenEveryNodeHasFailed) {
  fetcher_.Fetch({1, {5, Digest()}}, NodeId(1), effects_);
  for (int attempt = 1; attempt <= 4; ++attempt) {
    Pass(10 * kSecond);
    EXPECT_EQ(fetcher_.Retry(effects_) == LogFetcher::Failure::kUnavailable,
              attempt == 4);
  }
}

}  // namespace
}  // namespace distdb::ordered
