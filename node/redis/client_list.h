// ClientList: the clients that are connected to this node, and what they have
// said of themselves; CLIENT LIST shows it.
//
// Each Connection adds and removes its client. Not thread-safe.

#ifndef DISTDB_NODE_REDIS_CLIENT_LIST_H_
#define DISTDB_NODE_REDIS_CLIENT_LIST_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "node/api/users.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/multi.h"
#include "node/redis/subscriptions.h"

namespace distdb {

struct ClientState {
  // With the protocol that the client has asked for.
  CommandContext context;
  // The user that the client has signed in as; null: none, or there are no users.
  const User* user = nullptr;
  // See Connection::NoteVerified.
  absl::StatusOr<std::string> verified = std::string();
  std::string name;
  // The client library and its version.
  std::string library;
  std::string library_version;
  Multi multi;
  // Its last SELECT was refused. Some libraries go on as if it had succeeded.
  bool wants_other_database = false;
  Time connected;
  Time last_request;
  // Of that: its name, and the word behind it.
  std::string last_command;
  std::string last_subcommand;
  // What is kept of requests, and of answers.
  size_t request_bytes = 0;
  size_t answer_bytes = 0;

  bool HasUsers() const {
    return context.users != nullptr && !context.users->empty();
  }
  // In RESP2, messages could be taken for the answers to other commands. So who
  // subscribes may send few.
  bool OnlyListens() const;
};

class ClientList {
 public:
  // `now` tells the monotonic time.
  explicit ClientList(std::function<Time()> now) : now_(std::move(now)) {}

  Time now() const { return now_(); }

  // `client` stays valid until it is removed.
  void Add(const ClientState* client) {
    clients_.emplace(client->context.client, client);
  }
  void Remove(ClientId client) {
    subscriptions_.RemoveAll(client);
    clients_.erase(client);
  }

  // Null: it is not connected.
  const ClientState* Find(ClientId client) const;

  Subscriptions& subscriptions() { return subscriptions_; }
  const Subscriptions& subscriptions() const { return subscriptions_; }
  bool Subscribes(ClientId client) const { return subscriptions_.Has(client); }

  // One line, ended by '\n', of `name=value` with a space between.
  std::string Describe(const ClientState& client) const;
  // The lines of all who subscribe, or of all who do not, in the order in which they
  // came.
  std::string DescribeAll(bool subscribe) const;
  std::string DescribeAll() const;

 private:
  std::function<Time()> now_;
  std::map<ClientId, const ClientState*> clients_;
  Subscriptions subscriptions_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_CLIENT_LIST_H_
