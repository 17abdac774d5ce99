#include "net/tls/key_signer.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "core/base/check.h"

namespace distdb {
namespace {

bool IsOf(const PublicKey& key, absl::string_view text,
          const Signature& signature) {
  return Verify(key, text,
                {reinterpret_cast<const char*>(signature.bytes.data()),
                 signature.bytes.size()});
}

}  // namespace

Signature KeySigner::Sign(absl::string_view text) const {
  const std::string bytes = key_.Sign(text);
  Signature signature;
  DISTDB_CHECK(bytes.size() == signature.bytes.size(),
               "a signature has the size that Ed25519 gives it");
  std::copy(bytes.begin(), bytes.end(), signature.bytes.begin());
  return signature;
}

bool KeySigner::Verify(NodeId node, absl::string_view text,
                       const Signature& signature) const {
  if (node == kOperator) {
    return operator_.has_value() && IsOf(*operator_, text, signature);
  }
  return node.value() < members_.size() &&
         IsOf(members_[node.value()], text, signature);
}

bool KeySigner::VerifyBy(absl::string_view key, absl::string_view text,
                         const Signature& signature) const {
  const absl::StatusOr<PublicKey> read = ParsePublicKey(key);
  return read.ok() && IsOf(*read, text, signature);
}

}  // namespace distdb
