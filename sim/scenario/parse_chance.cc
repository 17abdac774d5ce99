// A scenario's random faults, and its knobs.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/knob.h"
#include "net/codec/suggest.h"
#include "sim/plan/settings.h"
#include "sim/scenario/reader.h"

namespace distdb::sim {
namespace {

constexpr int64_t kRateMax = 1'000;

// Reads the list `field`. `range_of` gives the least and the largest value of a row.
void ReadNamed(const Place& place, const std::string& field,
               absl::Span<const Setting<Plan>> rows, auto range_of,
               Reader& reader) {
  std::vector<absl::string_view> names;
  for (const Setting<Plan>& row : rows) names.emplace_back(row.name);
  for (int i = 0; reader.ok() && i < place.Count(field); ++i) {
    const Place here = place.Child(field, i);
    const std::string name = here.Text("name");
    const auto index =
        static_cast<size_t>(absl::c_find(names, name) - names.begin());
    if (index == names.size()) {
      return reader.Fail(
          here.Error("name", absl::StrCat("unknown ", field, " \"", name, "\"",
                                          Suggest(name, names))));
    }
    const auto [least, most] = range_of(index);
    const int64_t value = here.Number("value");
    if (value < least || value > most) {
      return reader.Fail(
          here.Error("value", absl::StrCat("set the `value` of ", name,
                                           " from ", least, " to ", most)));
    }
    rows[index].set(reader.plan(), value);
  }
}

using Range = std::pair<int64_t, int64_t>;

}  // namespace

void ReadChance(const Place& place, const scenario::Scenario& text,
                Reader& reader) {
  ReadNamed(
      place, "knob", KnobSettings(),
      [](size_t i) { return Range(kKnobs[i].least, UINT32_MAX); }, reader);
  if (!reader.ok() || !text.has_chance()) return;
  const Place chance = place.Child("chance");
  Plan& plan = reader.plan();
  reader.Require(chance, "seed",
                 "set a `seed`, which decides the random faults");
  reader.scenario.seed = text.chance().seed();
  ReadSettings(chance, ChanceSettings(), reader, plan);
  for (const Setting<Plan>& row : ChanceSettings()) {
    if (row.kind == Setting<Plan>::Kind::kNumber && row.get(plan) > kRateMax)
      reader.Fail(chance.Error(
          row.name, absl::StrCat("`", row.name, "` is at most ", kRateMax)));
  }
  // Only files can be damaged.
  plan.disk.damages_tail = plan.disk.damages_tail && plan.disk.bytes;
  ReadNamed(
      chance, "rare_event", RareEventSettings(),
      [](size_t) { return Range(0, kRateMax); }, reader);
  if (text.improvise().empty()) plan.adversaries = AdversarySet();
  ReadNamed(
      chance, "adversary", AdversarySettings(),
      [](size_t) { return Range(0, AdversarySet::kHardest); }, reader);
}

}  // namespace distdb::sim
