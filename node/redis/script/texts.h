// ScriptTexts: the scripts that clients have sent to this node, by their SHA-1. EVALSHA
// finds them here; where there is none, as at another node, client libraries send the
// script again.
//
// Bounds: kScriptTextsBytesMax. Then the oldest go.

#ifndef DISTDB_NODE_REDIS_SCRIPT_TEXTS_H_
#define DISTDB_NODE_REDIS_SCRIPT_TEXTS_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "node/redis/script/lua.h"

namespace distdb {

inline constexpr size_t kScriptTextsBytesMax = size_t{32} * 1024 * 1024;

class ScriptTexts {
 public:
  std::shared_ptr<const Script> Add(std::string text) {
    std::string sha = ShaOf(text);
    std::shared_ptr<const Script>& there = by_sha_[sha];
    if (there != nullptr) return there;
    bytes_ += text.size() + kCharge;
    std::shared_ptr<const Script> added = there =
        std::make_shared<const Script>(Script{std::move(text), sha});
    order_.push_back(std::move(sha));
    while (bytes_ > kScriptTextsBytesMax && order_.size() > 1) {
      const auto oldest = by_sha_.find(order_.front());
      bytes_ -= oldest->second->text.size() + kCharge;
      by_sha_.erase(oldest);
      order_.pop_front();
    }
    return added;
  }

  // Null: there is none. `sha` in small letters or capitals.
  std::shared_ptr<const Script> Find(absl::string_view sha) const {
    const auto found = by_sha_.find(absl::AsciiStrToLower(sha));
    return found == by_sha_.end() ? nullptr : found->second;
  }

  void Clear() { *this = ScriptTexts(); }

 private:
  static constexpr size_t kCharge =
      256;  // What a script takes beside its text.

  absl::flat_hash_map<std::string, std::shared_ptr<const Script>> by_sha_;
  std::deque<std::string> order_;
  size_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_TEXTS_H_
