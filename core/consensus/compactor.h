// Compactor: decides which entries leave memory, and which records the
// write-ahead log must keep beside a snapshot.
//
// An applied entry is compacted once every member has it. A member that is down
// must not make the log grow without bound, so beyond a size limit entries are
// also compacted as far as a snapshot covers them. The member then catches up by
// state transfer.
//
// Invariant: no index that it returns exceeds the applied index that it is given.

#ifndef DISTDB_CORE_CONSENSUS_COMPACTOR_H_
#define DISTDB_CORE_CONSENSUS_COMPACTOR_H_

#include <algorithm>
#include <cstddef>

#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"

namespace distdb::sequence {

class Compactor {
 public:
  explicit Compactor(const Config& config)
      : soft_limit_(config.retained_memory_bytes_max),
        hard_limit_(config.retained_bytes_max) {}

  // Every member has the entries up to this index.
  Index replicated_index() const { return replicated_index_; }
  // Raises replicated_index(), and returns how far `log` can be compacted
  // without leaving any member behind.
  Index Advance(Index replicated, const Log& log, Index applied);

  bool ExceedsSoftLimit(const Log& log) const {
    return log.bytes() > soft_limit_;
  }
  bool ExceedsHardLimit(const Log& log) const {
    return log.bytes() > hard_limit_;
  }
  // Returns how far to compact `log` to meet the soft limit, at most up to
  // `snapshot`. `connected` holds the progress of the members that are up: below
  // the hard limit, the entries that they still need are kept.
  Index Shed(const Log& log, Index applied, Index snapshot,
             absl::Span<const Index> connected) const;

  // Recovery from the snapshot being written needs all records from pinned() on.
  void BeginSnapshot(Token first_pending) { pinned_ = first_pending; }
  void Pin(Token record) { pinned_ = std::min(pinned_, record); }
  Token pinned() const { return pinned_; }

  void Fields(auto& archive) { archive(replicated_index_, pinned_); }

 private:
  const size_t soft_limit_;
  const size_t hard_limit_;
  Index replicated_index_ = 0;
  Token pinned_;
};

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_COMPACTOR_H_
