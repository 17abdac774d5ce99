// ViolationMark: where diagrams and transcripts show a violation.
//
// Some checkers report only at the end of a run, long after the event to show. So a
// first run locates the mark, and the views watch a second run and keep the part
// around it.

#ifndef DISTDB_SIM_NARRATION_VIOLATION_MARK_H_
#define DISTDB_SIM_NARRATION_VIOLATION_MARK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

struct ViolationMark {
  Violation violation;
  // For Totality and Validity, the first delivery or the proposal of the write that
  // never arrives. Otherwise the time of the violation.
  Time at;
  uint64_t event = 0;  // The last one up to `at`.

  // "Agreement is violated: …", in one line.
  std::string Text() const;
  // Whether the mark follows this reply. Otherwise it follows all events at `at`.
  bool Follows(Time time, NodeId node, RequestId request) const {
    return time == at && violation.request == request &&
           violation.nodes.Contains(node);
  }
};

class ViolationLocator : public Observer {
 public:
  bool WatchesTransmissions() const override { return false; }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;

  // After the run, with its result.
  std::optional<ViolationMark> Locate(
      const std::optional<Violation>& violation) const;

 private:
  std::vector<Time> steps_;
  std::map<InstanceId, Time> proposed_;
  std::map<InstanceId, Time> delivered_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_VIOLATION_MARK_H_
