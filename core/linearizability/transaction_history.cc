#include "core/linearizability/transaction_history.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/base/mix.h"
#include "core/linearizability/timeline.h"

namespace distdb::history {
namespace {

// A set of keys as bits, of which some keys share one: operations that have no
// bit in common have no key in common.
using KeyBits = uint64_t;
constexpr size_t kWordBits = 64;

// Where thousands are under way at once, each moment has thousands of candidates. It
// takes as many steps as it has so many of them.
constexpr size_t kCandidatesPerStep = 64;

// A search for the order, from its beginning. Operations that are not in it yet
// are a list of their calls and answers by time. What is called before the first
// answer in it may come next.
//
// What need not be tried:
//   * What fits and never changes anything comes at once.
//   * The one of the first answer must come before anything that is called
//     later. What shares no key with it, not even by way of others that may come
//     next, can wait until then.
//   * Where the search cannot go on, some keys are to blame. A choice that
//     touches none of them would fail with any other operation, too.
//   * What has failed with some operations that were never answered fails with
//     more of them, too, if they have left the same values.
class Search {
 public:
  // `members`: those of the history that are looked at, by their index.
  Search(absl::Span<const KeysOperation> history,
         const std::vector<size_t>& members, Execute execute);

  std::optional<size_t> Run(uint64_t steps_max, bool* gives_up);

 private:
  using Fingerprint = std::pair<uint64_t, uint64_t>;

  struct Operation {
    size_t index = 0;            // In the history.
    std::vector<uint32_t> keys;  // Where their values are.
    KeyBits bits = 0;
    uint32_t answer = 0;    // In the timeline; 0: there is none.
    size_t unanswered = 0;  // Then it is the one with this number.
    uint64_t middle = 0;    // Between its call and its answer.
    bool observes = false;  // Its answer depends on the values.
    bool changes = true;
    uint32_t alike = 0;
  };
  // A moment at which something has to be chosen.
  struct Choice {
    size_t placed = 0;      // So many were in the order before.
    size_t candidates = 0;  // Where they begin, and
    size_t next = 0;        // which is to be tried next.
    KeyBits keys = 0;       // Of all candidates, also those that do not fit.
    KeyBits blame = 0;      // Of those that were tried.
  };
  struct Failure {
    std::vector<uint64_t> unanswered;
    KeyBits blame = 0;
  };

  const Operation& At(uint32_t place) const {
    return operations_[timeline_.OperationAt(place)];
  }
  void MixValue(uint32_t key) {
    const uint64_t seed = Mix64(key + 1) + values_[key];
    mark_.first ^= Mix64(seed);
    mark_.second ^= Mix64(~seed);
  }
  void MixOperation(const Operation& operation);

  // Carries it out on a copy of its values, which is in `tried_` then.
  bool Fits(const Operation& operation);
  bool HasChanged(const Operation& operation) const;
  // Makes the one that has just been tried the next in the order.
  void PlaceTried(uint32_t call);
  // The last one is no longer in the order. Returns it.
  const Operation& TakeBack();

  void PlaceReads();
  // What may come next so that `answer` can.
  Choice Open(uint32_t answer);
  // How soon to try it: less is sooner.
  int Rank(const Operation& operation, const Operation* target);
  // How many of those that were answered, of the calls before `end`, would not fit right
  // after `call`. The fewer, the better. Requires that all have the same key.
  int Hinders(uint32_t call, uint32_t end);
  // False: none is left.
  bool TryNext(Choice& choice);
  // What came after `choice` has failed. Takes it back, and returns whether
  // another choice could help; `blame` is what is to blame before it.
  bool GoBackTo(Choice& choice, KeyBits& blame);
  void NoteFailure(KeyBits blame);
  bool IsKnownToFail(KeyBits& blame) const;

