// Applies what is delivered in a mode with one order of all writes.

#ifndef DISTDB_CORE_APPLY_ORDERED_BATCH_H_
#define DISTDB_CORE_APPLY_ORDERED_BATCH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/apply/operations.h"
#include "core/base/sliced.h"
#include "core/base/types.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/store/batch.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/store/value_factory.h"

namespace distdb {

// What a batch has done, for those who wait for it.
struct Applied {
  std::vector<bool> existed;  // Of each mutation: whether its key was there.
  // Of each mutation: whether that is a guess. Empty: none is.
  std::vector<bool> guessed;
  std::vector<Outcome> transactions;
  std::vector<std::string> expired;  // Before it did anything.
  // In protocol 2 of mode ordered: the leases that were created, renewed or removed.
  std::vector<int64_t> changed_leases;
  enum class Refusal : uint8_t { kDenied, kRestoring, kOverQuota };
  std::map<size_t, Refusal> refused;  // By the index of the mutation.
};

// First the time goes on to that of the batch, then all that it holds is done,
// one after the other. `position` is its place in the order: it becomes the
// version of what it writes.
//
// A few bytes can ask for many large values. So transactions have results only at the node where a
// client waits for them.
//
// With a `configuration` the rules of protocol 2 hold: only ticks move the time. With `values`,
// long ones are stored.
Applied ApplyInOrder(const InstanceId& instance, uint64_t position,
                     const BatchView& batch, size_t value_bytes_max,
                     Store& store,
                     etcd::AnswerKeys keys = etcd::AnswerKeys::kAll,
                     uint32_t format = kLatestEntryFormat,
                     const Members* configuration = nullptr,
                     const ValueFactory* values = nullptr);
// The same in slices.
Sliced<Applied> ApplyInOrder(const InstanceId& instance, uint64_t position,
                             const BatchView& batch, size_t value_bytes_max,
                             Store& store, etcd::AnswerKeys keys,
                             uint32_t format, const Members* configuration,
                             const ValueFactory* values, Slicer& slicer);

}  // namespace distdb

#endif  // DISTDB_CORE_APPLY_ORDERED_BATCH_H_
