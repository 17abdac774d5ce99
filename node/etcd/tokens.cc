#include "node/etcd/tokens.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "net/tls/sha256.h"

namespace distdb {
namespace {

// A token is the base64url of these fields. Nodes of different releases read
// each other's tokens, so another layout needs another prefix in SignedText.
struct TokenFields {
  uint64_t cluster = 0;
  uint64_t issuer = 0;
  int64_t issued = 0;  // In nanoseconds since the Unix epoch.
  std::string user_digest;
  std::string signature;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(cluster, issuer, issued, user_digest, signature);
  }

  std::string SignedText() const {
    return absl::StrCat("distdb auth token 1:", cluster, ":", issuer, ":",
                        issued, ":", user_digest);
  }
};

std::optional<TokenFields> ParseAuthToken(absl::string_view token) {
  std::string bytes;
  TokenFields fields;
  if (!absl::WebSafeBase64Unescape(token, &bytes) || !ReadAll(bytes, fields))
    return std::nullopt;
  return fields;
}

std::string Sha256Of(absl::string_view text) {
  Sha256 digest;
  digest.Add(text);
  return digest.Finish();
}

std::string UserDigest(const User& user) {
  return Sha256Of(absl::StrCat(user.password, " ", user.name));
}

std::string Hmac(const User& user, absl::string_view text) {
  std::string mac(Sha256::kBytes, '\0');
  DISTDB_CHECK(
      HMAC(EVP_sha256(), user.password.data(),
           static_cast<int>(user.password.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(),
           reinterpret_cast<unsigned char*>(mac.data()), nullptr) != nullptr,
      "OpenSSL provides HMAC-SHA-256");
  return mac;
}

// In both directions, since the issuer's clock may be ahead.
bool IsRecent(WallTime then, WallTime now) {
  return then >= now - kTokenLife && then <= now + kTokenLife;
}

}  // namespace

std::string Tokens::Issue(const User& user, WallTime now) const {
  TokenFields token{cluster_, member_, now.value(), UserDigest(user), ""};
  const std::string text = token.SignedText();
  token.signature = keys_.sign == nullptr ? Hmac(user, text) : keys_.sign(text);
  std::string bytes;
  FieldWriter{&bytes}(token);
  return absl::WebSafeBase64Escape(bytes);
}

std::optional<PublicKey> Tokens::KeyOf(uint64_t member) const {
  return keys_.of_member == nullptr ? std::nullopt : keys_.of_member(member);
}

bool Tokens::MayBeGenuine(absl::string_view token, WallTime now) const {
  const std::optional<TokenFields> fields = ParseAuthToken(token);
  if (!fields.has_value() || fields->cluster != cluster_ ||
      !IsRecent(WallTime(fields->issued), now))
    return false;
  if (keys_.sign == nullptr) return true;
  const std::optional<PublicKey> key = KeyOf(fields->issuer);
  return key.has_value() &&
         Verify(*key, fields->SignedText(), fields->signature);
}

std::optional<Tokens::Verified> Tokens::Check(absl::string_view token,
                                              const Users& users,
                                              WallTime now) const {
  if (!MayBeGenuine(token, now)) return std::nullopt;
  const TokenFields fields = *ParseAuthToken(token);
  // Anybody could compute the HMAC of a user without a password.
  const auto user = std::find_if(
      users.all().begin(), users.all().end(), [&](const User& each) {
        return !each.password.empty() && UserDigest(each) == fields.user_digest;
      });
  if (user == users.all().end()) return std::nullopt;
  // Comparing digests does not reveal how much of a guess was right.
  if (keys_.sign == nullptr &&
      Sha256Of(Hmac(*user, fields.SignedText())) != Sha256Of(fields.signature))
    return std::nullopt;
  return Verified{{.name = user->name, .password = user->password},
                  fields.issuer,
                  KeyOf(fields.issuer),
                  now};
}

const User* Tokens::Use(absl::string_view token, const Users& users,
                        WallTime now) {
  const std::string digest = Sha256Of(token);
  auto found = verified_.find(digest);
  if (found == verified_.end()) {
    std::optional<Verified> checked = Check(token, users, now);
    if (!checked.has_value()) return nullptr;
    std::list<std::string>& own = by_last_use_[checked->user.name];
    if (own.size() == kTokensMax) {
      verified_.erase(own.front());
      own.pop_front();
    }
    checked->place = own.insert(own.end(), digest);
    found = verified_.emplace(digest, *std::move(checked)).first;
  }
  Verified& verified = found->second;
  std::list<std::string>& own = by_last_use_[verified.user.name];
  const User* const user = users.Find(verified.user);
  if (user == nullptr || !IsRecent(verified.used, now) ||
      KeyOf(verified.issuer) != verified.issuer_key) {
    own.erase(verified.place);
    verified_.erase(found);
    return nullptr;
  }
  verified.used = now;
  own.splice(own.end(), own, verified.place);
  return user;
}

}  // namespace distdb
