#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/plan/settings.h"
#include "sim/shrink/departures.h"
#include "sim/shrink/edit.h"
#include "sim/shrink/minimize.h"
#include "sim/shrink/simplify.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

bool CanBeConfigured(Config config) {
  const StandInDigester digester;
  config.digester = &digester;
  return ValidateConfig(config).ok();
}

class Ordinary {
 public:
  Ordinary(Scenario& scenario, Trial& trial) : best_(scenario), trial_(trial) {}

  void Run() {
    for (const Setting<Plan>& setting : EndingSettings()) {
      ResetOne(setting, [](Plan& plan) -> Plan& { return plan; });
    }
    UndoDepartures();
    MakeHonest();
    for (const NodeSetting& setting : kNodeSettings) EachNode(setting.values);
    LeaveNobodyOut();
    ResetConfig();
    ResetWorld();
  }

 private:
  template <typename Edit>
  bool Try(Edit edit) {
    Scenario candidate = best_;
    edit(candidate.plan);
    // One limit may have to wait for another one.
    if (!CanBeConfigured(candidate.plan.config)) return false;
    Tidy(candidate);
    if (!trial_.Shows(candidate)) return false;
    best_ = std::move(candidate);
    return true;
  }

  bool MayReset(Reset reset) const {
    switch (reset) {
      case Reset::kAlways:
        return true;
      case Reset::kNever:
        return false;
      case Reset::kUnlessRaft:
        return best_.plan.config.mode != Mode::kRaft;
      case Reset::kUnlessHang:
        return trial_.property() != Property::kHang;
    }
    return false;
  }

  // `part`: where in a plan the setting is.
  template <typename T, typename Part>
  void ResetOne(const Setting<T>& setting, Part part) {
    Plan empty = PlanOfEmptyFile();
    const int64_t value = setting.get(part(empty));
    if (!MayReset(setting.reset) || setting.get(part(best_.plan)) == value) {
      return;
    }
    Try([&](Plan& plan) { setting.set(part(plan), value); });
  }

  void UndoDepartures() {
    const Plan before = best_.plan;
    const std::vector<Departure> all =
        DeparturesOf(before, best_.seed.has_value());
    std::vector<size_t> kept(all.size());
    absl::c_iota(kept, 0);
    Minimize(kept, [&](const std::vector<size_t>& rest) {
      return Try([&](Plan& plan) {
        plan = before;
        for (size_t i = 0; i < all.size(); ++i) {
          if (!absl::c_binary_search(rest, i)) all[i].undo(plan);
        }
      });
    });
  }

  // All of them, or else each.
  void EachNode(std::vector<int64_t> Plan::*field) {
    const std::vector<int64_t>& now = best_.plan.*field;
    const auto is_set = [](int64_t value) { return value != 0; };
    if (std::none_of(now.begin(), now.end(), is_set)) return;
    if (Try([&](Plan& plan) {
          std::fill((plan.*field).begin(), (plan.*field).end(), 0);
        })) {
      return;
    }
    for (size_t i = 0; i < (best_.plan.*field).size(); ++i) {
      if ((best_.plan.*field)[i] == 0) continue;
      Try([&](Plan& plan) { (plan.*field)[i] = 0; });
    }
  }

  // Liars that say nothing may as well follow the protocol.
  void MakeHonest() {
    for (const NodeId liar : best_.plan.liars) {
      const auto is_its = [liar](const Action& action) {
        const Say* say = std::get_if<Say>(&action.body);
        const Equivocate* lie = std::get_if<Equivocate>(&action.body);
        return (say != nullptr && say->liar == liar) ||
               (lie != nullptr && lie->liar == liar);
      };
      if (!best_.seed.has_value() && absl::c_any_of(best_.plan.actions, is_its))
        continue;
      Try([&](Plan& plan) {
        plan.liars.Erase(liar);
        std::erase_if(plan.actions, is_its);
      });
    }
  }

  void LeaveNobodyOut() {
    for (size_t i = best_.plan.left_out.size(); i > 0; --i) {
      Try([&](Plan& plan) {
        plan.left_out.erase(plan.left_out.begin() +
                            static_cast<ptrdiff_t>(i - 1));
      });
    }
    for (const NodeId node : best_.plan.false_clocks) {
      Try([&](Plan& plan) { plan.false_clocks.Erase(node); });
    }
  }

  void ResetConfig() {
    if (best_.plan.later.has_value()) {
      Try([](Plan& plan) { plan.later.reset(); });
    }
    for (const Setting<Config>& setting : ConfigSettings()) {
      ResetOne(setting, [](Plan& plan) -> Config& { return plan.config; });
    }
  }

  void ResetWorld() {
    if (!best_.plan.disk.discards) {
      Try([](Plan& plan) { plan.disk.discards = true; });
    }
    if (best_.plan.heal_at != Time(kSecond)) {
      Try([](Plan& plan) { SetHealing(plan, Time(kSecond)); });
    }
    const std::vector<Duration>& delays = best_.plan.network.link_delay;
    if (!delays.empty() && delays[0] != kMillisecond) {
      Try([](Plan& plan) {
        std::fill(plan.network.link_delay.begin(),
                  plan.network.link_delay.end(), kMillisecond);
      });
    }
  }

  Scenario& best_;
  Trial& trial_;
};

}  // namespace

void MakeOrdinary(Scenario& scenario, Trial& trial) {
  Ordinary(scenario, trial).Run();
}

}  // namespace distdb::sim
