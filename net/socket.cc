#include "net/socket.h"

#include <arpa/inet.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb {
namespace {

constexpr int kListenBacklog = 1024;
constexpr int kKeepaliveSeconds = 60;

using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

// Unavailable with the reason alone.
absl::StatusOr<AddressList> GetAddresses(const Endpoint& endpoint, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  // A name that stands for several addresses is taken as IPv4 where it can be.
  hints.ai_family = endpoint.host == "localhost" ? AF_INET : AF_UNSPEC;
  addrinfo* found = nullptr;
  const int error =
      getaddrinfo(endpoint.host.c_str(), absl::StrCat(endpoint.port).c_str(),
                  &hints, &found);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  return AddressList(found, &freeaddrinfo);
}

absl::StatusOr<AddressList> Resolve(const Endpoint& endpoint, int flags) {
  absl::StatusOr<AddressList> addresses = GetAddresses(endpoint, flags);
  if (addresses.ok()) return addresses;
  return absl::InvalidArgumentError(absl::StrCat(
      "address ", ToString(endpoint), ": ", addresses.status().message(),
      "; check the name, or use an IP address"));
}

absl::StatusOr<std::string> HostOf(const sockaddr* address, socklen_t size) {
  char host[NI_MAXHOST];
  const int error = getnameinfo(address, size, host, sizeof(host), nullptr, 0,
                                NI_NUMERICHOST);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  return std::string(host);
}

uint16_t PortOf(const sockaddr_storage& address) {
  if (address.ss_family == AF_INET6) {
    return ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  }
  return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

// `ask`: getpeername or getsockname.
absl::StatusOr<Endpoint> EndpointBy(int (*ask)(int, sockaddr*, socklen_t*),
                                    const UniqueFd& socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  auto* any = reinterpret_cast<sockaddr*>(&address);
  if (ask(socket.get(), any, &size) != 0) {
    return absl::ErrnoToStatus(errno, "cannot get the address of a socket");
  }
  absl::StatusOr<std::string> host = HostOf(any, size);
  if (!host.ok()) return host.status();
  return Endpoint{*std::move(host), PortOf(address)};
}

void SetOption(int fd, int level, int option, int value = 1) {
  setsockopt(fd, level, option, &value, sizeof(value));
}

// It fails only where the other side has gone already.
void SetUpConnection(const UniqueFd& socket) {
  constexpr int kProbes = 3;
  SetOption(socket.get(), IPPROTO_TCP, TCP_NODELAY);
  SetOption(socket.get(), SOL_SOCKET, SO_KEEPALIVE);
  SetOption(socket.get(), IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveSeconds);
  SetOption(socket.get(), IPPROTO_TCP, TCP_KEEPINTVL,
            kKeepaliveSeconds / kProbes);
  SetOption(socket.get(), IPPROTO_TCP, TCP_KEEPCNT, kProbes);
  // No probe is sent while something waits to be acknowledged. That is sent again and
  // again, for a quarter of an hour unless told otherwise.
  SetOption(socket.get(), IPPROTO_TCP, TCP_USER_TIMEOUT,
            2 * kKeepaliveSeconds * 1000);
}

absl::Status ListenError(const Endpoint& endpoint, int error) {
  const std::string address = absl::StrCat("address ", ToString(endpoint));
  if (error == EADDRINUSE) {
    return absl::AlreadyExistsError(
        absl::StrCat(address,
                     " is in use; stop the process that holds it, or choose "
                     "another port"));
  }
  if (error == EADDRNOTAVAIL) {
    return absl::UnavailableError(
        absl::StrCat(address, " is not an address of this machine"));
  }
  return absl::ErrnoToStatus(error, absl::StrCat("cannot listen on ", address));
}

bool WouldBlock(int error) {
  return error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
}

absl::Status BrokenError(int error) {
  return absl::UnavailableError(std::strerror(error));
}

}  // namespace

bool IsIpAddress(const std::string& host) {
  in6_addr address;  // Has room for either.
  return inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

absl::StatusOr<std::vector<std::string>> LookUpHost(const std::string& host) {
  const absl::StatusOr<AddressList> found = GetAddresses({host, 0}, 0);
  if (!found.ok()) return found.status();
  std::vector<std::string> hosts;
  for (const addrinfo* each = found->get(); each != nullptr;
       each = each->ai_next) {
    absl::StatusOr<std::string> address =
        HostOf(each->ai_addr, each->ai_addrlen);
    if (!address.ok()) return address.status();
    hosts.push_back(*std::move(address));
  }
  return hosts;
}

bool IsLoopback(const std::string& host) {
  in_addr address;
  if (inet_pton(AF_INET, host.c_str(), &address) == 1) {
    return ntohl(address.s_addr) >> 24 == 127;
  }
  return host == "localhost" || host == "::1";
}

absl::StatusOr<Endpoint> ParseEndpoint(absl::string_view text) {
  const size_t colon = text.rfind(':');
  int port = 0;
  if (colon == absl::string_view::npos || colon == 0 ||
      !absl::SimpleAtoi(text.substr(colon + 1), &port) || port < 0 ||
      port > 65535) {
    return absl::InvalidArgumentError(absl::StrCat(
        "address \"", text, "\": expected HOST:PORT, as in 127.0.0.1:7001"));
  }
  absl::string_view host = text.substr(0, colon);
  if (host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return Endpoint{std::string(host), static_cast<uint16_t>(port)};
}

absl::StatusOr<Endpoint> ParseIpEndpoint(absl::string_view text) {
  absl::StatusOr<Endpoint> endpoint = ParseEndpoint(text);
  if (endpoint.ok() && endpoint->port != 0 && IsIpAddress(endpoint->host)) {
    return endpoint;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("\"", absl::CEscape(text),
                   "\" is not an IP address with a port from 1 to 65535"));
}

std::string ToString(const Endpoint& endpoint) {
  const bool is_ipv6 = endpoint.host.find(':') != std::string::npos;
  return is_ipv6 ? absl::StrCat("[", endpoint.host, "]:", endpoint.port)
                 : absl::StrCat(endpoint.host, ":", endpoint.port);
}

absl::StatusOr<UniqueFd> Listen(const Endpoint& endpoint) {
  const absl::StatusOr<AddressList> addresses = Resolve(endpoint, AI_PASSIVE);
  if (!addresses.ok()) return addresses.status();
  const addrinfo& address = **addresses;
  UniqueFd fd(
      socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) return ListenError(endpoint, errno);
  // A restarted node takes its port back from connections that linger.
  SetOption(fd.get(), SOL_SOCKET, SO_REUSEADDR);
  if (bind(fd.get(), address.ai_addr, address.ai_addrlen) != 0 ||
      listen(fd.get(), kListenBacklog) != 0) {
    return ListenError(endpoint, errno);
  }
  return fd;
}

absl::StatusOr<uint16_t> LocalPort(const UniqueFd& socket) {
  const absl::StatusOr<Endpoint> endpoint = LocalEndpoint(socket);
  if (!endpoint.ok()) return endpoint.status();
  return endpoint->port;
}

absl::StatusOr<Endpoint> PeerEndpoint(const UniqueFd& socket) {
  return EndpointBy(getpeername, socket);
}

absl::StatusOr<Endpoint> LocalEndpoint(const UniqueFd& socket) {
  return EndpointBy(getsockname, socket);
}

namespace {

std::optional<tcp_info> TcpInfoOf(int socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return std::nullopt;
  return info;
}

}  // namespace

Duration SendIdleTime(int socket) {
  const std::optional<tcp_info> info = TcpInfoOf(socket);
  return info.has_value() ? Duration{info->tcpi_last_data_sent} * kMillisecond
                          : std::numeric_limits<Duration>::max();
}

Duration RoundTripTime(int socket) {
  const std::optional<tcp_info> info = TcpInfoOf(socket);
  return info.has_value() ? Duration{info->tcpi_rtt} * kMicrosecond : 0;
}

size_t QueuedConnections(const UniqueFd& listener) {
  // For a listener, Linux reports the length of its accept queue in this field.
  if (const std::optional<tcp_info> info = TcpInfoOf(listener.get()))
    return info->tcpi_unacked;
  pollfd state{.fd = listener.get(), .events = POLLIN, .revents = 0};
  return poll(&state, 1, 0) == 1 ? 1 : 0;
}

PendingInput PeekInput(int socket) {
  char byte = 0;
  const ssize_t got = recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  if (got > 0) return PendingInput::kBytes;
  return got < 0 && errno == EAGAIN ? PendingInput::kNothing
                                    : PendingInput::kEnd;
}

absl::StatusOr<UniqueFd> Accept(const UniqueFd& listener) {
  UniqueFd fd(
      accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (fd.is_open()) {
    SetUpConnection(fd);
    return fd;
  }
  switch (errno) {
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
      return absl::ErrnoToStatus(errno, "cannot accept a connection");
    default:
      // None waits, or one that waited has gone.
      return fd;
  }
}

absl::StatusOr<UniqueFd> StartConnect(const Endpoint& endpoint) {
  const absl::StatusOr<AddressList> addresses = Resolve(endpoint, 0);
  if (!addresses.ok()) return addresses.status();
  const addrinfo& address = **addresses;
  UniqueFd fd(
      socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) return absl::ErrnoToStatus(errno, "socket");
  SetUpConnection(fd);
  if (connect(fd.get(), address.ai_addr, address.ai_addrlen) != 0 &&
      errno != EINPROGRESS) {
    return BrokenError(errno);
  }
  return fd;
}

absl::Status ConnectResult(const UniqueFd& socket) {
  int error = 0;
  socklen_t size = sizeof(error);
  if (getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
    error = errno;
  }
  return error == 0 ? absl::OkStatus() : BrokenError(error);
}

size_t UnacknowledgedBytes(const UniqueFd& socket) {
  int bytes = 0;
  return ioctl(socket.get(), SIOCOUTQ, &bytes) == 0 ? static_cast<size_t>(bytes)
                                                    : 0;
}

absl::StatusOr<Transfer> ReadSome(const UniqueFd& socket, char* to,
                                  size_t bytes_max) {
  const ssize_t count = recv(socket.get(), to, bytes_max, 0);
  if (count > 0) return Transfer{.bytes = static_cast<size_t>(count)};
  if (count == 0) return Transfer{.closed = true};
  if (WouldBlock(errno)) return Transfer{};
  return BrokenError(errno);
}

absl::StatusOr<Transfer> WriteSome(const UniqueFd& socket,
                                   absl::string_view bytes) {
  const ssize_t count =
      send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count >= 0) return Transfer{.bytes = static_cast<size_t>(count)};
  if (WouldBlock(errno)) return Transfer{};
  return BrokenError(errno);
}

}  // namespace distdb
