// BatchReader: reads the payload of a batch, as core/store/batch.h describes
// it, for checkers. It shares no code with core: what core reads wrongly, this
// does not. It reads no batch with accounts: only the nodes of node/sim make those.

#ifndef DISTDB_SIM_CHECKERS_BATCH_READER_H_
#define DISTDB_SIM_CHECKERS_BATCH_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "core/effects.h"

namespace distdb::sim {

// Points into the payload.
struct PlainMutation {
  bool deletes = false;
  absl::string_view key;
  absl::string_view value;
  // In milliseconds since the Unix epoch.
  std::optional<int64_t> expires_at = {};
};

struct PlainTransaction {
  size_t place = 0;  // It comes before the mutation with this index.
  Transaction transaction;
};

struct PlainBatch {
  uint64_t timestamp = 0;
  std::vector<PlainMutation> mutations;
  // Modes without one order of all writes have none, and take a payload that has
  // some for malformed.
  std::vector<PlainTransaction> transactions;
  // Of a tick; 0 for any other batch. Each lease has the position of a renewal.
  size_t quorum = 0;
  std::vector<std::pair<int64_t, uint64_t>> expired;
  // ReadDelivery sets these; see Delivery.
  NodeId origin;
  const Members* configuration = nullptr;
};

// Overwrites `batch`, and leaves it with nothing in it where the payload is
// malformed: such a payload means nothing.
void ReadBatch(absl::string_view payload, PlainBatch& batch);

inline void ReadDelivery(const Delivery& delivery, PlainBatch& batch) {
  ReadBatch(delivery.payload.bytes(), batch);
  batch.origin = delivery.instance.origin;
  batch.configuration = delivery.configuration.get();
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_BATCH_READER_H_
