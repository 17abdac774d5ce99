// Claims: which process is which node, as one node sees it: each of its peers
// (claim.h).
//
//   claims.Tell(peer, signs, now, handshake);  // to one with that peer's key
//   status = claims.Check(handshake, signs, now);  // what such a one says
//
// `signs`: what has come on the link with the peer in question.
//
// Pure: time comes in. Not thread-safe.

#ifndef DISTDB_NET_PEER_CLAIMS_H_
#define DISTDB_NET_PEER_CLAIMS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "net/claim.h"
#include "net/codec/frame.h"

namespace distdb {

class Claims {
 public:
  // `process` is this one's number.
  Claims(uint64_t process, size_t nodes, Duration patience)
      : process_(process), peers_(nodes, Claim(patience)) {}

  // The link with `peer` is up, and with which of its processes; or it is down.
  void Begin(NodeId peer, uint64_t process) {
    peers_[peer.value()].Begin(process);
  }
  void End(NodeId peer) { peers_[peer.value()].End(); }

  // Adds to `ours` with which process this node is linked as `peer`.
  void Tell(NodeId peer, const Claim::Signs& signs, Time now,
            Handshake& ours) const;

  // OK unless two processes hold one node's key: AlreadyExists when this or the
  // one that speaks is the second, Unavailable while that is not clear. If not
  // OK, the process that is linked as theirs.node, if any, is to be asked for a
  // sign of life. Requires a node of the cluster.
  absl::Status Check(const Handshake& theirs, const Claim::Signs& signs,
                     Time now);

  // Whether the peer claims to be linked to another live process with this node's key.
  bool SaysKeyIsInUse(const Handshake& theirs) const {
    return NamesAnother(theirs) && theirs.linked_process_lives;
  }

 private:
  bool NamesAnother(const Handshake& theirs) const {
    return theirs.linked_process != 0 && theirs.linked_process != process_;
  }

  uint64_t process_;
  std::vector<Claim> peers_;
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_CLAIMS_H_
