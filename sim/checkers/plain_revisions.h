// What writes do to revisions and leases, and how requests of etcd's API are answered, in the
// plainest way: it keeps all that a key has ever been.
//
//   revisions.BeginWrite();
//   …                          // changes `keys`, and tells each change
//   revisions.EndWrite(keys);
//
// It is written by what etcd's API promises, without a look at core/etcd/ or core/store/,
// and shares with them only the form of requests and answers. Several values that a key gets
// in one write are one version of it, and a flush compacts all.

#ifndef DISTDB_SIM_CHECKERS_PLAIN_REVISIONS_H_
#define DISTDB_SIM_CHECKERS_PLAIN_REVISIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/etcd/account.h"
#include "core/etcd/request.h"
#include "core/protocol/members.h"
#include "core/store/lineage.h"

namespace distdb::sim {

struct PlainKey {
  std::string value;
  uint64_t version = 0;
  std::optional<int64_t> expires_at;  // In milliseconds.
  Lineage lineage = {};               // Where there are revisions.

  // A write removes only so many expired keys. Until then etcd's API alone shows the others.
  bool IsLive(int64_t log_time) const {
    return !expires_at.has_value() || *expires_at > log_time;
  }

  friend bool operator==(const PlainKey&, const PlainKey&) = default;
};
using PlainKeys = std::map<std::string, PlainKey, std::less<>>;

class PlainRevisions {
 public:
  // What a write has made of a key.
  struct Event {
    std::string key;
    std::optional<PlainKey> before;  // Not set: it was not there.
    std::optional<PlainKey> after;   // Not set: it went.
  };
  struct Lease {
    int64_t ttl = 0;      // In seconds.
    int64_t ends_at = 0;  // In milliseconds.
    uint64_t renewal = 0;
    std::string owner = {};
    NodeSet votes = {};
  };

  // Of now; 0: nobody has asked for any.
  uint64_t now() const { return now_; }
  uint64_t compacted() const { return compacted_; }
  const std::map<int64_t, Lease>& leases() const { return leases_; }
  // All keys as they were then, also where that is compacted.
  PlainKeys KeysAt(uint64_t revision) const;
  // By revision, in the order in which the write came to its keys.
  const std::map<uint64_t, std::vector<Event>>& events() const {
    return events_;
  }

  void BeginWrite() { has_changed_ = false; }
  // `key` has got a value, its new lease with it.
  void HasPut(const std::string& key, PlainKey& put);
  void HasDeleted(const std::string& key);
  // All keys have gone at once.
  void HasFlushed();
  void EndWrite(const PlainKeys& keys);

  // Does what a request asks for, as a part of this write. `position` is that of the write,
  // `time` that of the log.
  etcd::Answer Do(const etcd::Request& request, uint64_t position, int64_t time,
                  PlainKeys& keys);
  // What the request would have answered just after `revision`, had nothing been compacted and
  // had its leases existed. `keys` become those that it leaves.
  etcd::Answer DoAt(uint64_t revision, const etcd::Request& request,
                    PlainKeys& keys) const;
  bool Succeeds(const etcd::Txn& txn, PlainKeys& keys);
  // Runs have one replicated user, who puts single keys, and never enable authentication.
  std::optional<etcd::Refusal> Authorize(const etcd::Account& account,
                                         const etcd::Request& request) const;

  // The next requests are of this origin; see Delivery::configuration.
  void SetOrigin(NodeId origin, const Members* configuration) {
    origin_ = origin;
    configuration_ = configuration;
    if (configuration != nullptr && configuration->grants.has_value()) {
      permitted_.clear();
      password_ = 0;
    }
  }
  // The origin votes, and a lease with `quorum` votes ends as a write of its own.
  void Vote(int64_t lease, uint64_t renewal, size_t quorum, PlainKeys& keys);
  void DropVotes();

 private:
  class Etcd;

  void Touch(const std::string& key);
  // These are all keys of this revision, whatever the write has told.
  void Keep(const PlainKeys& keys);

  uint64_t now_ = 0;
  uint64_t compacted_ = 0;
  std::map<int64_t, Lease> leases_;
  std::set<std::string> permitted_;  // To that user.
  uint64_t password_ = 0;            // Its PasswordId.
  // By key and revision: what the key has become. Not set: it went.
  std::map<std::string, std::map<uint64_t, std::optional<PlainKey>>> versions_;
  const PlainRevisions* past_ =
      nullptr;         // If set, its versions are used instead.
  uint64_t kept_ = 0;  // The last revision that `versions_` has.
  std::map<uint64_t, std::vector<Event>> events_;
  // Of the write under way.
  bool has_changed_ = false;
  bool has_flushed_ = false;
  std::vector<std::string> touched_;
  NodeId origin_;
  const Members* configuration_ = nullptr;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PLAIN_REVISIONS_H_
