// Divides the limit on open files. The peers and the log have fixed shares, so that no number of
// clients keeps a peer out or a file closed. The clients of all ports share the rest.

#ifndef DISTDB_NODE_WAL_OPEN_FILES_H_
#define DISTDB_NODE_WAL_OPEN_FILES_H_

#include <cstddef>

namespace distdb {

// Raises the process' limit (RLIMIT_NOFILE) as far as the system allows it and
// a node can use it, and returns what it is now.
size_t RaiseOpenFilesLimit();

// The total of their DescriptorBudget.
size_t ClientDescriptorsMax(size_t open_files);

// How many segments of its log it keeps open, to read values.
size_t SegmentFilesMax(size_t open_files);

}  // namespace distdb

#endif  // DISTDB_NODE_WAL_OPEN_FILES_H_
