// RestoreState: whether a backup is being restored into the store, which was empty before.
//
// Meanwhile the log applies no other writes, and no read is served. So clients see a restore whole
// or not at all. From entry format 4 on; etcd::RestoreStep changes it.

#ifndef DISTDB_CORE_STORE_RESTORE_STATE_H_
#define DISTDB_CORE_STORE_RESTORE_STATE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace distdb {

struct RestoreState {
  // Of the restore that runs, or that has finished last. 0: there is none. Whoever knows it can
  // finish the restore and read the data, so no client is told it.
  uint64_t id = 0;
  bool is_running = false;
  // Whether there were users or roles before it. If not, those that it wrote go with its keys.
  bool had_users = false;

  void Fields(auto& archive) { archive(id, is_running, had_users); }
  friend bool operator==(const RestoreState&, const RestoreState&) = default;
};

// In modes without a log, and before entry format 4, this key stands in for that state. It only
// makes the nodes unready.
inline constexpr char kRestoreMarkerKey[] = "__distdb__:restore-in-progress";

inline constexpr absl::string_view kRestoreInProgress =
    "a restore has not finished; if it was interrupted, repeat it, or run "
    "`distdb restore --abandon`";

// The request has had no effect.
inline absl::Status RestoreInProgress() {
  return absl::UnavailableError(kRestoreInProgress);
}
inline bool IsRestoreInProgress(const absl::Status& status) {
  return absl::EndsWith(status.message(), kRestoreInProgress);
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_RESTORE_STATE_H_
