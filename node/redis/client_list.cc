#include "node/redis/client_list.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "node/redis/commands/commands.h"
#include "node/redis/multi.h"

namespace distdb {
namespace {

constexpr absl::string_view kWithSubcommands[] = {
    "acl", "client", "command", "config", "memory", "object", "slowlog"};

// "get", "client|list", or "NULL" before the first one.
std::string NameOfLast(const ClientState& client) {
  std::string name = absl::AsciiStrToLower(client.last_command);
  if (FindCommand(name) == nullptr) return "NULL";
  if (!client.last_subcommand.empty() &&
      std::find(std::begin(kWithSubcommands), std::end(kWithSubcommands),
                name) != std::end(kWithSubcommands)) {
    absl::StrAppend(&name, "|", absl::AsciiStrToLower(client.last_subcommand));
  }
  return name;
}

}  // namespace

bool ClientState::OnlyListens() const {
  return context.protocol == Protocol::kResp2 && context.clients != nullptr &&
         context.clients->Subscribes(context.client);
}

const ClientState* ClientList::Find(ClientId client) const {
  const auto found = clients_.find(client);
  return found == clients_.end() ? nullptr : found->second;
}

// The names are Redis', so that libraries read them: some end at one that is missing.
std::string ClientList::Describe(const ClientState& client) const {
  const Multi& multi = client.multi;
  std::string line = absl::StrCat(
      "id=", client.context.client.value(), " addr=", client.context.address,
      " laddr=", client.context.local_address, " name=", client.name,
      " age=", (now() - client.connected) / kSecond,
      " idle=", (now() - client.last_request) / kSecond);
  const ClientId id = client.context.client;
  const std::string flags =
      absl::StrCat(Subscribes(id) ? "P" : "", multi.open() ? "x" : "");
  absl::StrAppend(
      &line, " flags=", flags.empty() ? "N" : flags,
      " db=0 sub=", subscriptions_.Count(id, Subscriptions::Kind::kChannel),
      " psub=", subscriptions_.Count(id, Subscriptions::Kind::kPattern),
      " ssub=0 multi=");
  if (multi.open()) {
    absl::StrAppend(&line, multi.size());
  } else {
    line.append("-1");
  }
  absl::StrAppend(
      &line, " qbuf=", client.request_bytes,
      " qbuf-free=0 argv-mem=0 multi-mem=", multi.bytes(),
      " obl=0 oll=0 omem=", client.answer_bytes,
      " tot-mem=", client.request_bytes + multi.bytes() + client.answer_bytes,
      " events=", client.answer_bytes > 0 ? "rw" : "r",
      " cmd=", NameOfLast(client),
      " user=", client.user == nullptr ? "default" : client.user->name,
      " redir=-1 lib-name=", client.library,
      " lib-ver=", client.library_version,
      " resp=", static_cast<int>(client.context.protocol), "\n");
  return line;
}

std::string ClientList::DescribeAll(bool subscribe) const {
  std::string lines;
  for (const auto& [id, client] : clients_) {
    if (Subscribes(id) == subscribe) lines += Describe(*client);
  }
  return lines;
}

std::string ClientList::DescribeAll() const {
  std::string lines;
  for (const auto& [id, client] : clients_) lines += Describe(*client);
  return lines;
}

}  // namespace distdb
