// ParseTextproto: a textproto file, as people save and type it, as a message.
//
//   TextFormat::ParseInfoTree places;  // Where each field stands, for checks.
//   absl::Status status = ParseTextproto("n.textproto", bytes, &config,
//   &places);
//
// It takes whatever DecodeText takes (text_file.h), the names of enumerations
// in either case (`mode: bracha`), and the spaces of web pages. Everything else
// that is wrong is InvalidArgument, one line with the place and what is allowed
// there:
//
//   n.textproto:3:7: "BRACHO" is not a valid mode; did you mean "BRACHA"?
//   n.textproto:9:9: window is -8; expected a whole number
//
// Pure: reads no file.

#ifndef DISTDB_NET_CODEC_TEXTPROTO_H_
#define DISTDB_NET_CODEC_TEXTPROTO_H_

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace distdb {

// `file` is named in errors.
absl::Status ParseTextproto(
    const std::string& file, absl::string_view bytes,
    google::protobuf::Message* message,
    google::protobuf::TextFormat::ParseInfoTree* places);

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_TEXTPROTO_H_
