// Tracer: an observer that writes a run as the specification of its mode sees it,
// for //spec:validate. spec/TRACES.md is the format.

#ifndef DISTDB_SIM_TRACE_TRACER_H_
#define DISTDB_SIM_TRACE_TRACER_H_

#include <memory>
#include <string>

#include "sim/observe/observer.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Tracer : public Observer {
 public:
  // The whole trace, when the run has ended.
  virtual std::string Text() const = 0;
};

bool HasTraces(Mode mode);
// What the specification does not model of such a run, or null if it has a trace.
const char* WhyUntraced(const Plan& plan);

// `run` names the run in every `reset`. Null where runs of this plan have nothing
// that can be traced.
std::unique_ptr<Tracer> MakeTracer(const Plan& plan, std::string run);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_TRACE_TRACER_H_
