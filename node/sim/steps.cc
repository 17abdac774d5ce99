#include "node/sim/steps.h"

#include <list>

namespace distdb::node_sim {
namespace {

// Others may come and go while one of them waits for a disk.
std::list<StepObserver*>& Observers() {
  static auto& all = *new std::list<StepObserver*>();
  return all;
}

}  // namespace

StepObserver::StepObserver() { Observers().push_back(this); }
StepObserver::~StepObserver() { Observers().remove(this); }

// A member function takes its object as the first argument.
void RealStep(Replica* replica, const Event& event,
              Effects& effects) asm("__real_" DISTDB_STEP_SYMBOL);
void WrappedStep(Replica* replica, const Event& event,
                 Effects& effects) asm("__wrap_" DISTDB_STEP_SYMBOL);

void WrappedStep(Replica* replica, const Event& event, Effects& effects) {
  for (StepObserver* const each : Observers())
    each->BeforeStep(*replica, event);
  RealStep(replica, event, effects);
  for (StepObserver* const each : Observers())
    each->AfterStep(*replica, event, effects);
}

void RealAppend(const Message& message,
                std::string& frame) asm("__real_" DISTDB_APPEND_SYMBOL);
void WrappedAppend(const Message& message,
                   std::string& frame) asm("__wrap_" DISTDB_APPEND_SYMBOL);

void WrappedAppend(const Message& message, std::string& frame) {
  for (StepObserver* const each : Observers()) each->BeforeSend(message);
  RealAppend(message, frame);
}

absl::string_view RealAppendHead(
    const Message& message,
    std::string& frame) asm("__real_" DISTDB_APPEND_HEAD_SYMBOL);
absl::string_view WrappedAppendHead(
    const Message& message,
    std::string& frame) asm("__wrap_" DISTDB_APPEND_HEAD_SYMBOL);

absl::string_view WrappedAppendHead(const Message& message,
                                    std::string& frame) {
  for (StepObserver* const each : Observers()) each->BeforeSend(message);
  return RealAppendHead(message, frame);
}

std::string EncodeUnobserved(const Message& message) {
  std::string bytes;
  RealAppend(message, bytes);
  return bytes;
}

}  // namespace distdb::node_sim
