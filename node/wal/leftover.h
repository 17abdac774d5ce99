// What a crash leaves of a file that has not been synced yet, so that the next one may take
// its place.

#ifndef DISTDB_NODE_WAL_LEFTOVER_H_
#define DISTDB_NODE_WAL_LEFTOVER_H_

#include "absl/strings/string_view.h"
#include "net/unique_fd.h"

namespace distdb {

// Whether the file begins with `magic`, or its first sector has only a start of that and zeros,
// as after a power cut or a short write. False where it cannot be read.
bool MayBeLeftOver(const UniqueFd& file, absl::string_view magic);

}  // namespace distdb

#endif  // DISTDB_NODE_WAL_LEFTOVER_H_
