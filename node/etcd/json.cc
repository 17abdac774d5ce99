#include "node/etcd/json.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <rapidjson/writer.h>

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/check.h"
#include "rapidjson/encodedstream.h"
#include "rapidjson/error/en.h"
#include "rapidjson/memorystream.h"
#include "rapidjson/reader.h"

namespace distdb {
namespace {

using Field = google::protobuf::FieldDescriptor;
using Proto = google::protobuf::Message;

// RapidJSON's own document has no bound on depth or size.
struct Json {
  enum class Kind : uint8_t {
    kNull,
    kFalse,
    kTrue,
    kNumber,
    kString,
    kArray,
    kObject
  };

  Kind kind = Kind::kNull;
  std::string text;                // Of a number or a string.
  std::vector<Json> items;         // Of an array or an object.
  std::vector<std::string> names;  // Of an object's items.
};

// Builds a Json from what the parser finds, one after the other.
class Builder {
 public:
  explicit Builder(Json* root) : root_(*root) {}

  // Why it wanted no more.
  const std::string& wrong() const { return wrong_; }

  bool Null() { return Add(Json::Kind::kNull); }
  bool Bool(bool value) {
    return Add(value ? Json::Kind::kTrue : Json::Kind::kFalse);
  }
  bool RawNumber(const char* text, size_t size, bool) {
    return Add(Json::Kind::kNumber, {text, size});
  }
  bool String(const char* text, size_t size, bool) {
    return Add(Json::Kind::kString, {text, size});
  }
  bool Key(const char* text, size_t size, bool) {
    open_.back()->names.emplace_back(text, size);
    return true;
  }
  bool StartObject() { return Open(Json::Kind::kObject); }
  bool EndObject(size_t) { return Close(); }
  bool StartArray() { return Open(Json::Kind::kArray); }
  bool EndArray(size_t) { return Close(); }

  // Numbers come as they are written.
  bool Int(int) { return false; }
  bool Uint(unsigned) { return false; }
  bool Int64(int64_t) { return false; }
  bool Uint64(uint64_t) { return false; }
  bool Double(double) { return false; }

 private:
  bool Add(Json::Kind kind, absl::string_view text = "") {
    if (++values_ > kJsonValuesMax) {
      wrong_ = absl::StrCat("more than ", kJsonValuesMax, " values");
      return false;
    }
    last_ = open_.empty() ? &root_ : &open_.back()->items.emplace_back();
    last_->kind = kind;
    last_->text = std::string(text);
    return true;
  }
  bool Open(Json::Kind kind) {
    if (!Add(kind)) return false;
    open_.push_back(last_);
    if (open_.size() <= kJsonDepthMax) return true;
    wrong_ = absl::StrCat("more than ", kJsonDepthMax, " levels");
    return false;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }

