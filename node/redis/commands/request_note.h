// RequestNote: what SLOWLOG tells of a request: its name and its first argument, which
// most often is a key. It is kept until the answer is there, and so it is short.

#ifndef DISTDB_NODE_REDIS_COMMANDS_REQUEST_NOTE_H_
#define DISTDB_NODE_REDIS_COMMANDS_REQUEST_NOTE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {

class RequestNote {
 public:
  // Of either word; the rest is counted only.
  static constexpr size_t kWordBytesMax = 64;

  RequestNote() = default;
  // Requires the command's name.
  explicit RequestNote(const std::vector<std::string>& arguments)
      : text_(Shorten(arguments[0])),
        name_bytes_(static_cast<uint32_t>(text_.size())),
        arguments_(static_cast<uint32_t>(arguments.size() - 1)) {
    if (arguments_ > 0) text_ += Shorten(arguments[1]);
  }

  // As Redis shows them: "SET", "k", "... (1 more arguments)".
  std::vector<std::string> Words() const {
    std::vector<std::string> words{text_.substr(0, name_bytes_)};
    if (arguments_ > 0) words.push_back(text_.substr(name_bytes_));
    if (arguments_ > 1) {
      words.push_back(
          absl::StrCat("... (", arguments_ - 1, " more arguments)"));
    }
    return words;
  }

  absl::string_view name() const {
    return absl::string_view(text_).substr(0, name_bytes_);
  }

  Time started() const { return started_; }
  void set_started(Time started) { started_ = started; }

 private:
  static std::string Shorten(absl::string_view word) {
    if (word.size() <= kWordBytesMax) return std::string(word);
    return absl::StrCat(word.substr(0, kWordBytesMax), "... (",
                        word.size() - kWordBytesMax, " more bytes)");
  }

  std::string text_;  // Both words, the name first.
  uint32_t name_bytes_ = 0;
  uint32_t arguments_ = 0;  // Behind the name.
  Time started_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_REQUEST_NOTE_H_
