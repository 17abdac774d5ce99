// ReferenceStore: what a replica must hold that has been delivered this, in the
// plainest way. The checker TrueReplies compares replies with it.
//
// It is written without a look at core/store/, and shares nothing with it but
// the rules: of two writes to a key the one with the larger version wins, in
// whatever order they come, and a delete is a write. To apply a write again
// changes nothing.
//
// A key that expires is not there from then on, by the node's own clock. Where that has
// gone back since, it may be or not: the node may have let go of the value.
//
// Where there is one order of all writes, each is done once and as it comes, and
// transactions are, too.

#ifndef DISTDB_SIM_CHECKERS_REFERENCE_STORE_H_
#define DISTDB_SIM_CHECKERS_REFERENCE_STORE_H_

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/store/entry.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/plain_revisions.h"
#include "sim/checkers/plain_transactions.h"

namespace distdb::sim {

class ReferenceStore {
 public:
  // Sets `existed` to say of each mutation whether its key was live just before
  // it.
  void Apply(const InstanceId& instance, const PlainBatch& batch,
             std::vector<bool>& existed);

  // The same at this place in the one order of all writes. `outcomes`: of its
  // transactions. False: that has been done before.
  bool ApplyInOrder(uint64_t position, const PlainBatch& batch,
                    std::vector<bool>& existed,
                    std::vector<PlainOutcome>& outcomes);

  // What the node's own clock shows, in milliseconds.
  void TellTime(int64_t clock);
  // Whether that has gone back so far that a key may be there or not.
  bool IsUnsure() const;

  // Whether it has this write of the key, or a later one.
  bool Has(absl::string_view key, const Version& version) const;
  // Calls `take` with each live key and the version of its last write.
  template <typename Take>
  void ForEachLive(Take take) const {
    for (const auto& [key, entry] : entries_) {
      if (!IsLive(entry)) continue;
      const auto& [possible, timestamp, origin, seq, index] = entry.order;
      take(key, Version{Timestamp(timestamp), NodeId(origin), Seq(seq),
                        static_cast<uint32_t>(index)});
    }
  }
  // Null where the key is not live.
  const std::string* Find(absl::string_view key) const;
  // The same where there is such an order, with all that there is to know.
  const PlainKey* FindKey(absl::string_view key) const;
  // When a live key expires; not set: never.
  std::optional<int64_t> ExpiryOf(absl::string_view key) const;
  // In milliseconds: by it keys expire.
  int64_t time() const { return position_ == 0 ? clock_ : time_; }

  // The answer to a List, as core/client/command.h has it.
  std::vector<KeyValue> Page(const List& list, bool& more) const;

  // Where there is such an order, and how far it has come.
  PlainRevisions& revisions() { return revisions_; }
  const PlainRevisions& revisions() const { return revisions_; }
  const PlainKeys& keys() const { return keys_; }
  uint64_t position() const { return position_; }

 private:
  // Whether the timestamp is possible, the timestamp, the origin, its seq, the
  // place in the batch. The larger one wins.
  using Order = std::tuple<bool, uint64_t, uint32_t, uint64_t, size_t>;

  struct Entry {
    Order order;
    bool deleted = true;
    std::string value;
    int64_t expires_at = std::numeric_limits<int64_t>::max();
  };
  bool IsLive(const Entry& entry) const {
    return !entry.deleted && entry.expires_at > clock_;
  }

  // What expires by `time_` goes, the first one first.
  void TakeExpired();
  void Tick(const PlainBatch& tick, int64_t clock);

  std::map<std::string, Entry, std::less<>> entries_;
  int64_t clock_ = 0;
  bool expires_ = false;  // Some key does, or did.
  int64_t latest_ = 0;    // That clock_ ever was.
  bool is_unsure_ = false;
  // In place of these.
  PlainKeys keys_;
  std::set<std::string> may_expire_;  // Includes all that have an expiry.
  PlainRevisions revisions_;
  uint64_t position_ = 0;
  int64_t time_ = 0;
  // Of protocol 2: the last tick of each voter in this configuration.
  uint32_t configuration_ = 0;
  std::map<NodeId, int64_t> ticks_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_REFERENCE_STORE_H_
