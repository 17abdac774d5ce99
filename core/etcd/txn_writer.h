// TxnWriter: carries out the puts, deletes and ranges of one request, which has been checked, and
// makes their answers.

#ifndef DISTDB_CORE_ETCD_TXN_WRITER_H_
#define DISTDB_CORE_ETCD_TXN_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/sliced.h"
#include "core/base/value.h"
#include "core/etcd/answer.h"
#include "core/etcd/request.h"
#include "core/store/entry.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/store/write_rules.h"

namespace distdb::etcd {

// Which keys the answer to a write has.
enum class AnswerKeys : uint8_t {
  kNone,  // Nobody waits for it.
  kAll,
  kFew,  // Those of one slice. Larger ranges are deferred (answer.h).
};

// What a transaction does, as its compares have decided.
struct Branches {
  std::vector<bool> succeeded;  // Of it, and then of each one in it.
  std::vector<const Operation*> operations;  // All but those transactions.
};
Sliced<> Choose(const Txn& txn, const Store& store, Slicer& slicer,
                Branches& branches);

class TxnWriter {
 public:
  // All arguments outlive it.
  TxnWriter(const Version& version, AnswerKeys keys, const WriteRules& rules,
            Store* store, Slicer* slicer);

  // Only one of these is called.
  Sliced<TxnAnswer> Do(const Txn& txn, const Branches& branches);
  PutAnswer Do(const Put& put);
  Sliced<DeleteAnswer> Do(const DeleteRange& range);

  // Adds the deferred ranges. If the keys could not be read, `answer` becomes a refusal.
  void Complete(Answer& answer);

 private:
  Sliced<TxnAnswer> DoBranch(const Txn& txn);
  // `is_previous`: the running operation is about to change these keys.
  RangeAnswer Read(Range range, bool is_previous);
  // Describes how the range, as it is now, can be read after the request.
  DeferredRange Defer(Range range, bool is_previous);
  // A revision at which `keys` are as they are now, or 0 if there is none.
  Revision RevisionOf(const KeyRange& keys, bool is_previous) const;
  Overlay OverlayOf(const Range& range) const;

  const Version& version_;
  AnswerKeys keys_;
  const WriteRules& rules_;
  Store& store_;
  Slicer& slicer_;
  const Revision before_;
  const Branches* branches_ = nullptr;
  size_t next_txn_ = 0;
  size_t running_ = 0;  // Among the operations of `branches_`.
  ValueReader reader_;
  size_t budget_ = Slicer::SliceBytes();  // For ranges that are not deferred.
  size_t copied_bytes_ = 0;
  std::vector<DeferredRange> deferred_;
};

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_TXN_WRITER_H_
