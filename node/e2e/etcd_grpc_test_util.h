// EtcdGrpcTest: a cluster of real nodes, with a gRPC client of each.

#ifndef DISTDB_NODE_E2E_ETCD_GRPC_TEST_UTIL_H_
#define DISTDB_NODE_E2E_ETCD_GRPC_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>

#include "net/http/grpc_test_client.h"
#include "net/socket.h"
#include "net/stream.h"
#include "node/etcd/rpc.pb.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {

namespace pb = etcdserverpb;

class EtcdGrpcTest : public ::testing::Test {
 protected:
  explicit EtcdGrpcTest(ReplicationMode mode = RAFT)
      : cluster_(mode == ORDERED ? 4 : 3, "http_address: \"127.0.0.1:0\"",
                 mode) {}

  // `told`: what that node has told.
  void Connect(int node, const std::string& told) {
    clients_[node - 1] =
        std::make_unique<GrpcTestClient>(std::make_unique<PlainStream>(
            StartConnect(HttpEndpoint(told)).value()));
  }
  GrpcTestClient& ClientOf(int node) {
    if (clients_[node - 1] == nullptr) Connect(node, cluster_.Told(node));
    return *clients_[node - 1];
  }

  // The code of the status. Where it is 0, `answer` is what was answered.
  template <typename Answer>
  int Ask(int node, const std::string& path,
          const google::protobuf::MessageLite& request, Answer& answer) {
    GrpcTestClient& client = ClientOf(node);
    const int32_t call = client.Call("/etcdserverpb." + path);
    client.Say(call, request.SerializeAsString(), /*is_last=*/true);
    EXPECT_TRUE(
        Eventually([&] { return !client.Go() || client.At(call).is_over; }));
    const GrpcTestClient::Answer& heard = client.At(call);
    why_ = heard.why;
    if (heard.code == 0 && heard.messages.size() == 1) {
      EXPECT_TRUE(answer.ParseFromString(heard.messages[0]));
    }
    return heard.code.value_or(-1);
  }

  // The next answer of a stream.
  pb::WatchResponse Hear(int node, int32_t watch) {
    GrpcTestClient& client = ClientOf(node);
    auto& messages = client.At(watch).messages;
    EXPECT_TRUE(
        Eventually([&] { return !client.Go() || messages.size() > heard_; }));
    pb::WatchResponse response;
    if (messages.size() > heard_) response.ParseFromString(messages[heard_++]);
    return response;
  }

  void Put(int node, const std::string& key, const std::string& value) {
    pb::PutRequest put;
    put.set_key(key);
    put.set_value(value);
    pb::PutResponse done;
    EXPECT_TRUE(Eventually([&] { return Ask(node, "KV/Put", put, done) == 0; }))
        << why_;
  }

  std::string why_;
  TestCluster cluster_;

 private:
  std::unique_ptr<GrpcTestClient> clients_[4];
  size_t heard_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_E2E_ETCD_GRPC_TEST_UTIL_H_
