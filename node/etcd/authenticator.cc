#include "node/etcd/authenticator.h"

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/service/messages.h"

namespace distdb {

absl::StatusOr<const User*> Authenticator::Identify(
    absl::string_view token, absl::string_view common_name, WallTime now) {
  if (users_.empty()) return nullptr;
  if (absl::StartsWithIgnoreCase(token, "bearer ")) token.remove_prefix(7);
  if (!token.empty()) {
    const User* const user = tokens_.Use(token, users_, now);
    if (user == nullptr) return InvalidToken();
    return user;
  }
  if (common_name.empty()) return NoCredentials();
  const User* const user = users_.Certified(common_name);
  if (user == nullptr) return service::PermissionDenied();
  return user;
}

absl::Status Authenticator::Authenticate(
    const etcdserverpb::AuthenticateRequest& request, absl::string_view network,
    Time now, WallTime wall_now, etcdserverpb::AuthenticateResponse& response) {
  if (users_.empty())
    return absl::FailedPreconditionError(
        "etcdserver: authentication is not enabled");
  const SignInTry attempt{.network = network,
                          .user = request.name(),
                          .password = request.password()};
  if (now < pace_.MayTryAt(attempt)) {
    return absl::ResourceExhaustedError(
        "too many wrong passwords have come: try again in a moment");
  }
  const User* const user = users_.SignIn(request.name(), request.password());
  if (user == nullptr) {
    pace_.Failed(attempt, now);
    return WrongPassword();
  }
  response.set_token(tokens_.Issue(*user, wall_now));
  response.set_may_write((user->rights & kRightToWrite) != 0);
  return absl::OkStatus();
}

}  // namespace distdb
