#include "net/codec/json.h"

#include <gtest/gtest.h>

#include <cmath>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {
namespace {

TEST(JsonTest, WritesEveryKindOfValue) {
  EXPECT_EQ(
      JsonArray(true, -1, UINT64_MAX, 2.0, 0.25, NAN, "a", std::optional<int>(),
                std::vector{1, 2}, JsonObject("k", RawJson{"{}"}))
          .Finish(),
      R"([true,-1,18446744073709551615,2,0.25,null,"a",null,[1,2],{"k":{}}])");
}

TEST(JsonTest, EscapesWhatAStringMayNotHold) {
  EXPECT_EQ(JsonArray(absl::string_view("\"\\\n\0", 4)).Finish(),
            R"(["\"\\\n\u0000"])");
}

TEST(JsonTest, BytesAreTextIfTheyCanBeAndElseBase64) {
  EXPECT_EQ(JsonArray(JsonBytes{"größer"}, JsonBytes{""}, JsonBytes{"a\xff"})
                .Finish(),
            R"(["größer","",{"base64":"Yf8="}])");
}

TEST(JsonTest, OnlyOneWholeValueIsJson) {
  EXPECT_TRUE(IsJson(R"([{"a":1}])"));
  for (const absl::string_view bad : {"", "[", R"([],"b":1)", "[\"\xff\"]"})
    EXPECT_FALSE(IsJson(bad)) << bad;
}

TEST(JsonTest, KeepsUtf8AndReplacesEachOtherByte) {
  EXPECT_EQ(JsonArray("größer … 😀").Finish(), "[\"größer … 😀\"]");
  for (const std::string bad :
       {"\xff", "\xc3", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80"}) {
    std::string expected = "[\"";
    for (size_t i = 0; i < bad.size(); ++i) expected += "\ufffd";
    EXPECT_EQ(JsonArray(bad + "(").Finish(), expected + "(\"]");
  }
}

}  // namespace
}  // namespace distdb
