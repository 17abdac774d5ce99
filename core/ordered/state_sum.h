// StateSum: one digest for all that a store holds, computed from the runs of a snapshot
// (store/entries_codec.h).
//
// Nodes with the same state write different runs: what changes while a snapshot is being
// written comes earlier there. So entries count in the order of their keys, wherever they
// stand. Of the history only what is not compacted counts: who has freed more holds the same.
//
//   StateSum sum(&digester);
//   sum.Add(run);        // one after the other
//   sum.Pass("k7");      // all keys up to there are in these: less has to be kept
//   Digest whole = sum.Finish();

#ifndef DISTDB_CORE_ORDERED_STATE_SUM_H_
#define DISTDB_CORE_ORDERED_STATE_SUM_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"

namespace distdb::ordered {

class StateSum {
 public:
  // Outlives it.
  explicit StateSum(const Digester* digester) : digester_(digester) {}

  // DataLoss for what is no run.
  absl::Status Add(absl::string_view run);
  void Pass(absl::string_view key);
  // After the last Add: does a part of the work of Finish. Returns whether that was all of it.
  bool FoldSome(size_t count);
  // To be called once.
  Digest Finish();

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(early_, changes_, folded_changes_, compacted_, folded_, open_,
            rest_);
  }

 private:
  struct OfKey {
    std::string key;
    Digest digest;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(key, digest);
    }
  };
  struct Change {
    uint64_t revision = 0;
    Digest digest;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(revision, digest);
    }
  };

  void Fold(const Digest& digest);
  static bool IsLater(const OfKey& a, const OfKey& b);
  void FoldFirst();

  const Digester* digester_;
  // A heap: others may come that stand before them.
  std::vector<OfKey> early_;
  std::vector<Change> changes_;  // In their order.
  size_t folded_changes_ = 0;
  uint64_t compacted_ = 0;  // Earlier revisions are.
  Digest folded_;           // Of all that has its place,
  std::string open_;        // but for these digests.
  std::string rest_;        // What is neither.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_STATE_SUM_H_
