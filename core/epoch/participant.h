// Participant: a node's part in an epoch change. It obeys the operator's directives, reports its
// pending mutations, and keeps the closing batch.
//
// Invariants: state() is what the host has last saved, and the replica is sealed accordingly before
// any response is made. The rank of `promised` only grows within an epoch.

#ifndef DISTDB_CORE_EPOCH_PARTICIPANT_H_
#define DISTDB_CORE_EPOCH_PARTICIPANT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/epoch/messages.h"
#include "core/event.h"
#include "core/protocol/signer.h"
#include "core/replica.h"

namespace distdb::epoch {

class Participant {
 public:
  class Host {
   public:
    // Replaces the saved state atomically and durably.
    virtual absl::Status Save(const DurableState& state) = 0;
    // Gives the replica this event. A new replica must get seal() before any message.
    virtual void Step(const SealEpoch& seal) = 0;
    virtual const Replica& replica() const = 0;
    virtual bool HasRoomForSnapshot() const = 0;

   protected:
    ~Host() = default;
  };
  struct Identity {
    uint64_t cluster_id = 0;
    NodeId self;
    std::string key;
    bool is_founder = true;
    const Signer* signer = nullptr;
  };

  // The host and the signer outlive it.
  Participant(Identity identity, DurableState saved, Host* host)
      : identity_(std::move(identity)),
        host_(*host),
        state_(std::move(saved)) {}

  const DurableState& state() const { return state_; }
  uint32_t configuration() const { return NumberAfter(state_.entered); }
  // A new machine that no SWITCH has named yet.
  bool IsJoining() const {
    return !identity_.is_founder && !state_.entered.has_value();
  }
  bool IsRemoved() const {
    return state_.next.has_value() && !IsNamedBy(*state_.next);
  }
  // Whether the host must hold back new writes.
  bool IsPaused() const;
  SealEpoch seal() const;
  // What to pass on to peers of this epoch.
  const std::optional<Directive>& latest() const {
    return state_.next.has_value() ? state_.next : state_.promised;
  }

  // For a start without a log. The closing batch is of no use without the store.
  absl::Status NoteLogLost();
  // From any source. An outdated directive is ignored. Needs no replica.
  absl::Status Obey(const Directive& directive);
  // Returns the encoded Response.
  absl::StatusOr<std::string> HandleQuery(absl::string_view bytes);

  // Whether the host must now prepare a log for the epoch of state().next, and call Enter.
  bool MustSwitch() const { return state_.next.has_value() && !IsRemoved(); }
  // These require that. A keeper's log begins with WriteFirstSnapshot, and any other is empty.
  // MayBeKeeper needs no replica.
  bool MayBeKeeper() const {
    return state_.prepared == state_.next->transition;
  }
  bool IsKeeper() const {
    return MayBeKeeper() && HasReached(state_.prepared->cut);
  }
  // The commit point of the swap of logs. Afterwards the old replica must take no step.
  absl::Status Enter();

 private:
  struct Report {
    std::vector<Seq> watermarks;
    std::string bytes;
    Digest digest;
  };

  absl::Status Commit(DurableState state);
  bool IsNamedBy(const Directive& last_switch) const;
  bool IsSigned(const Directive& directive) const {
    return IsAuthentic(directive, identity_.cluster_id, *identity_.signer);
  }
  bool IsNews(const Directive& directive) const;
  bool IsSealedBy(const Ballot& ballot) const;
  bool HasReached(const std::vector<Seq>& cut) const;
  bool HasData() const;
  bool KnowsItsVotes() const;
  absl::Status Prepare(const Query& query);
  ReportPage PageOfReport(const std::vector<Seq>& watermarks, uint64_t offset);
  Response Respond(const Query& query);

  const Identity identity_;
  Host& host_;
  DurableState state_;
  // Both are of state_.promised.
  std::optional<Report> report_;
  std::string received_;  // Of the closing batch.
};

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_PARTICIPANT_H_
