// LineClient: for tests, a connection to a node in the test's own hands.

#ifndef DISTDB_NODE_TESTING_LINE_CLIENT_H_
#define DISTDB_NODE_TESTING_LINE_CLIENT_H_

#include <gtest/gtest.h>
#include <poll.h>

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/testing/program.h"

namespace distdb {

class LineClient {
 public:
  explicit LineClient(const Endpoint& endpoint)
      : socket_(StartConnect(endpoint).value()) {
    Await(POLLOUT);
    // The node has taken the connection once it answers.
    Say("PING\r\n");
    EXPECT_EQ(Hear(), "+PONG\r\n");
  }

  void Say(const std::string& request) {
    EXPECT_EQ(WriteSome(socket_, request)->bytes, request.size());
  }
  // The next line, or what there is of it when the other side hangs up.
  std::string Hear() {
    std::string line;
    while (!absl::EndsWith(line, "\n") && Await(POLLIN)) {
      char byte = 0;
      const absl::StatusOr<Transfer> got = ReadSome(socket_, &byte, 1);
      if (!got.ok() || got->closed) break;
      line.append(&byte, got->bytes);
    }
    return line;
  }

 private:
  bool Await(short events) {
    pollfd wait{socket_.get(), events, 0};
    return poll(&wait, 1, static_cast<int>(kTestPatience / kMillisecond)) == 1;
  }

  UniqueFd socket_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_LINE_CLIENT_H_
