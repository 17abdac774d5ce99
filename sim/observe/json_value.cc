#include "sim/observe/json_value.h"

#include <rapidjson/error/en.h>
#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <cstddef>
#include <map>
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

  explicit JsonBuilder(bool sorts = true) : sorts_(sorts) { open_.reserve(8); }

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
    if (sorts_) open_.back()->SortMembers();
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

  const bool sorts_;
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

std::string DescribeItems(const JsonValue& list) {
  return absl::StrJoin(list.items, " ",
                       [](std::string* out, const JsonValue& item) {
                         *out += DescribeNestedJson(item);
                       });
}

// A set, tuple, map or big integer in the Informal Trace Format.
std::optional<std::string> DescribeTagged(const JsonValue& value) {
  if (const JsonValue* const set = TaggedList(value, "#set"))
    return absl::StrCat("{", DescribeItems(*set), "}");
  if (const JsonValue* const tuple = TaggedList(value, "#tup"))
    return absl::StrCat("(", DescribeItems(*tuple), ")");
  if (const JsonValue* const pairs = MapPairs(value)) {
    const auto describe = [](std::string* out, const JsonValue& pair) {
      absl::StrAppend(out, DescribeNestedJson(pair.items[0]), "→",
                      DescribeNestedJson(pair.items[1]));
    };
    return absl::StrCat("{", absl::StrJoin(pairs->items, " ", describe), "}");
  }
  const JsonValue* const big = value.Find("#bigint");
  if (big == nullptr || value.items.size() != 1 || big->text.empty())
    return std::nullopt;
  return Printable(big->text, SIZE_MAX);
}

std::string DescribeMembers(const JsonValue& object) {
  std::vector<std::string> parts;
  const JsonValue* const type = object.Find("type");
  if (type != nullptr) parts.push_back(DescribeNestedJson(*type));
  for (const JsonValue* const item : MembersInOrder(object)) {
    if (item == type) continue;
    parts.push_back(absl::StrCat(DescribeJsonString(item->key), "=",
                                 DescribeNestedJson(*item)));
  }
  return absl::StrJoin(parts, " ");
}

using JsonKeys = std::vector<std::string>;
// By the sorted keys and the `type`. The type "" stands for any.
using FieldOrders = std::map<std::pair<JsonKeys, std::string>, JsonKeys>;

FieldOrders& KnownFieldOrders() {
  static auto& orders = *new FieldOrders();
  return orders;
}

thread_local int field_order_users = 0;

JsonKeys KeysOfJson(const JsonValue& object) {
  JsonKeys keys;
  for (const JsonValue& item : object.items) keys.push_back(item.key);
  return keys;
}

std::string TypeOfJson(const JsonValue& object) {
  const JsonValue* const type = object.Find("type");
  return type == nullptr ? "" : type->text;
}

void NoteOrderOfMembers(const JsonValue& value) {
  constexpr size_t kOrdersMax = 10'000;
  constexpr size_t kFieldsMax = 64;
  for (const JsonValue& item : value.items) NoteOrderOfMembers(item);
  if (value.kind != JsonKind::kObject || value.items.size() > kFieldsMax ||
      KnownFieldOrders().size() >= kOrdersMax)
    return;
  const JsonKeys keys = KeysOfJson(value);
  // A node receives sorted keys, and may only pass them on. Numbers are the keys of a map.
  const auto is_number = [](const std::string& key) {
    return std::ranges::all_of(key, absl::ascii_isdigit);
  };
  if (std::ranges::is_sorted(keys) || std::ranges::all_of(keys, is_number))
    return;
  JsonKeys sorted = keys;
  std::ranges::sort(sorted);
  KnownFieldOrders().try_emplace({sorted, TypeOfJson(value)}, keys);
  KnownFieldOrders().try_emplace({sorted, ""}, keys);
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
  if (value.kind == JsonKind::kArray)
    return absl::StrCat("[", DescribeItems(value), "]");
  if (value.kind != JsonKind::kObject) return value.Text();
  std::optional<std::string> tagged = DescribeTagged(value);
  return tagged.has_value() ? *std::move(tagged) : DescribeMembers(value);
}

std::string DescribeNestedJson(const JsonValue& value) {
  if (value.kind != JsonKind::kObject) return DescribeJson(value);
  std::optional<std::string> tagged = DescribeTagged(value);
  return tagged.has_value() ? *std::move(tagged)
                            : absl::StrCat("{", DescribeMembers(value), "}");
}

std::string DescribeJsonText(absl::string_view text) {
  const absl::StatusOr<JsonValue> value = ParseJson(text);
  if (!value.ok()) return absl::CEscape(text);
  if (WrittenFieldOrder::IsInUse()) NoteFieldOrder(text);
  return DescribeJson(*value);
}

const JsonValue* TaggedList(const JsonValue& value, absl::string_view tag) {
  const JsonValue* const list =
      value.items.size() == 1 ? value.Find(tag) : nullptr;
  return list != nullptr && list->kind == JsonKind::kArray ? list : nullptr;
}

const JsonValue* MapPairs(const JsonValue& value) {
  const auto is_pair = [](const JsonValue& item) {
    return item.kind == JsonKind::kArray && item.items.size() == 2;
  };
  const JsonValue* const list = TaggedList(value, "#map");
  return list != nullptr && std::ranges::all_of(list->items, is_pair) ? list
                                                                      : nullptr;
}

WrittenFieldOrder::WrittenFieldOrder() { ++field_order_users; }
WrittenFieldOrder::~WrittenFieldOrder() { --field_order_users; }
bool WrittenFieldOrder::IsInUse() { return field_order_users > 0; }

void NoteFieldOrder(absl::string_view json) {
  rapidjson::MemoryStream input(json.data(), json.size());
  JsonBuilder builder(/*sorts=*/false);
  if (rapidjson::Reader().Parse<rapidjson::kParseNumbersAsStringsFlag>(input,
                                                                       builder))
    NoteOrderOfMembers(builder.Take());
}

std::vector<const JsonValue*> MembersInOrder(const JsonValue& object) {
  std::vector<const JsonValue*> members;
  for (const JsonValue& item : object.items) members.push_back(&item);
  if (!WrittenFieldOrder::IsInUse()) return members;
  const FieldOrders& orders = KnownFieldOrders();
  const JsonKeys keys = KeysOfJson(object);
  auto order = orders.find({keys, TypeOfJson(object)});
  if (order == orders.end()) order = orders.find({keys, ""});
  if (order == orders.end()) return members;
  std::ranges::stable_sort(members, {}, [&](const JsonValue* member) {
    return std::ranges::find(order->second, member->key);
  });
  return members;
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
