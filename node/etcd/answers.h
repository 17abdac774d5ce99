// The answers of etcd's JSON API: int64s are strings, bytes are base64, and what is 0,
// false or empty is left out, as is whatever distdb does not know.
//
// What stands in for etcd's revisions is the place of a write in the one order of all
// writes. Only mode raft has that. Writes that are answered together may share a
// place; a key never has the place of an earlier value again.

#ifndef DISTDB_NODE_ETCD_ANSWERS_H_
#define DISTDB_NODE_ETCD_ANSWERS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/store/entry.h"
#include "core/store/store.h"
#include "net/http/http_server.h"

namespace distdb {

// What answers are made from, as it is now.
struct EtcdView {
  const Store* store = nullptr;
  bool has_revisions = false;
  // Of the last write that the store has; 0: not known.
  uint64_t revision = 0;
  uint64_t cluster = 0;
  uint64_t member = 0;
};

// `"header":{…}`. A write does not name its own place, which it may share.
std::string HeaderJson(const EtcdView& view, bool with_revision);

// 0 where the mode has none.
uint64_t RevisionOf(const Entry& entry, const EtcdView& view);

// {"key":…}; `revision` 0: not known.
void AppendKeyValue(absl::string_view key, absl::string_view value,
                    uint64_t revision, std::string& json);
// Of an entry that the store has.
std::string KeyValueJson(absl::string_view key, const Entry& entry,
                         const EtcdView& view);

// {"error":…,"code":…,"message":…}, with the code of gRPC.
HttpAnswer ErrorAnswer(const absl::Status& status);
// The same with an HTTP code of its own.
HttpAnswer ErrorAnswer(int http_code, const absl::Status& status);

HttpAnswer JsonAnswer(std::string json);

// Clients compare these with etcd's to the letter, and authenticate again after
// the first two. In JSON all three have the HTTP status 401.
inline absl::Status NoCredentials() {
  return absl::InvalidArgumentError("etcdserver: user name is empty");
}
inline absl::Status InvalidToken() {
  return absl::UnauthenticatedError("etcdserver: invalid auth token");
}
inline absl::Status WrongPassword() {
  return absl::InvalidArgumentError(
      "etcdserver: authentication failed, invalid user ID or password");
}
inline bool NeedsAuthentication(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || status == NoCredentials() ||
         status == WrongPassword();
}

// The cancel_reason of a watch that was refused with this status.
std::string CancelReason(const absl::Status& status);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_ANSWERS_H_
