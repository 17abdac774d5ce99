#include "node/etcd/authenticator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/service/messages.h"

namespace distdb {
namespace {

absl::string_view WithoutScheme(absl::string_view token) {
  return absl::StartsWithIgnoreCase(token, "bearer ") ? token.substr(7) : token;
}

}  // namespace

void Authenticator::set_users(Users users) {
  users_ = std::move(users);
  has_configured_users_ =
      !std::all_of(users_.all().begin(), users_.all().end(),
                   [](const User& user) { return user.is_replicated; });
}

absl::StatusOr<const User*> Authenticator::Identify(
    absl::string_view token, absl::string_view common_name, WallTime now) {
  if (users_.empty()) return nullptr;
  if (!token.empty()) {
    const User* const user = tokens_.Use(WithoutScheme(token), users_, now);
    if (user == nullptr) return InvalidToken();
    return user;
  }
  if (common_name.empty()) return NoCredentials();
  const User* const user = users_.Certified(common_name);
  if (user == nullptr) return service::PermissionDenied();
  return user;
}

bool Authenticator::MayBeKnownLater(absl::string_view token,
                                    absl::string_view common_name,
                                    WallTime now) const {
  if (!token.empty()) return tokens_.MayBeGenuine(WithoutScheme(token), now);
  if (users_.empty()) return false;
  // Authentication may have been disabled.
  return !common_name.empty() || !has_configured_users_;
}

etcd::Account Authenticator::AccountOf(const User* user, bool has_token,
                                       absl::string_view common_name) const {
  if (user == nullptr)
    return {.name = std::string(common_name),
            .only_if_enabled = !common_name.empty()};
  etcd::Account account = etcd::AccountOf(*user, has_configured_users_);
  if (!has_token) account.password = 0;  // A certificate outlasts the password.
  return account;
}

absl::Status Authenticator::Admit(const SignInTry& attempt, Time now) const {
  if (now >= pace_.MayTryAt(attempt)) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      "too many failed authentication attempts; retry in a moment");
}

absl::Status Authenticator::SignIn(
    const SignInTry& attempt, absl::string_view matched, Time now,
    WallTime wall_now, etcdserverpb::AuthenticateResponse& response) {
  if (users_.empty())
    return absl::FailedPreconditionError(
        "etcdserver: authentication is not enabled");
  const User* const user =
      users_.SignIn(attempt.user, attempt.password, matched);
  if (user == nullptr) {
    pace_.Failed(attempt, now);
    return WrongPassword();
  }
  response.set_token(tokens_.Issue(*user, wall_now));
  response.set_may_write((user->rights & kRightToWrite) != 0);
  return absl::OkStatus();
}

}  // namespace distdb
