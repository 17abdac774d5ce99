// How results are written for people and scripts.

#ifndef DISTDB_NODE_LOGGING_FORMAT_H_
#define DISTDB_NODE_LOGGING_FORMAT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/client/command.h"

namespace distdb {

// `bytes` as they are when they are printable (UTF-8 without control
// characters), and with C-style escapes otherwise: always one line.
std::string Printable(absl::string_view bytes);

// The same, but a backslash is escaped, too, so that a program can undo it.
std::string Escaped(absl::string_view bytes);

// `bytes` as they are, for a file or a pipe. Only a text whose last line has no
// end gets one, as text files have and shells take away (`$(cat FILE)`).
std::string FileText(absl::string_view bytes);

// A line of a list: KEY<tab>VALUE, both printable.
std::string FormatEntry(const KeyValue& entry);

// `word` as a person types it to a shell: in quotes where it needs them.
std::string ShellWord(absl::string_view word);

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_FORMAT_H_
