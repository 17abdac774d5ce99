// MultiGet: reads many keys, in slices of kSliceKeys: MGET, EXISTS, WATCH.
//
// After an error it asks for no more, and is done when what is in flight has
// come back.

#ifndef DISTDB_NODE_REDIS_COMMANDS_MULTI_GET_H_
#define DISTDB_NODE_REDIS_COMMANDS_MULTI_GET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "node/redis/commands/task.h"

namespace distdb {

class MultiGet : public Task {
 public:
  // With `needs_versions` each key has a request of its own.
  MultiGet(std::vector<std::string> keys, bool keys_only,
           bool needs_versions = false)
      : Task(Access::kReadAlone),
        keys_(std::move(keys)),
        keys_only_(keys_only),
        keys_per_get_(needs_versions ? 1 : kSliceKeys) {}

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override;
  void Start(std::vector<PartRequest>& requests) override;
  ReadSpan Span() const override {
    return size() > kSliceKeys ? ReadSpan::kSlices : ReadSpan::kBarrier;
  }
  std::optional<size_t> AskAtOnce() override;
  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& requests) override;

 protected:
  // The key with that index. `value` is null if it does not exist.
  virtual void Take(uint32_t index, const std::string* value,
                    uint64_t version) = 0;
  // All keys have been taken.
  virtual void Render() = 0;
  size_t size() const { return keys_.size(); }
  void Fail(absl::Status error) { error_ = std::move(error); }

 private:
  uint32_t KeysOf(uint32_t part) const {
    return static_cast<uint32_t>(std::min(keys_per_get_, size() - part));
  }

  std::vector<std::string> keys_;
  const bool keys_only_;
  size_t keys_per_get_;
  size_t next_ = 0;
  size_t in_flight_ = 0;  // In keys.
  size_t in_flight_max_ = kSliceKeys;
  absl::Status error_;
};

TaskPtr MakeMultiGet(std::vector<std::string> keys);
TaskPtr MakeExists(std::vector<std::string> keys);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_MULTI_GET_H_
