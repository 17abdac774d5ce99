// Makes failed DISTDB_CHECKs throw, so that the world can report them as the
// property Crash and the next seed runs on.

#ifndef DISTDB_SIM_WORLD_CHECK_HANDLER_H_
#define DISTDB_SIM_WORLD_CHECK_HANDLER_H_

#include <stdexcept>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace distdb::sim {

// what() says what did not hold, and nothing that changes with an edit of the
// source.
struct CheckFailed : std::runtime_error {
  explicit CheckFailed(const CheckFailure& failure);
  CheckFailed(const std::string& text, std::string place)
      : std::runtime_error(text), where(std::move(place)) {}

  std::string where;  // "core/journal.h:70: size_ > 0".
};

// Thrown where a real node exits, because it needs a value that it cannot read.
struct ValueLost : CheckFailed {
  ValueLost()
      : CheckFailed("the node exits, since it needs a damaged value",
                    "ValueView::MustRead") {}
};

// For the whole process; call it once, before the first run.
void InstallThrowingCheckHandler();

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_CHECK_HANDLER_H_
