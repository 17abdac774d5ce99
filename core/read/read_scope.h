// ReadScope: the keys that an endpoint lets its clients read, which are those of its grant.
//
// It holds beside each client's own permissions. The endpoint's replica has all keys.

#ifndef DISTDB_CORE_READ_READ_SCOPE_H_
#define DISTDB_CORE_READ_READ_SCOPE_H_

#include "absl/status/status.h"
#include "core/protocol/grants.h"
#include "core/store/user.h"

namespace distdb {

class ReadScope {
 public:
  // Requires that the grant lacks the empty prefix. Without a grant, the scope is empty.
  explicit ReadScope(const Grants::value_type* grant);

  // For the checks of a user's permissions. It may write all keys: the log checks the grant.
  const User& reader() const { return reader_; }
  // For a request that reads more, such as a backup.
  const absl::Status& refusal() const { return refusal_; }

 private:
  User reader_;
  absl::Status refusal_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_READ_SCOPE_H_
