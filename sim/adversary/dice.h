// Dice: many choices from one decision, so that a tape has one line per attack.

#ifndef DISTDB_SIM_ADVERSARY_DICE_H_
#define DISTDB_SIM_ADVERSARY_DICE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "core/base/mix.h"

namespace distdb::sim {

class Dice {
 public:
  explicit Dice(uint64_t seed) : state_(seed) {}

  uint64_t Roll(uint64_t sides) { return (state_ = Mix64(state_ + 1)) % sides; }
  bool OneIn(uint64_t n) { return Roll(n) == 0; }
  template <typename T>
  T OneOf(std::initializer_list<T> values) {
    return values.begin()[Roll(values.size())];
  }
  // An index into `size` things, most often one of the last.
  size_t Recent(size_t size) {
    const size_t reach = size_t{2} << Roll(8);
    return size - 1 - Roll(std::min(size, reach));
  }

 private:
  uint64_t state_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_DICE_H_
