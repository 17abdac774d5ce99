#include "net/codec/text_file.h"

#include <rapidjson/encodedstream.h>
#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"

namespace distdb {
namespace {

// RapidJSON's concept of an output stream.
struct TextSink {
  using Ch = char;
  void Put(char byte) { text += byte; }
  std::string text;
};

}  // namespace

absl::StatusOr<std::string> DecodeText(absl::string_view file,
                                       absl::string_view bytes) {
  using ToUtf8 =
      rapidjson::Transcoder<rapidjson::AutoUTF<unsigned>, rapidjson::UTF8<>>;
  // The stream needs four bytes to detect the encoding, and reads one code unit ahead.
  const std::string padded = absl::StrCat(bytes, "    ");
  rapidjson::MemoryStream source(padded.data(), padded.size());
  rapidjson::AutoUTFInputStream<unsigned, rapidjson::MemoryStream> input(
      source);
  const bool is_utf8 = input.GetType() == rapidjson::kUTF8;
  TextSink output;
  bool is_valid = true;
  while (is_valid && source.Tell() <= bytes.size() && input.Peek() != 0) {
    if (is_utf8) {
      output.Put(static_cast<char>(input.Take()));
    } else {
      is_valid = ToUtf8::Transcode(input, output);
    }
  }
  std::string text =
      absl::StrReplaceAll(output.text, {{"\r\n", "\n"}, {"\r", "\n"}});
  const bool is_whole =
      source.Tell() > bytes.size() && (is_utf8 || bytes.size() % 2 == 0);
  if (is_valid && is_whole) return text;
  return absl::InvalidArgumentError(absl::StrCat(
      file, ":", 1 + std::ranges::count(text, '\n'), ": ",
      is_valid && input.Peek() == 0
          ? "unexpected NUL byte, as in a binary file"
          : "the file is UTF-16 or UTF-32 with an invalid character",
      "; save the file as UTF-8"));
}

}  // namespace distdb
