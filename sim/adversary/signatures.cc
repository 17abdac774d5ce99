#include "sim/adversary/signatures.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb::sim {
namespace {

// DigestSigner leaves all bytes from here on zero.
constexpr size_t kNonceAt = sizeof(Digest::bytes);

}  // namespace

Signature Signatures::Defer(NodeId signer, uint64_t nonce) const {
  nonce |= 1;
  Signature signature = Sign(signer, absl::StrCat("deferred ", nonce));
  for (size_t i = 0; i < sizeof(nonce); ++i) {
    signature.bytes[kNonceAt + i] = static_cast<uint8_t>(nonce >> 8 * i);
  }
  return signature;
}

bool Signatures::Verify(NodeId signer, absl::string_view text,
                        const Signature& signature) {
  if (signature.bytes[kNonceAt] == 0) return Sign(signer, text) == signature;
  uint64_t nonce = 0;
  for (size_t i = 0; i < sizeof(nonce); ++i) {
    nonce |= uint64_t{signature.bytes[kNonceAt + i]} << 8 * i;
  }
  return Defer(signer, nonce) == signature &&
         texts_.try_emplace({signer, nonce}, text).first->second == text;
}

}  // namespace distdb::sim
