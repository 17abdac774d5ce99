#include "net/codec/json.h"

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>
#include <rapidjson/writer.h>

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/codec/utf8.h"

namespace distdb {

namespace {

// How many bytes at the start are UTF-8.
size_t ValidBytes(absl::string_view text) {
  size_t end = 0;
  for (size_t bytes = 1; end < text.size() && bytes > 0; end += bytes)
    bytes = (text[end] & 0x80) != 0 ? ReadUtf8(text.substr(end)).bytes : 1;
  return end;
}

}  // namespace

bool IsJson(absl::string_view text) {
  rapidjson::MemoryStream input(text.data(), text.size());
  rapidjson::BaseReaderHandler<> ignored;
  return !rapidjson::Reader()
              .Parse<rapidjson::kParseIterativeFlag |
                     rapidjson::kParseValidateEncodingFlag>(input, ignored)
              .IsError() &&
         input.Tell() == text.size();
}

struct JsonWriter::Output {
  // RapidJSON's concept of a stream.
  using Ch = char;
  void Put(char c) { text.push_back(c); }
  void Flush() {}

  std::string text;
  rapidjson::Writer<Output> writer{*this};
};

JsonWriter::JsonWriter(bool is_object)
    : is_object_(is_object), output_(std::make_unique<Output>()) {
  is_object_ ? output_->writer.StartObject() : output_->writer.StartArray();
}

JsonWriter::~JsonWriter() = default;

std::string JsonWriter::Finish() {
  is_object_ ? output_->writer.EndObject() : output_->writer.EndArray();
  return std::move(output_->text);
}

void JsonWriter::Put(bool value) { output_->writer.Bool(value); }
void JsonWriter::Put(int64_t value) { output_->writer.Int64(value); }
void JsonWriter::Put(uint64_t value) { output_->writer.Uint64(value); }

void JsonWriter::Put(double value) {
  if (!std::isfinite(value)) return Put(RawJson{"null"});
  // Readers that expect an integer refuse "1.0".
  if (std::abs(value) < 1e15 && value == std::trunc(value)) {
    return Put(static_cast<int64_t>(value));
  }
  output_->writer.Double(value);
}

void JsonWriter::Put(absl::string_view text) {
  std::string repaired;
  for (size_t valid = 0; (valid = ValidBytes(text)) < text.size();
       text.remove_prefix(valid + 1))
    absl::StrAppend(&repaired, text.substr(0, valid), "\ufffd");
  if (!repaired.empty()) text = repaired.append(text.data(), text.size());
  output_->writer.String(text.empty() ? "" : text.data(),
                         static_cast<rapidjson::SizeType>(text.size()));
}

void JsonWriter::Put(JsonBytes json) {
  if (ValidBytes(json.bytes) == json.bytes.size()) return Put(json.bytes);
  Write(JsonObject("base64", absl::Base64Escape(json.bytes)));
}

void JsonWriter::Put(RawJson json) {
  // The writer adds the separator, but would copy the text byte by byte.
  output_->writer.RawValue("", 0, rapidjson::kObjectType);
  output_->text.append(json.text.data(), json.text.size());
}

}  // namespace distdb
