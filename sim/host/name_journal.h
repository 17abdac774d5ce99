// NameJournal: the changes of file names that no sync of their directory has made durable yet.
//
// A power failure undoes any of them, each as a whole. A change that survives keeps the earlier
// changes of the same names, and nothing else is ordered. A directory whose creation is undone
// loses its files, unless a surviving rename has moved a file into it or out of it.

#ifndef DISTDB_SIM_HOST_NAME_JOURNAL_H_
#define DISTDB_SIM_HOST_NAME_JOURNAL_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sim/host/dice.h"
#include "sim/host/inode.h"

namespace distdb::host {

class NameJournal {
 public:
  struct Entry {
    std::shared_ptr<Inode> directory;  // Null: there is no such entry.
    std::string name;
  };
  // A creation has no `from`, and a removal no `to`.
  struct Change {
    Entry from;
    Entry to;
    std::shared_ptr<Inode> file;
    std::shared_ptr<Inode> replaced;  // What `to` named before, or null.
    uint64_t round = 0;
  };

  // The real directories already show it.
  void Add(Change change) { changes_.push_back(std::move(change)); }
  // Makes the changes before `round` durable. For a rename, either directory suffices.
  void Sync(const Inode& directory, uint64_t round);
  void SyncAll() { changes_.clear(); }
  // Whether a power failure may undo the change that gave the file this path.
  bool MayUndo(const std::string& path) const;
  // It leaves a name alone that another machine has changed since.
  void CutPower(const Dice& dice);

 private:
  // Forgets these changes, and those that they depend on.
  void Commit(absl::FunctionRef<bool(const Change&)> is_durable);

  std::vector<Change> changes_;  // Oldest first.
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_NAME_JOURNAL_H_
