#include "core/base/digest.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb {

std::string ShortHex(const Digest& digest) {
  constexpr size_t kShownBytes = 8;
  return absl::BytesToHexString(absl::string_view(
      reinterpret_cast<const char*>(digest.bytes.data()), kShownBytes));
}

Digest Digester::ComputeWithTrailer(const InstanceId& id,
                                    absl::string_view body,
                                    Trailer trailer) const {
  return Compute(id, absl::StrCat(body, trailer(Compute(id, body))));
}

}  // namespace distdb
