#include "core/store/value_factory.h"

#include <cstdint>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/log/crc32c.h"

namespace distdb {

Value ValueFactory::MakeIfLong(absl::string_view bytes,
                               const char* origin) const {
  if (bytes.size() < Lowered(Knob::kStoredValueBytes, kStoredBytesMin))
    return {};
  return Make(DigestOfValue(digester_, bytes), bytes, origin);
}

Value ValueFactory::Make(const Digest& digest, absl::string_view bytes,
                         const char* origin) const {
  const uint32_t crc = Crc32c(bytes);
  if (log_ != nullptr) {
    const size_t offset = reinterpret_cast<uintptr_t>(origin) -
                          reinterpret_cast<uintptr_t>(payload_.data());
    DISTDB_CHECK(
        offset <= payload_.size() && bytes.size() <= payload_.size() - offset,
        "a value lies in the payload");
    Value value = Value::Unplaced(digest, crc, bytes.size());
    if (log_->Place(value, record_, offset)) return value;
  }
  return Value::InMemory(digest, crc, bytes);
}

}  // namespace distdb
