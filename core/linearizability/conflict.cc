#include "core/linearizability/conflict.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace distdb::history {
namespace {

using Indexes = std::vector<size_t>;

uint64_t StepsFor(size_t operations) { return 40'000 + 4 * operations; }

// Reduces `suspects`, while `fixed` keep their answers and all others lose them.
Indexes ReduceAnswers(absl::Span<const KeyOperation> history, Indexes suspects,
                      const Indexes& fixed) {
  return Reduce(std::move(suspects), [&](const Indexes& kept, bool* gives_up) {
    std::vector<KeyOperation> relaxed(history.begin(), history.end());
    for (KeyOperation& each : relaxed) each.answered = kNeverAnswered;
    for (const size_t i : kept) relaxed[i] = history[i];
    for (const size_t i : fixed) relaxed[i] = history[i];
    return HasNoOrder(relaxed, StepsFor(history.size()), gives_up);
  });
}

// Adds, for each read, a write that it may have seen.
void AddSources(absl::Span<const KeyOperation> history, Indexes& operations) {
  for (const size_t read : Indexes(operations)) {
    const auto is_source = [&](size_t i) {
      return history[i].writes && history[i].value == history[read].value &&
             history[i].called <= history[read].answered;
    };
    if (std::ranges::any_of(operations, is_source)) continue;
    for (size_t i = history.size(); i-- > 0;) {
      if (!is_source(i)) continue;
      operations.push_back(i);
      break;
    }
  }
}

}  // namespace

std::vector<size_t> Reduce(
    std::vector<size_t> all,
    absl::FunctionRef<bool(const std::vector<size_t>&, bool*)> conflicts) {
  constexpr int kCostOfGivingUp = 100;
  int budget = 400;
  for (size_t chunk = 2 * all.size(); chunk > 1;) {
    chunk = (chunk + 1) / 2;
    for (size_t begin = 0; begin < all.size() && budget > 0;) {
      const size_t end = std::min(begin + chunk, all.size());
      Indexes rest = all;
      rest.erase(rest.begin() + static_cast<ptrdiff_t>(begin),
                 rest.begin() + static_cast<ptrdiff_t>(end));
      bool gives_up = false;
      if (conflicts(rest, &gives_up)) {
        all = std::move(rest);
      } else {
        begin = end;
      }
      budget -= gives_up ? kCostOfGivingUp : 1;
    }
  }
  return all;
}

KeyConflict FindConflict(absl::Span<const KeyOperation> history,
                         size_t unexplained) {
  const KeyOperation& last = history[unexplained];
  // Each write of the value that was read is needed, since it could otherwise take
  // effect late. There may be thousands, so they are not tried one by one.
  Indexes sources;
  Indexes suspects;
  for (size_t i = 0; i < history.size(); ++i) {
    if (history[i].answered > last.answered) continue;
    const bool is_source = history[i].writes && history[i].value == last.value;
    (is_source ? sources : suspects).push_back(i);
  }
  // Reduce keeps late elements, and a write explains more than a read of it.
  std::stable_partition(suspects.begin(), suspects.end(),
                        [&](size_t i) { return !history[i].writes; });
  KeyConflict conflict{ReduceAnswers(history, std::move(suspects), sources)};
  auto& [operations, repeats] = conflict;
  uint64_t begin = last.called;
  for (const size_t i : operations) begin = std::min(begin, history[i].called);
  Indexes later;
  for (const size_t i : sources) {
    (history[i].answered < begin ? repeats : later).push_back(i);
  }
  Indexes fixed = operations;
  fixed.insert(fixed.end(), repeats.begin(), repeats.end());
  for (const size_t i : ReduceAnswers(history, std::move(later), fixed)) {
    operations.push_back(i);
  }
  if (!repeats.empty()) {
    operations.push_back(repeats.back());
    repeats.pop_back();
  }
  AddSources(history, operations);
  std::ranges::sort(operations);
  return conflict;
}

std::vector<size_t> FindConflictingResults(
    absl::Span<const KeysOperation> history, Execute execute,
    size_t unexplained) {
  const auto conflicts = [&](const Indexes& kept, bool* gives_up) {
    const auto is_kept = [&](size_t i) {
      return std::ranges::binary_search(kept, i);
    };
    const auto relaxed = [&](size_t i, absl::Span<uint64_t> values) {
      if (is_kept(i)) return execute(i, values);
      if (history[i].changes) execute(i, values);
      return true;
    };
    return FindUnexplained(history, relaxed, StepsFor(history.size()), gives_up)
        .has_value();
  };
  if (conflicts({unexplained}, nullptr)) return {unexplained};
  Indexes all;
  Indexes early;
  for (size_t i = 0; i < history.size(); ++i) {
    if (history[i].answered == kNeverAnswered) continue;
    all.push_back(i);
    if (history[i].called <= history[unexplained].answered) early.push_back(i);
  }
  return Reduce(conflicts(early, nullptr) ? early : all, conflicts);
}

}  // namespace distdb::history
