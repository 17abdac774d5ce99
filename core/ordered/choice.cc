#include "core/ordered/choice.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/largest.h"

namespace distdb::ordered {
namespace {

// Null where the witness does not name that entry.
const Digest* Named(const Witness& witness, Index index) {
  if (index <= witness.base.index || index > witness.last()) return nullptr;
  return &witness.accepted[index - witness.base.index - 1];
}

View LastView(absl::Span<const Witness> witnesses) {
  View last = 0;
  for (const Witness& witness : witnesses) last = std::max(last, witness.view);
  return last;
}

// The first entry that it names and the log lacks.
std::optional<Place> FirstOutside(const Witness& witness, const Line& line) {
  for (Index i = witness.base.index + 1; i <= witness.last(); ++i) {
    const Place place{i, *Named(witness, i)};
    if (!line.Has(place)) return place;
  }
  return std::nullopt;
}

// The selection rule of README.md, applied to one log T.
class Selection {
 public:
  // All arguments outlive it.
  Selection(const Quorums& quorums, absl::Span<const Witness> witnesses,
            const Line& line)
      : quorums_(quorums),
        witnesses_(witnesses),
        line_(line),
        view_(LastView(witnesses)) {
    for (const Witness& witness : witnesses) {
      if (witness.view == view_) latest_.push_back(&witness);
    }
  }

  bool IsSafe() {
    if (!ExtendsInitialLog()) return false;
    has_equivocated_ = HasLeaderEquivocated();
    return FitsWindow() && OmitsNoCommit();
  }

 private:
  // Whether T extends an initial log of w. What this node has compacted is committed, and so does.
  bool ExtendsInitialLog() const {
    return std::ranges::any_of(latest_, [this](const Witness* each) {
      return each->begun.index <= line_.forgotten || line_.Has(each->begun);
    });
  }

  // Whether the messages, together with T, show that the leader of w signed conflicting logs.
  bool HasLeaderEquivocated() const {
    Index sealed = 0;  // So much of T has that leader signed.
    for (const Witness* const witness : latest_) {
      if (line_.Has(witness->ordered))
        sealed = std::max(sealed, witness->ordered.index);
    }
    return FindTwoLogs(witnesses_).has_value() ||
           std::ranges::any_of(latest_, [&](const Witness* each) {
             const std::optional<Place> outside = FirstOutside(*each, line_);
             return outside.has_value() && outside->index <= sealed;
           });
  }

  // Whether it is one of the m messages that are not discarded.
  bool Counts(const Witness& witness) const {
    const uint32_t disk = line_.disk == nullptr ? 1 : line_.disk(witness.node);
    return !(has_equivocated_ && witness.node == quorums_.LeaderOf(view_)) &&
           witness.disk == disk && witness.base.index >= line_.verifiable &&
           line_.Has(witness.base);
  }

  bool FitsWindow() const {
    if (line_.window == 0) return true;
    std::vector<Index> commit_indexes;
    for (const Witness& witness : witnesses_) {
      if (Counts(witness)) commit_indexes.push_back(witness.base.index);
    }
    const Index anchor =
        Largest(std::move(commit_indexes), quorums_.faults + 1);
    const bool is_repeated = std::ranges::any_of(
        latest_,
        [this](const Witness* each) { return each->begun == line_.end; });
    return is_repeated || line_.end.index <= anchor + line_.window;
  }

  // (n − m) + g: the votes for an entry that the m messages may not show.
  int HiddenVotes() const {
    const auto counted = static_cast<int>(std::ranges::count_if(
        witnesses_, [this](const Witness& each) { return Counts(each); }));
    const int missing = quorums_.nodes - counted;
    return missing + quorums_.faults - (has_equivocated_ ? 1 : 0);
  }

  // The two inequalities, negated. Both numbers include the hidden votes.
  bool MayCommit(int accepted, int locked) const {
    DISTDB_CHECK(locked <= accepted, "a voter locks only what it has accepted");
    const bool has_locks = quorums_.faults > 1;
    return accepted >= quorums_.decides ||
           (has_locks && locked >= quorums_.most);
  }

  // Whether no entry outside T can have committed, even one that no message names.
  bool OmitsNoCommit() const {
    const int hidden = HiddenVotes();
    if (MayCommit(hidden, hidden)) return false;
    // A vote is also for the entries before. So the first one outside T of each message suffices.
    for (const Witness* const witness : latest_) {
      const std::optional<Place> first = FirstOutside(*witness, line_);
      if (!first.has_value()) continue;
      const auto& [index, outside] = *first;
      int accepted = hidden;
      int locked = hidden;
      for (const Witness* const other : latest_) {
        const Digest* const named = Named(*other, index);
        if (!Counts(*other) || named == nullptr || *named != outside) continue;
        ++accepted;
        if (other->locked >= index) ++locked;
      }
      if (MayCommit(accepted, locked)) return false;
    }
    return true;
  }

  const Quorums& quorums_;
  const absl::Span<const Witness> witnesses_;
  const Line& line_;
  const View view_;  // w,
  std::vector<const Witness*>
      latest_;  // and the messages that have installed it.
  bool has_equivocated_ = false;
};

}  // namespace

std::optional<TwoLogs> FindTwoLogs(absl::Span<const Witness> witnesses) {
  const View last = LastView(witnesses);
  for (const Witness& a : witnesses) {
    for (const Witness& b : witnesses) {
      if (a.view != last || b.view != last) continue;
      // Digests are chained: where the last ones are equal, so are all before.
      const Index end = std::min(a.last(), b.last());
      const Digest* const x = Named(a, end);
      const Digest* const y = Named(b, end);
      if (x != nullptr && y != nullptr && *x != *y)
        return {{last, end, *x, *y}};
    }
  }
  return std::nullopt;
}

bool IsSafe(const Quorums& quorums, absl::Span<const Witness> witnesses,
            const Line& line) {
  return Selection(quorums, witnesses, line).IsSafe();
}

std::vector<Witness> FindEnough(const Quorums& quorums,
                                std::vector<Witness> witnesses,
                                const Line& line) {
  while (!witnesses.empty() && !IsSafe(quorums, witnesses, line)) {
    std::erase_if(witnesses, [last = LastView(witnesses)](const Witness& each) {
      return each.view == last;
    });
  }
  return witnesses;
}

}  // namespace distdb::ordered
