#include "core/ordered/view_state.h"

#include <gtest/gtest.h>

namespace distdb::ordered {
namespace {

TEST(ViewStateTest, ANodeFollowsAnEarlierViewWithoutReturningToIt) {
  ViewState views;
  views.Enter(3);
  views.Install({.view = 2});
  EXPECT_EQ(views.current(), 3u);
  EXPECT_FALSE(views.IsNormal());
  EXPECT_DEATH(views.Enter(2), "never returns");
}

TEST(ViewStateTest, AFencedViewIsNotLedAgain) {
  ViewState views;
  views.Lead();
  views.Fence();
  EXPECT_FALSE(views.Leads());
  EXPECT_DEATH(views.Lead(), "two processes");
  views.Install({.view = 2});
  EXPECT_TRUE(views.MayLead());
}

}  // namespace
}  // namespace distdb::ordered
