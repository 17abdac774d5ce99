#include "net/codec/textproto.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "net/codec/suggest.h"
#include "net/codec/text_file.h"
#include "net/codec/text_words.h"

namespace distdb {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// The parser's columns count a tab as the way to the next multiple of this.
constexpr int kTab = 8;

int ColumnAfter(char byte, int column) {
  return byte == '\t' ? column + kTab - column % kTab : column + 1;
}

// Lines and columns count from 0 here, and from 1 for people.
size_t OffsetOf(absl::string_view text, int line, int column) {
  size_t at = 0;
  for (; line > 0; --line) {
    const size_t end = text.find('\n', at);
    if (end == absl::string_view::npos) return text.size();
    at = end + 1;
  }
  for (int passed = 0; passed < column && at < text.size() && text[at] != '\n';
       ++at) {
    passed = ColumnAfter(text[at], passed);
  }
  return at;
}

absl::Status ErrorAt(absl::string_view file, absl::string_view text,
                     const TextProblem& problem) {
  int line = 0;
  int column = 0;
  for (const char byte : text.substr(0, problem.at)) {
    column = byte == '\n' ? 0 : ColumnAfter(byte, column);
    if (byte == '\n') ++line;
  }
  return absl::InvalidArgumentError(
      absl::StrCat(file, ":", line + 1, ":", column + 1, ": ", problem.what));
}

// Keeps the first error: the ones after it are usually its echo.
class FirstError : public google::protobuf::io::ErrorCollector {
 public:
  explicit FirstError(absl::string_view text) : text_(text) {}

  void AddError(int line, int column, const std::string& what) override {
    if (!error_.has_value()) error_ = {OffsetOf(text_, line, column), what};
  }
  void AddWarning(int, int, const std::string&) override {}

  const std::optional<TextProblem>& error() const { return error_; }

 private:
  absl::string_view text_;
  std::optional<TextProblem> error_;
};

std::vector<absl::string_view> EnumNames(const FieldDescriptor& field) {
  std::vector<absl::string_view> names;
  for (int i = 0; i < field.enum_type()->value_count(); ++i) {
    const absl::string_view name = field.enum_type()->value(i)->name();
    if (!absl::EndsWith(name, "_UNSPECIFIED")) names.push_back(name);
  }
  return names;
}

std::string WholeNumber(const FieldDescriptor& field, absl::string_view word) {
  if (absl::StrContains(field.name(), "_bytes")) {
    return "expected a whole number of bytes";
  }
  if (!absl::EndsWith(field.name(), "_ms")) return "expected a whole number";
  absl::Duration duration;
  const bool meant = absl::ParseDuration(std::string(word), &duration) &&
                     duration > absl::ZeroDuration() &&
                     duration < absl::InfiniteDuration();
  return absl::StrCat(
      "expected a whole number of milliseconds",
      meant ? absl::StrCat(": ", absl::ToInt64Milliseconds(duration)) : "");
}

// What may stand in the place of `word`.
std::string Allowed(const FieldDescriptor& field, absl::string_view word) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return "expected true or false";
    case FieldDescriptor::CPPTYPE_ENUM:
      return absl::StrCat("expected one of ",
                          absl::StrJoin(EnumNames(field), ", "));
    case FieldDescriptor::CPPTYPE_STRING:
      return absl::StrCat("put it in quotation marks: \"", word, "\"");
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return "expected its fields, as { … }";
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return "expected a number";
    default:
      return WholeNumber(field, word);
  }
}

// Empty if `message` has a field `name`, or skips it.
std::string CheckName(const Descriptor& message, const std::string& name) {
  if (message.FindFieldByName(name) != nullptr || message.IsReservedName(name))
    return "";
  std::vector<absl::string_view> names;
  names.reserve(message.field_count());
  for (int i = 0; i < message.field_count(); ++i) {
    names.push_back(message.field(i)->name());
  }
  const std::string meant = Suggest(name, names);
  return absl::StrCat("there is no field \"", name, "\" here",
                      meant.empty() ? absl::StrCat("; ", message.file()->name(),
                                                   " documents all fields")
                                    : meant);
}

// Empty if `field` takes `value`. Protobuf's own error describes a malformed string.
std::string CheckValue(const FieldDescriptor& field, const std::string& value) {
  const bool is_quoted = value[0] == '"' || value[0] == '\'';
  if (is_quoted && field.cpp_type() == FieldDescriptor::CPPTYPE_STRING)
    return "";
  const std::unique_ptr<google::protobuf::Message> scratch(
      google::protobuf::MessageFactory::generated_factory()
          ->GetPrototype(field.containing_type())
          ->New());
  FirstError unlogged(value);
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&unlogged);
  if (parser.ParseFieldValueFromString(value, &field, scratch.get()) &&
      !unlogged.error().has_value()) {
    return "";
  }
  if (!is_quoted && field.enum_type() != nullptr) {
    return absl::StrCat("\"", value, "\" is not a valid ", field.name(),
                        Suggest(value, EnumNames(field)));
  }
  return absl::StrCat(
      field.name(), " is ", value, "; ",
      Allowed(field, absl::StrReplaceAll(value, {{"\"", ""}, {"'", ""}})));
}

// The first wrong name or value up to the parser's error, with its remedy; or else that error.
TextProblem Explain(absl::string_view text, const TextWords& words,
                    const TextProblem& error) {
  for (const TextWord& word : words.words()) {
    // The parser reports an unknown name only at the token after it.
    if (word.at + (word.value_of == nullptr ? 1 : 0) > error.at) break;
    const std::string typed(word.text);
    std::string what = word.value_of == nullptr
                           ? CheckName(*word.message, typed)
                           : CheckValue(*word.value_of, typed);
    if (!what.empty()) return {word.at, std::move(what)};
  }
  return {error.at, error.at == text.size()
                        ? "unexpected end of file"
                        : std::string(absl::StripSuffix(error.what, "."))};
}

}  // namespace

absl::Status ParseTextproto(
    const std::string& file, absl::string_view bytes,
    google::protobuf::Message* message,
    google::protobuf::TextFormat::ParseInfoTree* places) {
  absl::StatusOr<std::string> text = DecodeText(file, bytes);
  if (!text.ok()) return text.status();
  const TextWords words(message->GetDescriptor(), &*text);
  if (words.problem().has_value()) {
    return ErrorAt(file, *text, *words.problem());
  }
  FirstError first(*text);
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&first);
  parser.WriteLocationsTo(places);
  if (parser.ParseFromString(*text, message)) return absl::OkStatus();
  return ErrorAt(file, *text,
                 Explain(*text, words,
                         first.error().value_or(
                             TextProblem{0, "the file cannot be parsed"})));
}

}  // namespace distdb
