#include "net/peer/claims.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/claim.h"
#include "net/codec/frame.h"

namespace distdb {

void Claims::Tell(NodeId peer, const Claim::Signs& signs, Time now,
                  Handshake& ours) const {
  const Claim::Notice notice = peers_[peer.value()].NoticeFor(signs, now);
  ours.linked_process = notice.process;
  ours.linked_process_lives = notice.lives;
}

absl::Status Claims::Check(const Handshake& theirs, const Claim::Signs& signs,
                           Time now) {
  if (SaysKeyIsInUse(theirs)) {
    return absl::AlreadyExistsError(
        "the peer is connected to another process that holds this node's key, "
        "and refuses this one");
  }
  if (NamesAnother(theirs)) {
    return absl::UnavailableError(
        "the peer is first checking whether another process with this node's "
        "key is still alive");
  }
  const uint32_t id = theirs.node.value() + 1;
  switch (peers_[theirs.node.value()].Judge(theirs.process, signs, now)) {
    case Claim::Ruling::kHolds:
      return absl::OkStatus();
    case Claim::Ruling::kUnclear:
      return absl::UnavailableError(
          absl::StrCat("another process is connected as node-", id,
                       "; checking whether it is still alive"));
    case Claim::Ruling::kRefused:
      break;
  }
  return absl::AlreadyExistsError(
      absl::StrCat("a second process holds the key of node-", id,
                   " and is refused, because the first is still alive; was a "
                   "node's directory copied?"));
}

}  // namespace distdb
