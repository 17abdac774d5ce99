// UserSource: the steps of authentication for which a front end has to wait.
//
// Each `then` is called once, on the event loop, and never before the call has returned.

#ifndef DISTDB_NODE_API_USER_SOURCE_H_
#define DISTDB_NODE_API_USER_SOURCE_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/store/user.h"

namespace distdb {

class UserSource {
 public:
  using OnHash = std::function<void(absl::StatusOr<std::string> hash)>;

  virtual ~UserSource() = default;

  // Whether the log may have users of which this node has not heard yet.
  virtual bool MayLag() const = 0;
  // Until the node's Users include all changes that were acknowledged before. `timeout` is that of
  // a Request.
  virtual void CatchUp(Duration timeout,
                       std::function<void(absl::Status)> then) = 0;
  // Whether a backup or a membership change by this user, which is null at an open node, must
  // wait for that. If the wait fails, a backup goes on with what the node had before.
  virtual bool MustConfirm(const User* user) const = 0;
  // Why a membership change is refused after that wait. Without a quorum it is not: it can have no
  // effect then, and its own answer says which nodes to start.
  virtual absl::Status RefusalOfChange(const absl::Status& wait) const = 0;

  // Whether Users::SignIn needs the result of Verify for these.
  virtual bool NeedsVerifying(absl::string_view name,
                              absl::string_view password) const = 0;
  // Catches up if it can, and finds the user's bcrypt hash that the password matches, or "".
  virtual void Verify(std::string name, std::string password, OnHash then) = 0;
  // For a new password.
  virtual void Hash(std::string password, OnHash then) = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_USER_SOURCE_H_
