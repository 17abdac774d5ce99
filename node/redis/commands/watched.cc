#include "node/redis/commands/watched.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/multi_get.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

class Watch : public MultiGet {
 public:
  // The versions of `keys` are for the guards from `first` on.
  Watch(std::shared_ptr<Watched> watched, size_t first,
        std::vector<std::string> keys)
      : MultiGet(std::move(keys), /*keys_only=*/true, /*needs_versions=*/true),
        watched_(std::move(watched)),
        first_(first) {}

  // EXEC finds any write that comes between two slices.
  ReadSpan Span() const override { return ReadSpan::kBarrier; }

  // A key that is not there is looked at once more when it is expected: what came and
  // went before counts for nothing. This node knows already all that had been answered.
  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (from.status.ok() && from.version == 0 &&
        watched_->Expect(first_ + part)) {
      requests.push_back(
          {part, Get{.key = watched_->guards()[first_ + part].key,
                     .at_least = {},
                     .stale = true,
                     .keys_only = true}});
      return;
    }
    MultiGet::HandleReply(part, std::move(from), requests);
  }

 private:
  void Take(uint32_t index, const std::string* /*value*/,
            uint64_t version) override {
    watched_->SetVersion(first_ + index, version);
  }
  void Render() override { AppendSimple("OK", reply()); }

  std::shared_ptr<Watched> watched_;
  size_t first_;
};

}  // namespace

bool Watched::Add(const std::string& key) {
  ++unknown_;
  bytes_ += key.size() + sizeof(Guard);
  if (bytes_ > kWatchedBytesMax) return false;
  guards_.push_back({.key = key});
  counts_.emplace_back();
  return true;
}

Watched::~Watched() {
  for (size_t i = 0; i < guards_.size(); ++i) {
    if (counts_[i].has_value()) arrivals_->Forget(guards_[i].key);
  }
}

bool Watched::Expect(size_t index) {
  if (arrivals_ == nullptr || counts_[index].has_value()) return false;
  const std::string& key = guards_[index].key;
  arrivals_->Expect(key);
  counts_[index] = arrivals_->Count(key);
  return true;
}

bool Watched::HasSeenArrival() const {
  for (size_t i = 0; i < guards_.size(); ++i) {
    if (guards_[i].version == 0 && counts_[i].has_value() &&
        arrivals_->Count(guards_[i].key) != *counts_[i]) {
      return true;
    }
  }
  return false;
}

TaskPtr MakeWatch(std::shared_ptr<Watched> watched,
                  absl::Span<const std::string> keys) {
  const size_t first = watched->guards().size();
  for (const std::string& key : keys) {
    if (watched->Add(key)) continue;
    return MakeError(absl::StrCat("ERR more than ", kWatchedBytesMax,
                                  " bytes of watched keys: watch one key that "
                                  "all writers change"));
  }
  return std::make_unique<Watch>(
      std::move(watched), first,
      std::vector<std::string>(keys.begin(), keys.end()));
}

}  // namespace distdb
