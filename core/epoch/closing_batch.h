// The data of an epoch change: a node's pending mutations, the closing batch that is merged from
// them, and the first records of the next epoch's log.
//
// The first two are runs of entries (core/store/entries_codec.h).

#ifndef DISTDB_CORE_EPOCH_CLOSING_BATCH_H_
#define DISTDB_CORE_EPOCH_CLOSING_BATCH_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/epoch/messages.h"
#include "core/protocol/record.h"
#include "core/replica.h"

namespace distdb::epoch {

// The mutations beyond the replica's watermarks that it has proposed, echoed or applied, unless its
// store has a newer entry of the key.
std::string PendingMutations(const Replica& replica);

// Whether a member could have written each of these entries.
bool IsValidReport(absl::string_view report, size_t value_bytes_max);

// The newest mutation of each key. Requires valid reports.
std::string ClosingBatch(const std::vector<absl::string_view>& reports);
std::vector<std::string> KeysIn(absl::string_view batch);

// The configuration of a replica in the epoch that `transition` starts. `first` is the epoch of the
// cluster's founders.
Config ConfigAfter(const Transition& transition, Epoch first, Config config);

// Passes `append` the records with which a keeper's log begins in the epoch of `next`: one snapshot
// of `store`, overwritten by `batch`. Stops at the first error.
absl::Status WriteFirstSnapshot(
    const Store& store, absl::string_view batch, const Config& next,
    absl::FunctionRef<absl::Status(const Record&)> append);

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_CLOSING_BATCH_H_
