// CommandContext: what the commands of a connection refer to.

#ifndef DISTDB_NODE_REDIS_COMMANDS_COMMAND_CONTEXT_H_
#define DISTDB_NODE_REDIS_COMMANDS_COMMAND_CONTEXT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/api/backend.h"
#include "node/redis/commands/scan_cursors.h"

namespace distdb {

class ApplyPauser;
class ClientList;
class CommandStats;
class ReadGate;
class ScriptRunner;
class SignInPace;
class SlowLog;
class Users;
class UserSource;
struct User;

// Not owned; outlives the tasks.
struct CommandContext {
  Backend* backend = nullptr;
  ReadGate* gate = nullptr;
  ApplyPauser* pauser = nullptr;
  ScanCursors* cursors = nullptr;
  // Null or empty: whoever connects may do everything.
  const Users* users = nullptr;
  // Null: those are all, and have fast hashes.
  UserSource* user_source = nullptr;
  // Null: nobody keeps a list.
  ClientList* clients = nullptr;
  // Null: passwords may be tried at any pace. Else there is a list of clients.
  SignInPace* pace = nullptr;
  // Null: nobody notes what takes long.
  SlowLog* slow_log = nullptr;
  // Null: nobody counts them.
  CommandStats* stats = nullptr;
  // Where commands may read and write in one step.
  ScriptRunner* scripts = nullptr;
  // Where the client counts among those of one address (network.h); null: nowhere.
  const std::string* network = nullptr;
  // Whether commands may read and write in one step (ReplicaStatus::HasLog).
  bool transacts = false;
  size_t value_bytes_max = kValueBytesMax;
  ClientId client;
  // Who sent the command, valid only while that is parsed. Null: there are no users.
  const User* user = nullptr;
  // Where the client is: "127.0.0.1:40312"; and which address of this node it reached.
  std::string address;
  std::string local_address;
  // In which answers that need no replica are written.
  Protocol protocol = Protocol::kResp2;
};

using CommandArguments = std::vector<std::string>;

// What a request counts for where memory has a limit. An argument takes some even where
// it is empty, which is left out for the few that most commands have.
inline size_t BytesOf(const CommandArguments& arguments) {
  constexpr size_t kFew = 4;
  size_t bytes = 0;
  for (const std::string& argument : arguments) bytes += argument.size();
  if (arguments.size() > kFew) {
    bytes += (arguments.size() - kFew) * sizeof(std::string);
  }
  return bytes;
}

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_COMMAND_CONTEXT_H_
