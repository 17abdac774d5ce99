// TextWords: the field names and scalar values of a textproto, each with its place and its field.
// Protobuf's parser reports an unknown name at the token after it, often on the next line.

#ifndef DISTDB_NET_CODEC_TEXT_WORDS_H_
#define DISTDB_NET_CODEC_TEXT_WORDS_H_

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// What is wrong in a text, and where.
struct TextProblem {
  size_t at = 0;
  std::string what;
};

struct TextWord {
  size_t at = 0;
  absl::string_view text;  // A string has its quotation marks.
  const google::protobuf::Descriptor* message = nullptr;
  // The field of `message` whose value it is; null: it is a field name.
  const google::protobuf::FieldDescriptor* value_of = nullptr;
};

class TextWords {
 public:
  // Rewrites enum values in `text` in the schema's letter case, and Unicode spaces outside of
  // strings as ' '. No byte changes its place. `text` outlives this.
  TextWords(const google::protobuf::Descriptor* root, std::string* text);

  // The first other non-ASCII character outside of strings, or invalid UTF-8 in a string.
  // Comments may hold any bytes.
  [[nodiscard]] const std::optional<TextProblem>& problem() const {
    return problem_;
  }

  // In the order of the text, without the contents of unknown fields.
  [[nodiscard]] const std::vector<TextWord>& words() const { return words_; }

 private:
  struct Scope {
    const google::protobuf::Descriptor* message = nullptr;  // Null: unknown.
    const google::protobuf::FieldDescriptor* field =
        nullptr;  // The latest one named.
    bool is_in_list = false;
  };

  // Each passes what begins at `at`, and returns where it ends.
  size_t PassString(size_t at);
  size_t PassWord(size_t at);
  size_t PassForeign(size_t at);

  void TakeSymbol(char symbol);
  void TakeWord(size_t at, size_t end);
  void Fail(size_t at, std::string what);

  std::string& text_;
  std::vector<Scope> scopes_;  // The innermost is the last.
  bool is_after_colon_ = false;
  std::vector<TextWord> words_;
  std::optional<TextProblem> problem_;
};

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_TEXT_WORDS_H_
