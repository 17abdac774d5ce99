#include "net/codec/text_words.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "net/codec/utf8.h"

namespace distdb {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;

bool IsWordByte(char byte) {
  return absl::ascii_isalnum(byte) || absl::StrContains("_.+-", byte);
}

bool IsAscii(char byte) { return static_cast<uint8_t>(byte) < 0x80; }

// Of Unicode's spaces and invisible characters those that get into a text by
// copying it.
bool IsSpace(uint32_t value) {
  return value == 0xa0 || (value >= 0x2000 && value <= 0x200d) ||
         value == 0x202f || value == 0x2060 || value == 0x3000 ||
         value == 0xfeff;
}

bool IsQuotationMark(uint32_t value) {
  return value == 0xab || value == 0xbb || (value >= 0x2018 && value <= 0x201f);
}

std::string NoUtf8(char byte) {
  const auto value = static_cast<uint8_t>(byte);
  return absl::StrFormat(
      "the byte 0x%02x is not valid UTF-8, as in files in a legacy code page; "
      "save the file as UTF-8, or write the byte as \\%03o",
      value, value);
}

}  // namespace

TextWords::TextWords(const Descriptor* root, std::string* text)
    : text_(*text), scopes_{{.message = root}} {
  for (size_t at = 0; at < text_.size();) {
    const char byte = text_[at];
    if (byte == '#') {
      at = std::min(text_.find('\n', at), text_.size());
    } else if (byte == '"' || byte == '\'' || IsWordByte(byte)) {
      const size_t end = IsWordByte(byte) ? PassWord(at) : PassString(at);
      TakeWord(at, end);
      at = end;
    } else if (!IsAscii(byte)) {
      at = PassForeign(at);
    } else {
      if (!absl::ascii_isspace(byte)) TakeSymbol(byte);
      ++at;
    }
  }
}

void TextWords::TakeSymbol(char symbol) {
  is_after_colon_ = symbol == ':';
  Scope& scope = scopes_.back();
  if (symbol == '[' || symbol == ']') {
    scope.is_in_list = symbol == '[';
  } else if (symbol == '{' || symbol == '<') {
    scopes_.push_back({.message = scope.field == nullptr
                                      ? nullptr
                                      : scope.field->message_type()});
  } else if ((symbol == '}' || symbol == '>') && scopes_.size() > 1) {
    scopes_.pop_back();
  }
}

void TextWords::TakeWord(size_t at, size_t end) {
  const absl::string_view word = absl::string_view(text_).substr(at, end - at);
  Scope& scope = scopes_.back();
  const bool is_value =
      std::exchange(is_after_colon_, false) || scope.is_in_list;
  if (scope.message == nullptr) return;
  if (!is_value) {
    // Adjacent strings are one value.
    if (!IsWordByte(word[0])) return;
    scope.field = scope.message->FindFieldByName(std::string(word));
    words_.push_back({at, word, scope.message});
  } else if (scope.field != nullptr) {
    words_.push_back({at, word, scope.message, scope.field});
    const EnumDescriptor* const type = scope.field->enum_type();
    for (int i = 0; type != nullptr && i < type->value_count(); ++i) {
      const std::string& name = type->value(i)->name();
      if (absl::EqualsIgnoreCase(name, word))
        name.copy(&text_[at], name.size());
    }
  }
}

size_t TextWords::PassString(size_t at) {
  const char quote = text_[at];
  for (++at; at < text_.size() && text_[at] != '\n';) {
    if (text_[at] == quote) return at + 1;
    if (IsAscii(text_[at])) {
      // An escaped quotation mark does not end it.
      const bool escapes =
          text_[at] == '\\' && at + 1 < text_.size() && text_[at + 1] != '\n';
      at += escapes ? 2 : 1;
      continue;
    }
    const size_t bytes = ReadUtf8(absl::string_view(text_).substr(at)).bytes;
    if (bytes == 0) Fail(at, NoUtf8(text_[at]));
    at += std::max(bytes, size_t{1});
  }
  return at;
}

size_t TextWords::PassWord(size_t at) {
  while (at < text_.size() && IsWordByte(text_[at])) ++at;
  return at;
}

size_t TextWords::PassForeign(size_t at) {
  const CodePoint found = ReadUtf8(absl::string_view(text_).substr(at));
  if (found.bytes == 0) {
    Fail(at, NoUtf8(text_[at]));
    return at + 1;
  }
  if (IsSpace(found.value)) {
    text_.replace(at, found.bytes, found.bytes, ' ');
    return at + found.bytes;
  }
  const std::string character = text_.substr(at, found.bytes);
  Fail(
      at,
      IsQuotationMark(found.value)
          ? absl::StrCat(character, " is not an ASCII quotation mark; write \"")
          : absl::StrCat(character,
                         " is outside quotation marks; write text as \"…\""));
  return at + found.bytes;
}

void TextWords::Fail(size_t at, std::string what) {
  if (!problem_.has_value()) problem_ = {at, std::move(what)};
}

}  // namespace distdb
