#include "net/codec/suggest.h"

#include <gtest/gtest.h>

namespace distdb {
namespace {

TEST(SuggestTest, TheNearestWordIsASlipOrAnAbbreviation) {
  EXPECT_EQ(Nearest("nodez", {"name", "nodes", "mode"}), "nodes");
  EXPECT_EQ(Nearest("TOTALITY", {"Agreement", "Totality"}), "Totality");
  EXPECT_EQ(Nearest("agree", {"Agreement", "Totality"}), "Agreement");
  EXPECT_EQ(Nearest("sned", {"step", "send"}), "send");
  EXPECT_EQ(Nearest("banana", {"name", "nodes", "mode"}), "");
  EXPECT_EQ(Nearest("", {"name", "nodes", "mode"}), "");
  EXPECT_EQ(Nearest("n\u00f6des", {"name", "nodes", "mode"}), "nodes");
}

}  // namespace
}  // namespace distdb
