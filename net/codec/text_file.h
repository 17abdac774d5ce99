// DecodeText: a text file as editors of all systems save it, as the one form
// that parsers know: UTF-8 without a byte-order mark, lines that end with '\n'.
//
//   absl::StatusOr<std::string> text = DecodeText("n.textproto", bytes);
//
// RapidJSON detects UTF-8, UTF-16 and UTF-32. Lines may end with "\r\n" or "\r",
// and each keeps its number. A NUL or an invalid UTF-16 character is
// InvalidArgument: one line that names file, line and remedy. Invalid UTF-8 is
// kept, since it does no harm in a comment or a password. Pure.

#ifndef DISTDB_NET_CODEC_TEXT_FILE_H_
#define DISTDB_NET_CODEC_TEXT_FILE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb {

// `file` is named in errors.
absl::StatusOr<std::string> DecodeText(absl::string_view file,
                                       absl::string_view bytes);

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_TEXT_FILE_H_
