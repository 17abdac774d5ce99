// RunOptions: what flags fix of a run. The seed draws the rest.

#ifndef DISTDB_SIM_PLAN_RUN_OPTIONS_H_
#define DISTDB_SIM_PLAN_RUN_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/bracha/quorum.h"
#include "core/config.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

inline constexpr int kPctDepthDefault = 3;
inline constexpr int kPctDepthMax = 5;

// What draws the runs of seeds (schedules/).
enum class Schedule : uint8_t {
  kSwarm,   // Each seed draws how hard each fault is, and some are off.
  kRandom,  // Each fault is equally hard in all seeds.
  kPct,     // As kSwarm, and priorities decide which message arrives next.
};

struct RunOptions {
  std::optional<Mode> mode;
  std::optional<int> nodes;
  // Beyond f if you like; then properties may break. Either by number, or as so
  // many more than the f of the cluster, drawn or given.
  std::optional<int> liars;
  std::optional<int> liars_above_f;
  // So many requests in each run, where it would have some twenty.
  std::optional<uint64_t> writes;
  // All messages through the wire codec; off: in a quarter of the seeds.
  bool wire = false;
  // Whether the rare-event points of core may strike (core/base/rare_event.h).
  bool rare_events = true;
  Schedule schedule = Schedule::kSwarm;
  // With kPct, and by default kPctDepthDefault: one more than there are moments
  // at which a priority changes.
  std::optional<int> pct_depth;
  bracha::QuorumPolicy quorum_policy = bracha::QuorumPolicy::kSafe;
  // The bug that is planted in core (sim/mutants). Changes nothing that is
  // drawn.
  std::string mutant;
  // Properties that runs are held to although their mode does not claim them.
  std::vector<Property> claims;
  // The members change. `nodes` are there first.
  bool changes = false;
  // The etcd service and its clients run, too, on the timers of a real node.
  bool etcd = false;
  // Byzantine nodes, by default f of them, also tamper with their messages.
  bool tamper = false;
  // The faults last for so many hours. Not given: in few seeds they do.
  std::optional<int> hours;
  // Whether seeds draw the corners (draw_corners.cc), hours, tampering and mostly four nodes.
  bool corners = true;
  // Of mode ordered: the operator changes grants and members.
  bool grants = false;
  // Every run has Plan::overload, and not only a few. Requires AllowsOverload.
  bool overload = false;
  // Every run has the patient adversary, and not only a few. Requires AllowsPatient.
  bool patient = false;
};

// Whether a run with Plan::overload can have all that the options ask for.
bool AllowsOverload(const RunOptions& options);
bool AllowsPatient(const RunOptions& options);

// How many liars the options give a cluster that survives `f`; nothing: drawn.
std::optional<int> LiarsOf(const RunOptions& options, int f);

// "safe", …; "swarm", ….
absl::string_view QuorumPolicyName(bracha::QuorumPolicy policy);
absl::string_view ScheduleName(Schedule schedule);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_RUN_OPTIONS_H_
