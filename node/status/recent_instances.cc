#include "node/status/recent_instances.h"

#include <cstddef>

#include "core/base/types.h"

namespace distdb {

void RecentInstances::Reach(const InstanceId& id, Phase phase, Time now) {
  const auto place = static_cast<size_t>(phase);
  // What is under way is among the last ones.
  for (size_t back = 1; back <= size(); ++back) {
    RecentInstance& instance = ring_[(count_ - back) % kMax];
    if (instance.id != id) continue;
    if (instance.reached[place] == Time()) instance.reached[place] = now;
    return;
  }
  // The rest is said of one that is forgotten.
  if (phase != Phase::kProposed && phase != Phase::kDecided) return;
  RecentInstance& instance = ring_[count_++ % kMax];
  instance = {.id = id};
  instance.reached[place] = now;
}

}  // namespace distdb
