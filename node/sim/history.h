// History: what the clients of both APIs have asked of a few shared keys, and what they were told.
//
// Each written value is unique. So a read names its write, and a write that may or may not have
// taken effect matters only if somebody has seen it.

#ifndef DISTDB_NODE_SIM_HISTORY_H_
#define DISTDB_NODE_SIM_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"

namespace distdb::node_sim {

class History {
 public:
  using Value = std::optional<std::string>;  // Not set: there is no such key.

  // What an operation does with one key. Its reads come before its writes.
  struct Access {
    uint32_t key = 0;
    std::optional<Value> seen;
    std::optional<Value> written;
  };
  struct Operation {
    std::string Text() const;

    std::string who;  // "client 2 at node 1"
    std::vector<Access> accesses;
    // It writes only if its first key has this.
    std::optional<Value> expected;
    Time called;
    Time answered;
    absl::Status status;  // See MayTakeEffect.
  };

  static std::string KeyName(uint32_t key) { return "k" + std::to_string(key); }

  // It is longer by `padding`.
  std::string NewValue(size_t padding);
  void Add(Operation operation) { operations_.push_back(std::move(operation)); }

  // A value that nobody has written, or only in a write that was refused.
  std::optional<std::string> FindFalseValue() const;
  // An operation that no order explains, with those around it. Requires that there is no false
  // value. `gives_up` is set if the search takes too long.
  std::optional<std::string> FindUnexplained(bool* gives_up) const;

 private:
  std::vector<const Operation*> Relevant() const;

  std::vector<Operation> operations_;
  uint64_t values_ = 0;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_HISTORY_H_
