// EntryValidator: the checks that an entry must pass, whoever sent it.
//
// They keep a Byzantine leader from forging, repeating or reordering the writes
// of other nodes. CanFollow is cheap and runs on arrival. A voter runs IsSigned
// later, while the disk syncs.
//
// A node that does not vote runs all checks on arrival, also on entries that are said to be
// committed. So whatever it believes about votes, its log has no write that nobody made.

#ifndef DISTDB_CORE_ORDERED_ENTRY_VALIDATOR_H_
#define DISTDB_CORE_ORDERED_ENTRY_VALIDATOR_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/consensus/log.h"
#include "core/consensus/proposal_queue.h"
#include "core/ordered/configuration.h"
#include "core/ordered/proofs.h"
#include "core/protocol/signer.h"
#include "core/replicator.h"

namespace distdb::ordered {

class EntryValidator {
 public:
  // All references outlive the validator.
  EntryValidator(const Config& config, WellFormed well_formed,
                 const Configuration& configuration,
                 const sequence::ProposalQueue& proposals)
      : config_(config),
        well_formed_(well_formed),
        configuration_(configuration),
        proposals_(proposals) {}

  // Whether no correct node can have proposed this entry.
  bool IsMalformed(const sequence::Entry& entry) const;
  // A member without a grant proposes nothing larger than a tick.
  bool IsTooLargeForOrigin(const sequence::Entry& entry) const;
  // Whether the entry is well formed, and is the next one of its origin in a log
  // that ends with `sessions`.
  bool CanFollow(const sequence::Entry& entry,
                 const std::vector<sequence::Session>& sessions) const;
  // Whether its origin has signed it; for a reconfiguration, the operator. The configuration in
  // force must also permit it. Requires an entry that has passed CanFollow.
  bool IsSigned(const sequence::Entry& entry) const;
  // Whether the entry may enter the log or a draft, with the same requirement.
  bool PassesOnArrival(const sequence::Entry& entry) const {
    return configuration_.IsVoter() || IsSigned(entry);
  }
  struct Review {
    bool is_permitted = false;
    bool renews = false;
  };
  // Of a batch without its signature; see apply/permits.h.
  Review ReviewBatch(NodeId origin, absl::string_view body) const;
  // What the signature of an origin's entry is for.
  Purpose PurposeOf(Seq seq) const;

 private:
  bool IsBatch(absl::string_view body) const;
  bool IsAuthorized(NodeId changed, absl::string_view members,
                    const Signature& signature) const;

  const Config& config_;
  const WellFormed well_formed_;
  const Configuration& configuration_;
  const sequence::ProposalQueue& proposals_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ENTRY_VALIDATOR_H_
