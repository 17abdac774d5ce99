#include "sim/plan/run_options.h"

namespace distdb::sim {

absl::string_view QuorumPolicyName(bracha::QuorumPolicy policy) {
  switch (policy) {
    case bracha::QuorumPolicy::kSafe:
      return "safe";
    case bracha::QuorumPolicy::kNMinus2F:
      return "n_minus_2f";
  }
  return "?";
}

absl::string_view ScheduleName(Schedule schedule) {
  switch (schedule) {
    case Schedule::kSwarm:
      return "swarm";
    case Schedule::kRandom:
      return "random";
    case Schedule::kPct:
      return "pct";
  }
  return "?";
}

bool AllowsOverload(const RunOptions& options) {
  // The cost of a write is known only for the built-in modes.
  return options.mode <= Mode::kOrdered && options.corners &&
         options.schedule == Schedule::kSwarm &&
         LiarsOf(options, /*f=*/1).value_or(0) == 0 && !options.tamper &&
         !options.changes && !options.grants && !options.etcd &&
         !options.writes.has_value() && !options.hours.has_value();
}

bool AllowsPatient(const RunOptions& options) {
  return options.mode == Mode::kOrdered && AllowsOverload(options) &&
         !options.overload && !LiarsOf(options, /*f=*/1).has_value() &&
         options.nodes.value_or(4) >= 4;
}

std::optional<int> LiarsOf(const RunOptions& options, int f) {
  if (!options.liars_above_f.has_value()) return options.liars;
  return f + *options.liars_above_f;
}

}  // namespace distdb::sim
