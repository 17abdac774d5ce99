#include "core/ordered/log_selector.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "core/base/types.h"
#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using LogSelectorTest = ComponentTest;

TEST_F(LogSelectorTest, KeepsAnEntryThatMayBeCommitted) {
  AcceptEntries(1);
  // The leader is silent, and node 3 may be denying its vote.
  const std::vector<Witness> witnesses = {{.node = NodeId(0),
                                           .view = 1,
                                           .accepted = {Head().digest},
                                           .ordered = Head()},
                                          {.node = NodeId(2), .view = 1},
                                          {.node = NodeId(3), .view = 1}};
  LogSelector selector(node_, &log_, &fetcher_);
  EXPECT_FALSE(selector.IsValid(Place(), witnesses));
  EXPECT_EQ(selector.Select(witnesses, true, effects_)
                .value_or(LogSelector::Selection())
                .head,
            Head());
  EXPECT_FALSE(selector.Select({witnesses[0]}, true, effects_).has_value());
}

TEST_F(LogSelectorTest, RefusesALogWithAForgedEntry) {
  const std::vector<Witness> witnesses = {
      {NodeId(0), 1, 1}, {NodeId(2), 1, 1}, {NodeId(3), 1, 1}};
  LogSelector selector(node_, &log_, &fetcher_);
  const auto may_follow = [&](const Entry& entry) {
    const Place head = After(Head(), entry);
    fetcher_.Fetch({2, head}, NodeId(2), effects_);
    fetcher_.HandleEntry(
        NodeId(2), OrderOf(entry, head.index, TakeSent<Ask>().back().number),
        effects_);
    return selector.IsValid(head, witnesses);
  };
  EXPECT_TRUE(may_follow(Opening(1)));
  EXPECT_FALSE(may_follow(Opening(1, /*signer=*/1)));
  log_.Append(Opening(1, /*signer=*/1), /*record=*/0);
  log_.Commit(1, CommitReason::kFetchedLog);
  EXPECT_FALSE(may_follow(Opening(2)));
}

using LongSelectionTest = SmallWindowTest;

TEST_F(LongSelectionTest, ALogBeyondTheWindowIsSelectedIfItIsHeld) {
  for (uint32_t i = 1; i <= node_.Window() + 1; ++i)
    log_.Append(Opening(i), /*record=*/0);
  log_.MarkAllVerified();
  node_.views.Install({2, Head()});
  std::vector<Witness> witnesses;
  for (const int node : {0, 2, 3})
    witnesses.push_back({.node = NodeId(node), .view = 2, .begun = Head()});
  const auto selection =
      LogSelector(node_, &log_, &fetcher_).Select(witnesses, true, effects_);
  ASSERT_TRUE(selection.has_value());
  EXPECT_EQ(selection->head, Head());
}

}  // namespace
}  // namespace distdb::ordered