  Execute execute_;
  std::vector<Operation> operations_;
  Timeline timeline_;
  std::vector<uint64_t> values_;  // By key.
  std::vector<uint64_t> tried_;
  std::vector<uint32_t> placed_;       // Calls, in their order,
  std::vector<uint64_t> overwritten_;  // and the values of their keys before.
  std::vector<uint32_t> candidates_;   // Of all open choices.
  // Which are in the order: those that were answered together with the values,
  // and the others as bits.
  Fingerprint mark_;
  std::vector<uint64_t> unanswered_;
  absl::flat_hash_map<Fingerprint, std::vector<Failure>>  // not iterated
      failures_;
};

Search::Search(absl::Span<const KeysOperation> history,
               const std::vector<size_t>& members, Execute execute)
    : execute_(execute) {
  absl::flat_hash_map<uint32_t, uint32_t> places_of_keys;  // not iterated
  size_t unanswered = 0;
  for (const size_t index : members) {
    const KeysOperation& transaction = history[index];
    const bool is_answered = transaction.answered != kNeverAnswered;
    if (!is_answered && !transaction.changes) continue;  // It says nothing.
    const size_t number = operations_.size();
    Operation operation{.index = index,
                        .middle = transaction.called,
                        .changes = transaction.changes,
                        .alike = is_answered ? 0 : transaction.alike};
    for (const uint32_t key : transaction.keys) {
      const auto next = static_cast<uint32_t>(places_of_keys.size());
      operation.keys.push_back(places_of_keys.emplace(key, next).first->second);
      operation.bits |= KeyBits{1} << operation.keys.back() % kWordBits;
    }
    timeline_.Add(number, transaction.called, transaction.answered);
    if (!is_answered) {
      operation.unanswered = unanswered++;
    } else {
      operation.middle += (transaction.answered - transaction.called) / 2;
      // Nobody has seen such values.
      tried_.assign(operation.keys.size(), Mix64(index + 1));
      operation.observes = !execute_(index, absl::MakeSpan(tried_));
    }
    operations_.push_back(std::move(operation));
  }
  values_.resize(places_of_keys.size());
  unanswered_.resize(unanswered / kWordBits + 1);
  timeline_.Build();
  for (size_t i = 0; i < operations_.size(); ++i) {
    operations_[i].answer = timeline_.AnswerOf(i);
  }
}

void Search::MixOperation(const Operation& operation) {
  if (operation.answer == 0) {
    unanswered_[operation.unanswered / kWordBits] ^=
        uint64_t{1} << operation.unanswered % kWordBits;
    return;
  }
  const uint64_t seed = ~uint64_t{operation.answer};
  mark_.first ^= Mix64(seed);
  mark_.second ^= Mix64(seed << 32);
}

bool Search::Fits(const Operation& operation) {
  tried_.clear();
  for (const uint32_t key : operation.keys) tried_.push_back(values_[key]);
  return execute_(operation.index, absl::MakeSpan(tried_));
}

bool Search::HasChanged(const Operation& operation) const {
  for (size_t i = 0; i < tried_.size(); ++i) {
    if (tried_[i] != values_[operation.keys[i]]) return true;
  }
  return false;
}

void Search::PlaceTried(uint32_t call) {
  const Operation& operation = At(call);
  timeline_.Take(call);
  MixOperation(operation);
  placed_.push_back(call);
  for (size_t i = 0; i < tried_.size(); ++i) {
    const uint32_t key = operation.keys[i];
    overwritten_.push_back(values_[key]);
    if (tried_[i] == values_[key]) continue;
    MixValue(key);
    values_[key] = tried_[i];
    MixValue(key);
  }
}

const Search::Operation& Search::TakeBack() {
  const uint32_t call = placed_.back();
  const Operation& operation = At(call);
  placed_.pop_back();
  for (size_t i = operation.keys.size(); i-- > 0;) {
    const uint32_t key = operation.keys[i];
    MixValue(key);
    values_[key] = overwritten_.back();
    MixValue(key);
    overwritten_.pop_back();
  }
  MixOperation(operation);
  timeline_.PutBack(call);
  return operation;
}

void Search::PlaceReads() {
  uint32_t place = timeline_.first();
  while (place != 0 && !timeline_.IsAnswer(place)) {
    const Operation& operation = At(place);
    if (!operation.changes && operation.answer != 0 && Fits(operation)) {
      // Then more may come next: what was called after its answer.
      PlaceTried(place);
    }
    place = timeline_.After(place);
  }
}

int Search::Rank(const Operation& operation, const Operation* target) {
  // What comes later may take away what it has seen.
  if (operation.observes) return 0;
  if (target != nullptr) {
    // Whether the one that has to come fits after it.
    for (size_t i = 0; i < tried_.size(); ++i) {
      std::swap(values_[operation.keys[i]], tried_[i]);
    }
    const std::vector<uint64_t> before = tried_;
    const bool helps = Fits(*target);
    for (size_t i = before.size(); i-- > 0;) {
      values_[operation.keys[i]] = before[i];
    }
    if (helps) return 1;
  }
  return operation.answer != 0 ? 2 : 3;
}

int Search::Hinders(uint32_t call, uint32_t end) {
  Fits(At(call));
  const uint64_t before = std::exchange(values_[0], tried_[0]);
  int count = 0;
  for (uint32_t other = timeline_.first(); other != end;
       other = timeline_.After(other)) {
    if (other != call && At(other).answer != 0 && !Fits(At(other))) ++count;
  }
  values_[0] = before;
  return count;
}

Search::Choice Search::Open(uint32_t answer) {
  const Operation& target = At(answer);
  Choice choice{.placed = placed_.size(),
                .candidates = candidates_.size(),
                .next = candidates_.size(),
                .keys = target.bits};
  for (KeyBits before = 0; before != choice.keys;) {
    before = choice.keys;
    for (uint32_t call = timeline_.first(); call != answer;
         call = timeline_.After(call)) {
      if ((At(call).bits & choice.keys) != 0) choice.keys |= At(call).bits;
    }
  }
  const Operation* waiting = Fits(target) ? nullptr : &target;
  std::set<uint32_t> alike;
  std::vector<std::tuple<int, int, uint64_t, uint32_t>> ranked;
  for (uint32_t call = timeline_.first(); call != answer;
       call = timeline_.After(call)) {
    const Operation& operation = At(call);
    if ((operation.bits & choice.keys) == 0 || !Fits(operation)) continue;
    // What may also never happen can wait until it changes something.
    if (operation.answer == 0 && !HasChanged(operation)) continue;
    // Of those that are alike the one that was called first will do.
    if (operation.alike != 0 && !alike.insert(operation.alike).second) continue;
    ranked.emplace_back(Rank(operation, waiting), 0, operation.middle, call);
  }
  if (values_.size() == 1 && ranked.size() <= kCandidatesPerStep) {
    for (auto& [rank, hinders, middle, call] : ranked) {
      hinders = Hinders(call, answer);
    }
  }
  std::sort(ranked.begin(), ranked.end());
  for (const auto& each : ranked) candidates_.push_back(std::get<3>(each));
  return choice;
}

bool Search::TryNext(Choice& choice) {
  if (choice.next == candidates_.size()) return false;
  const uint32_t call = candidates_[choice.next++];
  Fits(At(call));
  PlaceTried(call);
  return true;
}

bool Search::GoBackTo(Choice& choice, KeyBits& blame) {
  // What changes nothing was placed because of all of its keys.
  while (placed_.size() > choice.placed + 1) {
    const Operation& operation = TakeBack();
    if ((operation.bits & blame) != 0) blame |= operation.bits;
  }
  const Operation& chosen = TakeBack();
  if ((chosen.bits & blame) == 0) return false;
  choice.blame |= blame | chosen.bits;
  return true;
}

void Search::NoteFailure(KeyBits blame) {
  failures_[mark_].push_back({unanswered_, blame});
}

bool Search::IsKnownToFail(KeyBits& blame) const {
  const auto found = failures_.find(mark_);
  if (found == failures_.end()) return false;
  for (const Failure& failure : found->second) {
    bool has_all = true;
    for (size_t i = 0; i < unanswered_.size(); ++i) {
      has_all = has_all && (failure.unanswered[i] & ~unanswered_[i]) == 0;
    }
    if (!has_all) continue;
    blame = failure.blame;
    return true;
  }
  return false;
}

std::optional<size_t> Search::Run(uint64_t steps_max, bool* gives_up) {
  std::vector<Choice> choices;
  uint32_t farthest = 0;
  for (uint64_t steps = 0; steps < steps_max;) {
    PlaceReads();
    const uint32_t answer = timeline_.FirstAnswer();
    if (answer == 0) return std::nullopt;
    farthest = std::max(farthest, answer);
    KeyBits blame = 0;
    bool fails = IsKnownToFail(blame);
    const size_t opened = candidates_.size();
    if (!fails) choices.push_back(Open(answer));
    steps += 1 + (candidates_.size() - opened) / kCandidatesPerStep;
    while (fails || !TryNext(choices.back())) {
      if (fails) {
        if (choices.empty()) return At(farthest).index;
        fails = !GoBackTo(choices.back(), blame);
        if (!fails) continue;
      } else {
        blame = choices.back().blame | choices.back().keys;
        fails = true;
      }
      // No choice is left here.
      NoteFailure(blame);
      candidates_.resize(choices.back().candidates);
      choices.pop_back();
    }
  }
  if (gives_up != nullptr) *gives_up = true;
  return std::nullopt;
}

// The operations of each part that shares no key with the rest.
std::vector<std::vector<size_t>> Parts(
    absl::Span<const KeysOperation> history) {
  std::vector<size_t> parents(history.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto find = [&](size_t i) {
    while (parents[i] != i) i = parents[i] = parents[parents[i]];
    return i;
  };
  absl::flat_hash_map<uint32_t, size_t> first_with;  // not iterated
  for (size_t i = 0; i < history.size(); ++i) {
    for (const uint32_t key : history[i].keys) {
      parents[find(i)] = find(first_with.emplace(key, i).first->second);
    }
  }
  std::map<size_t, std::vector<size_t>> parts;
  for (size_t i = 0; i < history.size(); ++i) parts[find(i)].push_back(i);
  std::vector<std::vector<size_t>> members;
  for (auto& [root, part] : parts) members.push_back(std::move(part));
  return members;
}

}  // namespace

std::optional<size_t> FindUnexplained(absl::Span<const KeysOperation> history,
                                      Execute execute, uint64_t steps_max,
                                      bool* gives_up) {
  for (const std::vector<size_t>& part : Parts(history)) {
    const std::optional<size_t> unexplained =
        Search(history, part, execute).Run(steps_max, gives_up);
    if (unexplained.has_value()) return unexplained;
  }
  return std::nullopt;
}

}  // namespace distdb::history
