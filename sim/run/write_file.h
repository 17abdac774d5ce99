// Writes and reads whole files.

#ifndef DISTDB_SIM_RUN_WRITE_FILE_H_
#define DISTDB_SIM_RUN_WRITE_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb::sim {

// Replaces what is there. Unavailable, naming the path, where that cannot be
// done; errno then says why.
absl::Status WriteFile(absl::string_view text, const std::string& path);

// The same, but a process that is killed meanwhile leaves the previous file.
absl::Status ReplaceFile(absl::string_view text, const std::string& path);

// An error names the path. NotFound: there is no such file.
absl::StatusOr<std::string> ReadWholeFile(const std::string& path);

// Whether `path` may become a file: it is no folder, and who asks may write it, or
// make it in a folder that is there. Nothing is written. A long command asks this
// before it begins, as what it finds would be lost. An empty path may: nothing is
// to be written there.
bool MayBeFile(const std::string& path);
// The same as an error of the flag --out, with the fix.
absl::Status CheckOut(const std::string& path);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_RUN_WRITE_FILE_H_
