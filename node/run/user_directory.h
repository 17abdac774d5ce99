// UserDirectory: a node's users, from its configuration and from the replicated AuthTable.
//
// Clients have to authenticate if the configuration has users, or if the table is enabled. Then
// the users of both count. Under grants only those of the configuration do.
//
// One thread computes bcrypt hashes. A sign-in is refused beyond kWaitingMax different passwords,
// or as many for one user as SignInPace lets be wrong at once.

#ifndef DISTDB_NODE_RUN_USER_DIRECTORY_H_
#define DISTDB_NODE_RUN_USER_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/account.h"
#include "core/client/command.h"
#include "core/event.h"
#include "core/store/auth_table.h"
#include "net/event_loop.h"
#include "node/api/user_source.h"
#include "node/api/users.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class UserDirectory final : public UserSource {
 public:
  static constexpr size_t kWaitingMax = 1024;
  static constexpr ClientId kClient{uint64_t{1} << 61};  // Of its reads.

  struct Options {
    Users configured;
    // Null while the log is being read.
    std::function<const AuthTable*()> table;
    std::function<bool()> may_lag;  // See UserSource.
    std::function<bool()> has_quorum;
    // Hands a read to the replica. Its reply goes to OnReply.
    std::function<void(Request)> submit;
    std::function<void(const Users& now, const Users& before)> on_change;
  };

  // `loop` outlives it.
  UserDirectory(Options options, EventLoop* loop)
      : options_(std::move(options)),
        loop_(*loop),
        users_(options_.configured) {}

  const Users& users() const { return users_; }
  // For a Redis client of this user, which is null if it is anonymous. Nothing: its permissions
  // cannot depend on the replicated users.
  std::optional<Account> AccountOf(const User* user) const;
  void SetConfigured(Users users);
  // After the table may have changed, before any client hears of a later write.
  void Refresh(bool is_other_table);
  void OnReply(const Reply& reply);

  // UserSource.
  bool MayLag() const override { return options_.may_lag(); }
  void CatchUp(Duration timeout,
               std::function<void(absl::Status)> then) override;
  bool MustConfirm(const User* user) const override;
  absl::Status RefusalOfChange(const absl::Status& wait) const override;
  bool NeedsVerifying(absl::string_view name,
                      absl::string_view password) const override;
  void Verify(std::string name, std::string password, OnHash then) override;
  void Hash(std::string password, OnHash then) override;

 private:
  struct Job {
    std::function<std::string()> work;  // Runs on the thread.
    OnHash then;
  };

  void Rebuild();
  void SendReads();
  void Match(const std::string& name, const std::string& password, OnHash then);
  void FinishMatch(const std::vector<std::string>& hashes,
                   const std::string& password,
                   const absl::StatusOr<std::string>& hash);
  void Post(OnHash then, absl::StatusOr<std::string> result);
  void Enqueue(Job job);
  void StartNext();

  Options options_;
  EventLoop& loop_;
  Users users_;
  // The table's revision and switch, as of users_.
  std::pair<uint64_t, bool> seen_;
  uint64_t last_read_ = 0;
  // Who waits for each read. Those of one iteration of the event loop share one, by timeout.
  std::map<RequestId, std::vector<std::function<void(absl::Status)>>> reads_;
  std::map<Duration, RequestId> unsent_;
  // For each bcrypt hash that has been matched, a fast hash of that password. Pools of clients
  // reconnect all at once.
  std::map<std::string, std::string> matched_;
  // Who waits for a job, by the user's hashes and the password.
  std::map<std::vector<std::string>, std::map<std::string, std::vector<OnHash>>>
      matching_;
  std::deque<Job> jobs_;                // The first is running.
  std::unique_ptr<SyncThread> thread_;  // From the first job on.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_USER_DIRECTORY_H_
