#include "node/redis/connection.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/read/read_gate.h"
#include "node/api/sign_in_pace.h"
#include "node/api/users.h"
#include "node/redis/atomic_read.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/acl.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/commands.h"
#include "node/redis/commands/history_commands.h"
#include "node/redis/commands/task.h"
#include "node/redis/connection_commands.h"
#include "node/redis/sign_in_commands.h"

namespace distdb {
namespace {

// Of the last command; no name is longer, and so much takes no memory of its own.
constexpr size_t kWordBytesMax = 15;

// See ClientState::OnlyListens.
bool IsForSubscribers(absl::string_view name) {
  constexpr absl::string_view kNames[] = {
      "ping",  "psubscribe", "punsubscribe", "quit",
      "reset", "subscribe",  "unsubscribe"};
  return std::any_of(std::begin(kNames), std::end(kNames),
                     [name](absl::string_view each) {
                       return absl::EqualsIgnoreCase(each, name);
                     });
}

bool UsesDatabase(const CommandArguments& arguments) {
  const AllowedStates allowed = NeedsOf(arguments).allowed;
  // Only commands on keys need a grant, and leave the check for a restore to the replica.
  return (allowed.restoring && !allowed.no_grant && !allowed.loading) ||
         absl::EqualsIgnoreCase(arguments[0], "dbsize");
}

// Empty unless the replica's state refuses the request.
std::string DenialByState(const ReplicaStatus& replica,
                          const CommandArguments& arguments) {
  if (CheckStates(replica, /*allowed=*/{}).ok()) return "";
  const absl::Status refusal = CheckStates(replica, NeedsOf(arguments).allowed);
  if (refusal.ok()) return "";
  // Clients know these words of Redis.
  if (replica.IsLoading())
    return "LOADING distdb is loading the dataset in memory";
  return absl::StrCat(IsRestoreInProgress(refusal) ? "LOADING " : "NOPERM ",
                      refusal.message());
}

}  // namespace

Connection::Connection(const CommandContext& context)
    : client_{.context = context} {
  if (context.clients == nullptr) return;
  client_.connected = client_.last_request = context.clients->now();
  context.clients->Add(&client_);
}

Connection::~Connection() {
  if (client_.context.clients == nullptr) return;
  client_.context.clients->Remove(client_.context.client);
}

bool Connection::RenewUser() {
  if (client_.user == nullptr) return true;
  const User* const now = client_.context.users->Find(*client_.user);
  // What is queued was judged by the rights of then.
  if (now != nullptr && *now != *client_.user) client_.multi.Spoil();
  client_.user = now;
  return now != nullptr || !client_.HasUsers();
}

Time Connection::UnderstandableFrom(const CommandArguments& arguments) const {
  const CommandContext& context = client_.context;
  const std::optional<Credentials> as = CredentialsOf(arguments);
  if (!as.has_value() || context.pace == nullptr) return Time(0);
  return context.pace->MayTryAt({*context.network, as->user, as->password});
}

bool Connection::RunsTransaction(const CommandArguments& arguments) const {
  return client_.multi.open() && arguments.size() == 1 &&
         absl::EqualsIgnoreCase(arguments[0], "exec");
}

UserCheck Connection::UserCheckBefore(const CommandArguments& arguments) const {
  return RunsTransaction(arguments) ? queued_check_
                                    : NeedsOf(arguments).user_check;
}

TaskPtr Connection::Refuse(const std::string& error) {
  TaskPtr refused = MakeError(error);
  refused->set_protocol(client_.context.protocol);
  return client_.multi.open() ? client_.multi.Add(std::move(refused), 0)
                              : std::move(refused);
}

TaskPtr Connection::Understand(CommandArguments arguments, bool has_memory) {
  CommandContext& context = client_.context;
  if (context.clients != nullptr) {
    client_.last_request = context.clients->now();
    client_.last_command.assign(arguments[0], 0, kWordBytesMax);
    client_.last_subcommand.assign(
        arguments.size() > 1 ? arguments[1] : std::string(), 0, kWordBytesMax);
  }
  if (context.backend != nullptr && !client_.multi.open() &&
      RepeatsFinish(arguments, context.backend->replica()))
    return MakeSimple("OK");
  std::string denial =
      client_.HasUsers() ? Denial(client_.user, arguments) : std::string();
  if (denial.empty() && client_.multi.open() && StandsAlone(arguments))
    denial = "ERR Command not allowed inside a transaction";
  if (denial.empty() && client_.wants_other_database &&
      UsesDatabase(arguments)) {
    denial =
        "ERR this connection has asked for a database that does not exist: "
        "configure the client for database 0, or send SELECT 0";
  }
  if (denial.empty() && context.backend != nullptr)
    denial = DenialByState(context.backend->replica(), arguments);
  if (denial.empty() && context.backend != nullptr)
    denial = DenialByScope(context.backend->replica().Scope(), arguments);
  if (denial.empty() && !client_.verified.ok() &&
      !CredentialsOf(arguments).has_value()) {
    denial = absl::StrCat("UNAVAILABLE ", client_.verified.status().message());
    if (RunsTransaction(arguments)) client_.multi.End();
  }
  if (!denial.empty()) return Refuse(denial);
  if (client_.OnlyListens() && !IsForSubscribers(arguments[0])) {
    return MakeError(absl::StrCat(
        "ERR Can't execute ", Quote(absl::AsciiStrToLower(arguments[0])),
        ": only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
        "allowed in this context"));
  }
  const ConnectionCommand* own = FindConnectionCommand(arguments[0]);
  const bool at_once = own != nullptr && own->Fits(arguments) &&
                       own->in_transaction == Within::kAtOnce;
  const bool queued = client_.multi.open() && !at_once;
  queued_check_ = client_.multi.open()
                      ? std::max(queued_check_, NeedsOf(arguments).user_check)
                      : UserCheck::kNone;
  context.user = client_.user;
  const size_t bytes = queued ? BytesOf(arguments) : 0;
  TaskPtr task = own != nullptr ? Carry(*own, arguments, client_)
                                : ParseCommand(std::move(arguments), context);
  task->set_protocol(context.protocol);
  if (!queued)
    return context.transacts ? MakeAtomic(std::move(task)) : std::move(task);
  return client_.multi.Add(std::move(task), bytes, has_memory);
}

}  // namespace distdb
