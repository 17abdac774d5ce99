// Subscriptions: which clients want to hear when which keys change, as Redis'
// keyspace notifications tell it:
//
//   __keyspace@0__:KEY       the message is the event: set, del or expired
//   __keyevent@0__:EVENT     the message is the key
//
// Redis tells nobody of FLUSHALL. Here the subscribers of kFlushChannel get an empty message, which
// no pattern matches.
//
// Clients subscribe to channels, or to patterns of them (glob.h). There are no
// other channels.
//
// Bounds, which who calls Add has to keep: kChannelsMax, kChannelBytesMax and
// kPatternsMax for each client. Each change of a key is compared with all patterns.

#ifndef DISTDB_NODE_REDIS_SUBSCRIPTIONS_H_
#define DISTDB_NODE_REDIS_SUBSCRIPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {

inline constexpr size_t kChannelsMax = 100'000;
// Of their names.
inline constexpr size_t kChannelBytesMax = 32 * 1024 * 1024;
inline constexpr size_t kPatternsMax = 1000;

inline constexpr char kFlushChannel[] = "__distdb__:flush";

// What has become of a key, or with kFlushed of all keys.
enum class KeyEvent : uint8_t { kSet, kDeleted, kExpired, kFlushed };

class Subscriptions {
 public:
  enum class Kind : uint8_t { kChannel, kPattern };

  // To each client that hears of it, once for its channel and once for each
  // pattern that fits; `pattern` is empty for a channel.
  using Tell = absl::FunctionRef<void(
      ClientId client, absl::string_view pattern, absl::string_view channel,
      absl::string_view message)>;

  // Whether anything comes on this channel, or could on one with this pattern.
  static bool Exists(Kind kind, absl::string_view name);

  // What a client has already, or has not, is left as it is.
  void Add(ClientId client, Kind kind, const std::string& name);
  void Remove(ClientId client, Kind kind, const std::string& name);
  void RemoveAll(ClientId client);

  bool empty() const { return clients_.empty(); }
  size_t channels() const { return channels_.size(); }
  size_t patterns() const { return patterns_.size(); }
  bool Has(ClientId client) const { return clients_.contains(client); }
  bool Has(ClientId client, Kind kind, const std::string& name) const;
  size_t Count(ClientId client, Kind kind) const;
  size_t Count(ClientId client) const {
    return Count(client, Kind::kChannel) + Count(client, Kind::kPattern);
  }
  // Of the names of its channels.
  size_t ChannelBytes(ClientId client) const;
  // In order.
  std::vector<std::string> Names(ClientId client, Kind kind) const;

  void Publish(absl::string_view key, KeyEvent event, Tell tell) const;

 private:
  using Clients = std::set<ClientId>;
  struct Of {
    std::set<std::string> channels;
    size_t channel_bytes = 0;
    std::set<std::string> patterns;
  };

  void TellChannel(absl::string_view channel, absl::string_view message,
                   Tell tell) const;
  void PublishOn(absl::string_view channel, absl::string_view message,
                 Tell tell) const;

  absl::flat_hash_map<ClientId, Of> clients_;
  absl::flat_hash_map<std::string, Clients> channels_;
  std::map<std::string, Clients> patterns_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SUBSCRIPTIONS_H_
