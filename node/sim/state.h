// State: all keys, leases and users of a cluster, as its APIs, a backup or the model have them.

#ifndef DISTDB_NODE_SIM_STATE_H_
#define DISTDB_NODE_SIM_STATE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/store/auth_table.h"
#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "sim/checkers/plain_revisions.h"

namespace distdb::node_sim {

struct State {
  sim::PlainKeys keys;                // PlainKey::version is not compared.
  std::map<int64_t, int64_t> leases;  // The granted TTLs, by ID.
  std::set<std::string> users;        // One line for each user, role and grant.
  Revision revision = 0;
};

std::set<std::string> UserLines(const AuthTable& table);

// It takes several requests, so nothing else may write meanwhile.
absl::StatusOr<State> ReadState(const Plan& plan, const Access& access,
                                Transport transport);

// The first field in which they differ, with both values; empty if there is none. Expiry times may
// differ by `tolerance_ms`.
std::string FindDifference(const State& got, const State& expected,
                           int64_t tolerance_ms = 0);
// Replies and backups convert expiry times from the log's time to the wall clock.
int64_t ExpiryTolerance(const Plan& plan);

// The contents of a backup file of either format.
class Backup {
 public:
  static absl::StatusOr<Backup> Read(const std::string& path);

  const State& state() const { return state_; }
  // As FindDifference, but only for the fields that the format keeps.
  std::string CompareWithSource(const Plan& plan, State source) const;
  // The same for a cluster that has restored it. Keys and leases that expire soon are left out.
  std::string CompareWithRestored(const Plan& plan, State restored) const;

 private:
  State state_;
  bool is_of_etcd_ = false;
};

// The true time, in milliseconds since the Unix epoch.
int64_t WallMilliseconds();

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_STATE_H_
