#include "node/logging/format.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/codec/utf8.h"

namespace distdb {
namespace {

// Whether `bytes` are UTF-8 without control characters, but for those that
// `allowed` holds.
bool IsPlain(absl::string_view bytes, absl::string_view allowed) {
  while (!bytes.empty()) {
    const CodePoint next = ReadUtf8(bytes);
    const bool control =
        next.value < 0x20 || (next.value >= 0x7f && next.value < 0xa0);
    if (next.bytes == 0) return false;
    if (control && !absl::StrContains(allowed, bytes[0])) return false;
    bytes.remove_prefix(next.bytes);
  }
  return true;
}

}  // namespace

std::string Printable(absl::string_view bytes) {
  return IsPlain(bytes, "") ? std::string(bytes) : absl::CEscape(bytes);
}

std::string Escaped(absl::string_view bytes) {
  return absl::StrContains(bytes, '\\') ? absl::CEscape(bytes)
                                        : Printable(bytes);
}

std::string FileText(absl::string_view bytes) {
  const bool open_line =
      !bytes.empty() && bytes.back() != '\n' && IsPlain(bytes, "\t\n\r");
  return absl::StrCat(bytes, open_line ? "\n" : "");
}

std::string FormatEntry(const KeyValue& entry) {
  return absl::StrCat(Printable(entry.key), "\t", Printable(entry.value));
}

std::string ShellWord(absl::string_view word) {
  const bool is_plain =
      !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
               absl::StrContains("%+,-./:=@_", c);
      });
  if (is_plain) return std::string(word);
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace distdb
