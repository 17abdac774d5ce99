// The operator's command builds the next configuration from the confirmed listing and its request.
// It signs only if the draft of the contacted node, which may be Byzantine, is exactly that.

#ifndef DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_
#define DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_

#include "absl/status/status.h"
#include "core/membership/listing.h"
#include "core/protocol/members.h"

namespace distdb::membership {

// `agreed` is the current configuration (agreed_listing.h). Unavailable means that the node
// may only lag, and FailedPrecondition that the change needs `--yes` (safeguards.h).
absl::Status CheckDraft(const ChangeRequest& request, const Members& draft,
                        const Listing& agreed);

absl::Status DraftsSomethingElse();

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_
