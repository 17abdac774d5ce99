// An entry's payload is a body and a signature. The signature covers the body's digest, and the
// log's chain that of the whole. For a long payload one pass yields both, and they stay with it.

#ifndef DISTDB_CORE_ORDERED_ENTRY_DIGESTS_H_
#define DISTDB_CORE_ORDERED_ENTRY_DIGESTS_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "core/base/digest.h"
#include "core/base/payload.h"
#include "core/base/types.h"

namespace distdb::ordered {

Digest BodyDigest(const Digester& digester, const InstanceId& id,
                  const Payload& payload);
Digest ContentDigest(const Digester& digester, const InstanceId& id,
                     const Payload& payload);

// Appends the signature that `sign` makes of the body's digest.
Payload AppendSigned(const Digester& digester, const InstanceId& id,
                     std::string body,
                     absl::FunctionRef<std::string(const Digest&)> sign);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ENTRY_DIGESTS_H_
