// Which writes a member may propose in protocol 2 of mode ordered.
//
// Voters check this before they vote, so that forbidden writes cannot fill the log. It
// depends on the write and the configuration alone. Under grants (core/protocol/grants.h):
//
//   a write                      a grant that covers every key and range that it may write
//   FLUSHALL, Compact, Restore   the grant with the empty prefix
//   reads, lease requests        any grant; whose lease it is, is checked on applying
//   a tick                       voters
//   an empty batch               any member
//
// Without grants, every member counts as holding the empty prefix.

#ifndef DISTDB_CORE_APPLY_PERMITS_H_
#define DISTDB_CORE_APPLY_PERMITS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/protocol/members.h"
#include "core/store/batch.h"

namespace distdb {

// Each may scan the whole store on every node, so an entry has at most this many.
inline constexpr size_t kRangeComparesMax = 128;

// Reviews the writes of one request, or of one batch.
class WriteReview {
 public:
  // `configuration` outlives the review. `format` is its entry format.
  WriteReview(const Members& configuration, NodeId origin, uint32_t format);

  void Add(const Write& write);
  void Add(const Transaction& transaction);
  void Add(const BatchView& batch);

  bool IsPermitted() const {
    return is_covered_ && range_compares_ <= kRangeComparesMax;
  }
  // The same, with the reason for a client.
  absl::Status Verdict() const;
  size_t range_compares() const { return range_compares_; }
  // Whether a key or a lease may expire if these writes are delayed.
  bool renews() const { return renews_; }

 private:
  struct EtcdVisitor;

  void NeedGrant() {
    is_covered_ &= !configuration_.grants.has_value() || own_ != nullptr;
  }
  void NeedKey(absl::string_view key);
  void AddOperation(OperationKind kind, absl::string_view key,
                    absl::string_view value);

  const Members& configuration_;
  const uint32_t format_;
  const NodeId origin_;
  const Grants::value_type* const own_;
  bool is_covered_ = true;
  size_t range_compares_ = 0;
  bool renews_ = false;
};

// What a member without a grant answers to reads and writes.
absl::Status HoldsNoGrant();
// What the holder of this grant answers to a request for other keys.
absl::Status OutsideGrant(const Grants::value_type& grant);

}  // namespace distdb

#endif  // DISTDB_CORE_APPLY_PERMITS_H_
