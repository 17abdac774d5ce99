#include "core/linearizability/register_history.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/mix.h"
#include "core/linearizability/timeline.h"

namespace distdb::history {
namespace {

// A search for the order, from its beginning. `placed` operations are in it
// already. Those that are not, and were answered, are a list of their calls and
// answers by time. What is called before the first answer in it may come next.
//
// Only a write that will be read needs a decision:
//   * A read that may come next and sees the present value does so at once: it
//     changes nothing.
//   * Else whatever comes next replaces the present value, for good. So a write
//     that nobody reads may come at once, too.
//   * A write that was never answered is only placed right before a read that
//     sees it; of several of one value the first to be called.
//
// A *hasty* search turns back as soon as it would replace a value that is still to be read, and
// that nobody writes again. So it is quick where each value is written once. It finds an order
// if there is one. If there is none, it may blame the wrong operation.
class Search {
 public:
  Search(absl::Span<const KeyOperation> history, bool is_hasty);

  std::optional<size_t> Run(uint64_t steps_max = ~uint64_t{0},
                            bool* gives_up = nullptr);

 private:
  using Fingerprint = std::pair<uint64_t, uint64_t>;

  // Writes of one value that were never answered, as they were called.
  struct Unanswered {
    std::vector<size_t> operations;
    size_t used = 0;
  };
  // A decision, and how to go back on it.
  struct Choice {
    uint32_t next;  // The call to be tried next.
    size_t placed;
    uint32_t value;
  };

  const KeyOperation& At(uint32_t place) const {
    return history_[timeline_.OperationAt(place)];
  }
  void Mix(size_t operation) {
    placed_mark_.first ^= Mix64(2 * operation + 1);
    placed_mark_.second ^= Mix64(~(2 * operation + 2));
  }
  void PlaceCall(uint32_t call);
  void PlaceUnanswered(Unanswered& writes);
  void TakeBack(size_t placed);
  bool PlaceAllThatMay();  // False: a hasty search turns back.
  // Tries the calls from `choice.next` on. False: none is left.
  bool Decide(Choice& choice);
  // Notes where the search stands; false if it was there before.
  bool IsNew();

