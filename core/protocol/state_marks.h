// StateMarks: whether this node holds what the others hold, in modes with one order of all
// writes. There all stores are the same after the same entry.
//
// So a node notes the checksum of its store at some places of the log, and tells the others
// about once a second. Where most of them name one checksum for a place, and this node has
// another one, something has gone wrong here: a bit has flipped in memory, or the program has
// a fault. What this node holds is worth nothing then.
//
//   marks.BeforeEntry(delivery.position, store.entries().checksum());
//   marks.Hear(peer, told);
//   if (marks.Differs(voters, checksum)) …
//
// The places: after the last entry, where those that rest meet; and after every 2^8, 2^14 and
// 2^20 entries, so that one of them stays long enough for all to tell it.

#ifndef DISTDB_CORE_PROTOCOL_STATE_MARKS_H_
#define DISTDB_CORE_PROTOCOL_STATE_MARKS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

struct StateMark {
  uint64_t position =
      0;  // Of the entry; the checksum is of the state after it.
  uint64_t checksum = 0;

  friend bool operator==(const StateMark&, const StateMark&) = default;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(position, checksum);
  }
};

class StateMarks {
 public:
  // More are not told at once.
  static constexpr size_t kMarksMax = 4;

  // The store is about to take the entry at `position`, and has this checksum until then.
  void BeforeEntry(uint64_t position, uint64_t checksum);
  // The state of others has taken its place.
  void Forget() { *this = StateMarks(); }

  // What to tell the others. `checksum`: of the store now.
  std::vector<StateMark> Tell(uint64_t checksum) const;
  void Hear(NodeId from, std::vector<StateMark> told) {
    told.resize(std::min(told.size(), kMarksMax));
    told_[from] = std::move(told);
  }
  // Whether most of `voters`, without this node, hold something else.
  bool Differs(NodeSet voters, uint64_t checksum) const;
  // Whether a majority of `voters`, without this node, have applied the entry that it is applying.
  bool IsOvertaken(NodeSet voters) const;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(last_, marks_, told_);
  }

 private:
  std::optional<uint64_t> last_;  // The entry that the store took last.
  std::vector<StateMark> marks_;  // One for each distance, where there is one.
  std::map<NodeId, std::vector<StateMark>> told_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_STATE_MARKS_H_
