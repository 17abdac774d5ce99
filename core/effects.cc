#include "core/effects.h"

namespace distdb {

void Effects::Clear() {
  forgotten = 0;
  patient = 0;
  differs = false;
  discard_before = snapshots_before = Token(0);
  next_deadline = kNever;
  if (empty()) return;
  persist.clear();
  load.clear();
  send.clear();
  send_after_persist.clear();
  replies.clear();
  proposed.clear();
  held.clear();
  released.clear();
  restored.reset();
  installed.reset();
  skipped.clear();
  expired.clear();
  decided.clear();
  delivered.clear();
  faults.clear();
  proofs.clear();
}

}  // namespace distdb
