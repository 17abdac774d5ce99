// Which node's listing the operator's commands believe, where members may be Byzantine. A single
// node could claim that a grant is gone, or name false voters for a new endpoint.

#ifndef DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_
#define DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "core/membership/listing.h"

namespace distdb::membership {

// Returns the index of the latest listing on which at least two nodes and a third of all agree.
// A lone one is believed, as the cluster may have no other node.
std::optional<size_t> FindAgreedListing(const std::vector<Listing>& listings);

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_AGREED_LISTING_H_
