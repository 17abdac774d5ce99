// How many files and sockets a node may have open, and how many of them are
// left to its clients, so that idle ones by the thousand do not keep its peers
// out, nor the next file of its log.

#ifndef DISTDB_NODE_LOG_OPEN_FILES_H_
#define DISTDB_NODE_LOG_OPEN_FILES_H_

#include <cstddef>

namespace distdb {

// Raises the process' limit (RLIMIT_NOFILE) as far as the system allows it and
// a node can use it, and returns what it is now.
size_t RaiseOpenFilesLimit();

// How many clients a node takes that may open `open_files` files: what is left
// when the peers' port, and the one for HTTP where there is one, have all they
// ever need, but at least 1, at most 10,000.
size_t ClientsMax(size_t open_files, bool has_http);

// How many segments of its log it keeps open, to read values.
size_t SegmentFilesMax(size_t open_files);

// The one budget of gRPC, JSON and pages, in places of two descriptors (net/http/http_server.h):
// what the others leave, and at least 256.
size_t HttpPlacesMax(size_t open_files);

}  // namespace distdb

#endif  // DISTDB_NODE_LOG_OPEN_FILES_H_
