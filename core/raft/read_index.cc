#include "core/raft/read_index.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/node_set.h"

namespace distdb::raft {

void ReadIndex::Request(Effects& effects) {
  if (std::exchange(is_wanted_, false)) ++requested_;
  requested_at_ = node_.now;
  const std::optional<NodeId> leader = node_.soft.leader;
  if (!node_.proposals.is_open() || !leader.has_value()) return;
  const Read read{.life = node_.proposals.session(), .ticket = requested_};
  if (node_.IsLeader()) return HandleRequest(node_.self(), read, effects);
  node_.Send(NodeSet::Of(*leader), read, effects);
}

void ReadIndex::HandleGrant(uint64_t ticket, Index index) {
  constexpr size_t kGrantsMax = 1024;
  if (ticket <= readable_ || ticket > requested_) return;
  // With a full disk, nothing is applied for long. A later grant covers the
  // reads of the one that it replaces.
  if (grants_.size() == Lowered(Knob::kRaftReadGrants, kGrantsMax))
    grants_.pop_back();
  grants_.push_back({ticket, index});
  Release();
}

void ReadIndex::Release() {
  for (const Grant& grant : grants_) {
    if (grant.index > node_.log.applied_index()) continue;
    readable_ = std::max(readable_, grant.ticket);
  }
  DISTDB_CHECK(readable_ <= requested_, "a readable ticket was requested");
  std::erase_if(grants_,
                [this](const Grant& each) { return each.ticket <= readable_; });
}

void ReadIndex::HandleRequest(NodeId from, const Read& read, Effects& effects) {
  if (!node_.IsLeader()) return;
  // A grant covers all earlier tickets, so a node has one waiting request.
  const Pending request{from, read.life, read.ticket};
  const auto waiting =
      std::find_if(pending_.begin(), pending_.end(), [&](const Pending& each) {
        return each.node == from && each.round == 0;
      });
  if (waiting == pending_.end()) {
    pending_.push_back(request);
  } else {
    *waiting = request;
  }
  MaybeStartRound(effects);
}

void ReadIndex::MaybeStartRound(Effects& effects) {
  const auto waits = [](const Pending& each) { return each.round == 0; };
  if (std::any_of(pending_.begin(), pending_.end(), waits) &&
      node_.HasCommittedInTerm() && confirmed_round_ == replication_.round()) {
    StartRound(effects);
  }
}

void ReadIndex::StartRound(Effects& effects) {
  replication_.SendHeartbeat(effects);
  for (Pending& request : pending_) {
    if (request.round != 0 || !node_.HasCommittedInTerm()) continue;
    request.round = replication_.round();
    request.index = node_.log.commit_index();
  }
  GrantConfirmed(effects);
}

void ReadIndex::GrantConfirmed(Effects& effects) {
  DISTDB_CHECK(node_.IsLeader(), "only a leader grants reads");
  if (replication_.round() <= confirmed_round_) return;
  const uint64_t confirmed = replication_.ConfirmedRound();
  if (confirmed <= confirmed_round_) return;
  confirmed_round_ = confirmed;
  const auto is_confirmed = [&](const Pending& each) {
    return each.round != 0 && each.round <= confirmed;
  };
  for (const Pending& request : pending_) {
    if (!is_confirmed(request)) continue;
    if (request.node == node_.self()) {
      HandleGrant(request.ticket, request.index);
    } else {
      node_.Send(NodeSet::Of(request.node),
                 ReadAt{.life = request.session,
                        .ticket = request.ticket,
                        .commit = request.index},
                 effects);
    }
  }
  std::erase_if(pending_, is_confirmed);
  MaybeStartRound(effects);
}

void ReadIndex::DropRequests() {
  pending_.clear();
  confirmed_round_ = 0;
}

}  // namespace distdb::raft
