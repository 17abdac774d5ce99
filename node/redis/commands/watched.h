// Watched: the keys that a client has asked to WATCH, and what version each had
// then.
//
// The versions are read from the replica; until all are there, and for good
// where one could not be read, nobody can say that nothing has changed.
//
// A key that was not there has no version. So this node counts how often it comes
// (core/store/arrivals.h), and before EXEC relies on that, it has to have heard of all
// that was answered: see HasAbsent.
//
// Bounds: kWatchedBytesMax of keys.

#ifndef DISTDB_NODE_REDIS_COMMANDS_WATCHED_H_
#define DISTDB_NODE_REDIS_COMMANDS_WATCHED_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/client/transaction.h"
#include "core/store/arrivals.h"
#include "node/redis/commands/task.h"

namespace distdb {

// They are part of the transaction, which may have 2 MiB.
inline constexpr size_t kWatchedBytesMax = 1024 * 1024;

class Watched {
 public:
  // `arrivals` outlives it; null: what comes and goes is not noticed.
  explicit Watched(Arrivals* arrivals) : arrivals_(arrivals) {}
  ~Watched();
  Watched(const Watched&) = delete;
  Watched& operator=(const Watched&) = delete;

  // Whether all versions are there.
  bool IsKnown() const { return unknown_ == 0; }
  const std::vector<Guard>& guards() const { return guards_; }
  // At least one, as each write has to name one.
  void VisitKeys(absl::FunctionRef<void(absl::string_view key)> visit) const {
    if (guards_.empty()) visit("");  // The first was too large to be kept.
    for (const Guard& guard : guards_) visit(guard.key);
  }

  // False: it is one key too many. From then on nothing is known.
  bool Add(const std::string& key);
  void SetVersion(size_t index, uint64_t version) {
    guards_[index].version = version;
    --unknown_;
  }

  // The key is not there. From now on it is noticed when it comes. False: that is so
  // already, or cannot be.
  bool Expect(size_t index);
  // Whether a key was not there when this node was asked.
  bool HasAbsent() const {
    return arrivals_ != nullptr &&
           std::any_of(guards_.begin(), guards_.end(),
                       [](const Guard& guard) { return guard.version == 0; });
  }
  // Whether one of those has come since, as far as this node has heard.
  bool HasSeenArrival() const;

 private:
  Arrivals* const arrivals_;
  std::vector<Guard> guards_;
  // For each of these, where it is expected: what had been counted then.
  std::vector<std::optional<uint64_t>> counts_;
  size_t bytes_ = 0;
  size_t unknown_ = 0;
};

// Adds `keys`, and reads their versions; answers OK.
TaskPtr MakeWatch(std::shared_ptr<Watched> watched,
                  absl::Span<const std::string> keys);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_WATCHED_H_
