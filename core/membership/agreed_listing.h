// Which listing the operator's commands believe, where members may be Byzantine. A single node
// could name false voters for a new machine, claim that a live node is down, or obtain a signature
// for a configuration number that the cluster has yet to reach.
//
// So a listing must be confirmed by f + 1 of the voters that the cluster directory names, and by
// two if it names three. The command then records it there, and the next look starts from that.

#ifndef DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_
#define DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/membership/listing.h"
#include "core/membership/roster.h"
#include "core/protocol/members.h"

namespace distdb::membership {

// What the cluster directory knows.
struct KnownMembers {
  // Whose listings count.
  NodeSet Witnesses() const;
  // How many of them must agree.
  int Needed() const;

  // The latest configuration that a command has confirmed, or else that of the nodes' files.
  uint32_t number = 0;
  Roster roster;
  // The keys and addresses in any of its files, including those of a drafted node.
  std::vector<Machine> machines;
  // Nodes that may be voters, though the files do not prove it. They raise f, but are no witnesses.
  int unproven_voters = 0;
};

// Returns the latest listing that enough witnesses confirm, or Unavailable. `answers` are by node
// number, each from a different node. Each member's state in the result is backed by as many.
absl::StatusOr<Listing> ConfirmListing(
    const KnownMembers& known, const std::map<uint32_t, Listing>& answers);

// Explains a listing that could not be confirmed: FailedPrecondition if the directory is so far
// behind it that waiting cannot help.
absl::Status CheckConfirmable(const KnownMembers& known,
                              const Listing& listing);

// For commands that sign nothing: in mode raft, or without a directory. Returns the index of the
// latest listing on which at least two nodes and a third of all agree. A lone one is believed, as
// the cluster may have no other node.
std::optional<size_t> FindAgreedListing(const std::vector<Listing>& listings);

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_
