#include "net/peer/handshake_check.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/protocol/entry_format.h"
#include "net/codec/frame.h"

namespace distdb {
namespace {

template <typename Value>
absl::Status Differs(absl::string_view what, const Value& there,
                     const Value& here) {
  return absl::FailedPreconditionError(
      absl::StrCat(what, " ", there, " at the peer, but ", here, " here"));
}

std::string NameOf(NodeId node) {
  return absl::StrCat("node-", node.value() + 1);
}

// Who dials has the larger id, and nobody has ours.
absl::Status CheckDialler(const Handshake& ours, const Handshake& theirs,
                          const HandshakeContext& context) {
  if (theirs.introduction && !context.proven.has_value()) {
    return absl::FailedPreconditionError(
        "an unauthenticated node requested peer addresses");
  }
  if (theirs.introduction) return absl::OkStatus();
  if (theirs.node > ours.node && theirs.node.value() < kNodesMax &&
      context.members.Contains(theirs.node)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat(NameOf(theirs.node), " is not expected to dial ",
                   NameOf(ours.node), " in a cluster of ", ours.nodes));
}

}  // namespace

absl::Status EpochMismatch(Epoch theirs, Epoch ours) {
  return Differs("epoch", theirs.value(), ours.value());
}

absl::Status CheckHandshake(const Handshake& ours, const Handshake& theirs,
                            const HandshakeContext& context) {
  if (theirs.protocol_version != ours.protocol_version) {
    return Differs("protocol version", theirs.protocol_version,
                   ours.protocol_version);
  }
  if (theirs.cluster_id != ours.cluster_id) {
    return Differs("cluster", absl::CEscape(theirs.cluster_id),
                   absl::CEscape(ours.cluster_id));
  }
  if (theirs.epoch != ours.epoch)
    return EpochMismatch(theirs.epoch, ours.epoch);
  const bool may_differ = theirs.knows_members && ours.knows_members;
  if (theirs.nodes != ours.nodes && !may_differ) {
    return Differs("number of nodes", theirs.nodes, ours.nodes);
  }
  if (context.dialled.has_value() && theirs.node != *context.dialled) {
    return Differs("name", NameOf(theirs.node), NameOf(*context.dialled));
  }
  if (context.proven.has_value() && theirs.node != *context.proven) {
    return absl::FailedPreconditionError(absl::StrCat(NameOf(*context.proven),
                                                      " identifies itself as ",
                                                      NameOf(theirs.node)));
  }
  if (theirs.entry_format < kEntryFormat4) {
    return absl::FailedPreconditionError(absl::StrCat(
        NameOf(theirs.node),
        " runs a release before 2027.1, which cannot share a cluster with this "
        "one: start it with release 2027.1 or this release"));
  }
  if (theirs.entry_format < context.entry_format) {
    return absl::FailedPreconditionError(absl::StrCat(
        NameOf(theirs.node), " runs an older release without entry format ",
        context.entry_format,
        ", which this cluster uses: start it with this release"));
  }
  if (context.have_changed && !theirs.knows_members) {
    return absl::FailedPreconditionError(absl::StrCat(
        NameOf(theirs.node),
        " is configured without membership changes, but this cluster's "
        "membership has changed: set admin_key in its configuration"));
  }
  if (!context.dialled.has_value() && !context.introducing) {
    return CheckDialler(ours, theirs, context);
  }
  if (theirs.introduction) {
    return absl::FailedPreconditionError(
        absl::StrCat(NameOf(theirs.node),
                     " was dialled, but requested peer addresses, which only "
                     "the dialling side may do"));
  }
  return absl::OkStatus();
}

}  // namespace distdb
