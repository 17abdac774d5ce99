#include "node/api/users.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "net/tls/sha256.h"

namespace distdb {
namespace {

constexpr absl::string_view kSha256 = "sha256";

}  // namespace

std::string HashPassword(absl::string_view password, absl::string_view salt) {
  Sha256 digest;
  digest.Add(salt);
  digest.Add(password);
  return absl::StrCat(kSha256, ":", absl::BytesToHexString(salt), ":",
                      absl::BytesToHexString(digest.Finish()));
}

bool IsPasswordHash(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
  return parts.size() == 3 && parts[0] == kSha256 &&
         parts[2].size() == 2 * Sha256::kBytes && parts[1].size() % 2 == 0 &&
         std::all_of(parts[1].begin(), parts[1].end(), absl::ascii_isxdigit) &&
         std::all_of(parts[2].begin(), parts[2].end(), absl::ascii_isxdigit);
}

const User* Users::SignIn(absl::string_view name,
                          absl::string_view password) const {
  for (const User& user : users_) {
    if (user.name != name) continue;
    const std::vector<absl::string_view> parts =
        absl::StrSplit(user.password, ':');
    const std::string given =
        HashPassword(password, absl::HexStringToBytes(parts[1]));
    const std::string kept = absl::AsciiStrToLower(user.password);
    // In a time that says nothing of where they differ.
    const bool is_right =
        given.size() == kept.size() &&
        CRYPTO_memcmp(given.data(), kept.data(), kept.size()) == 0;
    if (is_right) return &user;
  }
  return nullptr;
}

const User* Users::Certified(absl::string_view name) const {
  const auto found =
      std::find_if(users_.begin(), users_.end(),
                   [name](const User& user) { return user.name == name; });
  return found == users_.end() ? nullptr : &*found;
}

const User* Users::Find(const User& earlier) const {
  for (const User& user : users_) {
    if (user.name == earlier.name && user.password == earlier.password) {
      return &user;
    }
  }
  return nullptr;
}

}  // namespace distdb
