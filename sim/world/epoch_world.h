// EpochWorld: the parts of a world that epoch changes use, with their timers and random decisions.

#ifndef DISTDB_SIM_WORLD_EPOCH_WORLD_H_
#define DISTDB_SIM_WORLD_EPOCH_WORLD_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sim/observe/describe.h"
#include "sim/world/liars.h"
#include "sim/world/nodes.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

inline constexpr uint64_t kEpochCluster = 1;

struct EpochWorld {
  // The callback waits while `node` is paused or busy, unless that is kNobody.
  void After(Duration delay, NodeId node, std::function<void()> callback) {
    callbacks[++last_callback] = std::move(callback);
    run->agenda.Push(run->now() + delay, Agenda::Kind::kCallback, node,
                     NodeId(), last_callback);
  }
  void Handle(const Agenda::Entry& entry) {
    callbacks.extract(entry.number).mapped()();
  }

  uint64_t Choose(Decision decision, uint64_t n, NodeId node = kNobody) const {
    return run->chooser->Choose(
        run->Again({.decision = decision, .from = node}), n);
  }
  template <typename T>
  T OneOf(Decision decision, std::initializer_list<T> values) const {
    return values.begin()[Choose(decision, values.size())];
  }
  Duration Delay(Decision decision, Duration at_most, NodeId node) const {
    return run->Draw(run->Again({.decision = decision, .from = node}), at_most);
  }
  // Whether to inject a fault. Never true in the liveness phase.
  bool Strikes(Decision decision, uint64_t per_mille,
               NodeId node = kNobody) const {
    return !run->healed &&
           run->chooser->Chance(
               run->Again({.decision = decision, .from = node}), per_mille);
  }

  // `text` follows the name of the node, if there is one.
  void Narrate(NodeId node, absl::string_view text) const {
    for (Observer* observer : run->audience.watchers()) {
      observer->OnEpochChange(
          run->now(), node,
          absl::StrCat(node == kNobody ? "" : Describe(node) + " ", text));
    }
  }

  RunState* run = nullptr;
  Nodes* nodes = nullptr;
  const Channels* channels = nullptr;
  const Traffic* traffic = nullptr;
  Liars* liars = nullptr;
  Clients* clients = nullptr;
  std::function<void(NodeId)> start;  // Unless the node is up or dead.
  std::function<void(const Partition&)> partition;
  std::map<uint32_t, std::function<void()>> callbacks;
  uint32_t last_callback = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_EPOCH_WORLD_H_
