#include "core/ordered/choice.h"

#include <algorithm>
#include <utility>

#include "core/largest.h"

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

// The first entry that it names and the log lacks; 0: there is none.
Index FirstOutside(const Witness& witness, const Line& line) {
  for (Index i = witness.base.index + 1; i <= witness.last(); ++i) {
    if (!line.Has({i, *Named(witness, i)})) return i;
  }
  return 0;
}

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
  const View last = LastView(witnesses);
  std::vector<const Witness*> voters;
  bool has_begun = false;
  bool has_two_logs = FindTwoLogs(witnesses).has_value();
  Index ordered = 0;  // So much of the log has the leader of that view signed.
  for (const Witness& witness : witnesses) {
    if (witness.view != last) continue;
    // What is decided has it, as nothing was decided in a later view.
    has_begun = has_begun || witness.begun.index <= line.forgotten ||
                line.Has(witness.begun);
    voters.push_back(&witness);
    if (line.Has(witness.ordered)) {
      ordered = std::max(ordered, witness.ordered.index);
    }
  }
  if (!has_begun) return false;
  for (const Witness* const witness : voters) {
    const Index outside = FirstOutside(*witness, line);
    has_two_logs = has_two_logs || (outside != 0 && outside <= ordered);
  }
  const NodeId leader = quorums.LeaderOf(last);
  const auto counts = [&](const Witness& witness) {
    const uint32_t disk = line.disk == nullptr ? 1 : line.disk(witness.node);
    return !(has_two_logs && witness.node == leader) && witness.disk == disk &&
           witness.base.index >= line.verifiable && line.Has(witness.base);
  };
  const auto counted = static_cast<int>(
      std::count_if(witnesses.begin(), witnesses.end(), counts));
  if (line.window > 0) {
    std::vector<Index> commit_indexes;
    for (const Witness& witness : witnesses) {
      if (counts(witness)) commit_indexes.push_back(witness.base.index);
    }
    const Index anchor = Largest(std::move(commit_indexes), quorums.faults + 1);
    const bool is_repeated = std::any_of(
        voters.begin(), voters.end(),
        [&](const Witness* each) { return each->begun == line.end; });
    if (!is_repeated && line.end.index > anchor + line.window) return false;
  }
  const int doubt = quorums.nodes - counted +
                    (has_two_logs ? quorums.faults - 1 : quorums.faults);
  const bool has_locks = quorums.faults > 1;
  if (doubt >= quorums.decides || (has_locks && doubt >= quorums.most)) {
    return false;
  }
  // Who has accepted an entry has accepted those before it. So it is enough to look at the
  // first one of each witness that is outside.
  for (const Witness* const witness : voters) {
    const Index index = FirstOutside(*witness, line);
    if (index == 0) continue;
    const Digest& outside = *Named(*witness, index);
    int accepted = 0;
    int locked = 0;
    for (const Witness* const other : voters) {
      const Digest* const named = Named(*other, index);
      if (!counts(*other) || named == nullptr || *named != outside) continue;
      ++accepted;
      if (other->locked >= index) ++locked;
    }
    if (accepted + doubt >= quorums.decides ||
        (has_locks && locked + doubt >= quorums.most)) {
      return false;
    }
  }
  return true;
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
