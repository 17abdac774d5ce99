// NodeOptions: what `distdb serve` has read from flags and files, and gives to its Node.

#ifndef DISTDB_NODE_RUN_NODE_OPTIONS_H_
#define DISTDB_NODE_RUN_NODE_OPTIONS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "core/replica.h"
#include "net/peer/peer_links.h"
#include "net/tls/client_port.h"
#include "net/tls/context.h"
#include "node/api/users.h"
#include "node/config/client_tls.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"

namespace distdb {

struct NodeOptions {
  // Has passed its checks.
  NodeConfig config;
  // The path of members.current (node/members/members_file.h), which may be missing.
  std::string confirmed_members;
  NarratorOptions log;
  // What secures the links; null: in the clear.
  std::shared_ptr<const TlsContext> keys;
  // What secures the client port; null: in the clear.
  ClientTls client_tls;
  ClientTlsSource client_tls_source;
  // Loads both again, and the users of the client port. Null: they stay.
  struct Credentials {
    std::shared_ptr<const TlsContext> keys;
    ClientTlsSource client_tls_source;
    Users users;
    // Other fields of the configuration that have changed since the start.
    std::vector<std::string> unapplied;
  };
  std::function<absl::StatusOr<Credentials>()> load_again;
  // For tests: what it says to a peer in place of this message.
  std::function<Message(NodeId to, const Message&)> lie;
  // For tests: runs in each iteration of the event loop.
  std::function<void(const Replica&, PeerLinks&)> each_turn;
  // If signals have changed them: the users in place of those of `config`, and the debug log.
  std::optional<Users> users;
  std::optional<bool> debug;
  // When the process's first Node started, if this one continues it.
  std::optional<Time> first_start;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_NODE_OPTIONS_H_
