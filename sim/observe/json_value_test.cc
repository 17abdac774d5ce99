#include "sim/observe/json_value.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/observe/json_fields.h"

namespace distdb::sim {
namespace {

constexpr char kEveryKindOfJson[] =
    R"({"a":[1,-2,[true,null],{"x":"é\n"}],"b":18446744073709551615,)"
    R"("c":-1.50e-3,"d":123456789012345678901234567890123456789,"e":{},)"
    R"("f":[],"type":"?"})";

TEST(JsonValueTest, KeepsEveryValueAsItWasWritten) {
  EXPECT_EQ(ParseJson(kEveryKindOfJson)->Text(), kEveryKindOfJson);
}

TEST(JsonValueTest, SoDoesAFieldTree) {
  const Message message{.kind = MessageKind{200},
                        .payload = Payload(kEveryKindOfJson)};
  EXPECT_EQ(JsonOfFields(message.kind, FieldsOfJson(message)).payload.bytes(),
            kEveryKindOfJson);
}

TEST(JsonValueTest, SortsKeysAtEveryDepth) {
  EXPECT_EQ(ParseJson(R"( {"b": [{"d": 1, "c": 2}], "a": 3} )")->Text(),
            R"({"a":3,"b":[{"c":2,"d":1}]})");
}

TEST(JsonValueTest, RefusesWhatIsNotOneValueInUtf8) {
  for (const std::string& text :
       {std::string(), std::string("{} {}"), std::string("{}\0{}", 5),
        std::string("\"\xff\""), std::string(R"("\udc80")"), std::string("NaN"),
        std::string(1'000'000, '[')}) {
    EXPECT_FALSE(ParseJson(text).ok()) << text.substr(0, 20);
  }
}

TEST(JsonValueTest, DescribesAMessageByItsTypeWithoutControlCharacters) {
  EXPECT_EQ(DescribeJsonText(
                R"({"term":2,"type":"Vote","log":[{"v":"\u001b"}],"by":"a"})"),
            R"(Vote by=a log=[{v="\033"}] term=2)");
}

TEST(JsonValueTest, DescribesSetsMapsAndTuples) {
  EXPECT_EQ(
      DescribeJsonText(
          R"({"a":{"#map":[[{"#tup":[0,1]},{"#set":[{"#bigint":"7"}]}]]}})"),
      "a={(0 1)→{7}}");
  EXPECT_EQ(DescribeJsonText(R"({"#map":[1]})"), R"("#map"=[1])");
}

TEST(JsonValueTest, OnlyDescriptionsForAViewKeepTheWrittenOrder) {
  NoteFieldOrder(R"([{"type":"A","z":1,"y":{"n":2,"m":3}}])");
  const std::string sorted = R"({"type":"A","y":{"m":3,"n":2},"z":1})";
  EXPECT_EQ(DescribeJsonText(sorted), "A y={m=3 n=2} z=1");
  const WrittenFieldOrder order;
  EXPECT_EQ(DescribeJsonText(sorted), "A z=1 y={n=2 m=3}");
  EXPECT_EQ(DescribeJsonText(R"({"type":"C","y":1,"z":2})"), "C z=2 y=1");
  EXPECT_EQ(ParseJson(sorted)->Text(), sorted);
}

}  // namespace
}  // namespace distdb::sim
