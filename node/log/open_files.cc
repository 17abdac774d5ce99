#include "node/log/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstddef>

#include "core/node_set.h"
#include "net/http/http_server.h"
#include "net/peer/peer_links.h"

namespace distdb {
namespace {

constexpr size_t kClientsMax = 10'000;
// Descriptors that clients cannot have. Each link to a peer takes one, and so
// does each connection that has not shaken hands yet. The other 32 are for the
// log, its directory, the event loop, the two listeners, and a connection at
// each of these that is accepted only to be refused.
constexpr size_t kReserved = kNodesMax + kStrangersMax + 32;
// A client for HTTP takes one, and another while it is sent a stream. With TLS it takes two
// more, and counts as two.
constexpr size_t kReservedForHttp = size_t{2} * HttpServer::kClientsMax;
// Under a low limit the HTTP port may use so many more, of those that Redis clients leave unused.
constexpr size_t kLentToHttp = 1024;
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

size_t ClientsMax(size_t open_files, bool has_http) {
  const size_t reserved = kReserved + (has_http ? kReservedForHttp : 0);
  if (open_files <= reserved) return 1;
  return std::min(open_files - reserved, kClientsMax);
}

size_t SegmentFilesMax(size_t open_files) {
  constexpr size_t kOfReserved = 8;
  return std::max(kOfReserved, open_files - std::min(open_files, kSharedMax));
}

size_t HttpPlacesMax(size_t open_files) {
  if (open_files <= kReserved + kReservedForHttp)
    return HttpServer::kClientsMax;
  const size_t for_clients = open_files - kReserved;
  const size_t own = for_clients - ClientsMax(open_files, /*has_http=*/true);
  return std::min({own + kLentToHttp, for_clients,
                   kSharedMax - kReserved - kClientsMax}) /
         2;
}

}  // namespace distdb
