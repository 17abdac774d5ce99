// What a Byzantine voter of protocol 2 signs and sends by itself, for lying_node.cc.

#ifndef DISTDB_NODE_TESTING_VOTER_ATTACKS_H_
#define DISTDB_NODE_TESTING_VOTER_ATTACKS_H_

#include "absl/strings/string_view.h"
#include "core/replica.h"
#include "net/peer/peer_links.h"

namespace distdb {

// Plays the attack of that name once. Returns whether there is one that has sent something.
bool PlayAttack(absl::string_view name, const Replica& replica,
                PeerLinks& links);
bool IsAttack(absl::string_view name);

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_VOTER_ATTACKS_H_
