#include "net/codec/sha256.h"

#include <openssl/evp.h>

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/types.h"

namespace distdb {
namespace {

constexpr size_t kPrefixBytes = 4 + 4 + 8;

std::array<uint8_t, kPrefixBytes> EncodePrefix(const InstanceId& id) {
  std::array<uint8_t, kPrefixBytes> prefix;
  size_t at = 0;
  const auto put = [&](uint64_t value, size_t bytes) {
    for (size_t i = 0; i < bytes; ++i) {
      prefix[at++] = static_cast<uint8_t>(value >> (8 * i));
    }
  };
  put(id.epoch.value(), 4);
  put(id.origin.value(), 4);
  put(id.seq.value(), 8);
  return prefix;
}

void Expect(int result) {
  DISTDB_CHECK(result == 1, "SHA-256 of bytes in memory does not fail");
}

void Begin(EVP_MD_CTX* context, const EVP_MD* algorithm, const InstanceId& id) {
  const std::array<uint8_t, kPrefixBytes> prefix = EncodePrefix(id);
  Expect(EVP_DigestInit_ex(context, algorithm, nullptr));
  Expect(EVP_DigestUpdate(context, prefix.data(), prefix.size()));
}

Digest Finish(EVP_MD_CTX* context, absl::string_view last) {
  Digest digest;
  Expect(EVP_DigestUpdate(context, last.data(), last.size()));
  Expect(EVP_DigestFinal_ex(context, digest.bytes.data(), nullptr));
  return digest;
}

}  // namespace

Sha256Digester::Sha256Digester()
    : algorithm_(EVP_MD_fetch(nullptr, "SHA256", nullptr)),
      context_(EVP_MD_CTX_new()),
      paused_(EVP_MD_CTX_new()) {
  DISTDB_CHECK(
      algorithm_ != nullptr && context_ != nullptr && paused_ != nullptr,
      "OpenSSL provides SHA-256");
}

Sha256Digester::~Sha256Digester() {
  EVP_MD_CTX_free(context_);
  EVP_MD_CTX_free(paused_);
  EVP_MD_free(algorithm_);
}

Digest Sha256Digester::Compute(const InstanceId& id,
                               absl::string_view payload) const {
  Begin(context_, algorithm_, id);
  return Finish(context_, payload);
}

Digest Sha256Digester::ComputeWithTrailer(const InstanceId& id,
                                          absl::string_view body,
                                          Trailer trailer) const {
  Begin(paused_, algorithm_, id);
  Expect(EVP_DigestUpdate(paused_, body.data(), body.size()));
  Expect(EVP_MD_CTX_copy_ex(context_, paused_));
  return Finish(paused_, trailer(Finish(context_, "")));
}

}  // namespace distdb
