// BackupSession: a node's side of an online backup, as pages.
//
// The store is read in the order of its keys, a page at a time, while writes go
// on. What they change behind the reader is noted, and once the reader is
// through, those keys are read again, page by page, until one page holds all
// that are left. With that page, all pages done in order give the store exactly
// as it was when that last page was made: a consistent state, in which each
// write is whole or not there. Nothing is copied beforehand and no write waits.
//
//   BackupSession session(&store);
//   … session.OnDelivered(delivery) after each delivery is applied …
//   page = session.NextPage();   // until page->last
//
// Where keys expire, their entries say when; what has expired meanwhile does so
// again in the place where it is restored. A FLUSHALL leaves nothing that could be
// noted key by key: NextPage then says Aborted.
//
// Users and roles are those of that same moment. They follow in a page of their own, since they
// may take AuthTable::kBytesMax.
//
// Bounds: a page looks at kPageEntries, and holds at most kPageBytes and one
// entry more; the last ones, which must overtake the writes, kCatchUpBytes.
// What is noted is at most kChangedBytesMax of keys: with more, NextPage says
// ResourceExhausted from then on.
//
// Not thread-safe.

#ifndef DISTDB_NODE_BACKUP_SESSION_H_
#define DISTDB_NODE_BACKUP_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/effects.h"
#include "core/store/change_cursor.h"
#include "core/store/store.h"
#include "node/api/backup_detail.h"

namespace distdb {

// Whether damage on the node's disk fails a backup, or is left out of it.
enum class OnDamage { kFail, kSkip };

class BackupSession {
 public:
  static constexpr size_t kPageBytes = 1024 * 1024;
  static constexpr int kPageEntries = 20'000;  // Deleted ones included.
  static constexpr size_t kCatchUpBytes = 8 * 1024 * 1024;
  static constexpr size_t kChangedBytesMax = 64 * 1024 * 1024;

  // `store` outlives the session.
  BackupSession(const Store* store, BackupDetail detail,
                OnDamage on_damage = OnDamage::kFail)
      : store_(store),
        detail_(detail),
        on_damage_(on_damage),
        began_with_history_(store->history() != nullptr) {
    changes_.Skip(*store);
  }

  void OnDelivered(const Delivery& delivery);
  // The store was replaced: what was read is of another time.
  void OnRestored() { overrun_ = true; }

  struct Page {
    std::string bytes;  // page.h.
    bool last = false;
    // The keys whose values are damaged. A later page has such a key again if it changes.
    std::vector<std::string> skipped;
  };
  // Requires that the last page has not been made. `expiries_ahead`: so far the times at
  // which the store lets keys expire are ahead of the wall clock, by which pages have them
  // (Replica::ExpiriesAhead).
  absl::StatusOr<Page> NextPage(int64_t expiries_ahead = 0);
  // The stored values that it would read.
  std::vector<Value> NextValues() const;

 private:
  bool SendsHistory() const {
    return detail_ >= BackupDetail::kHistory && store_->history() != nullptr;
  }
  void NoteChange(absl::string_view key);
  // False if the value cannot be read.
  bool AppendLive(absl::string_view key, const Entry& entry, Page& page);
  Page NextOfStore();
  Page NextOfChanged();

  const Store* store_;
  BackupDetail detail_;
  OnDamage on_damage_;
  bool began_with_history_;
  ChangeCursor changes_;
  int64_t ahead_ = 0;         // Of this page.
  size_t skipped_bytes_ = 0;  // Of this page. They count towards its size.
  absl::Status failure_;      // Once a page has failed, so do all later ones.
  bool started_ = false;
  bool read_through_ = false;
  std::string read_to_;  // The last key that was read, once started.
  std::set<std::string> changed_;
  size_t changed_bytes_ = 0;
  bool overrun_ = false;
  bool flushed_ = false;
  std::string users_page_;  // Not empty: only this is left to send.
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_SESSION_H_
