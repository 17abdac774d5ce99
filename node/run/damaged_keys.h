// DamagedKeys: finds the keys whose stored values this node cannot read, and names them in the log.
//
// A value does not know its key. So this walks the store in slices, whenever the number of damaged
// values has changed.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_DAMAGED_KEYS_H_
#define DISTDB_NODE_RUN_DAMAGED_KEYS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/store/value_walk.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"

namespace distdb {

class DamagedKeys {
 public:
  static constexpr size_t kNamesMax = 20;

  // Both outlive it.
  DamagedKeys(const Driver* driver, Narrator* narrator)
      : driver_(*driver), narrator_(*narrator) {}

  void Turn(Time now);
  Time NextDeadline() const { return due_at_; }

  // The first of them, for people. Empty if there are none.
  const std::string& text() const { return text_; }
  // Whether clients had better use another node.
  bool DoManyReadsFail() const;

 private:
  void LogCount(size_t damaged);
  void Walk(Time now);

  const Driver& driver_;
  Narrator& narrator_;
  Time due_at_;
  size_t damaged_ = 0;  // When the last walk began.
  Time walked_at_;
  std::optional<ValueWalk> walk_;
  std::vector<std::string> names_;  // These two are of that walk.
  size_t found_ = 0;
  std::string text_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_DAMAGED_KEYS_H_