  absl::Span<const KeyOperation> history_;
  const bool is_hasty_;
  Timeline timeline_;  // Without writes that were never answered.
  std::vector<uint32_t> reads_left_;  // By value: how many are not placed.
  std::vector<uint32_t> writes_left_;
  std::map<uint32_t, Unanswered> unanswered_;
  // Calls that were placed, in order; 0 stands for an unanswered write, whose
  // value is then in `unanswered_placed_`.
  std::vector<uint32_t> placed_;
  std::vector<uint32_t> unanswered_placed_;
  Fingerprint placed_mark_;
  uint32_t value_ = 0;
  absl::flat_hash_set<Fingerprint> seen_;  // not iterated
};

Search::Search(absl::Span<const KeyOperation> history, bool is_hasty)
    : history_(history), is_hasty_(is_hasty) {
  uint32_t value_max = 0;
  for (size_t i = 0; i < history.size(); ++i) {
    value_max = std::max(value_max, history[i].value);
    if (history[i].answered != kNeverAnswered) {
      timeline_.Add(i, history[i].called, history[i].answered);
    } else if (history[i].writes) {
      unanswered_[history[i].value].operations.push_back(i);
    }
  }
  timeline_.Build();
  for (auto& [value, writes] : unanswered_) {
    std::sort(writes.operations.begin(), writes.operations.end(),
              [&](size_t a, size_t b) {
                return std::tie(history[a].called, a) <
                       std::tie(history[b].called, b);
              });
  }
  reads_left_.resize(size_t{value_max} + 1);
  writes_left_.resize(reads_left_.size());
  for (const KeyOperation& operation : history) {
    if (operation.writes) ++writes_left_[operation.value];
    if (!operation.writes && operation.answered != kNeverAnswered) {
      ++reads_left_[operation.value];
    }
  }
}

void Search::PlaceCall(uint32_t call) {
  const size_t operation = timeline_.OperationAt(call);
  timeline_.Take(call);
  Mix(operation);
  placed_.push_back(call);
  value_ = history_[operation].value;
  --(history_[operation].writes ? writes_left_ : reads_left_)[value_];
}

void Search::PlaceUnanswered(Unanswered& writes) {
  const size_t operation = writes.operations[writes.used++];
  Mix(operation);
  value_ = history_[operation].value;
  --writes_left_[value_];
  placed_.push_back(0);
  unanswered_placed_.push_back(value_);
}

void Search::TakeBack(size_t placed) {
  while (placed_.size() > placed) {
    const uint32_t call = placed_.back();
    placed_.pop_back();
    if (call == 0) {
      Unanswered& writes = unanswered_[unanswered_placed_.back()];
      ++writes_left_[unanswered_placed_.back()];
      unanswered_placed_.pop_back();
      Mix(writes.operations[--writes.used]);
      continue;
    }
    const size_t operation = timeline_.OperationAt(call);
    Mix(operation);
    timeline_.PutBack(call);
    const KeyOperation& taken = history_[operation];
    ++(taken.writes ? writes_left_ : reads_left_)[taken.value];
  }
}

bool Search::PlaceAllThatMay() {
  // Reads of the present value first: the writes end it.
  for (const bool writes : {false, true}) {
    uint32_t place = timeline_.first();
    while (place != 0 && !timeline_.IsAnswer(place)) {
      const KeyOperation& operation = At(place);
      const bool may = operation.writes ? reads_left_[operation.value] == 0
                                        : operation.value == value_;
      if (operation.writes != writes || !may) {
        place = timeline_.After(place);
        continue;
      }
      // Then more may come next: what was called after its answer.
      PlaceCall(place);
      place = timeline_.After(place);
    }
    if (is_hasty_ && reads_left_[value_] > 0 && writes_left_[value_] == 0)
      return false;
  }
  return true;
}

bool Search::Decide(Choice& choice) {
  const uint64_t end = At(timeline_.FirstAnswer()).answered;
  while (!timeline_.IsAnswer(choice.next)) {
    const uint32_t call = choice.next;
    choice.next = timeline_.After(call);
    if (At(call).writes) {
      PlaceCall(call);
      return true;
    }
    const auto found = unanswered_.find(At(call).value);
    if (found == unanswered_.end()) continue;
    Unanswered& writes = found->second;
    if (writes.used == writes.operations.size() ||
        history_[writes.operations[writes.used]].called > end) {
      continue;
    }
    PlaceUnanswered(writes);
    return true;
  }
  return false;
}

bool Search::IsNew() {
  const uint64_t value = Mix64((uint64_t{1} << 40) + value_);
  return seen_.emplace(placed_mark_.first ^ value, placed_mark_.second + value)
      .second;
}

std::optional<size_t> Search::Run(uint64_t steps_max, bool* gives_up) {
  std::vector<Choice> choices;
  size_t farthest = 0;
  size_t unexplained = 0;
  for (uint64_t steps = 0; steps < steps_max; ++steps) {
    const bool may_go_on = PlaceAllThatMay();
    const uint32_t answer = timeline_.FirstAnswer();
    if (answer == 0) return std::nullopt;
    if (answer > farthest) {
      farthest = answer;
      unexplained = timeline_.OperationAt(answer);
    }
    if (may_go_on && IsNew()) {
      choices.push_back({timeline_.first(), placed_.size(), value_});
    }
    for (;;) {
      if (choices.empty()) return unexplained;
      TakeBack(choices.back().placed);
      value_ = choices.back().value;
      if (Decide(choices.back())) break;
      choices.pop_back();
    }
  }
  if (gives_up != nullptr) *gives_up = true;
  return std::nullopt;
}

}  // namespace

bool HasNoOrder(absl::Span<const KeyOperation> history, uint64_t steps_max,
                bool* gives_up) {
  return Search(history, /*is_hasty=*/true)
      .Run(steps_max, gives_up)
      .has_value();
}

std::optional<size_t> FindUnexplained(absl::Span<const KeyOperation> history) {
  if (!Search(history, /*is_hasty=*/true).Run().has_value())
    return std::nullopt;
  return Search(history, /*is_hasty=*/false).Run();
}

}  // namespace distdb::history
