// Recovery: rebuilds a node's durable state from its write-ahead log.
//
// A restarted node must stand by every vote that it may have sent, and must not
// return to a view that it has left. Votes have no record of their own. A node
// votes only for a signed log head that is durable along with its entries, so
// recovery treats the highest valid one as accepted.

#ifndef DISTDB_CORE_ORDERED_RECOVERY_H_
#define DISTDB_CORE_ORDERED_RECOVERY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/payload.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/ordered/chain.h"
#include "core/ordered/configuration.h"
#include "core/ordered/draft.h"
#include "core/ordered/entry_validator.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/protocol/record.h"

namespace distdb::ordered {

// A seal record with this head says that the node votes no more in the record's view. Earlier
// releases ignore it, as it matches no log.
inline SignedPlace AbstentionMark() {
  SignedPlace mark;
  mark.place.digest.bytes.fill(0xff);
  return mark;
}

struct RecoveredState {
  // voted_log.h explains these.
  sequence::Log entries;
  Chain chain;
  Index verified_index = 0;
  SignedPlace accepted_head;
  Index locked_index = 0;
  Index read_index = 0;
  View abstains_in = 0;
  Index commit_index = 0;
  Index applied_index = 0;  // That of the last checkpoint.
  std::vector<sequence::Session> applied_sessions;
  uint64_t applied_bytes = 0;
  // Delivery::configuration for the entries after each of these indexes.
  std::map<Index, std::shared_ptr<const Members>> configurations;

  View view = 1;
  Beginning installed;
  // The logs of proposed views that this node has endorsed, and the last such view.
  std::deque<Draft> endorsed;
  View endorsed_view = 0;

  bool is_admitted = false;
  uint32_t disk = 1;
  Payload certificates;  // The last record of disk_certificates.h.
};

// Also advances `configuration`, on which `validator` must be built. Fails if
// entries are missing, or if a record is of another mode or cluster.
absl::StatusOr<RecoveredState> RecoverState(const Config& config,
                                            absl::Span<const Record> records,
                                            const EntryValidator& validator,
                                            Configuration& configuration);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_RECOVERY_H_
