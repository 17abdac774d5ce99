// DatabaseClient: asks a node, as the command line does. Blocking.
//
// Where it knows several nodes it asks the first that answers, and goes on to the next
// where one fails: with a read always, and with a write only if nothing was done.
//
// Errors: Unavailable (nobody there, or the connection broke), DeadlineExceeded
// (no answer in time; a write may still take effect), or what the node said.
//
// Not thread-safe.

#ifndef DISTDB_NODE_COMMAND_DATABASE_CLIENT_H_
#define DISTDB_NODE_COMMAND_DATABASE_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "net/tls/client_port.h"

namespace distdb {

class DatabaseClient {
 public:
  // Which nodes are asked, and as which user.
  struct Access {
    // To that node alone, for short replies.
    Access ToOne(const Endpoint& node, Duration wait) const;

    std::vector<Endpoint> nodes;  // One or more.
    ClientTls tls;                // Null: in the clear.
    std::string user;
    std::string password;                // Empty: it does not sign in.
    Duration wait_max = 3600 * kSecond;  // Shortens each wait for a node.
    // More than a node waits for itself, so that its own error comes first.
    Duration call_timeout = 15 * kSecond;
    // Twice what a node sends at most, so a Byzantine one cannot fill the command's memory.
    size_t reply_bytes_max = 64 * 1024 * 1024;
  };
  static absl::StatusOr<DatabaseClient> Connect(Access access);
  static absl::StatusOr<DatabaseClient> Connect(const Endpoint& endpoint) {
    return Connect(Access{.nodes = {endpoint}});
  }

  // The token of the write. In `expires_in_ms` milliseconds the key is gone, if they are
  // given.
  absl::StatusOr<std::string> Put(
      const std::string& key, const std::string& value,
      absl::optional<int64_t> expires_in_ms = absl::nullopt);

  struct Deleted {
    std::string token;
    bool existed = false;
  };
  absl::StatusOr<Deleted> Delete(const std::string& key);

  // What a read must see.
  struct Freshness {
    // The node waits until it has what this token names; empty is nothing.
    std::string at_least;
    bool stale = false;  // See core/client/command.h.

    void AddTo(std::vector<std::string>& words) const;
  };
  // Get: nothing where the key has no value. List: all keys with the prefix,
  // page after page.
  absl::StatusOr<absl::optional<std::string>> Get(const std::string& key,
                                                  const Freshness& freshness);
  absl::StatusOr<std::vector<KeyValue>> List(const std::string& prefix,
                                             const Freshness& freshness);
  // The same in one request, which is atomic in the modes with a log. OutOfRange if that cannot
  // hold all keys.
  absl::StatusOr<std::vector<KeyValue>> ListAtOnce(const std::string& prefix,
                                                   const Freshness& freshness);

  struct BackupPage {
    uint64_t session = 0;
    bool last = false;
    std::string bytes;
    uint64_t cluster_id = 0;
    uint32_t node = 0;  // From 1.
    // In the first page: the linearizable read before it. It needs a quorum, which a backup does
    // not.
    absl::Status barrier;
    std::vector<std::string> skipped;  // See BackupSession::Page.
  };
  // The first page, with revisions, leases and users.
  absl::StatusOr<BackupPage> BeginBackup();
  // The same for BackupDetail::kExport.
  absl::StatusOr<BackupPage> BeginExport();
  // Either of the two, without the damaged values.
  absl::StatusOr<BackupPage> BeginBackupOfIntact(bool exports);
  absl::StatusOr<BackupPage> NextBackupPage(uint64_t session);
  // Empty unless the node has signed that backup.
  std::string BackupSignature(uint64_t session);

  // DISTDB.RETENTION with these arguments.
  absl::StatusOr<std::string> Retention(std::vector<std::string> words);

  // The commands of one write of a restore. With a `restore_id` it belongs to the restore that has
  // begun with it (node/redis/commands/history_commands.h).
  using Requests = std::vector<std::vector<std::string>>;
  // DISTDB.RESTORE, and in the same transaction the keys' expiry times, in Unix milliseconds.
  using Expiries = std::vector<std::pair<std::string, int64_t>>;
  static Requests RestoreRequests(std::vector<std::string> words,
                                  uint64_t restore_id,
                                  const Expiries& expiries = {});
  // Requires only deletes, only puts, or only puts with an Expiry::Kind::kAt.
  static Requests WriteRequests(std::vector<Mutation> mutations,
                                uint64_t restore_id);

