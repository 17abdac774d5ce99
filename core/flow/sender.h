// Sender: what admission control (admission.h) must know about the client of a write.

#ifndef DISTDB_CORE_FLOW_SENDER_H_
#define DISTDB_CORE_FLOW_SENDER_H_

#include <cstdint>
#include <optional>
#include <string>

namespace distdb::flow {

struct Sender {
  uint64_t connection = 0;
  // A lease renewal or an operator's command. It overtakes the other writes that wait.
  bool is_urgent = false;
  // The client gives up after the request's timeout. Otherwise the write waits for as long as
  // other writes keep committing.
  bool has_deadline = false;
  // Whose rights it needs; empty for an anonymous client. The node's own writes have none.
  std::optional<std::string> user;
  // What the write may take of the disk (core/space/budget.h).
  uint64_t space_cost = 0;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_SENDER_H_
