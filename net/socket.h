// TCP sockets, as the event loop wants them: non-blocking, close-on-exec, and
// with errors that say what to do.
//
// Every connection has TCP_NODELAY and a keepalive: one whose other side has vanished
// without a word breaks after a minute without a sign of life and three probes, 20 s apart.
// It breaks as soon where that side still has to acknowledge something.
//
// A host that is no address but a name is looked up when its Endpoint is used,
// which may block for half a minute: on an event loop give addresses
// (net/resolver.h finds them).

#ifndef DISTDB_NET_SOCKET_H_
#define DISTDB_NET_SOCKET_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/unique_fd.h"

namespace distdb {

struct Endpoint {
  std::string host;
  uint16_t port = 0;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// "127.0.0.1:7001", "[::1]:7001", "localhost:7001". InvalidArgument otherwise.
absl::StatusOr<Endpoint> ParseEndpoint(absl::string_view text);
std::string ToString(const Endpoint& endpoint);

// The same for what no name may stand in: an IP address and a port from 1 to
// 65535.
absl::StatusOr<Endpoint> ParseIpEndpoint(absl::string_view text);

// Whether `host` is written as an address, of either version.
bool IsIpAddress(const std::string& host);

// The addresses of a host, the best first, or Unavailable with the reason.
// Blocks.
absl::StatusOr<std::vector<std::string>> LookUpHost(const std::string& host);

// Whether `host`, an address or `localhost`, is this machine and no other can
// reach it.
bool IsLoopback(const std::string& host);

// A listening socket; port 0 picks a free one, LocalPort tells which.
// AlreadyExists when the address is in use.
absl::StatusOr<UniqueFd> Listen(const Endpoint& endpoint);
absl::StatusOr<uint16_t> LocalPort(const UniqueFd& socket);

// The other end of a connection, its host as an address. An error when it has
// gone already.
absl::StatusOr<Endpoint> PeerEndpoint(const UniqueFd& socket);
// Its host. Empty if the peer has gone.
inline std::string PeerHost(const UniqueFd& socket) {
  return PeerEndpoint(socket).value_or(Endpoint()).host;
}
// This end.
absl::StatusOr<Endpoint> LocalEndpoint(const UniqueFd& socket);

// The time since TCP last sent data, or the longest Duration if that is unknown. A socket buffers
// megabytes, so a slow reader may take data steadily while no write succeeds.
Duration SendIdleTime(int socket);

// As TCP estimates it, or 0 if that is unknown.
Duration RoundTripTime(int socket);

// How many connections wait to be accepted.
size_t QueuedConnections(const UniqueFd& listener);

// A client that closes its side sooner after a request has not timed out. It has nothing more to
// send, and still wants its writes.
inline constexpr Duration kShortestClientTimeout = 100 * kMillisecond;

// What a read would find. A broken connection counts as ended.
enum class PendingInput { kNothing, kBytes, kEnd };
PendingInput PeekInput(int socket);

// The next connection that waits. A closed UniqueFd when none waits; an error when the
// process is out of descriptors or memory.
absl::StatusOr<UniqueFd> Accept(const UniqueFd& listener);

// Begins to connect. The socket becomes writable when that has succeeded or failed;
// ConnectResult says which.
absl::StatusOr<UniqueFd> StartConnect(const Endpoint& endpoint);
absl::Status ConnectResult(const UniqueFd& socket);

// What one call moved. Never blocks.
struct Transfer {
  size_t bytes = 0;     // 0 when the call would block.
  bool closed = false;  // Reads: the other side has ended the stream.
};
// How many bytes written to the socket the other side has not acknowledged.
size_t UnacknowledgedBytes(const UniqueFd& socket);

// Unavailable when the connection is broken.
absl::StatusOr<Transfer> ReadSome(const UniqueFd& socket, char* to,
                                  size_t bytes_max);
absl::StatusOr<Transfer> WriteSome(const UniqueFd& socket,
                                   absl::string_view bytes);

}  // namespace distdb

#endif  // DISTDB_NET_SOCKET_H_
