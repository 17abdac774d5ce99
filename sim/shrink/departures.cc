#include "sim/shrink/departures.h"

#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/observe/describe.h"
#include "sim/plan/settings.h"

namespace distdb::sim {
namespace {

void AddSettings(absl::string_view what, absl::Span<const Setting<Plan>> rows,
                 const Plan& plan, const Plan& calm,
                 std::vector<Departure>& departures) {
  for (const Setting<Plan>& row : rows) {
    const int64_t usual = row.get(calm);
    if (row.get(plan) == usual) continue;
    departures.push_back({absl::StrCat(what, "`", row.name, "`"),
                          [&row, usual](Plan& to) { row.set(to, usual); }});
  }
}

void AddLinks(const NetworkPlan& network, std::vector<Departure>& departures) {
  if (!network.delay_shape.empty())
    departures.push_back({"the links' `shape`",
                          [](Plan& to) { to.network.delay_shape.clear(); }});
  if (!network.slow_by.empty())
    departures.push_back(
        {"the links' `slow_by`", [](Plan& to) { to.network.slow_by.clear(); }});
  if (!network.byte_time.empty())
    departures.push_back({"the links' `byte_time`",
                          [](Plan& to) { to.network.byte_time.clear(); }});
  if (network.backlog_max != NetworkPlan().backlog_max)
    departures.push_back({"the links' `backlog_max`", [](Plan& to) {
                            to.network.backlog_max = NetworkPlan().backlog_max;
                          }});
  const Duration longest = *absl::c_max_element(network.link_delay);
  if (longest != *absl::c_min_element(network.link_delay)) {
    const Duration rounded = (longest / (2 * kMillisecond) + 1) * kMillisecond;
    departures.push_back({"the links' different delays", [rounded](Plan& to) {
                            absl::c_fill(to.network.link_delay, rounded);
                          }});
  }
}

}  // namespace

std::vector<Departure> DeparturesOf(const Plan& plan, bool has_seed) {
  Plan calm = PlanOfEmptyFile();
  calm.adversaries = AdversarySet();
  std::vector<Departure> departures;
  AddSettings("the knob ", KnobSettings(), plan, calm, departures);
  if (plan.overload.burst_time > 0)
    departures.push_back(
        {"the clients' burst", [](Plan& to) { to.overload.burst_time = 0; }});
  if (plan.overload.retries > 0)
    departures.push_back(
        {"the clients' `retries`", [](Plan& to) { to.overload.retries = 0; }});
  if (!has_seed) return departures;
  AddSettings("the rare event ", RareEventSettings(), plan, calm, departures);
  AddSettings("the setting ", ChanceSettings(), plan, calm, departures);
  AddLinks(plan.network, departures);
  if (plan.disk.fsync_time != calm.disk.fsync_time)
    departures.push_back({"the disks' `fsync_time`", [](Plan& to) {
                            to.disk.fsync_time = DiskPlan().fsync_time;
                          }});
  for (const HungDisk& hung : plan.disk.hung) {
    departures.push_back(
        {"the hung disk of " + Describe(hung.node), [hung](Plan& to) {
           std::erase_if(to.disk.hung, [&](const HungDisk& each) {
             return each.node == hung.node && each.from == hung.from;
           });
         }});
  }
  if (plan.liars_improvise)
    AddSettings("the adversary ", AdversarySettings(), plan, calm, departures);
  return departures;
}

}  // namespace distdb::sim
