// StateTracer: the trace of external nodes. It has the lines that a checker reads
// (external/check_events.h).

#ifndef DISTDB_SIM_TRACE_STATE_TRACER_H_
#define DISTDB_SIM_TRACE_STATE_TRACER_H_

#include <string>

#include "absl/strings/string_view.h"
#include "sim/external/check_events.h"
#include "sim/external/node_program.h"
#include "sim/plan/plan.h"
#include "sim/trace/tracer.h"

namespace distdb::sim {

class StateTracer final : public Tracer {
 public:
  explicit StateTracer(const Plan& plan)
      : text_(NodeProgram::HelloEvent() +
              events_.Run(plan.nodes(), plan.Honest(), plan.Correct())) {}

  bool WatchesTransmissions() const override { return false; }
  void OnStep(Time at, NodeId, const Event&, const Effects&) override {
    events_.SetTime(at);
  }
  void OnNodeState(Time at, NodeId node, absl::string_view state) override {
    events_.SetTime(at);
    text_ += events_.State(node, state);
  }
  void OnCrash(Time at, NodeId node, Token) override {
    events_.SetTime(at);
    text_ += events_.Crash(node);
  }
  void OnEnd() override { text_ += events_.End(); }

  std::string Text() const override { return text_; }

 private:
  CheckEvents events_;
  std::string text_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_TRACE_STATE_TRACER_H_
