// DataSet: numbered keys with values of one size, and the one client that writes and verifies them.
//
// Unless a function returns a status, it repeats each request until that succeeds. If that takes
// too long, it reports a violation of the property and ends the run.

#ifndef DISTDB_NODE_SIM_DATA_SET_H_
#define DISTDB_NODE_SIM_DATA_SET_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

class DataSet {
 public:
  // So many fit in one request.
  static constexpr size_t kBatchKeysMax = 100'000;

  // `plan` and `story` outlive it. It writes at `server`.
  DataSet(const Plan& plan, const Node& server, size_t value_bytes,
          Property property, Story* story);

  // `failure` describes the violation.
  void Await(absl::string_view failure,
             absl::FunctionRef<absl::Status()> attempt);

  // From now on one value in a hundred is long enough to keep its segment on disk.
  void MixInLongValues() { is_mixed_ = true; }
  // Writes a few new keys. After a failure, the next call writes the same ones.
  absl::Status TryToGrow();
  void Grow(size_t bytes);
  // Replaces the oldest value by a compare-and-swap, and returns it.
  std::string SwapOldest();
  // Keeps every `step`th key, or with 0 none.
  void DeleteAllButEvery(size_t step, size_t batch_keys = kBatchKeysMax);
  // At the current revision, so that no deleted value stays. It can be called only once.
  void Compact();

  int64_t Revision();
  absl::Status TryToReadAt(int64_t revision);
  // By key.
  const std::map<std::string, std::string>& values() const { return values_; }
  // The read of `damaged_key` may fail, but no read may return a wrong value.
  void Verify(const Node& node, absl::string_view damaged_key = "");

 private:
  size_t BytesPerKey() const;
  std::string ValueOf(absl::string_view name) const;
  // Requests that name the wanted keys.
  std::vector<RedisConnection::Words> Batches(
      const std::string& command, size_t batch_keys,
      absl::FunctionRef<bool(const std::string&)> is_wanted) const;
  void Call(const RedisConnection::Words& words);

  const Plan& plan_;
  const size_t value_bytes_;
  const Property property_;
  Story& story_;
  RedisConnection redis_;
  EtcdConnection etcd_;
  std::map<std::string, std::string> values_;
  size_t next_key_ = 0;
  bool is_mixed_ = false;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_DATA_SET_H_
