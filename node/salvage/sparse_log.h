// SparseLog: the entries of mode raft or ordered, by index, where records are lost.
//
// The recovery of those modes must refuse such a log. This follows only their rules for which entry
// replaces which, and verifies no digest or signature.

#ifndef DISTDB_NODE_SALVAGE_SPARSE_LOG_H_
#define DISTDB_NODE_SALVAGE_SPARSE_LOG_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/consensus/index.h"
#include "core/protocol/record.h"

namespace distdb {

class SparseLog {
 public:
  using Entries = std::map<sequence::Index, const Record*>;

  // `records` must outlive it.
  explicit SparseLog(const std::vector<Record>& records);

  const Entries& entries() const { return entries_; }
  sequence::Index commit_index() const { return commit_; }
  bool IsCommitted(sequence::Index index) const {
    return index <= commit_ && !doubtful_.contains(index);
  }
  // Whether it has all entries after `base`, up to `last`.
  bool Connects(sequence::Index base, sequence::Index last) const;

 private:
  void AddRaftEntry(const Record& record);
  void AddOrderedEntry(const Record& record);
  void InstallView(const Record& record);
  void Append(sequence::Index index, const Record* record);
  void TruncateAfter(sequence::Index index) {
    entries_.erase(entries_.upper_bound(index), entries_.end());
  }
  void NoteDoubtful(sequence::Index last);

  Entries entries_;
  std::set<sequence::Index>
      doubtful_;  // A lost record may have replaced these.
  sequence::Index commit_ = 0;
  // In mode ordered: the installed view, and the logs of views that were only proposed.
  uint32_t view_ = 0;
  std::vector<Entries> drafts_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_SPARSE_LOG_H_
