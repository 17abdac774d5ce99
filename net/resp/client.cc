#include "net/resp/client.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/resp/reply_parser.h"
#include "net/resp/reply_writer.h"
#include "net/socket.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

constexpr size_t kReadBytes = 64 * 1024;

// Waits until `socket` is ready for `events`. False at `deadline`.
bool WaitFor(const UniqueFd& socket, short events, Time deadline) {
  while (true) {
    const Duration left = deadline - EventLoop::ReadClock();
    if (left <= 0) return false;
    pollfd fd{.fd = socket.get(), .events = events, .revents = 0};
    const int millis = static_cast<int>(
        std::min<Duration>(left / kMillisecond + 1, 1'000'000));
    if (poll(&fd, 1, millis) > 0) return true;
  }
}

absl::StatusOr<std::vector<std::string>> AddressesOf(const Endpoint& endpoint) {
  if (IsIpAddress(endpoint.host)) {
    return std::vector<std::string>{endpoint.host};
  }
  absl::StatusOr<std::vector<std::string>> found = LookUpHost(endpoint.host);
  if (!found.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "address ", ToString(endpoint), ": ", found.status().message(),
        "; check the name, or use an IP address"));
  }
  // Nodes look it up as IPv4 alone.
  if (endpoint.host == "localhost") found->push_back("::1");
  return found;
}

absl::Status NobodyThere(const Endpoint& endpoint, const absl::Status& why) {
  return absl::UnavailableError(
      absl::StrCat("no node at ", ToString(endpoint), ": ", why.message(),
                   "; start one, or pass its address with --addr"));
}

absl::Status TooLate(const Endpoint& endpoint, absl::string_view what) {
  return absl::DeadlineExceededError(
      absl::StrCat(ToString(endpoint), " ", what, " in time"));
}

absl::Status Broken(const Endpoint& endpoint, absl::string_view what) {
  return absl::UnavailableError(
      absl::StrCat("the connection to ", ToString(endpoint), ": ", what));
}

}  // namespace

absl::StatusOr<RespClient> RespClient::Connect(const Endpoint& endpoint,
                                               Duration timeout,
                                               const ClientTls& tls) {
  const absl::StatusOr<std::vector<std::string>> addresses =
      AddressesOf(endpoint);
  if (!addresses.ok()) return addresses.status();
  absl::Status first;
  for (const std::string& address : *addresses) {
    absl::StatusOr<RespClient> client =
        ConnectTo(address, endpoint, EventLoop::ReadClock() + timeout, tls);
    if (client.ok()) return client;
    first.Update(client.status());
  }
  return first;
}

absl::StatusOr<RespClient> RespClient::ConnectTo(const std::string& address,
                                                 const Endpoint& endpoint,
                                                 Time deadline,
                                                 const ClientTls& tls) {
  absl::StatusOr<UniqueFd> socket = StartConnect({address, endpoint.port});
  if (!socket.ok()) return NobodyThere(endpoint, socket.status());
  if (!WaitFor(*socket, POLLOUT, deadline)) {
    return TooLate(endpoint, "did not accept a connection");
  }
  const absl::Status connected = ConnectResult(*socket);
  if (!connected.ok()) return NobodyThere(endpoint, connected);
  std::unique_ptr<Stream> stream;
  if (tls == nullptr) {
    stream = std::make_unique<PlainStream>(*std::move(socket));
  } else {
    absl::StatusOr<std::unique_ptr<Stream>> encrypted =
        NewClientStream(*std::move(socket), tls, endpoint.host);
    if (!encrypted.ok()) return encrypted.status();
    stream = *std::move(encrypted);
  }
  RespClient client(std::move(stream), endpoint);
  const absl::Status established = client.Establish(deadline);
  if (!established.ok()) return established;
  return client;
}

absl::Status RespClient::Establish(Time deadline) {
  while (true) {
    const absl::StatusOr<bool> done = stream_->Establish();
    if (!done.ok()) {
      return Broken(endpoint_, done.status().message());
    }
    if (*done) return absl::OkStatus();
    const short events = stream_->wants_write() ? POLLOUT : POLLIN;
    if (!WaitFor(stream_->socket(), events, deadline)) {
      return TooLate(endpoint_,
                     "may not use TLS: it did not complete the handshake");
    }
  }
}

