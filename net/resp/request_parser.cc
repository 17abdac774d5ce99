#include "net/resp/request_parser.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"

namespace distdb {
namespace {

constexpr size_t kArgumentsReserved = 4;
// The least that a key or a value takes in a write, beside its bytes.
constexpr size_t kArgumentOverheadBytes = 4;

absl::Status ProtocolError(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("Protocol error: ", what));
}

absl::Status TooLargeForStranger() {
  return ProtocolError(absl::StrCat(
      "an unauthenticated client may send at most ", kStrangerRequestBytesMax,
      " bytes and ", kStrangerArgumentsMax,
      " arguments in a request: send AUTH first"));
}

bool IsSpace(char c) {
  return std::isspace(static_cast<unsigned char>(c)) != 0;
}

// Reads the character after a backslash, and what belongs to it.
char TakeEscaped(absl::string_view& rest) {
  const char c = rest.front();
  if (c == 'x' && rest.size() >= 3) {
    int value = 0;
    if (std::isxdigit(static_cast<unsigned char>(rest[1])) != 0 &&
        std::isxdigit(static_cast<unsigned char>(rest[2])) != 0 &&
        absl::SimpleHexAtoi(rest.substr(1, 2), &value)) {
      rest.remove_prefix(3);
      return static_cast<char>(value);
    }
  }
  rest.remove_prefix(1);
  switch (c) {
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 't':
      return '\t';
    case 'b':
      return '\b';
    case 'a':
      return '\a';
    default:
      return c;
  }
}

// Reads one word; nothing when its quotes do not match.
std::optional<std::string> TakeWord(absl::string_view& rest) {
  std::string word;
  while (!rest.empty() && !IsSpace(rest.front())) {
    const char quote = rest.front();
    rest.remove_prefix(1);
    if (quote != '"' && quote != '\'') {
      word.push_back(quote);
      continue;
    }
    while (!rest.empty() && rest.front() != quote) {
      const char c = rest.front();
      rest.remove_prefix(1);
      // Between single quotes only a quote can be escaped.
      const bool escapes =
          c == '\\' && !rest.empty() && (quote == '"' || rest.front() == '\'');
      word.push_back(escapes ? TakeEscaped(rest) : c);
    }
    if (rest.empty()) return std::nullopt;
    rest.remove_prefix(1);
    if (!rest.empty() && !IsSpace(rest.front())) return std::nullopt;
  }
  return word;
}

std::optional<std::vector<std::string>> SplitWords(absl::string_view line) {
  std::vector<std::string> words;
  while (true) {
    while (!line.empty() && IsSpace(line.front())) line.remove_prefix(1);
    if (line.empty()) return words;
    std::optional<std::string> word = TakeWord(line);
    if (!word.has_value()) return std::nullopt;
    words.push_back(*std::move(word));
  }
}

}  // namespace

absl::StatusOr<std::optional<RequestParser::Arguments>> RequestParser::Next() {
  if (!error_.ok()) return error_;
  while (true) {
    bool progress = false;
    error_ = missing_ == 0 ? ParseStart(progress) : ParseArgument(progress);
    if (!error_.ok()) return error_;
    if (missing_ == 0 && !refusal_.ok()) {
      return std::exchange(refusal_, absl::OkStatus());
    }
    if (missing_ == 0 && !arguments_.empty()) {
      return std::exchange(arguments_, Arguments());
    }
    if (!progress) return std::nullopt;
  }
}

void RequestParser::Refuse(absl::string_view why) {
  if (missing_ == 0 || !refusal_.ok()) return;
  refusal_ = absl::OutOfRangeError(why);
  arguments_ = Arguments();
}

absl::Status RequestParser::ParseStart(bool& progress) {
  request_bytes_ = 0;
  absl::StatusOr<std::optional<std::string>> line = TakeLine("request");
  if (!line.ok()) return line.status();
  progress = line->has_value();
  if (!progress) return absl::OkStatus();

  const std::string& text = **line;
  if (text.empty() || text.front() != '*') {
    std::optional<Arguments> words = SplitWords(text);
    if (!words.has_value())
      return ProtocolError("unbalanced quotes in request");
    // An empty line says nothing, and is passed over.
    arguments_ = *std::move(words);
    return absl::OkStatus();
  }
  int64_t count = 0;
  if (!absl::SimpleAtoi(text.substr(1), &count) ||
      count > static_cast<int64_t>(kArgumentsMax)) {
    return ProtocolError("invalid multibulk length");
  }
  if (is_stranger_ && count > static_cast<int64_t>(kStrangerArgumentsMax)) {
    return TooLargeForStranger();
  }
  // As Redis does: an empty or a negative array is passed over.
  missing_ = count > 0 ? static_cast<size_t>(count) : 0;
  // No more than most commands have: a count is only a word.
  arguments_.reserve(std::min(missing_, kArgumentsReserved));
  return absl::OkStatus();
}

