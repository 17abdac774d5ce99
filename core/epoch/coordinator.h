// Coordinator: `distdb members` in modes bracha and broadcast, without its I/O.
//
// The driver keeps polling every address at which a node may be, each at its own pace:
//
//   node = coordinator.HandleResponse(Send(address, coordinator.NextQuery(node)));
//
// Responses are signed, so addresses need no trust. Safety rests on no state of the command: it
// may be killed at any time, start from a stale directory, or run beside another one.

#ifndef DISTDB_CORE_EPOCH_COORDINATOR_H_
#define DISTDB_CORE_EPOCH_COORDINATOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/epoch/attempt.h"
#include "core/epoch/messages.h"
#include "core/membership/listing.h"
#include "core/protocol/members.h"

namespace distdb::epoch {

class Coordinator {
 public:
  static constexpr Duration kFirstPatience =
      kSecond;  // It doubles with each attempt.
  static constexpr int kAttemptsMax = 4;

  // `founders` count only without a `last_switch`. The ballot needs a random nonce, and its number
  // should be the wall clock's time, so that it outranks delayed directives of killed commands.
  Coordinator(const ClusterInfo& cluster, Members founders,
              std::optional<Directive> last_switch, Ballot first);

  // The latest that any node has proven. The driver records any change before the next query.
  const std::optional<Directive>& last_switch() const { return last_switch_; }
  const Members& members() const { return members_; }

  // Each of these three starts an operation, and ends the one in progress.
  //
  // Finds out which members are up. It pauses no write.
  void Survey(Time now);
  // Requires a survey, and an add, replace or remove that is possible in members(). It may
  // complete another command's change instead, so the caller checks members() afterwards. If it
  // refuses the change while writes are paused, it cancels first.
  void Change(const membership::ChangeRequest& request, Time now);
  // Requires a survey. Resumes writes, or completes a change that may have been decided.
  void Cancel(bool is_sure, Time now);

  bool is_busy() const { return task_ != Task::kNone; }
  const absl::Status& result() const { return result_; }
  // Why the last attempt is being repeated, if it is.
  const std::string& setback() const { return setback_; }
  // The keys in the closing batch of last_switch(), if this command has made that.
  const std::vector<std::string>& closing_keys() const { return closing_keys_; }

  // Since the last survey began: the members that have answered from the latest epoch, those of
  // them that have all data, whether any holds back writes, and whether this key has answered.
  NodeSet Up() const;
  NodeSet WithData() const;
  bool IsAnyPaused() const;
  bool HasHeardFrom(const std::string& key) const {
    return keys_heard_.contains(key);
  }

  // `to` is the member that has last answered at that address.
  std::string NextQuery(std::optional<NodeId> to);
  // Returns the member that has signed it.
  std::optional<NodeId> HandleResponse(absl::string_view bytes);
  void Tick(Time now);

 private:
  enum class Task : uint8_t { kNone, kSurvey, kBallots };

  void Adopt(const Directive& last_switch);
  bool IsConsistent(const Response& response) const;
  void DropIfInvalid(std::optional<Directive>& directive) const;
  void SignLastSwitchAgain();
  NodeSet Down() const {
    return NodeSet(members_.voters.bits() & ~Up().bits());
  }
  NodeSet Disputed() const;
  NodeSet ExcludedIf(bool is_sure) const;
  absl::Status CheckFeasible(const Members& next, bool is_sure) const;
  bool HasQuorumWithout(NodeSet excluded) const;
  void BeginBallots(std::optional<Members> next, NodeSet excluded, Time now);
  void BeginAttempt(Time now);
  void EndAttempt(Time now);
  void Finish(absl::Status result);

  const ClusterInfo cluster_;
  std::optional<Directive> last_switch_;
  bool has_former_signature_ =
      false;  // The admin key has been rotated since last_switch_.
  Members members_;
  Ballot ballot_;  // It has the highest number seen.
  uint64_t sequence_ = 0;
  uint64_t surveyed_after_ = 0;  // A sequence number.
  std::map<NodeId, Response> responses_;
  std::set<std::string> keys_heard_;

  Task task_ = Task::kNone;
  Time began_;
  std::optional<Members> next_;
  NodeSet excluded_;
  int attempts_ = 0;
  std::optional<Attempt> attempt_;
  Time retry_at_ = kNever;
  absl::Status result_;
  absl::Status refusal_;  // The result of the cancellation in progress.
  std::string setback_;
  std::vector<std::string> closing_keys_;
};

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_COORDINATOR_H_
