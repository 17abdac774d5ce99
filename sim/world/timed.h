// Timed: something that is due at a time, and whether it is due before another.

#ifndef DISTDB_SIM_WORLD_TIMED_H_
#define DISTDB_SIM_WORLD_TIMED_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb::sim {

// Of what is due at one time, the smaller sequence comes first. Times are not
// negative.
template <typename T>
struct Timed {
  Time at;
  uint64_t sequence = 0;
  T value;

  // Compares both numbers as one. That takes no branch, and which of two is
  // first cannot be predicted.
  friend bool operator<(const Timed& a, const Timed& b) {
    return a.Key() < b.Key();
  }

 private:
  __extension__ using Number = unsigned __int128;
  Number Key() const {
    return Number{static_cast<uint64_t>(at.value())} << 64 | sequence;
  }
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_TIMED_H_
