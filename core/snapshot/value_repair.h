// ValueRepair: fetches the stored values that this node cannot read from its peers, one peer after
// the other, for as long as any is damaged.
//
// It has no saved state: which values are damaged is known only to the log.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_

#include <map>

#include "core/config.h"
#include "core/effects.h"
#include "core/message.h"
#include "core/node_set.h"
#include "core/types.h"
#include "core/value.h"

namespace distdb {

class ValueRepair {
 public:
  // `config` outlives it.
  explicit ValueRepair(const Config& config) : config_(config) {}

  void Tick(Time now, NodeSet peers, Effects& effects);
  void HandleValues(Time now, const Message& message);
  Time NextDeadline(Time now) const;

 private:
  const Config& config_;
  std::multimap<Digest, Value> wanted_;
  NodeId asked_;
  Time asked_at_;
  Time ask_at_;
  Duration pause_ =
      0;  // It doubles each time that all peers were asked in vain.
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_
