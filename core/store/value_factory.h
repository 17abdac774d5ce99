// ValueFactory: makes stored values (core/base/value.h) of the bytes in one durable record.
//
// From entry format 4 on, a value of kStoredBytesMin or more is stored if a client has written it
// whole. One that APPEND or SETRANGE has computed is in no record, and stays plain bytes. So the
// form of a value follows from the log, and all replicas hash the same snapshot items.

#ifndef DISTDB_CORE_STORE_VALUE_FACTORY_H_
#define DISTDB_CORE_STORE_VALUE_FACTORY_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/base/value.h"

namespace distdb {

// Part of entry format 4. A shorter value takes less memory than its key does anyway, so storing it
// is not worth a SHA-256 for each write and a system call for each read.
inline constexpr size_t kStoredBytesMin = 384;

class ValueFactory {
 public:
  // `payload` is that of `record`, or begins it. Without a log, values are kept in memory.
  ValueFactory(const Digester* digester, ValueLog* log, Token record,
               absl::string_view payload)
      : digester_(*digester), log_(log), record_(record), payload_(payload) {}

  // Without a value if `bytes` are too few. They are a copy of those at `origin` in the payload.
  Value MakeIfLong(absl::string_view bytes, const char* origin) const;
  Value Make(const Digest& digest, absl::string_view bytes,
             const char* origin) const;

 private:
  const Digester& digester_;
  ValueLog* const log_;
  const Token record_;
  const absl::string_view payload_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_VALUE_FACTORY_H_
