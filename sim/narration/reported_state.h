// ReportedState: the state that one node has reported (Observer::OnNodeState), and what each report
// changes. A change names only the part that differs, unless the whole value is as short:
//
//   term=2   peers.a.next=5   echoed[(0 1)]=7   log[2]=x      a new value
//   votes+={2}   votes-={1}   log+=[y z]                      of a set, or at the end of a list
//   log[1:3]=[y]                                              replaces the elements 1 and 2
//   peers.a removed
//
// Lists count from 0. The order of a set or a map is no change.

#ifndef DISTDB_SIM_NARRATION_REPORTED_STATE_H_
#define DISTDB_SIM_NARRATION_REPORTED_STATE_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "sim/observe/json_value.h"

namespace distdb::sim {

class ReportedState {
 public:
  // Returns the changes, separated by commas, or "".
  std::string Update(absl::string_view report);

  // The whole state in small parts, as the StateLines of replica_state.h.
  std::map<std::string, std::string> Lines() const;

 private:
  std::map<std::string, JsonValue> variables_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_REPORTED_STATE_H_
