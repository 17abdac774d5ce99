#include "node/wal/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstddef>

#include "core/base/node_set.h"
#include "net/peer/peer_links.h"

namespace distdb {
namespace {

// Descriptors that clients cannot have. Each link to a peer takes one, and so
// does each connection that has not shaken hands yet. The other 32 are for the
// log, its directory, the event loop, the two listeners, and a connection at
// each of these that is accepted only to be refused.
constexpr size_t kReserved = kNodesMax + kStrangersMax + 32;
constexpr size_t kSharedMax = 90'000;
// What the limit allows beyond that goes to the segments of the log.
constexpr size_t kSegmentFilesMax = 4'096;
constexpr rlim_t kUseful = kSharedMax + kSegmentFilesMax;

}  // namespace

size_t RaiseOpenFilesLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < kUseful) {
    rlimit raised = limit;
    raised.rlim_cur = std::min(limit.rlim_max, kUseful);
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return static_cast<size_t>(std::min(limit.rlim_cur, kUseful));
}

size_t ClientDescriptorsMax(size_t open_files) {
  // Under a tiny limit, a node bets that it has few peers.
  return std::min(open_files, kSharedMax) - std::min(kReserved, open_files / 2);
}

size_t SegmentFilesMax(size_t open_files) {
  constexpr size_t kOfReserved = 8;
  return std::max(kOfReserved, open_files - std::min(open_files, kSharedMax));
}

}  // namespace distdb
