#include "net/tls/keys.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"

namespace distdb {
namespace {

constexpr absl::string_view kPrefix = "ed25519:";

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;

const unsigned char* Bytes(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

void PrepareSodium() {
  static const int ready = sodium_init();
  DISTDB_CHECK(ready >= 0, "libsodium finds what it needs");
}

// OpenSSL would ask for one on the terminal.
int NoPassword(char*, int, int, void*) { return -1; }

}  // namespace

std::string ToString(const PublicKey& key) {
  const absl::string_view bytes(reinterpret_cast<const char*>(key.bytes.data()),
                                key.bytes.size());
  return absl::StrCat(kPrefix, absl::Base64Escape(bytes));
}

absl::StatusOr<PublicKey> ParsePublicKey(absl::string_view text) {
  absl::string_view encoded = text;
  std::string bytes;
  PublicKey key;
  if (absl::ConsumePrefix(&encoded, kPrefix) &&
      absl::Base64Unescape(encoded, &bytes) &&
      bytes.size() == key.bytes.size()) {
    std::copy(bytes.begin(), bytes.end(), key.bytes.begin());
    // The decoder is lenient; one key has one text.
    if (ToString(key) == text) return key;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", absl::CEscape(text), "\" is not a public key; expected ", kPrefix,
      " and 44 characters of base64, as `distdb init` ", "writes it"));
}

absl::StatusOr<PublicKey> PublicKeyOf(const EVP_PKEY* key) {
  PublicKey result;
  size_t size = result.bytes.size();
  if (key == nullptr || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, result.bytes.data(), &size) != 1 ||
      size != result.bytes.size()) {
    ERR_clear_error();
    return absl::InvalidArgumentError("not an Ed25519 key");
  }
  return result;
}

bool Verify(const PublicKey& key, absl::string_view text,
            absl::string_view signature) {
  PrepareSodium();
  return signature.size() == kSignatureBytes &&
         crypto_sign_ed25519_verify_detached(
             Bytes(signature), Bytes(text), text.size(), key.bytes.data()) == 0;
}

absl::StatusOr<PrivateKey> PrivateKey::Own(EVP_PKEY* key) {
  PrivateKey own;
  own.key_ = std::shared_ptr<EVP_PKEY>(key, &EVP_PKEY_free);
  const absl::StatusOr<PublicKey> public_key = PublicKeyOf(key);
  if (!public_key.ok()) return public_key.status();
  own.public_key_ = *public_key;
  PrepareSodium();
  std::array<uint8_t, crypto_sign_ed25519_SEEDBYTES> seed;
  size_t size = seed.size();
  PublicKey same;
  const bool is_read =
      EVP_PKEY_get_raw_private_key(key, seed.data(), &size) == 1 &&
      size == seed.size() &&
      crypto_sign_ed25519_seed_keypair(same.bytes.data(), own.secret_.data(),
                                       seed.data()) == 0;
  DISTDB_CHECK(is_read && same == own.public_key_,
               "an Ed25519 key is the same in both libraries");
  return own;
}

absl::StatusOr<PrivateKey> PrivateKey::Generate() {
  EVP_PKEY* key = EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
  if (key == nullptr) {
    ERR_clear_error();
    return absl::UnavailableError(
        "cannot generate a key: the system's random number generator failed");
  }
  return Own(key);
}

absl::StatusOr<PrivateKey> PrivateKey::FromPem(absl::string_view pem) {
  const Bio bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                &BIO_free);
  EVP_PKEY* key =
      bio == nullptr
          ? nullptr
          : PEM_read_bio_PrivateKey(bio.get(), nullptr, &NoPassword, nullptr);
  ERR_clear_error();
  if (key == nullptr) {
    return absl::InvalidArgumentError(
        "expected an unencrypted PEM private key");
  }
  return Own(key);
}

std::string PrivateKey::ToPem() const {
  const Bio bio(BIO_new(BIO_s_mem()), &BIO_free);
  const bool written = bio != nullptr && PEM_write_bio_PKCS8PrivateKey(
                                             bio.get(), key_.get(), nullptr,
                                             nullptr, 0, nullptr, nullptr) == 1;
  DISTDB_CHECK(written, "a key in memory has a text");
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return std::string(text, static_cast<size_t>(size));
}

std::string PrivateKey::Sign(absl::string_view text) const {
  std::string signature(kSignatureBytes, '\0');
  crypto_sign_ed25519_detached(
      reinterpret_cast<unsigned char*>(signature.data()), nullptr, Bytes(text),
      text.size(), secret_.data());
  return signature;
}

}  // namespace distdb
