#include "sim/observe/json_value.h"

#include <rapidjson/error/en.h>
#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "net/codec/utf8.h"

namespace distdb::sim {
namespace {

using JsonKind = JsonValue::Kind;
using rapidjson::SizeType;

class JsonBuilder
    : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, JsonBuilder> {
 public:
  static constexpr size_t kDepthMax = 200;

  JsonBuilder() { open_.reserve(8); }

  bool Null() { return Add(JsonKind::kNull, ""); }
  bool Bool(bool is) { return Add(JsonKind::kBool, is ? "true" : "false"); }
  bool RawNumber(const char* text, SizeType size, bool /*copy*/) {
    return Add(JsonKind::kNumber, {text, size});
  }
  bool String(const char* text, SizeType size, bool /*copy*/) {
    return IsUtf8Text({text, size}) && Add(JsonKind::kString, {text, size});
  }
  bool Key(const char* text, SizeType size, bool /*copy*/) {
    key_.assign(text, size);
    return IsUtf8Text(key_);
  }
  bool StartObject() { return Open(JsonKind::kObject); }
  bool StartArray() { return Open(JsonKind::kArray); }
  bool EndObject(SizeType size) {
    open_.back()->SortMembers();
    return EndArray(size);
  }
  bool EndArray(SizeType /*size*/) {
    open_.pop_back();
    return true;
  }

  bool is_too_deep() const { return open_.size() > kDepthMax; }
  JsonValue Take() { return std::move(root_); }

 private:
  JsonValue& Next(JsonKind kind) {
    JsonValue& value =
        open_.empty() ? root_ : open_.back()->items.emplace_back();
    value.kind = kind;
    value.key.swap(key_);
    return value;
  }
  bool Add(JsonKind kind, absl::string_view text) {
    Next(kind).text.assign(text.data(), text.size());
    return true;
  }
  bool Open(JsonKind kind) {
    open_.push_back(&Next(kind));
    if (kind == JsonKind::kObject) open_.back()->items.reserve(4);
    return !is_too_deep();
  }

  JsonValue root_;
  std::vector<JsonValue*> open_;
  std::string key_;
};

struct JsonOutput {
  using Ch = char;
  void Put(char byte) { text.push_back(byte); }
  void Flush() {}
  std::string text;
};

void WriteJson(const JsonValue& value, rapidjson::Writer<JsonOutput>& writer) {
  const auto size = [](const std::string& text) {
    return static_cast<SizeType>(text.size());
  };
  switch (value.kind) {
    case JsonKind::kNull:
      writer.Null();
      return;
    case JsonKind::kBool:
    case JsonKind::kNumber:
      writer.RawValue(value.text.data(), value.text.size(),
                      rapidjson::kNumberType);
      return;
    case JsonKind::kString:
      writer.String(value.text.data(), size(value.text));
      return;
    case JsonKind::kArray:
      writer.StartArray();
      for (const JsonValue& item : value.items) WriteJson(item, writer);
      writer.EndArray();
      return;
    case JsonKind::kObject:
      writer.StartObject();
      for (const JsonValue& item : value.items) {
        writer.Key(item.key.data(), size(item.key));
        WriteJson(item, writer);
      }
      writer.EndObject();
  }
}

std::string DescribeJsonString(const std::string& text) {
  const bool is_word =
      !text.empty() && absl::ascii_isalpha(text[0]) &&
      std::ranges::all_of(text, [](char each) {
        return absl::ascii_isalnum(each) || each == '_' || each == '-';
      });
  if (is_word) return text;
  return absl::StrCat("\"", Printable(absl::Utf8SafeCEscape(text), SIZE_MAX),
                      "\"");
}

std::string DescribeNestedJson(const JsonValue& value) {
  return value.kind == JsonKind::kObject
             ? absl::StrCat("{", DescribeJson(value), "}")
             : DescribeJson(value);
}

}  // namespace

bool IsUtf8Text(absl::string_view text) {
  while (!text.empty()) {
    const size_t bytes =
        absl::ascii_isascii(text[0]) ? 1 : ReadUtf8(text).bytes;
    if (bytes == 0) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

const JsonValue* JsonValue::Find(absl::string_view member) const {
  if (kind != Kind::kObject) return nullptr;
  for (const JsonValue& item : items) {
    if (item.key == member) return item.kind == Kind::kNull ? nullptr : &item;
  }
  return nullptr;
}

std::optional<int64_t> JsonValue::Integer() const {
  int64_t number = 0;
  if (kind == Kind::kNumber && absl::SimpleAtoi(text, &number)) return number;
  return std::nullopt;
}

void JsonValue::SortMembers() {
  if (!std::ranges::is_sorted(items, {}, &JsonValue::key))
    std::ranges::sort(items, {}, &JsonValue::key);
}

std::string JsonValue::Text() const {
  JsonOutput output;
  rapidjson::Writer<JsonOutput> writer(output);
  WriteJson(*this, writer);
  return std::move(output.text);
}

absl::StatusOr<JsonValue> ParseJson(absl::string_view text) {
  rapidjson::MemoryStream input(text.data(), text.size());
  JsonBuilder builder;
  const rapidjson::ParseResult result =
      rapidjson::Reader().Parse<rapidjson::kParseNumbersAsStringsFlag>(input,
                                                                       builder);
  if (!result.IsError() && input.Tell() == text.size()) return builder.Take();
  const absl::string_view why =
      builder.is_too_deep() ? "It is nested too deeply."
      : result.Code() == rapidjson::kParseErrorTermination
          ? "A string is not UTF-8."
      : result.IsError() ? rapidjson::GetParseError_En(result.Code())
                         : "It contains a zero byte.";
  return absl::InvalidArgumentError(absl::StrCat(
      "invalid JSON at byte ",
      result.IsError() ? result.Offset() : input.Tell(), ": ",
      absl::AsciiStrToLower(why.substr(0, 1)), why.substr(1, why.size() - 2)));
}

std::string DescribeJson(const JsonValue& value) {
  if (value.kind == JsonKind::kString) return DescribeJsonString(value.text);
  std::vector<std::string> parts;
  if (value.kind == JsonKind::kArray) {
    for (const JsonValue& item : value.items)
      parts.push_back(DescribeNestedJson(item));
    return absl::StrCat("[", absl::StrJoin(parts, " "), "]");
  }
  if (value.kind != JsonKind::kObject) return value.Text();
  const JsonValue* const type = value.Find("type");
  if (type != nullptr) parts.push_back(DescribeNestedJson(*type));
  for (const JsonValue& item : value.items) {
    if (&item == type) continue;
    parts.push_back(absl::StrCat(DescribeJsonString(item.key), "=",
                                 DescribeNestedJson(item)));
  }
  return absl::StrJoin(parts, " ");
}

std::string DescribeJsonText(absl::string_view text) {
  const absl::StatusOr<JsonValue> value = ParseJson(text);
  return value.ok() ? DescribeJson(*value) : absl::CEscape(text);
}

std::string Printable(absl::string_view text, size_t bytes_max) {
  std::string shown;
  while (!text.empty()) {
    if (shown.size() >= bytes_max) return shown + "…";
    const CodePoint point = ReadUtf8(text);
    // XML has no place for the last two.
    const bool is_control = point.value < 0x20 ||
                            (point.value >= 0x7f && point.value < 0xa0) ||
                            point.value == 0xfffe || point.value == 0xffff;
    const size_t bytes = point.bytes == 0 || is_control ? 1 : point.bytes;
    if (point.bytes == 0 || is_control) {
      absl::StrAppendFormat(&shown, "\\x%02x", static_cast<uint8_t>(text[0]));
    } else {
      shown.append(text.data(), bytes);
    }
    text.remove_prefix(bytes);
  }
  return shown;
}

}  // namespace distdb::sim
