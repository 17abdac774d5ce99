#include "core/flow/quorum_gate.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/membership/node_names.h"
#include "core/service/command_bytes.h"

namespace distdb {

std::string DescribeAwaited(NodeSet awaited, int missing) {
  return absl::StrCat(
      "this node is new or has lost data, and must first ask its peers whether "
      "it has voted before: start ",
      missing < awaited.size() ? absl::StrCat(missing, " of ") : "",
      membership::Names(awaited));
}

void QuorumGate::Add(Request request, Time now) {
  const size_t bytes = sizeof(Waiting) + BytesWritten(request.command);
  bytes_ += bytes;
  waiting_.push_back({std::move(request), bytes, now});
}

Request QuorumGate::TakeFirst() {
  Request request = std::move(waiting_.front().request);
  bytes_ -= waiting_.front().bytes;
  waiting_.pop_front();
  return request;
}

std::vector<Request> QuorumGate::TakePassing() {
  std::vector<Request> passing;
  while (IsOpen() && !waiting_.empty()) passing.push_back(TakeFirst());
  return passing;
}

std::vector<Request> QuorumGate::TakeRefused(Time now) {
  std::vector<Request> refused;
  while (RefusesAt() <= now || bytes_ > kBytesMax) {
    refused.push_back(TakeFirst());
  }
  return refused;
}

absl::Status QuorumGate::Refusal(const Command& command) const {
  if (lacks_founders_) {
    return absl::ResourceExhaustedError(
        absl::StrCat(up_, " of ", nodes_, " nodes up: ", kAwaitsFounders));
  }
  if (!awaited_.empty()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        up_, " of ", nodes_, " nodes up, ", needed_,
        " needed: ", IsWrite(command) ? "nothing was written; " : "",
        DescribeAwaited(awaited_, needed_ - up_)));
  }
  if (needed_ > nodes_) {
    return absl::ResourceExhaustedError(absl::StrCat(
        up_, " of ", nodes_, " nodes up, but too many lack their data: ",
        IsWrite(command) ? "nothing was written" : "use a local read (--stale)",
        "; see `distdb status` for how to recover"));
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      up_, " of ", nodes_, " nodes up, ", needed_, " needed: ",
      IsWrite(command) ? "nothing was written; retry when more nodes are up"
                       : "this node may lack acknowledged writes; use a local "
                         "read (--stale), or retry when more nodes are up"));
}

Time QuorumGate::RefusesAt() const {
  if (waiting_.empty()) return kNever;
  const Time since = waiting_.front().since;
  return std::max(
      {since, std::min(since, changed_) + kPatience, patient_until_});
}

}  // namespace distdb
