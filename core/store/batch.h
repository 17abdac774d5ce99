// Batch: the writes that share one instance, and their canonical encoding,
// which is the payload that the replicators carry and digests are taken over.
//
//   payload   = version timestamp count mutation{count}
//   version   = 0x01
//   timestamp = 8 bytes                       little-endian
//   count     = 4 bytes                       1 … kBatchMutationsMax
//   mutation  = kind key_size key [value_size value]
//   kind      = 0x01 (put) | 0x02 (delete, without value)
//   key_size, value_size = 4 bytes            at most kKeyBytesMax, and what
//                                             Config::value_bytes_max says
//
// Where a key is to expire, the version is another one. Releases that do not know it
// take such a batch for malformed.
//
//   version   = 0x03
//   mutation  = … | 0x04 key_size key value_size value expires_at
//   expires_at = 8 bytes                      milliseconds since the Unix epoch
//
// A mode with one order of all writes takes no such batch, but yet another version: that of a
// batch with a transaction in it, and of an empty one, which only lets the time
// go on.
//
//   version   = 0x02
//   count     = 4 bytes                       0 … kBatchMutationsMax
//   mutation  = … | 0x03 transaction          see transaction_codec.h
//
// From entry format 4 on, a mutation or transaction may have an account (core/client/account.h). A
// batch with any has its own version, and needs no transaction. A bit of the kind says which
// account:
//
//   version   = 0x05
//   kind      = … | (kind + 0x80) account     another one than the batch's previous account
//                 | (kind + 0x40)             that previous account
//   account   = name_size name password only_if_enabled          4, name_size, 8 and 1 bytes
//
// Protocol 2 of mode ordered also has the tick, by which a voter lets keys and leases
// expire. Its timestamp is the voter's log clock.
//
//   payload   = 0x04 timestamp count (lease renewal){count} quorum
//   lease, renewal = 8 bytes; quorum = 1 byte; count = 0 … kTickLeasesMax
//
// Canonical: one batch has exactly one encoding, and bytes left over are an
// error. Whether bytes are well formed depends on them and on the cluster's
// largest value alone, so all correct nodes agree on it. Any timestamp is well
// formed; whether to vote for it is for the clock to say (hybrid_clock.h). In a
// mode with one order the leader overwrites it: it says when the batch got its
// place, by the time of the log (log_clock.h). In protocol 2 it is the origin's log clock.

#ifndef DISTDB_CORE_STORE_BATCH_H_
#define DISTDB_CORE_STORE_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/account.h"
#include "core/client/command.h"
#include "core/payload_layout.h"
#include "core/store/entry.h"
#include "core/store/hybrid_clock.h"
#include "core/store/transaction_codec.h"

namespace distdb {

inline constexpr uint32_t kBatchMutationsMax = 1'000'000;
inline constexpr size_t kBatchHeaderBytes = 1 + 8 + 4;
// A delete of the empty key.
inline constexpr size_t kMutationBytesMin = 1 + 4;
// A put of the largest key and value.
constexpr size_t MutationBytesMax(size_t value_bytes_max) {
  return 1 + 4 + kKeyBytesMax + 4 + value_bytes_max;
}

// One mutation of a decoded batch; points into the payload.
struct MutationView {
  MutationKind kind = MutationKind::kPut;
  absl::string_view key;
  absl::string_view value;
  int64_t expires_at = kNoExpiry;
};

constexpr absl::string_view NameOf(MutationKind kind) {
  return kind == MutationKind::kPut ? "put" : "delete";
}

inline constexpr uint32_t kTickLeasesMax = 1'000;

struct ExpiryTick {
  // The leases whose TTL has passed, each with the index of the renewal that it counts from.
  std::vector<std::pair<int64_t, uint64_t>> leases;
  // f + 1, which the voters check. A machine that joins later cannot tell how many voters
  // the first configuration had, and yet replays its ticks.
  int quorum = 1;

  void Fields(auto& archive) { archive(leases, quorum); }
};

struct BatchView {
  struct Transaction : TransactionView {
    size_t place = 0;      // It comes before the mutation with this index.
    uint32_t account = 0;  // Counts `accounts` from 1. 0: it has none.
  };

