// Settings: the numbers, times and switches of a run, a row for each. Scenario
// files, the shrinker and restarted nodes go by these rows. A new setting takes
// a row here and a field in scenario.proto.
//
// A file may leave a setting out. It then means what the run of
// PlanOfEmptyFile has.

#ifndef DISTDB_SIM_PLAN_SETTINGS_H_
#define DISTDB_SIM_PLAN_SETTINGS_H_

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "core/config.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// When the shrinker tries the value that an empty file has.
enum class Reset : uint8_t {
  kAlways,
  kNever,
  kUnlessRaft,  // Other modes hold no elections.
  kUnlessHang,  // It decides what a hang is.
};

// `T`: Config or Plan.
template <typename T>
struct Setting {
  enum class Kind : uint8_t { kNumber, kTime, kSwitch };

  const char* name;  // As in scenario.proto.
  Kind kind;
  int64_t (*get)(const T& from);
  void (*set)(T& to, int64_t value);
  Reset reset = Reset::kAlways;
  // Whether a node may have another value when it starts again.
  bool may_change = false;
};

// How replicas are configured: `window`, and what `limits` has.
absl::Span<const Setting<Config>> ConfigSettings();
// When a run ends, and what happens then.
absl::Span<const Setting<Plan>> EndingSettings();
// How hard the random faults are: what `chance` has.
absl::Span<const Setting<Plan>> ChanceSettings();
// What `overload` has.
absl::Span<const Setting<Plan>> OverloadSettings();
// Files name these rows in strings, and leave out those that are 0.
absl::Span<const Setting<Plan>> KnobSettings();
absl::Span<const Setting<Plan>> RareEventSettings();
absl::Span<const Setting<Plan>> AdversarySettings();

Plan PlanOfEmptyFile();

// What may be wrong with a node in the whole of a run: a number per node, and 0
// where nothing is.
struct NodeSetting {
  std::vector<int64_t> Plan::*values;
  const char* phrase;  // Of a node's name.
};
inline constexpr NodeSetting kNodeSettings[] = {
    {&Plan::wall_offset, "the clock offset of "},
    {&Plan::drift_ppm, "the clock drift of "},
    {&Plan::turn_time, "the slow event loop of "},
    {&Plan::step_time, "the slow event handling of "},
};

// Gives `config` what `later` has of the settings that may change.
void Reconfigure(const Config& later, Config& config);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_SETTINGS_H_
