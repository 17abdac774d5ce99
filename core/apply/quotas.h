// Whether a write keeps the grants within their quotas (store/usage.h).
//
// A transaction is refused as a whole, before it does anything. Each key counts with the
// largest size that it may reach, and deletes earn no credit until they are applied.
// What makes no key larger always fits, even where a quota is already exceeded.

#ifndef DISTDB_CORE_APPLY_QUOTAS_H_
#define DISTDB_CORE_APPLY_QUOTAS_H_

#include "core/base/sliced.h"
#include "core/store/batch.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/store/transaction_codec.h"
#include "core/store/write_rules.h"

namespace distdb {

// Both require `rules.own`.
Sliced<bool> FitsQuotas(const TransactionView& transaction,
                        const WriteRules& rules, const Store& store,
                        Slicer& slicer);
bool FitsQuotas(const MutationView& mutation, const WriteRules& rules,
                const Store& store);

}  // namespace distdb

#endif  // DISTDB_CORE_APPLY_QUOTAS_H_
