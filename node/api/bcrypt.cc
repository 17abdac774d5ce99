#include "node/api/bcrypt.h"

#include <crypt.h>
#include <openssl/crypto.h>

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"

namespace distdb {
namespace {

constexpr size_t kBcryptPasswordBytesMax = 72;
constexpr size_t kBcryptHashBytes = 60;
constexpr int kBcryptCost = 10;  // etcd's default.
constexpr int kBcryptCostMax = 16;

// Empty for a malformed setting.
std::string Crypt(const std::string& password, const char* setting) {
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash =
      crypt_rn(password.c_str(), setting, scratch.get(), sizeof(crypt_data));
  return hash == nullptr ? "" : hash;
}

}  // namespace

absl::Status CheckChosenPassword(absl::string_view password) {
  if (password.size() <= kBcryptPasswordBytesMax &&
      !absl::StrContains(password, '\0'))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "a password must be at most 72 bytes long and contain no NUL byte; "
      "choose another one");
}

std::string BcryptHash(const std::string& password) {
  char setting[CRYPT_GENSALT_OUTPUT_SIZE];
  DISTDB_CHECK(crypt_gensalt_rn("$2a$", kBcryptCost, nullptr, 0, setting,
                                sizeof(setting)) != nullptr,
               "libxcrypt has bcrypt, and the system random bytes");
  return Crypt(password, setting);
}

bool IsBcryptHash(absl::string_view text) {
  int cost = 0;
  return text.size() == kBcryptHashBytes &&
         (absl::StartsWith(text, "$2a$") || absl::StartsWith(text, "$2b$") ||
          absl::StartsWith(text, "$2y$")) &&
         absl::SimpleAtoi(text.substr(4, 2), &cost) && cost <= kBcryptCostMax;
}

bool MatchesBcrypt(const std::string& password, const std::string& hash) {
  if (!IsBcryptHash(hash) || absl::StrContains(password, '\0')) return false;
  // Earlier releases of etcd took longer passwords, and hashed their beginning.
  const std::string given =
      Crypt(password.substr(0, kBcryptPasswordBytesMax), hash.c_str());
  return given.size() == hash.size() &&
         CRYPTO_memcmp(given.data(), hash.data(), hash.size()) == 0;
}

}  // namespace distdb
