#include "net/codec/json.h"

#include <rapidjson/writer.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/codec/utf8.h"

namespace distdb {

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
  std::string valid;
  while (!text.empty()) {
    const size_t bytes = ReadUtf8(text).bytes;
    absl::StrAppend(&valid, bytes == 0 ? "\ufffd" : text.substr(0, bytes));
    text.remove_prefix(std::max<size_t>(bytes, 1));
  }
  output_->writer.String(valid.data(),
                         static_cast<rapidjson::SizeType>(valid.size()));
}

void JsonWriter::Put(RawJson json) {
  // The writer adds the separator, but would copy the text byte by byte.
  output_->writer.RawValue("", 0, rapidjson::kObjectType);
  output_->text.append(json.text.data(), json.text.size());
}

}  // namespace distdb
