#include "node/redis/subscriptions.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/store/glob.h"

namespace distdb {
namespace {

constexpr absl::string_view kOfKey = "__keyspace@0__:";
constexpr absl::string_view kOfEvent = "__keyevent@0__:";

absl::string_view NameOf(KeyEvent event) {
  switch (event) {
    case KeyEvent::kSet:
      return "set";
    case KeyEvent::kDeleted:
      return "del";
    case KeyEvent::kExpired:
    case KeyEvent::kFlushed:
      break;
  }
  return "expired";
}

// Whether a channel with this prefix could fit.
bool MayFit(absl::string_view pattern, absl::string_view prefix) {
  const std::string fixed = GlobPrefix(pattern);
  if (fixed == pattern) return absl::StartsWith(pattern, prefix);
  return absl::StartsWith(fixed, prefix) || absl::StartsWith(prefix, fixed);
}

}  // namespace

bool Subscriptions::Exists(Kind kind, absl::string_view name) {
  if (kind == Kind::kPattern)
    return MayFit(name, kOfKey) || MayFit(name, kOfEvent);
  return absl::StartsWith(name, kOfKey) || absl::StartsWith(name, kOfEvent) ||
         name == kFlushChannel;
}

void Subscriptions::Add(ClientId client, Kind kind, const std::string& name) {
  Of& of = clients_[client];
  if (kind == Kind::kChannel) {
    if (of.channels.insert(name).second) of.channel_bytes += name.size();
    channels_[name].insert(client);
  } else {
    of.patterns.insert(name);
    patterns_[name].insert(client);
  }
}

void Subscriptions::Remove(ClientId client, Kind kind,
                           const std::string& name) {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return;
  Of& of = found->second;
  const auto leave = [client, &name](auto& all) {
    const auto it = all.find(name);
    it->second.erase(client);
    if (it->second.empty()) all.erase(it);
  };
  if (kind == Kind::kChannel) {
    if (of.channels.erase(name) > 0) {
      of.channel_bytes -= name.size();
      leave(channels_);
    }
  } else {
    if (of.patterns.erase(name) > 0) leave(patterns_);
  }
  if (of.channels.empty() && of.patterns.empty()) clients_.erase(found);
}

void Subscriptions::RemoveAll(ClientId client) {
  for (const Kind kind : {Kind::kChannel, Kind::kPattern}) {
    for (const std::string& name : Names(client, kind)) {
      Remove(client, kind, name);
    }
  }
}

bool Subscriptions::Has(ClientId client, Kind kind,
                        const std::string& name) const {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return false;
  const Of& of = found->second;
  return (kind == Kind::kChannel ? of.channels : of.patterns).contains(name);
}

size_t Subscriptions::Count(ClientId client, Kind kind) const {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return 0;
  return kind == Kind::kChannel ? found->second.channels.size()
                                : found->second.patterns.size();
}

size_t Subscriptions::ChannelBytes(ClientId client) const {
  const auto found = clients_.find(client);
  return found == clients_.end() ? 0 : found->second.channel_bytes;
}

std::vector<std::string> Subscriptions::Names(ClientId client,
                                              Kind kind) const {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return {};
  const std::set<std::string>& names =
      kind == Kind::kChannel ? found->second.channels : found->second.patterns;
  return {names.begin(), names.end()};
}

void Subscriptions::Publish(absl::string_view key, KeyEvent event,
                            Tell tell) const {
  if (empty()) return;
  if (event == KeyEvent::kFlushed) return TellChannel(kFlushChannel, "", tell);
  const absl::string_view name = NameOf(event);
  PublishOn(absl::StrCat(kOfKey, key), name, tell);
  PublishOn(absl::StrCat(kOfEvent, name), key, tell);
}

void Subscriptions::TellChannel(absl::string_view channel,
                                absl::string_view message, Tell tell) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return;
  for (const ClientId client : found->second)
    tell(client, "", channel, message);
}

void Subscriptions::PublishOn(absl::string_view channel,
                              absl::string_view message, Tell tell) const {
  TellChannel(channel, message, tell);
  for (const auto& [pattern, clients] : patterns_) {
    if (!MatchesGlob(pattern, channel)) continue;
    for (const ClientId client : clients) {
      tell(client, pattern, channel, message);
    }
  }
}

}  // namespace distdb
