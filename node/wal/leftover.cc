#include "node/wal/leftover.h"

#include <unistd.h>

#include <cstddef>

#include "absl/strings/match.h"

namespace distdb {

bool MayBeLeftOver(const UniqueFd& file, absl::string_view magic) {
  char block[512];
  const ssize_t size = pread(file.get(), block, sizeof(block), 0);
  if (size < 0) return false;
  const absl::string_view found(block, static_cast<size_t>(size));
  return absl::StartsWith(found, magic) ||
         absl::StartsWith(magic,
                          found.substr(0, found.find_last_not_of('\0') + 1));
}

}  // namespace distdb
