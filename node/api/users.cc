#include "node/api/users.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "net/tls/sha256.h"
#include "node/api/bcrypt.h"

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
  if (IsBcryptHash(text)) return true;
  const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
  return parts.size() == 3 && parts[0] == kSha256 &&
         parts[2].size() == 2 * Sha256::kBytes && parts[1].size() % 2 == 0 &&
         std::all_of(parts[1].begin(), parts[1].end(), absl::ascii_isxdigit) &&
         std::all_of(parts[2].begin(), parts[2].end(), absl::ascii_isxdigit);
}

Users::Users(std::vector<User> users) : users_(std::move(users)) {
  std::stable_sort(
      users_.begin(), users_.end(),
      [](const User& a, const User& b) { return a.name < b.name; });
}

absl::Span<const User> Users::Named(absl::string_view name) const {
  const auto first = std::partition_point(
      users_.begin(), users_.end(),
      [name](const User& user) { return user.name < name; });
  const auto end = std::find_if(first, users_.end(), [name](const User& user) {
    return user.name != name;
  });
  return {std::to_address(first), static_cast<size_t>(end - first)};
}

const User* Users::SignIn(absl::string_view name, absl::string_view password,
                          absl::string_view matched) const {
  for (const User& user : Named(name)) {
    if (!matched.empty() && user.password == matched) return &user;
    if (user.is_replicated || IsBcryptHash(user.password)) continue;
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

const User* Users::SignInSlowly(absl::string_view name,
                                const std::string& password) const {
  for (const User& user : Named(name)) {
    if (MatchesBcrypt(password, user.password)) return &user;
  }
  return SignIn(name, password);
}

const User* Users::Certified(absl::string_view name) const {
  return Named(name).empty() ? nullptr : Named(name).data();
}

const User* Users::Find(const User& earlier) const {
  for (const User& user : Named(earlier.name)) {
    if (user.password == earlier.password) {
      return &user;
    }
  }
  return nullptr;
}

std::set<std::string> Users::RevokedSince(const Users& earlier) const {
  std::set<std::string> names;
  if (empty()) return names;
  if (earlier.empty()) names.emplace();
  for (const User& before : earlier.users_) {
    const User* const after = Find(before);
    if (after == nullptr || !KeepsRights(before, *after))
      names.insert(before.name);
  }
  return names;
}

}  // namespace distdb
