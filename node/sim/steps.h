// Shows observers each step of each replica in the program, and each message that leaves for a
// peer. The linker's --wrap puts them before Replica::Step, AppendMessage and AppendMessageHead.

#ifndef DISTDB_NODE_SIM_STEPS_H_
#define DISTDB_NODE_SIM_STEPS_H_

#include <string>

#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "core/replica.h"

namespace distdb::node_sim {

// It observes for as long as it exists, and is called in the process that owns the replica.
class StepObserver {
 public:
  StepObserver();
  virtual ~StepObserver();
  StepObserver(const StepObserver&) = delete;
  StepObserver& operator=(const StepObserver&) = delete;

  virtual void BeforeStep(const Replica& /*replica*/, const Event& /*event*/) {}
  virtual void AfterStep(const Replica& replica, const Event& event,
                         const Effects& effects) = 0;
  // The message is about to enter the send queue of a link.
  virtual void BeforeSend(const Message& /*message*/) {}
};

// As AppendMessage, but no observer sees it.
std::string EncodeUnobserved(const Message& message);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_STEPS_H_
