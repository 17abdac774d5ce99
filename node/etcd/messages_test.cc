#include "node/etcd/messages.h"

#include <google/protobuf/text_format.h>

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/service/validate.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

absl::Status Check(const std::string& text) {
  etcdserverpb::TxnRequest request;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
  const service::Request typed =
      **ToServiceRequest(**FindEtcdMethod("kv/txn"), request);
  return service::ValidateOperations(std::get<service::Transact>(typed).txn);
}

TEST(MessagesTest, ATransactionWritesAKeyOnce) {
  const std::string put = R"({ request_put { key: "b" } })";
  const std::string gone =
      R"({ request_delete_range { key: "a" range_end: "c" } })";
  const std::string puts =
      absl::StrCat("{ request_txn { success ", put, " } }");
  const std::string deletes =
      absl::StrCat("{ request_txn { failure ", gone, " } }");
  for (const std::string& each : {put, gone, puts, deletes}) {
    EXPECT_TRUE(Check(absl::StrCat("success ", each, " failure ", put)).ok())
        << each;
  }
  // Only one of the two is done.
  EXPECT_TRUE(Check(absl::StrCat("success { request_txn { success ", put,
                                 " failure ", put, " } }"))
                  .ok());
  for (const std::string& first : {put, puts}) {
    for (const std::string& second : {put, puts, gone, deletes}) {
      const std::string text =
          absl::StrCat("success ", first, " success ", second);
      EXPECT_EQ(Check(text).message(),
                "etcdserver: duplicate key given in txn request")
          << text;
    }
  }
}

TEST(EtcdErrorOrderTest, OfTwoErrorsInATransactionTheFirstIsReported) {
  for (const int keyless : {0, 1}) {
    etcdserverpb::TxnRequest txn;
    txn.add_success();
    txn.add_success();
    txn.mutable_success(keyless)->mutable_request_put();
    EXPECT_EQ(
        ToServiceRequest(**FindEtcdMethod("kv/txn"), txn)->status().message(),
        keyless == 0 ? "etcdserver: key is not provided"
                     : "etcdserver: key not found");
  }
}

}  // namespace
}  // namespace distdb
