// What a node hands to the leader where one of its writes has got no place at the first try.
//
// Mostly that is the same write. But a leader's request to end leases is good only at that
// moment. The next leader would give it a later time, and perhaps a place before its own request
// to extend them. Then leases would end that nobody could keep alive. So a batch that does nothing
// takes its place in the session. Whoever leads asks again in time (expiry_scheduler.h).

#ifndef DISTDB_CORE_CONSENSUS_SECOND_TRY_H_
#define DISTDB_CORE_CONSENSUS_SECOND_TRY_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb::sequence {

// The batch to hand over in place of `batch`, without a time. Not set: `batch` goes as it is.
std::optional<std::string> ForSecondTry(absl::string_view batch);

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_SECOND_TRY_H_
