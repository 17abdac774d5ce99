// How many votes it takes in mode ordered, of n nodes of which f lie, and who leads.
//
// Two sets of `most` share a correct node. `decides` are so many that a later view finds
// what they have accepted, though f of them deny it: see choice.h.

#ifndef DISTDB_CORE_ORDERED_QUORUMS_H_
#define DISTDB_CORE_ORDERED_QUORUMS_H_

#include <algorithm>
#include <cstdint>

#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb::ordered {

// Counts leaders. Each list of members (core/protocol/members.h) has views of its own, and a later
// one has later ones.
using View = uint32_t;
inline constexpr int kViewBits = 20;
inline constexpr uint32_t kListsMax = (uint32_t{1} << (32 - kViewBits)) - 1;

constexpr uint32_t ListOf(View view) { return view >> kViewBits; }
constexpr uint32_t CounterOf(View view) {
  return view - (ListOf(view) << kViewBits);
}
constexpr View FirstViewOf(uint32_t list) { return (list << kViewBits) + 1; }

struct Quorums {
  constexpr explicit Quorums(NodeSet who)
      : voters(who),
        nodes(who.size()),
        faults((nodes - 1) / 3),
        most((nodes + faults) / 2 + 1),
        decides(std::max(most, (nodes + 3 * faults) / 2)) {}
  constexpr explicit Quorums(int n) : Quorums(NodeSet::FirstN(n)) {}

  // The (v mod n)-th of them leads view v.
  NodeId LeaderOf(View view) const {
    auto leader = voters.begin();
    for (View place = view % static_cast<View>(nodes); place > 0; --place) {
      ++leader;
    }
    return *leader;
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(voters, nodes, faults, most, decides);
    if constexpr (requires { archive.Fail(); }) {
      const bool fit = nodes == voters.size() && faults >= 0 &&
                       faults < nodes && most >= 1 && decides >= most;
      if (!fit) archive.Fail();
    }
  }

  NodeSet voters;
  int nodes;
  int faults;
  int most;
  int decides;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_QUORUMS_H_