absl::Status RequestParser::ParseArgument(bool& progress) {
  if (!length_.has_value()) return ParseLength(progress);
  if (!refusal_.ok()) {
    const size_t skipped = std::min(*length_, buffer_.size());
    buffer_.Consume(skipped);
    *length_ -= skipped;
  }
  const absl::string_view bytes = buffer_.bytes();
  if (bytes.size() < *length_ + 2) return absl::OkStatus();
  if (bytes.substr(*length_, 2) != "\r\n") {
    return ProtocolError("expected CRLF after a bulk string");
  }
  progress = true;
  if (refusal_.ok()) arguments_.emplace_back(bytes.substr(0, *length_));
  buffer_.Consume(*length_ + 2);
  length_.reset();
  --missing_;
  return absl::OkStatus();
}

absl::Status RequestParser::ParseLength(bool& progress) {
  const absl::string_view bytes = buffer_.bytes();
  if (!bytes.empty() && bytes.front() != '$') {
    const unsigned char got = static_cast<unsigned char>(bytes.front());
    return ProtocolError(
        std::isprint(got) != 0
            ? absl::StrCat("expected '$', got '", bytes.substr(0, 1), "'")
            : absl::StrCat("expected '$', got byte ", got));
  }
  absl::StatusOr<std::optional<std::string>> line = TakeLine("bulk length");
  if (!line.ok()) return line.status();
  progress = line->has_value();
  if (!progress) return absl::OkStatus();
  size_t length = 0;
  if (!absl::SimpleAtoi((*line)->substr(1), &length) ||
      length > kBulkBytesSkippedMax) {
    return ProtocolError("invalid bulk length");
  }
  CheckSize(length);
  if (is_stranger_ && request_bytes_ > kStrangerRequestBytesMax) {
    return TooLargeForStranger();
  }
  length_ = length;
  return absl::OkStatus();
}

void RequestParser::CheckSize(size_t length) {
  request_bytes_ += length;
  if (!refusal_.ok()) return;
  const size_t request_bytes_max =
      std::max(kRequestBytesMax, 2 * value_bytes_max_);
  const size_t write_bytes_max =
      std::max(value_bytes_max_, kValueBytesMax) + kValueBytesMax;
  const size_t write_bytes =
      request_bytes_ + (arguments_.size() + missing_) * kArgumentOverheadBytes;
  if (length > std::max(kBulkBytesMax, value_bytes_max_)) {
    refusal_ = absl::OutOfRangeError(
        absl::StrCat("an argument of ", length,
                     " bytes is too large, so the request was not applied: a "
                     "value is limited to ",
                     value_bytes_max_, " bytes and a key to ", kKeyBytesMax,
                     "; split larger values"));
  } else if (request_bytes_ > request_bytes_max) {
    refusal_ = absl::OutOfRangeError(
        absl::StrCat("a request of more than ", request_bytes_max,
                     " bytes is too large, and was not applied: split it into "
                     "smaller requests"));
  } else if (write_bytes > write_bytes_max && is_one_write_ != nullptr &&
             !arguments_.empty() && is_one_write_(arguments_.front())) {
    refusal_ = absl::OutOfRangeError(
        absl::StrCat("a write of more than ", write_bytes_max,
                     " bytes is too large, and was not applied: split it into "
                     "smaller writes"));
  }
  if (!refusal_.ok()) arguments_ = Arguments();
}

absl::StatusOr<std::optional<std::string>> RequestParser::TakeLine(
    absl::string_view what) {
  const size_t bytes_max =
      is_stranger_ ? kStrangerRequestBytesMax : kLineBytesMax;
  const absl::string_view bytes = buffer_.bytes().substr(0, bytes_max);
  const size_t end = bytes.find('\n');
  if (end == absl::string_view::npos) {
    if (bytes.size() < bytes_max) return std::nullopt;
    if (is_stranger_) return TooLargeForStranger();
    return ProtocolError(absl::StrCat("too big ", what, " line"));
  }
  const bool has_return = end > 0 && bytes[end - 1] == '\r';
  std::string line(bytes.substr(0, has_return ? end - 1 : end));
  buffer_.Consume(end + 1);
  return line;
}

}  // namespace distdb
