#include "core/log/index_record.h"

#include "core/base/fields.h"
#include "core/base/little_endian.h"

namespace distdb {

void AppendLocation(uint64_t position, const Value& value, std::string& out) {
  FieldWriter{&out}(position, static_cast<uint32_t>(value.size()), value.crc(),
                    value.digest());
}

std::optional<IndexPayload> IndexPayload::Parse(absl::string_view bytes) {
  if (bytes.size() < sizeof(uint32_t)) return std::nullopt;
  bytes.remove_suffix(sizeof(uint32_t));
  const size_t size = kValueLocationBytes *
                      LoadLittleEndian<uint32_t>(bytes.data() + bytes.size());
  if (size > bytes.size()) return std::nullopt;
  return IndexPayload(bytes.substr(bytes.size() - size));
}

uint64_t IndexPayload::PositionOf(size_t index) const {
  return LoadLittleEndian<uint64_t>(&locations_[index * kValueLocationBytes]);
}

Value IndexPayload::Unplaced(size_t index) const {
  uint64_t position = 0;
  uint32_t size = 0;
  uint32_t crc = 0;
  Digest digest;
  FieldReader{locations_.substr(index * kValueLocationBytes)}(position, size,
                                                              crc, digest);
  return Value::Unplaced(digest, crc, size);
}

}  // namespace distdb
