// Which planted bug is on.
//
// The simulator is built with copies of core's functions that hold bugs (README.md). Each call of
// such a function asks here which copy is to run. Nothing else knows of them.

#ifndef DISTDB_SIM_MUTANTS_PLANTED_H_
#define DISTDB_SIM_MUTANTS_PLANTED_H_

#include <cstdint>

namespace distdb::sim {

// The number that plant.py gives the bug, or 0 for none; for all replicas of the process. Set it
// (registry.h) before the first replica is built.
inline uint32_t planted_bug = 0;

// A condition under which a function of core refuses to go on (guards.py).
class GuardSite {
 public:
  enum class State : uint8_t { kEnabled, kWatched, kHasRefused, kDisabled };

  // Only for static objects: they form a list, and never leave it.
  GuardSite(const char* where, const char* what)
      : where_(where), what_(what), next_(first_) {
    first_ = this;
  }

  static GuardSite* First() { return first_; }
  GuardSite* next() const { return next_; }
  const char* where() const {
    return where_;
  }                                           // "core/protocol/members.cc:17:5"
  const char* what() const { return what_; }  // File, function and condition.
  State state() const { return state_; }
  void Set(State state) { state_ = state; }

  bool Refuses(bool condition) {
    if (!condition || state_ == State::kEnabled) return condition;
    if (state_ == State::kDisabled) return false;
    state_ = State::kHasRefused;
    return true;
  }

 private:
  static inline GuardSite* first_ = nullptr;

  const char* where_;
  const char* what_;
  GuardSite* next_;
  State state_ = State::kEnabled;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_MUTANTS_PLANTED_H_
