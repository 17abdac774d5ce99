#include "core/consensus/proposal_queue.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/string_view.h"

namespace distdb::sequence {
namespace {

using Change = ProposalQueue::SessionChange;

ProposalQueue OpenQueue() {
  ProposalQueue queue(/*signature_bytes=*/1);
  queue.Renew(2, Time());
  queue.Reconcile({.life = 2, .seq = Seq(10)}, [] { return true; });
  return queue;
}

TEST(ProposalQueueTest, OnlyTheOwnOpeningEntryOpensTheSession) {
  ProposalQueue queue(0);
  queue.Renew(2, Time());
  EXPECT_EQ(queue.Reconcile({.life = 1}, [] { return true; }), Change::kNone);
  EXPECT_EQ(queue.Reconcile({.life = 2}, [] { return false; }),
            Change::kSuperseded);
  EXPECT_FALSE(queue.HasRoom(1, 1));
  EXPECT_DEATH(queue.Renew(1, Time()), "never decreases");
  EXPECT_EQ(OpenQueue().next_seq(), Seq(11));
}

TEST(ProposalQueueTest, PendingProposalsMoveToANewSessionWithNewSignatures) {
  ProposalQueue queue = OpenQueue();
  for (const char* bytes : {"a2", "b2", "c2"}) {
    queue.Push(Payload(std::string(bytes)), Time(), kSecond);
  }
  EXPECT_TRUE(queue.Complete(Seq(11)));
  EXPECT_EQ(queue.bytes(), 4u);
  const auto sign = [](Seq, absl::string_view) { return std::string("4"); };
  queue.Renew(4, Time());
  queue.SignAgain(sign);
  EXPECT_EQ(queue.Reconcile({.life = 4, .seq = Seq(11)}, [] { return true; }),
            Change::kOpened);
  EXPECT_EQ(queue.next_seq(), Seq(14));
  std::string sent;
  queue.Retry(Seq(12), sign, [&](Seq, const Payload& payload) {
    sent += std::string(payload.bytes());
  });
  EXPECT_EQ(sent, "c4");
}

}  // namespace
}  // namespace distdb::sequence
