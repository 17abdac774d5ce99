// Names the keys that a write may change, for the operator. A range is named by its first key.

#ifndef DISTDB_NODE_SALVAGE_WRITTEN_KEYS_H_
#define DISTDB_NODE_SALVAGE_WRITTEN_KEYS_H_

#include "core/protocol/record.h"
#include "core/store/batch.h"
#include "node/salvage/findings.h"

namespace distdb {

void AddWrittenKeys(const BatchView& batch, Findings::Keys& keys);
// Only those whose new state depends on the old state of the store.
void AddDependentKeys(const BatchView& batch, Findings::Keys& keys);
// Those of a log entry or a part of a snapshot, as far as it can be parsed.
void AddKeysOfRecord(const Record& record, Findings::Keys& keys);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_WRITTEN_KEYS_H_