  Json& root_;
  Json* last_ = nullptr;
  // What items are added to goes on to grow only when all within it is closed.
  std::vector<Json*> open_;
  size_t values_ = 0;
  std::string wrong_;
};

absl::StatusOr<Json> ParseJson(absl::string_view text) {
  constexpr unsigned kFlags =
      rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
  Json json;
  Builder builder(&json);
  rapidjson::MemoryStream bytes(text.data(), text.size());
  // It skips a byte-order mark.
  rapidjson::EncodedInputStream<rapidjson::UTF8<>, rapidjson::MemoryStream>
      input(bytes);
  rapidjson::Reader reader;
  const rapidjson::ParseResult result = reader.Parse<kFlags>(input, builder);
  // It takes a zero byte for the end.
  if (!result.IsError() && bytes.Tell() == text.size()) return json;
  return absl::InvalidArgumentError(absl::StrCat(
      "the body is invalid or unsupported JSON, at byte ", bytes.Tell(), " of ",
      text.size(), ": ",
      builder.wrong().empty() ? rapidjson::GetParseError_En(result.Code())
                              : builder.wrong()));
}

template <typename Integer>
bool ReadInteger(const Json& json, Integer& number) {
  if (absl::SimpleAtoi(json.text, &number)) return true;
  // Some languages write 60 as 60.0.
  double real = 0;
  if (!absl::SimpleAtod(json.text, &real) || real != std::trunc(real) ||
      std::abs(real) > 0x1p53)
    return false;
  return absl::SimpleAtoi(absl::StrCat(static_cast<int64_t>(real)), &number);
}

// These three return what is wrong with the value; empty: nothing.
std::string ReadEnum(const Json& json, const Field& field, Proto& to) {
  const auto& type = *field.enum_type();
  int number = 0;
  // Unknown numbers pass, as they do by gRPC.
  if (const auto* named = type.FindValueByName(json.text)) {
    number = named->number();
  } else if (!ReadInteger(json, number)) {
    std::string wrong = "not one of";
    for (int i = 0; i < type.value_count(); ++i)
      absl::StrAppend(&wrong, i == 0 ? " " : ", ", type.value(i)->name());
    return wrong;
  }
  if (field.is_repeated()) {
    to.GetReflection()->AddEnumValue(&to, &field, number);
  } else {
    to.GetReflection()->SetEnumValue(&to, &field, number);
  }
  return "";
}

std::string ReadString(const Json& json, const Field& field, Proto& to) {
  if (json.kind != Json::Kind::kString) return "not a string";
  std::string value;
  if (field.type() == Field::TYPE_STRING) {
    value = json.text;
  } else if (absl::StrContains(json.text, ' ') ||  // The decoder would skip it.
             (!absl::Base64Unescape(json.text, &value) &&
              !absl::WebSafeBase64Unescape(json.text, &value))) {
    return "not valid base64; encode it with `echo -n TEXT | base64`";
  }
  if (field.is_repeated()) {
    to.GetReflection()->AddString(&to, &field, std::move(value));
  } else {
    to.GetReflection()->SetString(&to, &field, std::move(value));
  }
  return "";
}

std::string ReadScalar(const Json& json, const Field& field, Proto& to) {
  if (field.cpp_type() == Field::CPPTYPE_ENUM) return ReadEnum(json, field, to);
  if (field.cpp_type() == Field::CPPTYPE_STRING)
    return ReadString(json, field, to);
  if (field.cpp_type() == Field::CPPTYPE_BOOL) {
    bool flag = json.kind == Json::Kind::kTrue;
    if (!flag && json.kind != Json::Kind::kFalse &&
        !absl::SimpleAtob(json.text, &flag))
      return "neither true nor false";
    to.GetReflection()->SetBool(&to, &field, flag);
  } else if (int64_t number = 0; field.cpp_type() == Field::CPPTYPE_INT64 &&
                                 ReadInteger(json, number)) {
    to.GetReflection()->SetInt64(&to, &field, number);
  } else if (uint64_t id = 0; field.cpp_type() == Field::CPPTYPE_UINT64 &&
                              ReadInteger(json, id)) {
    to.GetReflection()->SetUInt64(&to, &field, id);
  } else {
    return "not a 64-bit integer";
  }
  return "";
}

const Field* FieldNamed(const Proto& message, const std::string& name) {
  const auto& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const Field* const field = type.field(i);
    if (field->name() == name || field->json_name() == name) return field;
  }
  return nullptr;
}

absl::Status ReadObject(const Json& json, const std::string& prefix, Proto& to);

absl::Status ReadValue(const Json& json, const Field& field,
                       const std::string& path, Proto& to) {
  std::string wrong = "not an object: {…}";
  if (field.cpp_type() != Field::CPPTYPE_MESSAGE) {
    wrong = ReadScalar(json, field, to);
  } else if (json.kind == Json::Kind::kObject) {
    const auto& reflection = *to.GetReflection();
    return ReadObject(json, path + ".",
                      field.is_repeated()
                          ? *reflection.AddMessage(&to, &field)
                          : *reflection.MutableMessage(&to, &field));
  }
  if (wrong.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("`", path, "` is ", wrong));
}

absl::Status ReadObject(const Json& json, const std::string& prefix,
                        Proto& to) {
  absl::Status status;
  for (size_t i = 0; i < json.names.size() && status.ok(); ++i) {
    const Field* const field = FieldNamed(to, json.names[i]);
    const Json& value = json.items[i];
    if (field == nullptr || value.kind == Json::Kind::kNull) continue;
    const std::string path = prefix + field->name();
    if (const auto* oneof = field->containing_oneof();
        oneof != nullptr && to.GetReflection()->HasOneof(to, oneof)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "`", path, "` excludes `",
          to.GetReflection()->GetOneofFieldDescriptor(to, oneof)->name(),
          "`: set only one of them"));
    }
    if (!field->is_repeated() || value.kind != Json::Kind::kArray) {
      status = ReadValue(value, *field, path, to);
      continue;
    }
    for (size_t j = 0; j < value.items.size() && status.ok(); ++j) {
      status = ReadValue(value.items[j], *field,
                         absl::StrCat(path, "[", j, "]"), to);
    }
  }
  return status;
}