absl::StatusOr<RespValue> RespClient::Call(
    const std::vector<std::string>& arguments, Duration timeout) {
  absl::StatusOr<std::vector<RespValue>> replies =
      CallAll({arguments}, timeout);
  if (!replies.ok()) return replies.status();
  return std::move(replies->front());
}

absl::StatusOr<std::vector<RespValue>> RespClient::CallAll(
    const std::vector<std::vector<std::string>>& requests, Duration timeout) {
  const Time deadline = EventLoop::ReadClock() + timeout;
  if (absl::Status sent = Send(requests, deadline); !sent.ok()) return sent;
  return Receive(requests.size(), deadline);
}

absl::Status RespClient::Send(
    const std::vector<std::vector<std::string>>& requests, Time deadline) {
  std::string bytes;
  for (const std::vector<std::string>& arguments : requests) {
    AppendArrayHeader(arguments.size(), bytes);
    for (const std::string& argument : arguments) AppendBulk(argument, bytes);
  }
  return WriteAll(bytes, deadline);
}

absl::StatusOr<std::vector<RespValue>> RespClient::Receive(size_t count,
                                                           Time deadline) {
  std::vector<RespValue> replies;
  while (replies.size() < count) {
    absl::StatusOr<RespValue> reply = ReadReply(deadline);
    if (!reply.ok()) return reply.status();
    replies.push_back(*std::move(reply));
  }
  return replies;
}

absl::StatusOr<RespValue> RespClient::ReadReply(Time deadline) {
  while (true) {
    absl::string_view bytes = buffer_;
    absl::StatusOr<std::optional<RespValue>> reply = TakeReply(bytes);
    if (!reply.ok()) return reply.status();
    if (reply->has_value()) {
      buffer_.erase(0, buffer_.size() - bytes.size());
      has_answered_ = true;
      return **std::move(reply);
    }
    const absl::Status read = ReadMore(deadline);
    if (!read.ok()) return read;
  }
}

absl::Status RespClient::WriteAll(absl::string_view bytes, Time deadline) {
  while (!bytes.empty()) {
    const absl::StatusOr<Transfer> written = stream_->Write(bytes);
    if (!written.ok()) return Broken(endpoint_, written.status().message());
    bytes.remove_prefix(written->bytes);
    if (!bytes.empty() && !WaitFor(stream_->socket(), POLLOUT, deadline)) {
      return TooLate(endpoint_, "did not accept the request");
    }
  }
  return absl::OkStatus();
}

// Reads all that has arrived: a large reply is not parsed once per packet.
absl::Status RespClient::ReadMore(Time deadline) {
  if (buffer_.size() > reply_bytes_max_) {
    return absl::DataLossError(absl::StrCat(ToString(endpoint_),
                                            " sent a reply of more than ",
                                            reply_bytes_max_, " bytes"));
  }
  if (stream_->has_buffered() ? EventLoop::ReadClock() >= deadline
                              : !WaitFor(stream_->socket(), POLLIN, deadline)) {
    return TooLate(endpoint_, "did not answer");
  }
  char buffer[kReadBytes];
  // The limit and the deadline are checked again whenever the reply has doubled.
  for (const size_t end = 2 * buffer_.size(); buffer_.size() <= end;) {
    const absl::StatusOr<Transfer> read = stream_->Read(buffer, sizeof(buffer));
    if (!read.ok()) return Broken(endpoint_, read.status().message());
    if (read->closed) {
      return Broken(endpoint_, has_answered_
                                   ? "closed before the response arrived"
                                   : "closed before the response arrived; is "
                                     "this the node's client port?");
    }
    if (read->bytes == 0) return absl::OkStatus();
    buffer_.append(buffer, read->bytes);
    if (read->bytes < sizeof(buffer)) break;
  }
  return absl::OkStatus();
}

}  // namespace distdb
