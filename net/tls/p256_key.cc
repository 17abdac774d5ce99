#include "net/tls/p256_key.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <memory>

#include "core/base/check.h"
#include "net/tls/keys.h"

namespace distdb {
namespace {

constexpr int kScalarBytes = 32;
// So many more that the remainder favours no number (FIPS 186-5, A.2.1).
constexpr size_t kDrawnBytes = kScalarBytes + 16;

// Forgets what it held.
template <size_t kBytes>
struct Secret {
  std::array<uint8_t, kBytes> bytes{};

  Secret() = default;
  Secret(const Secret&) = delete;
  Secret& operator=(const Secret&) = delete;
  ~Secret() { OPENSSL_cleanse(bytes.data(), bytes.size()); }
};

// By HKDF with SHA-256.
void Draw(const PrivateKey& key, Secret<kDrawnBytes>& drawn) {
  Secret<32> seed;
  size_t size = seed.bytes.size();
  char digest[] = "SHA256";
  // With another label it would be another key, and nobody would trust it.
  char label[] = "distdb client port P-256";
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> hkdf(
      EVP_KDF_fetch(nullptr, "HKDF", nullptr), &EVP_KDF_free);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(
      EVP_KDF_CTX_new(hkdf.get()), &EVP_KDF_CTX_free);
  const bool has_seed =
      EVP_PKEY_get_raw_private_key(key.native(), seed.bytes.data(), &size) == 1;
  const OSSL_PARAM params[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, seed.bytes.data(),
                                        size),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, label,
                                        sizeof(label) - 1),
      OSSL_PARAM_construct_end()};
  DISTDB_CHECK(has_seed && context != nullptr &&
                   EVP_KDF_derive(context.get(), drawn.bytes.data(),
                                  drawn.bytes.size(), params) == 1,
               "OpenSSL derives keys by HKDF");
}

// From 1 to the curve's order less 1.
void Reduce(const Secret<kDrawnBytes>& drawn, uint8_t* scalar) {
  const std::unique_ptr<EC_GROUP, decltype(&EC_GROUP_free)> curve(
      EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1), &EC_GROUP_free);
  const std::unique_ptr<BN_CTX, decltype(&BN_CTX_free)> context(
      BN_CTX_secure_new(), &BN_CTX_free);
  const std::unique_ptr<BIGNUM, decltype(&BN_clear_free)> number(
      BN_bin2bn(drawn.bytes.data(), kDrawnBytes, nullptr), &BN_clear_free);
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> choices(BN_new(), &BN_free);
  const bool reduced =
      curve != nullptr && context != nullptr && number != nullptr &&
      choices != nullptr &&
      BN_sub(choices.get(), EC_GROUP_get0_order(curve.get()), BN_value_one()) ==
          1 &&
      BN_nnmod(number.get(), number.get(), choices.get(), context.get()) == 1 &&
      BN_add_word(number.get(), 1) == 1 &&
      BN_bn2binpad(number.get(), scalar, kScalarBytes) == kScalarBytes;
  DISTDB_CHECK(reduced, "OpenSSL knows the order of P-256");
}

}  // namespace

std::shared_ptr<EVP_PKEY> P256KeyOf(const PrivateKey& key) {
  // As RFC 5915 writes a key: the number, then the curve. OpenSSL finds the public key.
  constexpr uint8_t kBefore[] = {0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20};
  constexpr uint8_t kAfter[] = {0xA0, 0x0A, 0x06, 0x08, 0x2A, 0x86,
                                0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07};
  Secret<sizeof(kBefore) + kScalarBytes + sizeof(kAfter)> der;
  uint8_t* const scalar =
      std::copy(std::begin(kBefore), std::end(kBefore), der.bytes.data());
  std::copy(std::begin(kAfter), std::end(kAfter), scalar + kScalarBytes);
  Secret<kDrawnBytes> drawn;
  Draw(key, drawn);
  Reduce(drawn, scalar);
  const uint8_t* at = der.bytes.data();
  std::shared_ptr<EVP_PKEY> derived(
      d2i_PrivateKey(EVP_PKEY_EC, nullptr, &at,
                     static_cast<long>(der.bytes.size())),
      &EVP_PKEY_free);
  DISTDB_CHECK(derived != nullptr, "each number in that range is a key");
  return derived;
}

}  // namespace distdb
