// What a real node tells who watches it: over HTTP, and by the exit code of
// `distdb status`.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/command/child_process.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class MonitoringTest : public ::testing::Test {
 protected:
  MonitoringTest() : cluster_(4, "http_address: \"127.0.0.1:0\"") {}

  Endpoint HttpOf(int id) const {
    const std::string log = cluster_.Told(id);
    const std::string word = "monitoring on http://";
    const size_t from = log.find(word) + word.size();
    return *ParseEndpoint(log.substr(from, log.find('\n', from) - from));
  }

  // All that the server says to this until it hangs up.
  std::string Ask(int id, const std::string& request) {
    const UniqueFd socket = StartConnect(HttpOf(id)).value();
    Await(socket, POLLOUT);
    EXPECT_EQ(WriteSome(socket, request)->bytes, request.size());
    std::string answer;
    char bytes[4096];
    while (Await(socket, POLLIN)) {
      const absl::StatusOr<Transfer> got =
          ReadSome(socket, bytes, sizeof(bytes));
      if (!got.ok() || got->closed) break;
      answer.append(bytes, got->bytes);
    }
    return answer;
  }
  std::string Get(int id, const std::string& path) {
    return Ask(id, absl::StrCat("GET ", path,
                                " HTTP/1.1\r\nHost: a\r\n"
                                "Connection: close\r\n\r\n"));
  }

  ChildExit Status(int id) {
    return RunDistdb({"status", "--addr=" + ToString(cluster_->endpoint(id))})
        .exit;
  }

  TestCluster cluster_;

 private:
  static bool Await(const UniqueFd& socket, short events) {
    pollfd wait{socket.get(), events, 0};
    return poll(&wait, 1, static_cast<int>(kTestPatience / kMillisecond)) == 1;
  }
};

TEST_F(MonitoringTest, ANodeSaysWhetherItServesAndHowItIs) {
  EXPECT_TRUE(Eventually(
      [&] { return Get(1, "/readyz").find("HTTP/1.1 200 OK\r\n") == 0; }));
  EXPECT_THAT(Get(1, "/health"), HasSubstr("\r\n\r\n{\"health\":\"true\"}\n"));
  EXPECT_THAT(Get(1, "/metrics"), HasSubstr("\ndistdb_nodes 4\n"));
  EXPECT_THAT(Get(1, "/status"), HasSubstr("\r\n\r\n{\"summary\":\"4 of 4 "));
  EXPECT_EQ(Status(1), (ChildExit{0, 0}));

  cluster_.Kill(3);
  cluster_.Kill(4);
  EXPECT_TRUE(Eventually([&] {
    return Get(1, "/readyz?verbose").find("\n[-]quorum failed\n") !=
           std::string::npos;
  }));
  EXPECT_THAT(Get(1, "/health"), AllOf(StartsWith("HTTP/1.1 503 "),
                                       HasSubstr("\"reason\":\"2 of 4")));
  EXPECT_THAT(Get(1, "/health?serializable=true"),
              StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(Get(1, "/livez"), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_EQ(Status(1), (ChildExit{1, 0}));
}

TEST_F(MonitoringTest, NonsenseIsAnsweredAndHarmsNobody) {
  EXPECT_THAT(Get(1, "/metric"), StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(Ask(1,
                  "DELETE /status HTTP/1.1\r\nHost: a\r\n"
                  "Connection: close\r\n\r\n"),
              StartsWith("HTTP/1.1 405 "));
  Ask(1, "nonsense\r\n\r\n");
  EXPECT_THAT(Get(1, "/livez"), StartsWith("HTTP/1.1 200 OK\r\n"));
}

}  // namespace
}  // namespace distdb
