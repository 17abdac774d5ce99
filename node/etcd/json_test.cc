#include "node/etcd/json.h"

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

std::string ErrorOf(const std::string& text) {
  etcdserverpb::TxnRequest txn;
  return std::string(FromJson(text, txn).message());
}

TEST(EtcdJsonTest, SaysWhereSomethingIsWrong) {
  EXPECT_THAT(ErrorOf("{\"a\":1"),
              HasSubstr("at byte 6 of 6: Missing a comma"));
  EXPECT_THAT(ErrorOf("{} {}"), HasSubstr("at byte 3 of 5"));
  EXPECT_THAT(ErrorOf(std::string("{}\0{}", 5)), HasSubstr("at byte 2 of 5"));
  EXPECT_THAT(ErrorOf("{a:1}"), HasSubstr("Missing a name"));
  EXPECT_THAT(ErrorOf("[1,]"), HasSubstr("at byte 3 of 4: Invalid value"));
  EXPECT_THAT(ErrorOf("[+1]"), HasSubstr("Invalid value"));
  EXPECT_THAT(ErrorOf("\"a"), HasSubstr("quotation mark"));
  EXPECT_THAT(ErrorOf("\"\\ud83d\""), HasSubstr("surrogate"));
  EXPECT_THAT(ErrorOf(""), HasSubstr("The document is empty"));
  EXPECT_THAT(ErrorOf(std::string(3'000'000, '[')), HasSubstr("200 levels"));
  std::string many = "[0";
  for (size_t i = 0; i < kJsonValuesMax; ++i) many += ",0";
  EXPECT_THAT(ErrorOf(many + "]"), HasSubstr("100000 values"));
}

TEST(EtcdJsonTest, SkipsAByteOrderMark) {
  EXPECT_EQ(ErrorOf("\xef\xbb\xbf{}"), "");
}

TEST(EtcdJsonTest, ReadsAndWritesWhatProtobufsOwnMappingDoes) {
  namespace util = google::protobuf::util;
  util::JsonParseOptions parse;
  parse.ignore_unknown_fields = true;
  util::JsonPrintOptions print;
  print.preserve_proto_field_names = true;
  for (const char* text :
       {R"({"compare":[{"key":"_-8","target":2,"modRevision":0}]})",
        R"({"compare":[{"result":"LESS","version":"-5"}],"failure":null})",
        R"({"success":[{"request_range":{"limit":5.0,"keys_only":"true"}}]})",
        R"({"success":[{"requestPut":{"key":"\u0059Q==","lease":1e3}},{}]})",
        R"({"new":[{"a":[1]}],"failure":[{"request_txn":{}}]})"}) {
    etcdserverpb::TxnRequest ours;
    etcdserverpb::TxnRequest theirs;
    std::string printed;
    ASSERT_EQ(FromJson(text, ours), absl::OkStatus()) << text;
    ASSERT_TRUE(util::JsonStringToMessage(text, &theirs, parse).ok()) << text;
    ASSERT_TRUE(util::MessageToJsonString(theirs, &printed, print).ok());
    EXPECT_EQ(ToJson(ours), printed);
  }
}

TEST(EtcdJsonTest, NamesTheFieldThatIsWrong) {
  const auto error = [](const std::string& fields) {
    return ErrorOf("{\"compare\":[{" + fields + "}]}");
  };
  EXPECT_THAT(error(R"("key":"*")"),
              HasSubstr("`compare[0].key` is not valid base64"));
  EXPECT_THAT(error(R"("key":"x y")"), HasSubstr("is not valid base64"));
  EXPECT_THAT(error(R"("version":1.5)"), HasSubstr("is not a 64-bit integer"));
  EXPECT_THAT(error(R"("new":1,"result":"SAME")"),
              HasSubstr("not one of EQUAL, "));
  EXPECT_THAT(error(R"("version":1,"lease":1)"),
              HasSubstr("excludes `version`"));
  EXPECT_THAT(ErrorOf("[]"), HasSubstr("not a JSON object"));
}

}  // namespace
}  // namespace distdb
