#include "core/base/fields.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/value.h"

namespace distdb {

void FieldWriter::Put(const Payload& value) {
  if (!value.has_value()) return Put(kAbsentPayload);
  if (!value.values().empty()) Put(kPayloadWithValues);
  PutBytes(value.bytes());
  if (!value.values().empty()) PutAll(value.values());
}

void FieldWriter::Put(const Value& value) {
  Put(value.has_value());
  if (!value.has_value()) return;
  std::string bytes;
  // Only recordings have values, and one of a damaged disk does not replay anyway.
  if (!value.Read(bytes)) bytes.assign(value.size(), '\0');
  (*this)(value.digest(), value.crc(), bytes);
}

void FieldReader::Get(Payload& value) {
  const uint32_t size = reader_.ReadU32();
  if (size == kAbsentPayload) {
    value = Payload();
    return;
  }
  const bool has_values = size == kPayloadWithValues;
  const absl::string_view bytes =
      has_values ? GetBytes() : reader_.ReadBytes(size);
  std::vector<Value> values;
  if (has_values) Get(values);
  if (!std::ranges::all_of(values, &Value::has_value)) Fail();
  if (ok()) value = Payload(std::string(bytes), std::move(values));
}

void FieldReader::Get(Value& value) {
  bool has_value = false;
  Get(has_value);
  value = Value();
  if (!has_value) return;
  Digest digest;
  uint32_t crc = 0;
  (*this)(digest, crc);
  value = Value::InMemory(digest, crc, GetBytes());
}

}  // namespace distdb
