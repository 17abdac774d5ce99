#include "node/redis/subscribe_commands.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "net/resp/reply_writer.h"
#include "node/redis/client_commands.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"
#include "node/redis/subscriptions.h"

namespace distdb {
namespace {

using Kind = Subscriptions::Kind;

TaskPtr MakeUnknownChannel(absl::string_view name) {
  return MakeError(absl::StrCat(
      "ERR ", Quote(name),
      ": only the keyspace notification channels __keyspace@0__:KEY and "
      "__keyevent@0__:EVENT are supported, where EVENT is set, del or expired; "
      "clients cannot PUBLISH"));
}

// Whether `client` may subscribe to `names`, too. What it has already counts once.
bool HasRoomFor(absl::Span<const std::string> names, Kind kind,
                const ClientState& client) {
  const ClientId id = client.context.client;
  const Subscriptions& subscriptions = client.context.clients->subscriptions();
  size_t count = subscriptions.Count(id, kind);
  size_t bytes = subscriptions.ChannelBytes(id);
  for (const std::string& name : names) {
    if (subscriptions.Has(id, kind, name)) continue;
    ++count;
    bytes += name.size();
  }
  if (kind == Kind::kPattern) return count <= kPatternsMax;
  return count <= kChannelsMax && bytes <= kChannelBytesMax;
}

TaskPtr MakeTooManySubscriptions(Kind kind) {
  if (kind == Kind::kChannel) {
    return MakeError(absl::StrCat(
        "ERR a client can subscribe to at most ", kChannelsMax,
        " channels, whose names total at most ", kChannelBytesMax,
        " bytes: PSUBSCRIBE to a pattern that matches many of them"));
  }
  return MakeError(absl::StrCat(
      "ERR a client can subscribe to at most ", kPatternsMax,
      " patterns: use a broader pattern, or SUBSCRIBE to the channels"));
}

// One answer for each name.
void AppendSubscription(absl::string_view what, const std::string* name,
                        const ClientState& client, std::string& reply) {
  const CommandContext& context = client.context;
  AppendPushHeader(context.protocol, 3, reply);
  AppendBulk(what, reply);
  if (name == nullptr) {
    AppendNil(context.protocol, reply);
  } else {
    AppendBulk(*name, reply);
  }
  AppendInteger(static_cast<int64_t>(
                    context.clients->subscriptions().Count(context.client)),
                reply);
}

template <Kind kind>
TaskPtr Subscribe(CommandArguments& arguments, ClientState& client) {
  if (client.context.clients == nullptr) return MakeError(kNoList);
  Subscriptions& subscriptions = client.context.clients->subscriptions();
  const auto names = absl::MakeConstSpan(arguments).subspan(1);
  for (const std::string& name : names) {
    if (!Subscriptions::Exists(kind, name)) return MakeUnknownChannel(name);
    TaskPtr refusal = kind == Kind::kPattern ? RefusePattern(name) : nullptr;
    if (refusal != nullptr) return refusal;
  }
  if (!HasRoomFor(names, kind, client)) return MakeTooManySubscriptions(kind);
  std::string reply;
  for (const std::string& name : names) {
    subscriptions.Add(client.context.client, kind, name);
    AppendSubscription(kind == Kind::kChannel ? "subscribe" : "psubscribe",
                       &name, client, reply);
  }
  return MakeAnswer(std::move(reply));
}

// From all, where none is named. It holds at once: of what an earlier command of the same
// pipeline is still changing, nothing is told.
template <Kind kind>
TaskPtr Unsubscribe(CommandArguments& arguments, ClientState& client) {
  if (client.context.clients == nullptr) return MakeError(kNoList);
  Subscriptions& subscriptions = client.context.clients->subscriptions();
  const ClientId id = client.context.client;
  const absl::string_view what =
      kind == Kind::kChannel ? "unsubscribe" : "punsubscribe";
  std::vector<std::string> names(arguments.begin() + 1, arguments.end());
  if (names.empty()) names = subscriptions.Names(id, kind);
  std::string reply;
  for (const std::string& name : names) {
    subscriptions.Remove(id, kind, name);
    AppendSubscription(what, &name, client, reply);
  }
  if (names.empty()) AppendSubscription(what, nullptr, client, reply);
  return MakeAnswer(std::move(reply));
}

}  // namespace

TaskPtr CarrySubscribe(CommandArguments& arguments, ClientState& client) {
  return Subscribe<Kind::kChannel>(arguments, client);
}
TaskPtr CarryPSubscribe(CommandArguments& arguments, ClientState& client) {
  return Subscribe<Kind::kPattern>(arguments, client);
}
TaskPtr CarryUnsubscribe(CommandArguments& arguments, ClientState& client) {
  return Unsubscribe<Kind::kChannel>(arguments, client);
}
TaskPtr CarryPUnsubscribe(CommandArguments& arguments, ClientState& client) {
  return Unsubscribe<Kind::kPattern>(arguments, client);
}

}  // namespace distdb
