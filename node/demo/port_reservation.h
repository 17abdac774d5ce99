// PortReservation: keeps a TCP port of 127.0.0.1 for a process that is started
// later, and started again.
//
// It holds a socket that is bound to the port and does not listen. With
// SO_REUSEADDR on both, the process may bind and listen there, while nobody is
// given the port by chance: neither another bind to port 0 nor an outgoing
// connection.
//
// SO_REUSEADDR would also let a second reservation bind. So a reservation holds
// a lock as well: the abstract Unix socket `distdb-port-N`. Like the port, it
// belongs to the network namespace and is released when its process exits.
// node/clients/launcher.py takes the same lock.

#ifndef DISTDB_NODE_DEMO_PORT_RESERVATION_H_
#define DISTDB_NODE_DEMO_PORT_RESERVATION_H_

#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "net/unique_fd.h"

namespace distdb {

class PortReservation {
 public:
  // Port 0: one that the system chooses. AlreadyExists when somebody listens
  // there, or has reserved it.
  static absl::StatusOr<PortReservation> Reserve(uint16_t port);

  uint16_t port() const { return port_; }

 private:
  PortReservation(UniqueFd socket, UniqueFd lock, uint16_t port)
      : socket_(std::move(socket)), lock_(std::move(lock)), port_(port) {}

  UniqueFd socket_;
  UniqueFd lock_;
  uint16_t port_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_DEMO_PORT_RESERVATION_H_
