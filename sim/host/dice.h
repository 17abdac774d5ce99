// Dice: a seeded stream of numbers (SplitMix64), for the noise of a run.

#ifndef DISTDB_SIM_HOST_DICE_H_
#define DISTDB_SIM_HOST_DICE_H_

#include <cstdint>
#include <initializer_list>

#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb::host {

class Dice {
 public:
  explicit Dice(uint64_t seed) : state_(seed) {}

  uint64_t Next() {
    uint64_t bits = state_ += 0x9e3779b97f4a7c15;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
    return bits ^ (bits >> 31);
  }
  uint64_t Below(uint64_t bound) { return Next() % bound; }
  bool OneIn(uint64_t count) { return Below(count) == 0; }
  Duration Within(Duration bound) {
    return static_cast<Duration>(Below(static_cast<uint64_t>(bound) + 1));
  }
  template <typename T>
  T OneOf(std::initializer_list<T> all) {
    return all.begin()[Below(all.size())];
  }

  // Another stream, which depends on this one's state and the name alone. So a fault that is
  // removed from a run leaves the noise elsewhere as it was.
  Dice For(absl::string_view name, uint64_t occurrence = 0) const {
    Dice other(state_ ^ Dice(occurrence).Next());
    for (const char each : name)
      other = Dice(other.Next() + static_cast<uint8_t>(each));
    return other;
  }

 private:
  uint64_t state_;
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_DICE_H_
