// OwnProperty: a property that a program adds with its mode (core/modes.h).
//
//   // No two nodes hold the lock.
//   class OneOwner final : public sim::OwnProperty {
//    public:
//     using OwnProperty::OwnProperty;
//     void OnState(Time at, NodeId node, const Event&, const Effects&,
//                  const Replica&) override {
//       for (const NodeId other : honest().Without(node)) {
//         if (Owns(node) && Owns(other)) {
//           Fail(at, NodeSet::Of(node).With(other), "two nodes hold the lock");
//         }
//       }
//     }
//
//    private:
//     bool Owns(NodeId node) const {
//       const Lock* const lock = Find<Lock>(node);
//       return lock != nullptr && lock->is_owner();
//     }
//   };
//
//   int main(int argc, char** argv) {
//     sim::AddProperty<OneOwner>("OneOwner");
//     AddMode(kLock);   // Its claims have {"OneOwner", ClaimedWhile::kAtMostFFail}.
//     return sim::Main(argc, argv);
//   }
//
// OnState is called after each step of each replica, also of one that has lost its disk.
// Whatever else befalls the run comes by the other functions of Observer. What must come in
// the end is judged in Finish, and IsSettled says that it has (checker.h).
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_SIM_CHECKERS_OWN_PROPERTY_H_
#define DISTDB_SIM_CHECKERS_OWN_PROPERTY_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/replica.h"
#include "sim/checkers/checker.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

// What a run gives to the properties of a program.
struct OwnSetting {
  Property property;
  Population population;
  Verdict* verdict;
  std::function<const Replica*(NodeId)> find_replica;
};

class OwnProperty : public StateChecker {
 public:
  explicit OwnProperty(const OwnSetting& setting)
      : StateChecker(setting.population, setting.verdict), setting_(setting) {}

 protected:
  // The run has broken the property. `what`: one sentence for a person; `nodes`: those
  // that it is about.
  void Fail(Time at, NodeSet nodes, std::string what) {
    Report({.property = setting_.property,
            .at = at,
            .nodes = nodes,
            .instance = std::nullopt,
            .what = std::move(what)});
  }
  // Who follows the protocol, and never loses its disk.
  NodeSet honest() const { return population().honest; }
  // The state of one of them, which is a T. Null while it is down.
  template <typename T>
  const T* Find(NodeId node) const {
    const Replica* const replica =
        honest().Contains(node) ? setting_.find_replica(node) : nullptr;
    if (replica == nullptr) return nullptr;
    return static_cast<const T*>(&replica->replicator());
  }

 private:
  const OwnSetting setting_;
};

using MakeOwnProperty =
    std::unique_ptr<OwnProperty> (*)(const OwnSetting& setting);
// See AddProperty. It is made anew for each run, or is null if another one reports it too.
void AddOwnProperty(absl::string_view name, MakeOwnProperty make);
// Requires a property that was added.
std::unique_ptr<OwnProperty> MakeOwn(const OwnSetting& setting);

// To be called before Main, and with a name that no other property has.
template <typename T>
void AddProperty(absl::string_view name) {
  AddOwnProperty(name,
                 [](const OwnSetting& setting) -> std::unique_ptr<OwnProperty> {
                   return std::make_unique<T>(setting);
                 });
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_OWN_PROPERTY_H_
