// Connection: what a client has said of itself, and how its requests are
// understood for that: in which protocol it is answered, and whether they are
// done at once or queued for a transaction.

#ifndef DISTDB_NODE_REDIS_CONNECTION_H_
#define DISTDB_NODE_REDIS_CONNECTION_H_

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "node/api/command_needs.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

class Connection {
 public:
  // What `context` points to outlives the connection.
  explicit Connection(const CommandContext& context);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // The task that answers a request; at least one argument. Requests are
  // given in the order in which they came. `has_memory`: for Multi::Add.
  TaskPtr Understand(CommandArguments arguments, bool has_memory = true);
  // The task that answers a request with this error. It also discards an open transaction.
  TaskPtr Refuse(const std::string& error);

  // For CLIENT LIST: what is kept of requests, and of answers.
  void SetHeld(size_t request_bytes, size_t answer_bytes) {
    client_.request_bytes = request_bytes;
    client_.answer_bytes = answer_bytes;
  }

  // Of the commands that are queued for a transaction.
  size_t queued_bytes() const { return client_.multi.bytes(); }

  // Null: it has not signed in.
  const User* user() const { return client_.user; }
  // There are users, and it has not signed in.
  bool is_stranger() const {
    return client_.user == nullptr && client_.HasUsers();
  }
  // It has shown a certificate of this name: signed in as the user of that name, if any.
  void SignInAs(absl::string_view name) {
    if (client_.HasUsers()) {
      client_.user = client_.context.users->Certified(name);
    }
  }
  // The users are others now. False: it had signed in as one that there is no more.
  bool RenewUser();
  // EXEC then does nothing of what is queued.
  void SpoilTransaction() { client_.multi.Spoil(); }
  // What UserSource has found of the next request's password, or why it refuses another request.
  void NoteVerified(absl::StatusOr<std::string> hash) {
    client_.verified = std::move(hash);
  }
  // Before then this request is not to be understood (sign_in_pace.h).
  Time UnderstandableFrom(const CommandArguments& arguments) const;
  // The check that must precede Understand. EXEC needs that of the commands that it runs.
  UserCheck UserCheckBefore(const CommandArguments& arguments) const;

 private:
  bool RunsTransaction(const CommandArguments& arguments) const;

  ClientState client_;
  UserCheck queued_check_ = UserCheck::kNone;  // The strictest since MULTI.
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_CONNECTION_H_
