// systemd's journal takes the level of a line from its first characters
// (sd-daemon(3)), so that `journalctl -p err` finds what went wrong.

#ifndef DISTDB_NODE_LOGGING_JOURNAL_H_
#define DISTDB_NODE_LOGGING_JOURNAL_H_

#include "absl/strings/string_view.h"

namespace distdb {

enum class JournalLevel { kError, kInfo, kDebug };

// What a line on standard error begins with: "<3>", or nothing where that does not go to
// the journal.
absl::string_view JournalMark(JournalLevel level);

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_JOURNAL_H_
