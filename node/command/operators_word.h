// The operator's word for who belongs to a cluster, in modes whose members may lie: no node can
// let another one in, take one out, or choose the leader.
//
// A node proposes the next list. It is signed here once it is what was asked for, by the key in
// DIR/admin.pem.

#ifndef DISTDB_NODE_COMMAND_OPERATORS_WORD_H_
#define DISTDB_NODE_COMMAND_OPERATORS_WORD_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/membership/listing.h"
#include "net/tls/keys.h"

namespace distdb {

absl::StatusOr<PrivateKey> ReadAdminKey(const std::string& dir);

// What DISTDB.MEMBERS answers where it wants to have a list signed.
bool WantsSignature(absl::string_view answer);

// What to say next. `asked`: the words to which that was the answer. `agreed`: the
// configuration that the list must follow.
absl::StatusOr<std::vector<std::string>> SignProposal(
    const std::string& dir, const std::vector<std::string>& asked,
    absl::string_view answer, const membership::Listing& agreed);

// f + 1: so many of the listed voters include a correct one.
int VotersToBelieve(const membership::Listing& agreed);

// The same where a node is to lead. `answers` are those of the voters, to which the next words go.
// They are signed for a view that f + 1 voters have reached, so they cannot be saved for later.
bool WantsEachTold(absl::string_view answer);
absl::StatusOr<std::vector<std::string>> SignLead(
    const std::string& dir, std::vector<std::string> asked,
    const std::vector<std::string>& answers, const membership::Listing& agreed);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_OPERATORS_WORD_H_
