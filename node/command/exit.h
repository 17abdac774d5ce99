// How a command ends: with a code and, when it cannot go on, one line on
// standard error.

#ifndef DISTDB_NODE_COMMAND_EXIT_H_
#define DISTDB_NODE_COMMAND_EXIT_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace distdb {

// Prints "distdb: WHY" on one line and returns `code`.
int Fail(int code, absl::string_view why);
int Fail(int code, const absl::Status& status);

// Prints "Warning: WHAT." on standard error.
void Warn(absl::string_view what);

// A program that could not begin: kExitFailed for what may pass by itself (a
// port that is taken, a full disk, a log that another process still holds), so
// that whoever started it tries again; kExitBadUsage for what a person must
// mend: flags, permissions, files that hold something else or are damaged.
int FailToBegin(const absl::Status& status);

// The value of a flag is wrong: "distdb: --NAME: WHY", and the code for that.
int BadFlag(absl::string_view name, const absl::Status& status);

// Puts /dev/null where the program was started without one of its standard
// streams, so that no file or socket of its own takes the place. Call it first.
void OpenStandardStreams();

// Writes what is left of standard output, and returns `code`, or kExitFailed
// when some of the results could not be written.
int EndOutput(int code);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_EXIT_H_
