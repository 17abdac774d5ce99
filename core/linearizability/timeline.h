// Timeline: calls and answers of operations by time, as a list. A search for an
// order of the operations takes out those that it has placed, and puts them back
// when it tries another order.
//
//   Timeline timeline;
//   timeline.Add(/*operation=*/0, /*called=*/1, /*answered=*/3);
//   timeline.Add(1, 2, Timeline::kNever);
//   timeline.Build();
//
// A call or an answer has a number, its *place*. It keeps that while it is out.
// 0 is before the first and behind the last.

#ifndef DISTDB_CORE_LINEARIZABILITY_TIMELINE_H_
#define DISTDB_CORE_LINEARIZABILITY_TIMELINE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <tuple>
#include <vector>

namespace distdb::history {

class Timeline {
 public:
  static constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();

  // Operations count from 0, and each is added once.
  void Add(size_t operation, uint64_t called, uint64_t answered) {
    if (answer_of_.size() <= operation) answer_of_.resize(operation + 1);
    moments_.emplace_back(called, false, operation);
    if (answered != kNever) moments_.emplace_back(answered, true, operation);
  }
  // Calls come before answers where times are equal.
  void Build() {
    std::sort(moments_.begin(), moments_.end());
    for (const auto& [time, is_answer, operation] : moments_) {
      const auto place = static_cast<uint32_t>(places_.size());
      places_.push_back({.operation = operation,
                         .is_answer = is_answer,
                         .before = place - 1});
      places_[place - 1].after = place;
      if (is_answer) answer_of_[operation] = place;
    }
    places_[0].before = static_cast<uint32_t>(places_.size() - 1);
    moments_ = {};
  }

  uint32_t first() const { return places_[0].after; }
  uint32_t After(uint32_t place) const { return places_[place].after; }
  bool IsAnswer(uint32_t place) const { return places_[place].is_answer; }
  size_t OperationAt(uint32_t place) const { return places_[place].operation; }
  // 0: it has none.
  uint32_t AnswerOf(size_t operation) const { return answer_of_[operation]; }
  // Of those that are not out; 0: there is none.
  uint32_t FirstAnswer() const {
    uint32_t place = first();
    while (place != 0 && !IsAnswer(place)) place = After(place);
    return place;
  }

  // Takes out an operation by its call, with its answer. After(call) then says
  // what remains behind it.
  void Take(uint32_t call) {
    // The answer first: the call may stand right before it.
    const uint32_t answer = AnswerOf(OperationAt(call));
    if (answer != 0) Unlink(answer);
    Unlink(call);
  }
  // Requires that it was the last one that was taken out.
  void PutBack(uint32_t call) {
    Link(call);
    const uint32_t answer = AnswerOf(OperationAt(call));
    if (answer != 0) Link(answer);
  }

 private:
  struct Place {
    size_t operation = 0;
    bool is_answer = false;
    uint32_t before = 0;
    uint32_t after = 0;
  };

  void Unlink(uint32_t place) {
    places_[places_[place].before].after = places_[place].after;
    places_[places_[place].after].before = places_[place].before;
  }
  void Link(uint32_t place) {
    places_[places_[place].before].after = place;
    places_[places_[place].after].before = place;
  }

  std::vector<std::tuple<uint64_t, bool, size_t>> moments_;
  std::vector<Place> places_{1};
  std::vector<uint32_t> answer_of_;
};

}  // namespace distdb::history

#endif  // DISTDB_CORE_LINEARIZABILITY_TIMELINE_H_
