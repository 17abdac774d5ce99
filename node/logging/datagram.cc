#include "node/logging/datagram.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>

#include "net/unique_fd.h"

namespace distdb {

UnixAddress UnixAddressOf(const std::string& name) {
  UnixAddress found;
  if (name.empty() || name.size() >= sizeof(found.address.sun_path)) {
    return found;
  }
  found.address.sun_family = AF_UNIX;
  std::memcpy(found.address.sun_path, name.data(), name.size());
  // An abstract name begins with a zero and has no end but its length.
  if (name[0] == '@') found.address.sun_path[0] = '\0';
  found.size =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  return found;
}

bool SendDatagram(const std::string& name, const std::string& datagram) {
  const UnixAddress to = UnixAddressOf(name);
  if (to.size == 0) return true;
  const UniqueFd fd(
      socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd.is_open()) return errno != EMFILE && errno != ENFILE;
  const ssize_t sent =
      sendto(fd.get(), datagram.data(), datagram.size(), MSG_NOSIGNAL,
             reinterpret_cast<const sockaddr*>(&to.address), to.size);
  // That nobody listens is no failure.
  return sent >= 0 || (errno != EAGAIN && errno != EWOULDBLOCK &&
                       errno != ENOBUFS && errno != EINTR);
}

}  // namespace distdb
