// Which log a new view may begin with: the rule on which the safety of mode ordered
// stands, as a pure function.
//
// Each node that leaves a view says what it has accepted there: a Witness. A log is *safe*
// if nothing outside of it can have been decided, even where all nodes that are missing
// had accepted it, and as many deny it as may lie:
//
//   w is the latest view that a witness has begun. If its leader has signed two logs that
//   do not fit, it lies: then its word is left out, and g = f − 1 others may deny; else
//   g = f. Who knows of a decided entry that the log lacks is left out, too. m are left.
//   The log is safe if it has one with which w began, and if for each entry outside of it
//     (who accepted it in w) + (n − m) + g  <  the votes that decide
// and the same of LOCKs, where there are any.
//
// Protocol 2 also bounds the log. Unless view w began with it, it ends within W entries of the
// *anchor*: the (f + 1)-th largest commit index of the witnesses that count. A correct node
// has reached the anchor. So, by induction, every initial log is committed but for its last
// W entries, and a node that installs a view treats it so.
//
// spec/Ordered.tla has this as `SafeLogs`.

#ifndef DISTDB_CORE_ORDERED_CHOICE_H_
#define DISTDB_CORE_ORDERED_CHOICE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/ordered/quorums.h"
#include "core/protocol/signer.h"

namespace distdb::ordered {

using sequence::Index;
// An entry, by which the log up to there is named.
struct Place {
  Index index = 0;
  Digest digest;

  friend bool operator==(const Place&, const Place&) = default;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(index, digest);
  }
};

// What a node shows of the last view that it has begun.
struct Witness {
  NodeId node;
  uint32_t disk = 1;  // Of the node, as the log counts them.
  View view = 0;
  Place begun;  // With which log that view began.
  // All up to there is decided, and the log is this one; it has accepted the entries
  // behind it that have these digests.
  Place base;
  std::vector<Digest> accepted;
  Place ordered;  // The last that it has accepted, as the leader has signed it.
  Index locked = 0;  // So much of that was accepted by most, as it knew.

  // For equivocation.h: the own digests of `accepted`, and the signature of `ordered`.
  std::vector<Digest> contents = {};
  Signature signature = {};

  Index last() const { return base.index + accepted.size(); }
  Place LastPlace() const {
    return accepted.empty() ? base : Place{last(), accepted.back()};
  }

  void Fields(auto& archive) {
    archive(node, disk, view, begun, base, accepted, ordered, locked, contents,
            signature);
  }
};

// A log, as far as who judges it knows its digests.
struct Line {
  // It has forgotten those up to here. All of that is decided.
  Index forgotten = 0;
  // Who speaks of a decided place before this one is left out.
  Index verifiable = 0;
  // Null behind the end of the log, and where it has forgotten.
  std::function<const Digest*(Index)> at;
  // Which disk of each node takes part, by that log. Null: the first one.
  std::function<uint32_t(NodeId)> disk = nullptr;
  // In protocol 2: its last entry, and W. A window of 0 is no bound.
  Place end = {};
  Index window = 0;

  bool Has(const Place& place) const {
    // What was decided is in it.
    if (place.index == 0 || place.index < forgotten) return true;
    const Digest* const digest = at(place.index);
    return digest != nullptr && *digest == place.digest;
  }
};

// What the leader of a view has signed for one place of the log. It lies.
struct TwoLogs {
  View view = 0;
  Index index = 0;
  Digest first;
  Digest second;
};

// Of the last view that somebody has begun; not set: all that is shown of it fits.
std::optional<TwoLogs> FindTwoLogs(absl::Span<const Witness> witnesses);

// Whether a new view may begin with that log.
bool IsSafe(const Quorums& quorums, absl::Span<const Witness> witnesses,
            const Line& line);

// The witnesses by which that log is safe; none: it is not. Those of the latest views are left
// out where the others are enough. So liars gain nothing by a view whose log they alone have.
std::vector<Witness> FindEnough(const Quorums& quorums,
                                std::vector<Witness> witnesses,
                                const Line& line);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHOICE_H_
