#include "sim/trace/tracer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/modes.h"
#include "sim/external/external_mode.h"
#include "sim/plan/changes.h"
#include "sim/trace/ordered_tracer.h"
#include "sim/trace/raft_tracer.h"
#include "sim/trace/state_tracer.h"
#include "sim/trace/trace_writer.h"

namespace distdb::sim {

bool HasTraces(Mode mode) {
  return mode == Mode::kRaft || mode == Mode::kOrdered ||
         mode == kExternalMode || RowOf(mode).is_specified;
}

const char* WhyUntraced(const Plan& plan) {
  if (!HasTraces(plan.config.mode)) return "its mode does not support traces";
  if (plan.config.mode == kExternalMode) return nullptr;
  if (plan.config.mode == Mode::kOrdered) {
    if (HasChanges(plan)) return "the membership changes";
    // It sends no messages, and goes on leading after a restart.
    return plan.nodes() == 1 ? "the cluster has a single node" : nullptr;
  }
  // What a full disk refused is asked for again, which no specification knows.
  const bool fills = std::any_of(
      plan.actions.begin(), plan.actions.end(), [](const Action& action) {
        return std::holds_alternative<FullDisk>(action.body);
      });
  if (fills) return "a disk fills up";
  if (plan.config.mode == Mode::kRaft) {
    return RaftTracer::CanTrace(plan) ? nullptr
                                      : "a node starts without its disk";
  }
  // All nodes of the specification have one window, for good.
  const bool has_windows =
      plan.later.has_value() && plan.later->window != plan.config.window;
  return has_windows ? "a node restarts with a different window" : nullptr;
}

std::unique_ptr<Tracer> MakeTracer(const Plan& plan, std::string run) {
  if (WhyUntraced(plan) != nullptr) return nullptr;
  if (plan.config.mode == kExternalMode)
    return std::make_unique<StateTracer>(plan);
  if (plan.config.mode == Mode::kRaft) {
    return std::make_unique<RaftTracer>(plan.nodes(), std::move(run));
  }
  if (plan.config.mode == Mode::kOrdered) {
    return std::make_unique<OrderedTracer>(plan, std::move(run));
  }
  return std::make_unique<TraceWriter>(plan, std::move(run));
}

}  // namespace distdb::sim