  // Each of these may be done twice, where a node fails.
  absl::Status WriteAll(const Requests& requests);
  absl::Status Restore(std::vector<std::string> words,
                       uint64_t restore_id = 0) {
    return WriteAll(RestoreRequests(std::move(words), restore_id));
  }
  absl::Status Write(std::vector<Mutation> mutations) {
    return WriteAll(WriteRequests(std::move(mutations), 0));
  }

  // The two halves of WriteAll, at the current node only. Until each Send has had its Receive, in
  // order, nothing else may be asked. After an error but Aborted, the connection is unusable.
  absl::Status Send(const Requests& requests);
  absl::Status Receive(const Requests& requests);

  // Whether the user may send such a command. Its syntax must be wrong, so it has no effect.
  absl::Status CheckPermission(std::vector<std::string> words);

  // After a linearizable read, if the user may read at the node.
  absl::StatusOr<int64_t> KeyCount();

  // What stands behind DISTDB.MEMBERS (node/members/encoding.h). It may be asked twice, where
  // a node fails.
  absl::StatusOr<std::string> Members(std::vector<std::string> words);

  // For a request that may take effect twice. It is also repeated where all nodes fail, as in an
  // election or a restart, until call_timeout has passed since the first failure.
  absl::StatusOr<RespValue> CallIdempotent(
      const std::vector<std::string>& words);

  const Access& access() const { return access_; }
  void set_call_timeout(Duration timeout) { access_.call_timeout = timeout; }
  // That node is asked, too, once those before it have failed.
  void AddNode(const Endpoint& node);
  // All that may be asked, without the one that is asked now.
  std::vector<Endpoint> OtherNodes() const;
  // That one of them is asked from now on, if it can be.
  void TurnTo(const Endpoint& node);
  // The same for the next one that answers. False: no other does.
  bool TurnToNext();
  // Another client, of the same user, that asks this node alone.
  absl::StatusOr<DatabaseClient> ConnectTo(const Endpoint& node,
                                           Duration wait_max) const;
  // Connects anew, also to the node that was asked last. Where none answers, nothing changes.
  void Reconnect();

  // Calls `on_change` with each key under the prefix that changes from now on, and its latest value
  // at this node. It returns only if that fails, or with OK once `on_change` returns false.
  absl::Status Watch(
      const std::string& prefix, absl::FunctionRef<void()> on_start,
      absl::FunctionRef<bool(const std::string& key,
                             const absl::optional<std::string>& value)>
          on_change);

  // Empty unless the node has a proof that this member has equivocated.
  absl::StatusOr<std::string> Proof(NodeId member);

  // Lines for people, each ended by '\n'.
  absl::StatusOr<std::string> Nodes();
  absl::StatusOr<std::string> Status();
  // One object, with a list of the members.
  absl::StatusOr<std::string> StatusJson();

 private:
  // When a request may be made again at another node.
  enum class Repeat {
    kAlways,
    kIfNothingWasDone,
    kNowhere,  // Only this node can answer it.
  };

  DatabaseClient(Access access, size_t at, RespClient client)
      : access_(std::move(access)), at_(at), client_(std::move(client)) {}

  // To the first that answers of those from access.nodes[begin] on, with the first behind
  // the last, `count` in all.
  static absl::StatusOr<DatabaseClient> ConnectFrom(Access access, size_t begin,
                                                    size_t count);

  absl::StatusOr<RespValue> Call(std::vector<std::string> words,
                                 Repeat repeat = Repeat::kAlways);
  // Passes over the nodes that fail, or refuse because they lack their data.
  absl::StatusOr<BackupPage> BeginAtNodeWithData(
      const std::vector<std::string>& words);
  // An error that is an answer is a Status here, Aborted.
  absl::StatusOr<std::vector<RespValue>> CallAll(const Requests& requests,
                                                 Repeat repeat);
  Duration CallTimeout() const;
  // Appends one page; says whether there are more keys after it.
  absl::StatusOr<bool> ListPage(const std::string& prefix,
                                const Freshness& freshness, std::string limit,
                                std::vector<KeyValue>& entries);

  Access access_;
  size_t at_;  // In access_.nodes.
  RespClient client_;
};

// What stands behind `name: ` in a node's status; empty: it tells no such thing.
absl::string_view ValueInStatus(absl::string_view status,
                                absl::string_view name);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_DATABASE_CLIENT_H_
