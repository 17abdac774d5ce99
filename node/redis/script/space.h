// ScriptSpace: what a script sees of the store, and what it does there.
//
// Operations are done by the code that also applies the log (core/apply/operations.h),
// to copies of the entries that they name. So each sees what those before it have
// done, and nothing has happened yet:
//
//   ScriptSpace space(*view, time, value_bytes_max);
//   results = space.Do(operations);           // as often as wanted
//   if (space.HasWritten()) … space.Commit()  // as one transaction
//
// The transaction has the entries as the script leaves them, and a guard for each that
// it has looked at: it does nothing where one is another by then. Time stands still, and
// an expiry is committed as a moment. A key that comes and goes does so in the
// transaction, too, as others may watch it (core/store/arrivals.h).

#ifndef DISTDB_NODE_REDIS_SCRIPT_SPACE_H_
#define DISTDB_NODE_REDIS_SCRIPT_SPACE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "core/store/arrivals.h"
#include "core/store/store.h"

namespace distdb {

inline constexpr size_t kSpaceBytesMax = size_t{64} * 1024 * 1024;

class ScriptSpace {
 public:
  // `base` stays as it is while the space is used. `time` is in milliseconds since the
  // Unix epoch. The expiries in `base` are `ahead` of it (Backend::ExpiriesAhead).
  ScriptSpace(const Store& base, int64_t time, size_t value_bytes_max,
              int64_t ahead = 0, bool expires_by_votes = false);
  ScriptSpace(const ScriptSpace&) = delete;
  ScriptSpace& operator=(const ScriptSpace&) = delete;

  // InvalidArgument, and nothing is done: one has something that no transaction may have,
  // or the space would be larger than kSpaceBytesMax.
  absl::StatusOr<std::vector<Result>> Do(
      const std::vector<Operation>& operations);

  // Whether the entry is another than the one with this version (Guard); then nothing
  // that the space has said may hold.
  bool HasChanged(const std::string& key, uint64_t version);

  bool HasWritten() const;
  // At least what the keys and values take that it holds.
  size_t bytes() const { return bytes_; }
  Transaction Commit() const;

  int64_t time() const { return time_; }

 private:
  void Load(absl::string_view key);
  // Whether a key that `base_` does not have has got a value, which may be gone again.
  bool HasCome(absl::string_view key) const { return came_.Count(key) > 0; }

  const Store& base_;
  const size_t value_bytes_max_;
  const int64_t ahead_;
  const int64_t time_;
  Store copies_;
  // Of each key that was looked at, its version in `base_`; 0: it is not there.
  std::map<std::string, uint64_t, std::less<>> versions_;
  Arrivals came_;            // Expects those that are not there.
  bool is_flushed_ = false;  // `copies_` has all that is left.
  ValueReader reader_;
  size_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_SPACE_H_
