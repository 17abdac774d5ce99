#include "core/ordered/view_change_messages.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using ViewChangeMessagesTest = ComponentTest;

TEST_F(ViewChangeMessagesTest, OnlyASendersFirstAndOwnStatementCounts) {
  EnterNextView();
  const auto by = [&](int signer) {
    return Payload(WriteStatement(NotaryOf(signer), node_.view(), {}));
  };
  view_changes_.Add(NodeId(2), node_.view(), by(2));
  view_changes_.Add(NodeId(3), node_.view(), by(2));
  view_changes_.Add(NodeId(3), node_.view(), by(3));
  EXPECT_NE(view_changes_.WitnessOf(NodeId(2)), nullptr);
  EXPECT_EQ(view_changes_.WitnessOf(NodeId(3)), nullptr);
}

}  // namespace
}  // namespace distdb::ordered
