#include "node/etcd/request_size.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/etcd/json.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

template <typename Message>
absl::Status CheckEncoded(const Message& message) {
  return CheckFieldCount(*Message::descriptor(), message.SerializeAsString());
}

TEST(RequestSizeTest, FieldsCountAtEveryDepth) {
  for (const size_t depth : {0, 1, 40}) {
    etcdserverpb::TxnRequest txn;
    etcdserverpb::TxnRequest* inner = &txn;
    for (size_t i = 0; i < depth; ++i)
      inner = inner->add_failure()->mutable_request_txn();
    for (size_t i = 2 * depth; i < kJsonValuesMax; ++i) inner->add_compare();
    EXPECT_TRUE(CheckEncoded(txn).ok()) << depth;
    txn.add_compare();
    EXPECT_EQ(CheckEncoded(txn).message(),
              "etcdserver: too many operations in txn request");
  }
}

TEST(RequestSizeTest, PackedAndUnknownFieldsCount) {
  etcdserverpb::WatchRequest watch;
  for (size_t i = 0; i < kJsonValuesMax; ++i)
    watch.mutable_create_request()->add_filters({});
  EXPECT_FALSE(CheckEncoded(watch).ok());

  std::string unknown;  // Field 15, as a number.
  for (size_t i = 0; i <= kJsonValuesMax; ++i) unknown += "\x78\x01";
  for (const std::string& bytes : {unknown, "{" + unknown + "|"}) {  // A group.
    EXPECT_FALSE(
        CheckFieldCount(*etcdserverpb::PutRequest::descriptor(), bytes).ok());
  }
}

TEST(RequestSizeTest, AValueCountsOnceWhateverItHolds) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->set_value(
      std::string(10 * kJsonValuesMax, '\x08'));
  EXPECT_TRUE(CheckEncoded(txn).ok());
}

}  // namespace
}  // namespace distdb