// An output stream for RapidJSON.
struct StringSink {
  using Ch = char;
  void Put(char c) { text.push_back(c); }
  void Flush() {}

  std::string text;
};

class Printer {
 public:
  std::string Take() { return std::move(sink_.text); }

  void Print(const Proto& message) {
    std::vector<const Field*> fields;
    message.GetReflection()->ListFields(message, &fields);
    writer_.StartObject();
    for (const Field* field : fields) {
      Text(field->name());
      if (field->is_repeated()) {
        Array(message, field);
      } else {
        Single(message, field);
      }
    }
    writer_.EndObject();
  }

  void Print(const absl::Status& error) {
    writer_.StartObject();
    Text("error");
    Text(error.message());
    Text("code");
    writer_.Int(static_cast<int>(error.code()));
    Text("message");
    Text(error.message());
    writer_.EndObject();
  }

 private:
  void Text(absl::string_view text) {
    writer_.String(text.empty() ? "" : text.data(),
                   static_cast<rapidjson::SizeType>(text.size()));
  }
  void Bytes(const std::string& value, const Field* field) {
    if (field->type() == Field::TYPE_STRING) return Text(value);
    // Base64 needs no escapes, and the writer would take it byte by byte.
    writer_.RawValue("\"", 1, rapidjson::kStringType);
    absl::StrAppend(&sink_.text, absl::Base64Escape(value), "\"");
  }

  void Array(const Proto& message, const Field* field) {
    const auto& get = *message.GetReflection();
    writer_.StartArray();
    for (int i = 0; i < get.FieldSize(message, field); ++i) {
      if (field->cpp_type() == Field::CPPTYPE_MESSAGE) {
        Print(get.GetRepeatedMessage(message, field, i));
      } else if (field->cpp_type() == Field::CPPTYPE_ENUM) {
        Text(get.GetRepeatedEnum(message, field, i)->name());
      } else {
        Bytes(get.GetRepeatedString(message, field, i), field);
      }
    }
    writer_.EndArray();
  }

  void Single(const Proto& message, const Field* field) {
    const auto& get = *message.GetReflection();
    std::string scratch;
    switch (field->cpp_type()) {
      case Field::CPPTYPE_MESSAGE:
        return Print(get.GetMessage(message, field));
      case Field::CPPTYPE_STRING:
        return Bytes(get.GetStringReference(message, field, &scratch), field);
      case Field::CPPTYPE_INT64:
        return Text(absl::StrCat(get.GetInt64(message, field)));
      case Field::CPPTYPE_UINT64:
        return Text(absl::StrCat(get.GetUInt64(message, field)));
      case Field::CPPTYPE_ENUM:
        return Text(get.GetEnum(message, field)->name());
      case Field::CPPTYPE_UINT32:
        writer_.Uint(get.GetUInt32(message, field));
        return;
      case Field::CPPTYPE_BOOL:
        writer_.Bool(get.GetBool(message, field));
        return;
      default:
        DISTDB_CHECK(false, "etcd's messages have no other types");
    }
  }

  StringSink sink_;
  rapidjson::Writer<StringSink> writer_{sink_};
};

}  // namespace

absl::Status FromJson(absl::string_view text, Proto& message) {
  const absl::StatusOr<Json> json = ParseJson(text);
  if (!json.ok()) return json.status();
  if (json->kind != Json::Kind::kObject)
    return absl::InvalidArgumentError("the body is not a JSON object: {…}");
  return ReadObject(*json, "", message);
}

std::string ToJson(const Proto& message) {
  Printer printer;
  printer.Print(message);
  return printer.Take();
}

std::string ToJson(const absl::Status& error) {
  Printer printer;
  printer.Print(error);
  return printer.Take();
}

}  // namespace distdb
