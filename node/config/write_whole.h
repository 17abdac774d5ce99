// WriteWhole: write(2) that continues after a short write.

#ifndef DISTDB_NODE_CONFIG_WRITE_WHOLE_H_
#define DISTDB_NODE_CONFIG_WRITE_WHOLE_H_

#include <unistd.h>

#include <cerrno>
#include <cstddef>

#include "absl/strings/string_view.h"
#include "net/unique_fd.h"

namespace distdb {

// If it returns false, errno has the cause.
inline bool WriteWhole(const UniqueFd& file, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(file.get(), bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_WRITE_WHOLE_H_
