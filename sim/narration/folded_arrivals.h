// FoldedArrivals: finds the folded messages that a diagram must show after all, because their
// receiver changes its state, decides or replies.
//
// A node releases such outputs once its records are durable. So the cause of a step's outputs is
// the message of that step, or one that has waited for the fsync that the step completes.
// It keeps at most two messages for each record that is not durable yet.

#ifndef DISTDB_SIM_NARRATION_FOLDED_ARRIVALS_H_
#define DISTDB_SIM_NARRATION_FOLDED_ARRIVALS_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "sim/observe/observer.h"
#include "sim/plan/declaration.h"

namespace distdb::sim {

// Selects the background messages that a view folds, if it shows messages as they are sent.
class BackgroundMessages {
 public:
  // Null for a mode without a declaration.
  explicit BackgroundMessages(const Declaration* declared)
      : declared_(declared) {}

  // True for all but the first of a series of losses on a link, which is a fault to show.
  bool Folds(const Transmission& transmission, MessageKind kind) {
    if (declared_ == nullptr ||
        !declared_->background_kinds[static_cast<size_t>(kind)])
      return false;
    const std::tuple link(transmission.from, transmission.to, kind);
    if (transmission.fate == Fate::kSent) losing_.erase(link);
    return transmission.fate != Fate::kLost || !losing_.insert(link).second;
  }

 private:
  const Declaration* declared_;
  std::set<std::tuple<NodeId, NodeId, MessageKind>> losing_;
};

// `Arrival` is whatever the diagram needs to show one.
template <typename Arrival>
class FoldedArrivals {
 public:
  struct Cause {
    Arrival arrival;
    // Otherwise it has only waited for the records of another event, which may be the cause.
    bool is_likely = true;
  };

  // The step that handles it follows.
  void Add(NodeId to, Arrival arrival) {
    nodes_[to].arriving = std::move(arrival);
  }

  void OnStep(NodeId id, const Event& event, const Effects& effects) {
    Node& node = nodes_[id];
    node.causes.clear();
    node.has_just_queued = false;
    if (!effects.persist.empty()) node.written = effects.persist.back().token;
    if (const auto* const persisted = std::get_if<Persisted>(&event))
      node.durable = persisted->token;
    for (; !node.waiting.empty() && node.waiting.front().first <= node.durable;
         node.waiting.pop_front()) {
      node.causes.push_back(std::move(node.waiting.front().second));
    }
    if (!node.arriving.has_value()) return;
    node.causes.push_back({*std::exchange(node.arriving, std::nullopt)});
    if (node.written <= node.durable) return;
    const bool writes = !effects.persist.empty();
    if (!writes && !node.waiting.empty() &&
        node.waiting.back().first == node.written &&
        !node.waiting.back().second.is_likely) {
      node.waiting.pop_back();
    }
    node.waiting.emplace_back(node.written,
                              Cause{node.causes.back().arrival, writes});
    node.has_just_queued = true;
  }

  void OnCrash(NodeId id) { nodes_.erase(id); }

  // To be called if the node's last step has outputs. It returns each message once.
  std::vector<Cause> TakeCauses(NodeId id) {
    Node& node = nodes_[id];
    if (std::exchange(node.has_just_queued, false)) node.waiting.pop_back();
    return std::exchange(node.causes, {});
  }

 private:
  struct Node {
    std::optional<Arrival> arriving;
    std::vector<Cause> causes;
    // Each with the record that it waits for.
    std::deque<std::pair<Token, Cause>> waiting;
    bool has_just_queued = false;
    Token written;
    Token durable;
  };

  std::map<NodeId, Node> nodes_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_FOLDED_ARRIVALS_H_
