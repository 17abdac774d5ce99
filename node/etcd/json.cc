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
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "rapidjson/encodedstream.h"
#include "rapidjson/error/en.h"
#include "rapidjson/memorystream.h"
#include "rapidjson/reader.h"

namespace distdb {
namespace {

using Field = google::protobuf::FieldDescriptor;
using Proto = google::protobuf::Message;

// A value as the parser reports it. The items of an array or an object follow.
struct Json {
  rapidjson::Type type;
  absl::string_view text;  // Of a number or a string.
};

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
  if (const auto* named = type.FindValueByName(std::string(json.text))) {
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
  if (json.type != rapidjson::kStringType) return "not a string";
  std::string value;
  if (field.type() == Field::TYPE_STRING) {
    value = std::string(json.text);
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
    bool flag = json.type == rapidjson::kTrueType;
    if (!flag && json.type != rapidjson::kFalseType &&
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

const Field* FieldNamed(const Proto& message, absl::string_view name) {
  const auto& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const Field* const field = type.field(i);
    if (field->name() == name || field->json_name() == name) return field;
  }
  return nullptr;
}

// Fills a message while the parser runs, so that no document is built in between.
class Filler : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, Filler> {
 public:
  explicit Filler(Proto* root) : root_(root) {}

  bool has_object() const { return root_ == nullptr; }
  // Why it has stopped the parser.
  const std::string& wrong() const { return wrong_; }

  bool Null() { return Add({rapidjson::kNullType}); }
  bool Bool(bool value) {
    return Add({value ? rapidjson::kTrueType : rapidjson::kFalseType});
  }
  bool RawNumber(const char* text, size_t size, bool) {
    return Add({rapidjson::kNumberType, {text, size}});
  }
  bool String(const char* text, size_t size, bool) {
    return Add({rapidjson::kStringType, {text, size}});
  }
  bool Key(const char* text, size_t size, bool) {
    Level& level = open_.back();
    if (level.message != nullptr)
      level.field = FieldNamed(*level.message, {text, size});
    return true;
  }
  bool StartObject() { return Add({rapidjson::kObjectType}); }
  bool StartArray() { return Add({rapidjson::kArrayType}); }
  bool EndArray(size_t) { return EndObject(0); }
  bool EndObject(size_t) {
    open_.pop_back();
    return true;
  }

 private:
  // An open object or array. Within an unknown field it has no message.
  struct Level {
    Proto* message = nullptr;
    const Field* field = nullptr;  // Which the next value is for.
    bool is_array = false;
    size_t items = 0;
  };

  bool Stop(std::string why) {
    wrong_ = std::move(why);
    return false;
  }
  bool Refuse(absl::string_view what) {
    std::string path;
    for (const Level& level : open_) {
      path += level.is_array ? absl::StrCat("[", level.items - 1, "]")
                             : absl::StrCat(".", level.field->name());
    }
    return Stop(absl::StrCat("`", path.substr(1), "` ", what));
  }
  bool Open(Level level) {
    open_.push_back(level);
    return open_.size() <= kJsonDepthMax ||
           Stop(absl::StrCat("the body has more than ", kJsonDepthMax,
                             " levels"));
  }
  bool Add(const Json& json) {
    if (++values_ > kJsonValuesMax)
      return Stop(
          absl::StrCat("the body has more than ", kJsonValuesMax, " values"));
    const bool is_object = json.type == rapidjson::kObjectType;
    const bool is_array = json.type == rapidjson::kArrayType;
    if (open_.empty() && is_object)
      return Open({std::exchange(root_, nullptr)});
    if (open_.empty() || open_.back().field == nullptr)
      return !(is_object || is_array) || Open({});
    Level& level = open_.back();
    Proto& to = *level.message;
    const Field& field = *level.field;
    const auto& reflection = *to.GetReflection();
    ++level.items;
    if (!level.is_array) {
      if (json.type == rapidjson::kNullType) return true;
      if (is_array && field.is_repeated()) return Open({&to, &field, true});
    }
    if (const auto* oneof = field.containing_oneof();
        oneof != nullptr && reflection.HasOneof(to, oneof)) {
      return Refuse(absl::StrCat(
          "excludes `", reflection.GetOneofFieldDescriptor(to, oneof)->name(),
          "`: set only one of them"));
    }
    if (field.cpp_type() != Field::CPPTYPE_MESSAGE) {
      const std::string wrong = ReadScalar(json, field, to);
      return wrong.empty() || Refuse("is " + wrong);
    }
    if (!is_object) return Refuse("is not an object: {…}");
    return Open({field.is_repeated() ? reflection.AddMessage(&to, &field)
                                     : reflection.MutableMessage(&to, &field)});
  }

  Proto* root_;  // Null once it is open.
  std::vector<Level> open_;
  size_t values_ = 0;
  std::string wrong_;
};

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
  constexpr unsigned kFlags =
      rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
  rapidjson::MemoryStream bytes(text.data(), text.size());
  // It skips a byte-order mark.
  rapidjson::EncodedInputStream<rapidjson::UTF8<>, rapidjson::MemoryStream>
      input(bytes);
  Filler filler(&message);
  const rapidjson::ParseResult result =
      rapidjson::Reader().Parse<kFlags>(input, filler);
  // It takes a zero byte for the end.
  if (!result.IsError() && bytes.Tell() == text.size()) {
    return filler.has_object() ? absl::OkStatus()
                               : absl::InvalidArgumentError(
                                     "the body is not a JSON object: {…}");
  }
  if (!filler.wrong().empty())
    return absl::InvalidArgumentError(filler.wrong());
  return absl::InvalidArgumentError(absl::StrCat(
      "the body is invalid or unsupported JSON, at byte ", bytes.Tell(), " of ",
      text.size(), ": ", rapidjson::GetParseError_En(result.Code())));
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
