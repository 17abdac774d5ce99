// For tests: HTTP requests to a node in the test's own hands.

#ifndef DISTDB_NODE_TESTING_HTTP_CLIENT_H_
#define DISTDB_NODE_TESTING_HTTP_CLIENT_H_

#include <gtest/gtest.h>
#include <poll.h>

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/testing/program.h"

namespace distdb {

// Where a node that has told this in its log answers HTTP, since it started last.
inline Endpoint HttpEndpoint(const std::string& log) {
  const std::string word = "monitoring on http://";
  const size_t from = log.rfind(word) + word.size();
  return ParseEndpoint(log.substr(from, log.find('\n', from) - from))
      .value_or(Endpoint());
}

// One POST on a connection of its own.
class HttpPoster {
 public:
  HttpPoster(const Endpoint& endpoint, const std::string& path,
             const std::string& body, const std::string& headers = "")
      : socket_(StartConnect(endpoint).value()) {
    const std::string request = absl::StrCat(
        "POST ", path, " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n",
        headers, "Content-Length: ", body.size(), "\r\n\r\n", body);
    absl::string_view rest = request;
    while (!rest.empty() && Await(POLLOUT)) {
      const absl::StatusOr<Transfer> wrote = WriteSome(socket_, rest);
      if (!wrote.ok()) break;  // It may have answered already.
      rest.remove_prefix(wrote->bytes);
    }
  }

  // All that has come once it has `end`; or when the node hangs up.
  std::string Hear(const std::string& end = "") {
    char bytes[4096];
    while ((end.empty() || !absl::StrContains(heard_, end)) && Await(POLLIN)) {
      const absl::StatusOr<Transfer> got =
          ReadSome(socket_, bytes, sizeof(bytes));
      if (!got.ok() || got->closed) break;
      heard_.append(bytes, got->bytes);
    }
    return heard_;
  }

 private:
  bool Await(short events) {
    pollfd wait{socket_.get(), events, 0};
    return poll(&wait, 1, static_cast<int>(kTestPatience / kMillisecond)) == 1;
  }

  UniqueFd socket_;
  std::string heard_;
};

// All that is said to a GET.
inline std::string HttpGet(const Endpoint& endpoint, const std::string& path) {
  const UniqueFd socket = StartConnect(endpoint).value();
  const auto await = [&](short events) {
    pollfd wait{socket.get(), events, 0};
    return poll(&wait, 1, static_cast<int>(kTestPatience / kMillisecond)) == 1;
  };
  const std::string request = absl::StrCat(
      "GET ", path, " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  if (!await(POLLOUT) || !WriteSome(socket, request).ok()) return "";
  std::string answer;
  char bytes[4096];
  while (await(POLLIN)) {
    const absl::StatusOr<Transfer> got = ReadSome(socket, bytes, sizeof(bytes));
    if (!got.ok() || got->closed) break;
    answer.append(bytes, got->bytes);
  }
  return answer;
}

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_HTTP_CLIENT_H_
