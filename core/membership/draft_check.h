// What the operator's command checks before it signs a configuration that a node has drafted.
// That node may be Byzantine. The voters check that the draft makes only one change (MayFollow).

#ifndef DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_
#define DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_

#include "absl/status/status.h"
#include "core/members.h"
#include "core/membership/listing.h"

namespace distdb::membership {

// `agreed` is the current configuration (agreed_listing.h). Unavailable means that the node
// may only lag, and FailedPrecondition that the change needs `--yes` (safeguards.h).
absl::Status CheckDraft(const ChangeRequest& request, const Members& draft,
                        const Listing& agreed);

absl::Status DraftsSomethingElse();

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_DRAFT_CHECK_H_
