// Datagrams to a socket of this machine, by its name.

#ifndef DISTDB_NODE_LOGGING_DATAGRAM_H_
#define DISTDB_NODE_LOGGING_DATAGRAM_H_

#include <sys/socket.h>
#include <sys/un.h>

#include <string>

namespace distdb {

struct UnixAddress {
  sockaddr_un address{};
  socklen_t size = 0;  // 0: there is none of that name.
};

// `name`: a path, or "@" and a name, for one that is in no folder.
UnixAddress UnixAddressOf(const std::string& name);

// False: it would be taken later, as the socket is full, or this process can open no file
// for the moment. Where nobody listens it is lost.
bool SendDatagram(const std::string& name, const std::string& datagram);

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_DATAGRAM_H_
