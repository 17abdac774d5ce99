// CommandStats: how often clients have sent each command, and how long that took. INFO
// shows it as `commandstats`.
//
// As in slow_log.h, the wait for other nodes and for the disk counts. A command of a
// transaction counts as it is queued; the time is that of EXEC.
//
// Bound: the commands that there are. Not thread-safe.

#ifndef DISTDB_NODE_REDIS_COMMAND_STATS_H_
#define DISTDB_NODE_REDIS_COMMAND_STATS_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {

class CommandStats {
 public:
  struct Use {
    absl::string_view name;  // In lower case.
    uint64_t calls = 0;
    uint64_t failed = 0;    // Of these, with an error.
    uint64_t rejected = 0;  // Beside these, refused before they began.
    Duration took = 0;      // All calls.
  };
  enum class End { kDone, kFailed, kRejected };

  // `name` as the client has written it. What is no command does not count.
  void Note(absl::string_view name, End end, Duration took);

  // Those that were sent, by name.
  std::vector<Use> uses() const;

 private:
  std::map<absl::string_view, Use> uses_;  // Named by the table of commands.
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMAND_STATS_H_
