// Recovers the damaged header of a segment. A header holds no vote and no entry, but without it
// nothing in the file could be found.

#ifndef DISTDB_CORE_LOG_HEADER_REPAIR_H_
#define DISTDB_CORE_LOG_HEADER_REPAIR_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/log/log_format.h"

namespace distdb {

// If exactly one byte of the header at the start of `file` is wrong, this corrects it by the
// checksum.
void CorrectSegmentHeader(const LogIdentity& identity, uint64_t number,
                          std::string& file);

// The position at which the segment in `file` begins, if that is below `limit`. It follows from the
// seals of the intact frames, so any start of the file may be lost.
std::optional<uint64_t> FindSegmentBegin(const LogIdentity& identity,
                                         absl::string_view file,
                                         uint64_t limit);

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_HEADER_REPAIR_H_
