#include "node/run/request_gate.h"

#include "core/flow/quorum_gate.h"
#include "node/status/status_text.h"

namespace distdb {

absl::Status RequestGate::CheckAny() const {
  if (local_.is_starting())
    return absl::UnavailableError("this node is starting; use another node");
  if (drains_since_.has_value()) {
    return absl::UnavailableError(
        "this node is shutting down, so the request was not applied; use "
        "another node");
  }
  const Epochs* const epochs = members_.epochs();
  if (epochs != nullptr && epochs->participant().IsJoining()) {
    return absl::UnavailableError(
        "this node is not a member yet, so the request was not applied; use "
        "another node");
  }
  if (members_.tracker().is_leaving() ||
      (epochs != nullptr && epochs->participant().IsRemoved())) {
    return absl::UnavailableError(
        "this node is no longer a member, so the request was not applied; use "
        "another node");
  }
  if (local_.driver().is_suspended())
    return absl::UnavailableError(kAwaitsFounding);
  return absl::OkStatus();
}

absl::Status RequestGate::CheckHasData() const {
  if (local_.is_loading()) return CheckAny();
  if (local_.founding().is_waiting())
    return absl::UnavailableError(kAwaitsFounding);
  if (local_.LacksFounders()) return absl::UnavailableError(kAwaitsFounders);
  if (local_.founding().state() == FoundingState::kHasData)
    return absl::OkStatus();
  return absl::UnavailableError(
      "this node has started without data, and is still catching up; use "
      "another node, or restore a backup if too few nodes have the data");
}

absl::Status RequestGate::CheckStaleRead() const {
  if (absl::Status has_data = CheckHasData(); !has_data.ok()) return has_data;
  if (tail_.users() == nullptr) return absl::OkStatus();
  return absl::UnavailableError(
      "this node's log changes the users, which the node cannot confirm "
      "without a quorum; use another node");
}

absl::StatusOr<uint64_t> RequestGate::CheckWrite(const Request& write,
                                                 bool restores) {
  if (peers_.links().StandsAside()) {
    return absl::UnavailableError(
        "another process is running as this node, so the request was not "
        "applied; see this node's log output");
  }
  absl::StatusOr<uint64_t> cost =
      local_.memory().Admit(write.command, restores);
  if (!cost.ok()) return cost;
  if (write.timeout > 0 ? local_.disk().is_lost() : local_.disk().hangs()) {
    ++stats_.writes_dropped;
    return absl::UnavailableError(
        "this node's disk is unresponsive, so the request was not applied; use "
        "another node");
  }
  local_.memory().NoteTaken(write);
  return cost;
}

}  // namespace distdb
