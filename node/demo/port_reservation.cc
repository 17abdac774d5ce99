#include "node/demo/port_reservation.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

absl::Status ErrnoStatusOf(uint16_t port) {
  const int error = errno;
  return absl::Status(error == EADDRINUSE ? absl::StatusCode::kAlreadyExists
                                          : absl::StatusCode::kUnavailable,
                      absl::StrCat("port ", port, ": ", std::strerror(error)));
}

absl::StatusOr<UniqueFd> LockPort(uint16_t port) {
  const std::string name = absl::StrCat("distdb-port-", port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, name.size());  // Abstract: after a zero byte.
  const socklen_t size = offsetof(sockaddr_un, sun_path) + 1 + name.size();
  UniqueFd lock(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!lock.is_open() ||
      bind(lock.get(), reinterpret_cast<sockaddr*>(&address), size) != 0) {
    return ErrnoStatusOf(port);
  }
  return lock;
}

}  // namespace

absl::StatusOr<PortReservation> PortReservation::Reserve(uint16_t port) {
  UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) {
    return absl::UnavailableError(
        absl::StrCat("cannot open a socket: ", std::strerror(errno)));
  }
  const int yes = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  if (bind(fd.get(), any, size) != 0 ||
      getsockname(fd.get(), any, &size) != 0) {
    return ErrnoStatusOf(port);
  }
  const uint16_t bound = ntohs(address.sin_port);
  absl::StatusOr<UniqueFd> lock = LockPort(bound);
  // Another process asked for this very port just now. While `fd` is open, the
  // system chooses a different one.
  if (port == 0 && absl::IsAlreadyExists(lock.status())) return Reserve(0);
  if (!lock.ok()) return lock.status();
  return PortReservation(std::move(fd), *std::move(lock), bound);
}

}  // namespace distdb
