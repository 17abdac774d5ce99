#include "sim/narration/reported_state.h"

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

std::string ChangeOf(absl::string_view before, absl::string_view after) {
  ReportedState state;
  state.Update(absl::StrCat(R"({"v":)", before, "}"));
  return state.Update(absl::StrCat(R"({"v":)", after, "}"));
}

TEST(ReportedStateTest, AReportReplacesOnlyItsKeys) {
  ReportedState state;
  EXPECT_EQ(state.Update(R"({"a":1,"type":null})"), "a=1, type=null");
  EXPECT_EQ(state.Update(R"({"a":2})"), "a=2");
  EXPECT_EQ(state.Update(R"({"a":2,"type":null})"), "");
}

TEST(ReportedStateTest, NamesOnlyTheChangedPartOfAnObjectOrAMap) {
  EXPECT_EQ(
      ChangeOf(R"({"a":{"x":1,"y":2},"b":3})", R"({"a":{"x":1,"y":5},"b":3})"),
      "v.a.y=5");
  EXPECT_EQ(ChangeOf(R"({"a":1,"long_name":2})", R"({"long_name":2})"),
            "v.a removed");
  EXPECT_EQ(ChangeOf(R"({"#map":[[{"#tup":[0,1]},5]]})",
                     R"({"#map":[[{"#tup":[2,1]},6],[{"#tup":[0,1]},5]]})"),
            "v[(2 1)]=6");
}

TEST(ReportedStateTest, NamesWhatASetGainsAndLosesWhateverItsOrder) {
  EXPECT_EQ(ChangeOf(R"({"#set":[10,9]})", R"({"#set":[9,10]})"), "");
  EXPECT_EQ(ChangeOf(R"({"#set":[100,200,300,400]})",
                     R"({"#set":[400,10,200,300,9]})"),
            "v-={100}, v+={9 10}");
}

TEST(ReportedStateTest, NamesTheChangedElementsOfAList) {
  EXPECT_EQ(ChangeOf("[10,20,30]", "[10,20,30,40]"), "v+=[40]");
  EXPECT_EQ(ChangeOf("[10,20,30]", "[10,21,30]"), "v[1]=21");
  EXPECT_EQ(ChangeOf("[10,20,30,40,50]", "[10,20,30,7]"), "v[3:5]=[7]");
  EXPECT_EQ(ChangeOf("[10,20,30,40]", "[20,30,40]"), "v[0:1]=[]");
}

TEST(ReportedStateTest, ShowsAWholeValueIfThatIsShorterOrOfAnotherType) {
  EXPECT_EQ(ChangeOf("[1,2]", "[3,4]"), "v=[3 4]");
  EXPECT_EQ(ChangeOf("{}", R"({"#map":[]})"), "v={}");
  EXPECT_EQ(ChangeOf("null", R"({"#set":["a"]})"), "v={a}");
}

TEST(ReportedStateTest, ListsANestedValueInParts) {
  ReportedState state;
  state.Update(R"({"a":{"b":[1,2]},"s":{"#set":[{"x":1}]},"log":[[1]]})");
  const std::map<std::string, std::string> lines = {{"state|a.b", "[1 2]"},
                                                    {"state|s ∋ {x=1}", "true"},
                                                    {"state|log[0]", "[1]"}};
  EXPECT_EQ(state.Lines(), lines);
}

}  // namespace
}  // namespace distdb::sim
