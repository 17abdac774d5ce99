// Small files that are read and written whole, above all private keys.
//
// A key's file is readable by its owner and at most its group, or not used.
// A Kubernetes Secret belongs to root, and is shared with the pod's user through the group.

#ifndef DISTDB_NODE_CONFIG_KEY_FILE_H_
#define DISTDB_NODE_CONFIG_KEY_FILE_H_

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/tls/keys.h"

namespace distdb {

// Empty if it cannot be read.
std::string ContentsOf(const std::string& path);

// Errors are one line that names the file and the mend: NotFound,
// PermissionDenied when others can read it, InvalidArgument when it holds no
// Ed25519 key.
absl::StatusOr<PrivateKey> ReadKeyFile(const std::string& path);

// The text of a private key of any kind, with the same check of its mode. `remedy` is for a file
// that cannot be opened.
absl::StatusOr<std::string> ReadPrivateFile(const std::string& path,
                                            absl::string_view remedy);

// Creates the file, durably, with mode 0600, and its directory with mode 0700
// where that is missing. AlreadyExists when there is one: no key is ever
// written over. After any other error there is none.
absl::Status WriteKeyFile(const std::string& path, const PrivateKey& key);
// The same with any secret.
absl::Status WriteSecretFile(const std::string& path, const std::string& text);
// The same with what is no secret: others may read it, if the umask lets them.
absl::Status WriteOpenFile(const std::string& path, const std::string& text);
struct Replacement {
  bool is_durable = true;
  mode_t mode = 0600;
  std::string draft_suffix = ".new";
};
// Creates or replaces the file atomically.
absl::Status ReplaceFile(const std::string& path, const std::string& text,
                         const Replacement& how = {});
// Replaces the contents of an existing file atomically, also through a link. It keeps its owner, if
// the caller may set that.
absl::Status ReplaceFileKeepingMode(const std::string& path,
                                    const std::string& text);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_KEY_FILE_H_
