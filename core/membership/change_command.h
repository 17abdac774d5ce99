// ChangeCommand: the steps of `distdb members`, `lead` and `upgrade`. The command
// line and the simulator both run it, and do the I/O that step() asks for.
//
//   draft ─► request ─► (look until committed) ─► place ─► (look until up) ─► confirm
//
// Draft, place and confirm concern the files of a new machine, and are skipped
// for other changes. The command can be interrupted after any step. Run again, it
// resumes from those files.
//
// Invariants: a key that the cluster may still admit is never discarded. Files
// are placed only for a machine that a committed configuration names. A node that
// lags behind what the command has already seen is not believed.

#ifndef DISTDB_CORE_MEMBERSHIP_CHANGE_COMMAND_H_
#define DISTDB_CORE_MEMBERSHIP_CHANGE_COMMAND_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/membership/listing.h"
#include "core/protocol/members.h"

namespace distdb::membership {

// What an interrupted command has left for one node.
struct UnfinishedNode {
  std::string key;
  bool is_draft = true;
  uint32_t listed_in = 0;  // The configuration that names it, if that was seen.
};

// Whether this answer to a request shows that the request has no effect.
bool IsRefusal(const absl::Status& answer);

class ChangeCommand {
 public:
  enum class Step : uint8_t {
    kLook,   // Get a listing, and call HandleListing.
    kDraft,  // Write a key and a configuration, or reuse a draft: HandleDraft.
    // These end with HandleResult.
    kRequest,  // Send request() to a node.
    kDropDraft,
    kPlace,    // Record listing().number, and move the draft into place.
    kConfirm,  // Report success, and mark the files as finished.
    kDone,
  };

  // To add a node, `request` may leave the number open. `host` is that of a new
  // machine, or empty. A request that has no effect is repeated after `retry`.
  ChangeCommand(ChangeRequest request, std::string host,
                std::map<uint32_t, UnfinishedNode> unfinished, Duration retry)
      : request_(std::move(request)),
        host_(std::move(host)),
        unfinished_(std::move(unfinished)),
        retry_(retry) {}

  Step step() const { return step_; }
  // Whether the next look should wait for a moment.
  bool is_polling() const { return is_polling_; }
  const ChangeRequest& request() const { return request_; }
  // The latest one seen.
  const Listing& listing() const { return listing_; }
  // What it is waiting for, to show to the operator. It may be empty.
  const std::string& progress() const { return progress_; }
  const absl::Status& result() const { return result_; }

  void HandleListing(absl::StatusOr<Listing> listing, Time now);
  void HandleDraft(absl::StatusOr<Machine> machine);
  // A node has got the operator's signature. It can commit the change, whatever it answers.
  void NoteSigned() { was_signed_ = true; }
  void HandleResult(const absl::Status& status);

 private:
  enum class Phase : uint8_t { kStarting, kChanging, kJoining };

  bool IsElsewhere(const Listed& listed) const {
    return !host_.empty() && listed.host != host_;
  }
  const Listed* Resumable(uint32_t id) const;
  uint32_t NumberToAdd() const;
  bool IsStale(const Listing& listing) const;
  bool IsCommitted() const;
  void Start();
  void FollowChange(Time now);
  void FollowJoin();
  void Go(Step step);
  void Poll(std::string progress);
  void Fail(absl::Status why);

  ChangeRequest request_;
  const std::string host_;
  const std::map<uint32_t, UnfinishedNode> unfinished_;
  const Duration retry_;
  Phase phase_ = Phase::kStarting;
  Step step_ = Step::kLook;
  bool is_polling_ = false;
  Listing listing_;
  std::optional<Time> retry_at_;
  bool was_submitted_ = false;  // Some request may still take effect.
  bool was_signed_ = false;
  std::string progress_;
  absl::Status result_;
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_CHANGE_COMMAND_H_