  // Null: it has none.
  const Account* AccountOf(const Transaction& transaction) const {
    return transaction.account == 0 ? nullptr
                                    : &accounts[transaction.account - 1];
  }
  const Account* AccountOfMutation(size_t index) const {
    if (accounts.empty() || mutation_accounts[index] == 0) return nullptr;
    return &accounts[mutation_accounts[index] - 1];
  }

  Timestamp timestamp;
  std::vector<MutationView> mutations;
  std::vector<Transaction> transactions;  // Ascending by place.
  std::optional<ExpiryTick> tick;         // Then there is nothing else.
  std::vector<Account> accounts;
  // As Transaction::account, for each mutation. Empty without `accounts`.
  std::vector<uint32_t> mutation_accounts;
};

// Valid as long as `payload`. InvalidArgument naming what is wrong and where;
// values may be as large as in any cluster.
absl::StatusOr<BatchView> DecodeBatch(absl::string_view payload);
// The same, also with transactions: for modes with one order of all writes.
absl::StatusOr<BatchView> DecodeOrderedBatch(absl::string_view payload);
// That of a delivery: only with one order of all writes it has a `position`.
inline absl::StatusOr<BatchView> DecodeDelivered(absl::string_view payload,
                                                 uint64_t position) {
  return position == 0 ? DecodeBatch(payload) : DecodeOrderedBatch(payload);
}

// Whether DecodeBatch would succeed, and no value is larger. Allocates nothing.
bool IsWellFormedBatch(absl::string_view payload, size_t value_bytes_max);
bool IsWellFormedOrderedBatch(absl::string_view payload,
                              size_t value_bytes_max);

// Requires a well-formed batch. Before entry format 4, voters must refuse one with accounts.
bool HasAccounts(absl::string_view payload);

// What DecodeBatch would give as the timestamp if it succeeded.
Timestamp TimestampOfBatch(absl::string_view payload);

// The same batch with another one.
// So many spare bytes can be appended without another copy.
std::string WithTimestamp(absl::string_view payload, Timestamp timestamp,
                          size_t spare_bytes = 0);

// A batch that only lets the time go on.
std::string EmptyBatch(Timestamp timestamp);

std::string TickBatch(Timestamp clock, const ExpiryTick& tick);
// IsWellFormedOrderedBatch refuses ticks, as earlier releases do.
bool IsWellFormedTick(absl::string_view payload);

// Bytes that a mutation takes in a batch.
size_t EncodedBytes(const Mutation& mutation);
inline size_t EncodedBytes(const Account& account) {
  return 4 + account.name.size() + 8 + 1;
}

// Collects mutations and transactions, and encodes them.
class BatchBuilder {
 public:
  bool empty() const { return count_ == 0; }
  uint32_t count() const { return count_; }
  // Of the payload that Build would return.
  size_t bytes() const { return kBatchHeaderBytes + body_.size(); }
  // What the account of the next mutation adds to that.
  size_t BytesFor(const std::optional<Account>& account) const;

  // Requires keys and values within their limits, no value in a delete, an expiry that
  // says when (kAt) and is within its limits, if any, and count() < kBatchMutationsMax.
  // An account requires a mode with one order of all writes, and a name within its limit.
  void Add(const Mutation& mutation,
           const std::optional<Account>& account = {});
  // The same, as AppendTransaction says. Counts as one mutation.
  void Add(const Transaction& transaction,
           const std::optional<Account>& account = {});

  // The payload; the builder is empty again. Requires !empty().
  std::string Build(Timestamp timestamp);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(body_, count_, account_at_, has_transactions_, has_expiries_);
    if constexpr (requires { archive.Fail(); }) {
      if (account_at_ > body_.size()) archive.Fail();
    }
  }

 private:
  void AppendKind(uint8_t kind, const std::optional<Account>& account);

  std::string body_;
  uint32_t count_ = 0;
  uint32_t account_at_ = 0;  // Where body_ has the last account. 0: nowhere.
  bool has_transactions_ = false;
  bool has_expiries_ = false;
};

void BatchLayout(PayloadLayout& layout);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_BATCH_H_
