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
#include "core/types.h"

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
  // Whether that has succeeded since the start.
  virtual bool HasCaughtUp() const = 0;
  // A node that is new, or was down, may find no users only because it lacks the entries that have
  // added them.
  virtual bool MayBeWronglyOpen() const = 0;

  // Whether Users::SignIn needs the result of Verify for these.
  virtual bool NeedsVerifying(absl::string_view name,
                              absl::string_view password) const = 0;
  // Catches up, and finds the user's bcrypt hash that the password matches. Empty: there is none.
  virtual void Verify(std::string name, std::string password, OnHash then) = 0;
  // For a new password.
  virtual void Hash(std::string password, OnHash then) = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_USER_SOURCE_H_
