// ValueWalk: visits the stored values of a store and of its history, in slices between which the
// store may change. It misses none that is there all the time.

#ifndef DISTDB_CORE_STORE_VALUE_WALK_H_
#define DISTDB_CORE_STORE_VALUE_WALK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/base/value.h"
#include "core/store/store.h"

namespace distdb {

class ValueWalk {
 public:
  // Takes one slice. Returns whether the walk is complete.
  bool Next(const Store& store, absl::FunctionRef<void(Value)> visit);
  // The same with each value's key, and the revision that wrote it.
  using Visit =
      absl::FunctionRef<void(absl::string_view key, Revision revision, Value)>;
  bool NextWithKeys(const Store& store, Visit visit);

  void Fields(auto& archive) { archive(next_key_, next_change_); }

 private:
  std::optional<std::string> next_key_ = "";  // Not set: the keys are done.
  uint64_t next_change_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_VALUE_WALK_H_
