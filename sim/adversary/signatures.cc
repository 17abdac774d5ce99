#include "sim/adversary/signatures.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"

namespace distdb::sim {
namespace {

// DigestSigner leaves all bytes from here on zero.
constexpr size_t kNonceAt = sizeof(Digest::bytes);

}  // namespace

Signature Signatures::Defer(NodeId signer, uint64_t nonce) const {
  nonce |= 1;
  Signature signature = Sign(signer, absl::StrCat("deferred ", nonce));
  StoreLittleEndian(nonce, reinterpret_cast<char*>(&signature.bytes[kNonceAt]));
  return signature;
}

bool Signatures::Verify(NodeId signer, absl::string_view text,
                        const Signature& signature) {
  if (signature.bytes[kNonceAt] == 0) return Sign(signer, text) == signature;
  const auto nonce = LoadLittleEndian<uint64_t>(
      reinterpret_cast<const char*>(&signature.bytes[kNonceAt]));
  return Defer(signer, nonce) == signature &&
         texts_.try_emplace({signer, nonce}, text).first->second == text;
}

}  // namespace distdb::sim
