#include "sim/observe/json_fields.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sim/observe/json_value.h"

namespace distdb::sim {
namespace {

// The `width` of a field tells what else it was in JSON.
enum JsonWidth : size_t {
  kBoolWidth = 1,
  kElementWidth = 2,  // A record around an element of a list that is no object.
  kUnsignedWidth = 7,
  kSignedWidth = 8,
};

std::set<std::string>& JsonNames() {
  static auto& names = *new std::set<std::string>();
  return names;
}

MessageField FieldOfJson(absl::string_view name, const JsonValue& value) {
  using enum JsonValue::Kind;
  using FieldType = MessageField::Type;
  uint64_t number = 0;
  if (const auto integer = value.Integer())
    return {FieldType::kNumber, name, kSignedWidth,
            static_cast<uint64_t>(*integer)};
  if (value.kind == kNumber && absl::SimpleAtoi(value.text, &number))
    return {FieldType::kNumber, name, kUnsignedWidth, number};
  if (value.kind == kBool)
    return {FieldType::kNumber, name, kBoolWidth, value.text == "true"};
  if (value.kind == kString) return {FieldType::kBytes, name, 0, 0, value.text};
  // Other numbers, and null, are only ever replaced as a whole.
  if (value.kind != kArray && value.kind != kObject)
    return {FieldType::kRecord, name, 0, 0, value.Text()};
  MessageField field{
      value.kind == kArray ? FieldType::kList : FieldType::kRecord, name};
  for (const JsonValue& item : value.items) {
    if (value.kind == kObject) {
      field.fields.push_back(
          FieldOfJson(*JsonNames().insert(item.key).first, item));
    } else if (item.kind == kObject) {
      field.fields.push_back(FieldOfJson(name, item));
    } else {
      field.fields.push_back({.name = name,
                              .width = kElementWidth,
                              .fields = {FieldOfJson(name, item)}});
    }
  }
  return field;
}

JsonValue JsonOfField(const MessageField& field) {
  using enum JsonValue::Kind;
  using FieldType = MessageField::Type;
  if (field.type == FieldType::kNumber) {
    if (field.width == kBoolWidth)
      return {kBool, field.number % 2 == 1 ? "true" : "false"};
    return {kNumber, field.width == kUnsignedWidth
                         ? absl::StrCat(field.number)
                         : absl::StrCat(static_cast<int64_t>(field.number))};
  }
  if (field.type == FieldType::kBytes) {
    JsonValue value{kString, field.bytes};
    if (IsUtf8Text(value.text)) return value;
    for (char& byte : value.text) byte &= 0x7f;
    return value;
  }
  if (!field.bytes.empty()) return ParseJson(field.bytes).value_or(JsonValue());
  if (field.width == kElementWidth && field.fields.size() == 1)
    return JsonOfField(field.fields[0]);
  JsonValue value{field.type == FieldType::kList ? kArray : kObject};
  for (const MessageField& inner : field.fields) {
    value.items.push_back(JsonOfField(inner));
    value.items.back().key = std::string(inner.name);
  }
  return value;
}

}  // namespace

void JsonLayout(const Message& /*message*/, PayloadLayout& layout) {
  layout.Bytes("json", PayloadLayout::kToEnd);
}

MessageField FieldsOfJson(const Message& message) {
  absl::StatusOr<JsonValue> body = ParseJson(message.payload.bytes());
  if (!body.ok() || body->kind != JsonValue::Kind::kObject) return {};
  std::erase_if(body->items,
                [](const JsonValue& item) { return item.key == "type"; });
  return FieldOfJson("", *body);
}

Message JsonOfFields(MessageKind kind, const MessageField& fields) {
  JsonValue body = JsonOfField(fields);
  body.items.push_back(
      {JsonValue::Kind::kString, std::string(MessageKindName(kind)), "type"});
  body.SortMembers();
  return {.kind = kind, .payload = Payload(body.Text())};
}

void ForgetJsonNames() { JsonNames().clear(); }

}  // namespace distdb::sim
