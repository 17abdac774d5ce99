#include "node/redis/commands/multi_get.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

class MGetTask : public MultiGet {
 public:
  explicit MGetTask(std::vector<std::string> keys)
      : MultiGet(std::move(keys), /*keys_only=*/false) {
    AppendArrayHeader(size(), text_);
  }

  size_t reply_bytes() const override {
    return std::max(bytes_, MultiGet::reply_bytes());
  }

 private:
  void Take(uint32_t index, const std::string* found,
            uint64_t /*version*/) override {
    std::string& text = index == next_ ? text_ : early_[index];
    const size_t before = text.size();
    if (found == nullptr) {
      AppendNil(protocol(), text);
    } else {
      AppendBulk(*found, text);
    }
    bytes_ += text.size() - before;
    next_ += index == next_ ? 1 : 0;
    for (; !early_.empty() && early_.begin()->first == next_; ++next_)
      text_ += early_.extract(early_.begin()).mapped();
    if (bytes_ > kReplyBytesMax) {
      Fail(absl::InvalidArgumentError(
          "the reply is too large: request fewer keys"));
    }
  }
  void Render() override { reply() = std::move(text_); }

  std::string text_;   // The reply so far,
  uint32_t next_ = 0;  // up to this key.
  std::map<uint32_t, std::string> early_;
  size_t bytes_ = 0;
};

class ExistsTask : public MultiGet {
 public:
  explicit ExistsTask(std::vector<std::string> keys)
      : MultiGet(std::move(keys), /*keys_only=*/true) {}

 private:
  void Take(uint32_t /*index*/, const std::string* found,
            uint64_t /*version*/) override {
    existing_ += found == nullptr ? 0 : 1;
  }
  void Render() override { AppendInteger(existing_, reply()); }

  int64_t existing_ = 0;
};

}  // namespace

void MultiGet::VisitKeys(
    absl::FunctionRef<void(absl::string_view key)> visit) const {
  for (const std::string& key : keys_) visit(key);
}

void MultiGet::Start(std::vector<PartRequest>& requests) {
  while (in_flight_ < in_flight_max_ && next_ < keys_.size()) {
    const auto part = static_cast<uint32_t>(next_);
    const auto first = std::make_move_iterator(keys_.begin() + part);
    const uint32_t count = KeysOf(part);
    next_ += count;
    in_flight_ += count;
    requests.push_back({part, Get{.key = *first,
                                  .keys_only = keys_only_,
                                  .more_keys = {first + 1, first + count}}});
  }
}

std::optional<size_t> MultiGet::AskAtOnce() {
  in_flight_max_ = keys_.size();
  keys_per_get_ = 1;  // Each may become an operation of the transaction.
  return keys_.size();
}

void MultiGet::HandleReply(uint32_t part, Reply from,
                           std::vector<PartRequest>& requests) {
  const uint32_t count = KeysOf(part);
  in_flight_ -= count;
  if (error_.ok()) error_ = from.status;
  auto entry = from.entries.begin();
  for (uint32_t i = 0; i < count && error_.ok(); ++i) {
    const bool exists =
        count == 1 ? !from.entries.empty() : from.which_existed[i];
    Take(part + i, exists ? &entry++->value : nullptr, from.version);
  }
  if (in_flight_ > 0) return;
  if (error_.ok() && next_ < keys_.size()) return Start(requests);
  if (error_.ok()) {
    Render();
  } else {
    AppendStatus(error_, reply());
  }
  Finish();
}

TaskPtr MakeMultiGet(std::vector<std::string> keys) {
  return std::make_unique<MGetTask>(std::move(keys));
}

TaskPtr MakeExists(std::vector<std::string> keys) {
  return std::make_unique<ExistsTask>(std::move(keys));
}

}  // namespace distdb
