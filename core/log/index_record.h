// The payload of an INDEX record: a run of a snapshot, and where the values lie that it names.
//
//   payload  = run location{count} count
//   location = position size crc digest
//
// position takes 8 bytes, digest 32, and the others 4; little-endian. A replica hands over, and
// gets back, a SNAPSHOT_ENTRIES record with handles. So no position enters a message or a digest.

#ifndef DISTDB_CORE_LOG_INDEX_RECORD_H_
#define DISTDB_CORE_LOG_INDEX_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/value.h"

namespace distdb {

inline constexpr size_t kValueLocationBytes = 8 + 4 + 4 + sizeof(Digest::bytes);

void AppendLocation(uint64_t position, const Value& value, std::string& out);

class IndexPayload {
 public:
  // `bytes` may begin with anything. Not set: they do not end like such a payload.
  static std::optional<IndexPayload> Parse(absl::string_view bytes);

  size_t count() const { return locations_.size() / kValueLocationBytes; }
  // What follows the run.
  size_t trailing_bytes() const { return locations_.size() + sizeof(uint32_t); }
  uint64_t PositionOf(size_t index) const;
  Value Unplaced(size_t index) const;

 private:
  explicit IndexPayload(absl::string_view locations) : locations_(locations) {}

  absl::string_view locations_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_INDEX_RECORD_H_
