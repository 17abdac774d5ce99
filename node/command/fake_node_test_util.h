// FakeNode: a scripted node on loopback, for tests of its clients. It serves one at a time.

#ifndef DISTDB_NODE_COMMAND_FAKE_NODE_TEST_UTIL_H_
#define DISTDB_NODE_COMMAND_FAKE_NODE_TEST_UTIL_H_

#include <poll.h>
#include <sys/socket.h>

#include <cstddef>
#include <functional>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "net/socket.h"
#include "net/unique_fd.h"

namespace distdb {

// Answers PING as a node does, and every other request as it is told; with no bytes, it hangs up.
class FakeNode {
 public:
  using Answer = std::function<std::string(absl::string_view request)>;

  explicit FakeNode(Answer answer)
      : answer_(std::move(answer)), thread_([this] { Serve(); }) {}
  explicit FakeNode(const std::string& always)
      : FakeNode([always](absl::string_view) { return always; }) {}
  ~FakeNode() {
    shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
  }

  Endpoint endpoint() const { return {"127.0.0.1", *LocalPort(listener_)}; }

 private:
  static void Wait(const UniqueFd& socket) {
    pollfd fd{.fd = socket.get(), .events = POLLIN, .revents = 0};
    poll(&fd, 1, -1);
  }

  void Serve() {
    while (true) {
      Wait(listener_);
      const UniqueFd client(accept(listener_.get(), nullptr, nullptr));
      if (!client.is_open()) return;
      Talk(client);
    }
  }

  void Talk(const UniqueFd& client) {
    char buffer[4096];
    while (true) {
      const ssize_t count = recv(client.get(), buffer, sizeof(buffer), 0);
      if (count <= 0) return;
      const absl::string_view request(buffer, static_cast<size_t>(count));
      const std::string answer =
          absl::StrContains(request, "PING") ? "+PONG\r\n" : answer_(request);
      if (answer.empty()) return;
      WriteSome(client, answer).IgnoreError();
    }
  }

  const Answer answer_;
  const UniqueFd listener_ = *Listen({"127.0.0.1", 0});
  std::thread thread_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_FAKE_NODE_TEST_UTIL_H_
