#include "core/ordered/log_selector.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/ordered/component_test_util.h"
#include "core/types.h"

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

}  // namespace
}  // namespace distdb::ordered
