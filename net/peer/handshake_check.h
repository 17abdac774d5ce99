// What two nodes must agree on before they talk.

#ifndef DISTDB_NET_PEER_HANDSHAKE_CHECK_H_
#define DISTDB_NET_PEER_HANDSHAKE_CHECK_H_

#include <optional>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "net/codec/frame.h"

namespace distdb {

// How a handshake came in.
struct HandshakeContext {
  // The peer that we have dialled as such.
  std::optional<NodeId> dialled;
  // Who the other side has proven to be.
  std::optional<NodeId> proven;
  // We have dialled, for an introduction.
  bool introducing = false;
  // Who belongs to this cluster. Once that has changed, a peer must be configured for changes.
  NodeSet members;
  bool have_changed = false;
  uint32_t entry_format =
      kFirstEntryFormat;  // That the cluster has switched to.
};

// OK, or FailedPrecondition with what does not agree. Between two peers the one
// with the larger id dials; for an introduction, anybody who can prove who he
// is.
absl::Status CheckHandshake(const Handshake& ours, const Handshake& theirs,
                            const HandshakeContext& context);

// Why a peer of another epoch is refused.
absl::Status EpochMismatch(Epoch theirs, Epoch ours);

}  // namespace distdb

#endif  // DISTDB_NET_PEER_HANDSHAKE_CHECK_H_
