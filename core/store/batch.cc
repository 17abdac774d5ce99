#include "core/store/batch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/store/auth_table.h"
#include "core/store/sized_reader.h"

namespace distdb {
namespace {

constexpr uint8_t kBatchFormat = 1;
constexpr uint8_t kOrderedFormat = 2;
constexpr uint8_t kExpiringFormat = 3;
constexpr uint8_t kTickFormat = 4;
constexpr uint8_t kFormatWithAccounts = 5;
// In the place of a MutationKind.
constexpr uint8_t kTransaction = 3;
constexpr uint8_t kPutThatExpires = 4;
// Added to a kind.
constexpr uint8_t kNewAccount = 0x80;
constexpr uint8_t kSameAccount = 0x40;
constexpr uint8_t kAccountBits = kNewAccount | kSameAccount;

struct AccountView {
  absl::string_view name;
  uint64_t password = 0;
  uint8_t only_if_enabled = 0;

  friend bool operator==(const AccountView&, const AccountView&) = default;
};

AccountView ReadAccount(ByteReader& reader) {
  return {reader.ReadBytes(reader.ReadU32()), reader.ReadU64(),
          reader.ReadU8()};
}

// What follows a kind with these account bits. Updates `last`, and `batch` unless it is null.
ParseProblem ParseAccount(ByteReader& reader, uint8_t bits,
                          std::optional<AccountView>& last, BatchView* batch) {
  const size_t offset = reader.offset();
  if (bits == 0 || (bits == kSameAccount && last.has_value()))
    return ParseProblem();
  if (bits != kNewAccount) return {"an unknown account", offset - 1};
  const AccountView account = ReadAccount(reader);
  if (!reader.ok()) return {"a truncated account", offset};
  if (account.name.size() > AuthTable::kNameBytesMax ||
      account.only_if_enabled > 1)
    return {"an account out of range", offset};
  if (last == account) return {"a repeated account", offset};
  last = account;
  if (batch != nullptr) {
    batch->accounts.push_back({std::string(account.name), account.password,
                               account.only_if_enabled == 1});
  }
  return ParseProblem();
}

// What follows the value.
ParseProblem ParseExpiry(ByteReader& reader, MutationView& mutation) {
  const size_t offset = reader.offset();
  const uint64_t expires_at = reader.ReadU64();
  if (!reader.ok()) return {"a truncated expiry", offset};
  if (expires_at > static_cast<uint64_t>(kExpiryMax)) {
    return {"an expiry out of range", offset};
  }
  mutation.expires_at = static_cast<int64_t>(expires_at);
  return ParseProblem();
}

// What follows the kind.
ParseProblem ParseMutation(ByteReader& reader, size_t value_bytes_max,
                           MutationView& mutation) {
  ParseProblem problem;
  if (mutation.kind != MutationKind::kPut &&
      mutation.kind != MutationKind::kDelete) {
    return {"an unknown kind of mutation", reader.offset() - 1};
  }
  mutation.key = ReadSized(reader, kKeyBytesMax, "an oversized key",
                           "a truncated key", problem);
  if (problem.what != nullptr || mutation.kind == MutationKind::kDelete) {
    return problem;
  }
  mutation.value = ReadSized(reader, value_bytes_max, "an oversized value",
                             "a truncated value", problem);
  return problem;
}

// The one parser. Fills `batch` unless it is null; then it allocates nothing.
class BatchParser {
 public:
  BatchParser(absl::string_view payload, size_t value_bytes_max,
              BatchView* batch)
      : reader_(payload), value_bytes_max_(value_bytes_max), batch_(batch) {}

  ParseProblem Parse(bool is_ordered) {
    format_ = reader_.ReadU8();
    const Timestamp timestamp(reader_.ReadU64());
    const uint32_t count = reader_.ReadU32();
    if (!reader_.ok()) return {"a truncated header", reader_.offset()};
    if (format_ != kBatchFormat &&
        !(is_ordered ? MayTransact() : format_ == kExpiringFormat))
      return {"an unknown version", 0};
    if (count > kBatchMutationsMax || (count == 0 && format_ != kOrderedFormat))
      return {"a count of mutations out of range", 1 + 8};
    if (batch_ != nullptr) {
      batch_->timestamp = timestamp;
      // The sender may declare more than the bytes can hold.
      batch_->mutations.reserve(
          std::min<size_t>(count, reader_.remaining() / kMutationBytesMin));
    }
    for (uint32_t i = 0; i < count; ++i) {
      const ParseProblem problem = ParseNext();
      if (problem.what != nullptr) return problem;
    }
    if (reader_.remaining() > 0) return {"trailing bytes", reader_.offset()};
    if (format_ == kOrderedFormat && !has_transaction_ && count > 0)
      return {"a version that requires a transaction, but no transaction", 0};
    if (format_ == kExpiringFormat && !has_expiry_)
      return {"a version that requires an expiry, but no expiry", 0};
    if (format_ == kFormatWithAccounts && !last_account_.has_value())
      return {"a version that requires an account, but no account", 0};
    return ParseProblem();
  }

 private:
  bool MayTransact() const {
    return format_ == kOrderedFormat || format_ == kFormatWithAccounts;
  }

  ParseProblem ParseNext() {
    const size_t offset = reader_.offset();
    uint8_t kind = reader_.ReadU8();
    if (!reader_.ok()) return {"fewer mutations than declared", offset};
    const uint8_t bits =
        format_ == kFormatWithAccounts ? kind & kAccountBits : 0;
    kind ^= bits;
    ParseProblem problem = ParseAccount(reader_, bits, last_account_, batch_);
    if (problem.what != nullptr) return problem;
    const auto account = static_cast<uint32_t>(
        bits == 0 || batch_ == nullptr ? 0 : batch_->accounts.size());
    if (MayTransact() && kind == kTransaction) {
      has_transaction_ = true;
      BatchView::Transaction* transaction = nullptr;
      if (batch_ != nullptr) {
        transaction = &batch_->transactions.emplace_back();
        transaction->place = batch_->mutations.size();
        transaction->account = account;
      }
      return ParseTransaction(reader_, value_bytes_max_, transaction);
    }
    const bool expires = format_ == kExpiringFormat && kind == kPutThatExpires;
    has_expiry_ |= expires;
    MutationView mutation{.kind = expires ? MutationKind::kPut
                                          : static_cast<MutationKind>(kind)};
    problem = ParseMutation(reader_, value_bytes_max_, mutation);
    if (expires && problem.what == nullptr)
      problem = ParseExpiry(reader_, mutation);
    if (batch_ != nullptr) {
      batch_->mutations.push_back(mutation);
      if (format_ == kFormatWithAccounts)
        batch_->mutation_accounts.push_back(account);
    }
    return problem;
  }

  ByteReader reader_;
  const size_t value_bytes_max_;
  BatchView* const batch_;
  uint8_t format_ = 0;
  bool has_transaction_ = false;
  bool has_expiry_ = false;
  std::optional<AccountView> last_account_;
};

BatchView DecodeTick(absl::string_view payload) {
  ByteReader reader(payload.substr(1));
  BatchView batch{.timestamp = Timestamp(reader.ReadU64())};
  ExpiryTick& tick = batch.tick.emplace();
  tick.leases.resize(reader.ReadU32());
  for (auto& [lease, renewal] : tick.leases) {
    lease = static_cast<int64_t>(reader.ReadU64());
    renewal = reader.ReadU64();
  }
  tick.quorum = reader.ReadU8();
  return batch;
}

absl::StatusOr<BatchView> Decode(absl::string_view payload, bool is_ordered) {
  BatchView batch;
  const ParseProblem problem =
      BatchParser(payload, kValueBytesCeiling, &batch).Parse(is_ordered);
  if (problem.what != nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "malformed batch: ", problem.what, " at byte ", problem.offset));
  }
  return batch;
}

}  // namespace

absl::StatusOr<BatchView> DecodeBatch(absl::string_view payload) {
  return Decode(payload, /*is_ordered=*/false);
}

absl::StatusOr<BatchView> DecodeOrderedBatch(absl::string_view payload) {
  if (IsWellFormedTick(payload)) return DecodeTick(payload);
  return Decode(payload, /*is_ordered=*/true);
}

bool IsWellFormedBatch(absl::string_view payload, size_t value_bytes_max) {
  return BatchParser(payload, value_bytes_max, nullptr)
             .Parse(/*is_ordered=*/false)
             .what == nullptr;
}

bool IsWellFormedOrderedBatch(absl::string_view payload,
                              size_t value_bytes_max) {
  return BatchParser(payload, value_bytes_max, nullptr)
             .Parse(/*is_ordered=*/true)
             .what == nullptr;
}

bool HasAccounts(absl::string_view payload) {
  return payload.front() == kFormatWithAccounts;
}

Timestamp TimestampOfBatch(absl::string_view payload) {
  ByteReader reader(payload);
  reader.ReadU8();  // The version.
  return Timestamp(reader.ReadU64());
}

std::string WithTimestamp(absl::string_view payload, Timestamp timestamp,
                          size_t spare_bytes) {
  std::string stamped;
  stamped.reserve(payload.size() + spare_bytes);
  stamped.append(payload.data(), payload.size());
  DISTDB_CHECK(stamped.size() >= kBatchHeaderBytes, "a batch has a header");
  StoreLittleEndian(timestamp.value(), stamped.data() + 1);
  return stamped;
}

std::string EmptyBatch(Timestamp timestamp) {
  std::string payload;
  AppendU8(payload, kOrderedFormat);
  AppendU64(payload, timestamp.value());
  AppendU32(payload, 0);
  return payload;
}

std::string TickBatch(Timestamp clock, const ExpiryTick& tick) {
  DISTDB_CHECK(tick.leases.size() <= kTickLeasesMax, "the tick has room");
  std::string payload;
  AppendNumbers(payload, kTickFormat, clock.value(),
                static_cast<uint32_t>(tick.leases.size()));
  for (const auto& [lease, renewal] : tick.leases) {
    AppendNumbers(payload, static_cast<uint64_t>(lease), renewal);
  }
  AppendU8(payload, static_cast<uint8_t>(tick.quorum));
  return payload;
}

bool IsWellFormedTick(absl::string_view payload) {
  ByteReader reader(payload);
  if (reader.ReadU8() != kTickFormat) return false;
  const Timestamp clock(reader.ReadU64());
  const size_t count = reader.ReadU32();
  return reader.ok() && IsPossible(clock) && count <= kTickLeasesMax &&
         reader.remaining() == count * (8 + 8) + 1;
}

size_t EncodedBytes(const Mutation& mutation) {
  const size_t key_bytes = 1 + 4 + mutation.key.size();
  if (mutation.kind != MutationKind::kPut) return key_bytes;
  const size_t bytes = key_bytes + 4 + mutation.value.size();
  return mutation.expiry.kind == Expiry::Kind::kNone ? bytes : bytes + 8;
}

size_t BatchBuilder::BytesFor(const std::optional<Account>& account) const {
  if (!account.has_value()) return 0;
  ByteReader last(absl::string_view(body_).substr(account_at_));
  const AccountView next{account->name, account->password,
                         account->only_if_enabled};
  return account_at_ != 0 && ReadAccount(last) == next ? 0
                                                       : EncodedBytes(*account);
}

void BatchBuilder::AppendKind(uint8_t kind,
                              const std::optional<Account>& account) {
  if (BytesFor(account) == 0)
    return AppendU8(body_, account.has_value() ? kind | kSameAccount : kind);
  DISTDB_CHECK(account->name.size() <= AuthTable::kNameBytesMax,
               "the name is that of a user");
  AppendU8(body_, kind | kNewAccount);
  account_at_ = static_cast<uint32_t>(body_.size());
  AppendSized(body_, account->name);
  AppendU64(body_, account->password);
  AppendU8(body_, account->only_if_enabled ? 1 : 0);
}

void BatchBuilder::Add(const Mutation& mutation,
                       const std::optional<Account>& account) {
  DISTDB_CHECK(count_ < kBatchMutationsMax, "the batch has room");
  DISTDB_CHECK(mutation.key.size() <= kKeyBytesMax &&
                   mutation.value.size() <= kValueBytesCeiling,
               "the mutation is within its limits");
  const bool expires = mutation.expiry.kind != Expiry::Kind::kNone;
  AppendKind(expires ? kPutThatExpires : static_cast<uint8_t>(mutation.kind),
             account);
  AppendSized(body_, mutation.key);
  if (mutation.kind == MutationKind::kPut) {
    AppendSized(body_, mutation.value);
    if (expires) {
      DISTDB_CHECK(mutation.expiry.kind == Expiry::Kind::kAt &&
                       mutation.expiry.milliseconds >= 0 &&
                       mutation.expiry.milliseconds <= kExpiryMax,
                   "a batch says when a key expires");
      AppendU64(body_, static_cast<uint64_t>(mutation.expiry.milliseconds));
      has_expiries_ = true;
    }
  } else {
    DISTDB_CHECK(mutation.value.empty(), "a delete has no value");
  }
  ++count_;
}

void BatchBuilder::Add(const Transaction& transaction,
                       const std::optional<Account>& account) {
  DISTDB_CHECK(count_ < kBatchMutationsMax, "the batch has room");
  AppendKind(kTransaction, account);
  AppendTransaction(body_, transaction);
  has_transactions_ = true;
  ++count_;
}

std::string BatchBuilder::Build(Timestamp timestamp) {
  DISTDB_CHECK(!empty(), "a batch has mutations");
  std::string payload;
  payload.reserve(bytes());
  AppendU8(payload, account_at_ != 0    ? kFormatWithAccounts
                    : has_transactions_ ? kOrderedFormat
                    : has_expiries_     ? kExpiringFormat
                                        : kBatchFormat);
  AppendU64(payload, timestamp.value());
  AppendU32(payload, count_);
  payload += body_;
  *this = BatchBuilder();
  return payload;
}

void BatchLayout(PayloadLayout& layout) {
  enum Kind : uint8_t { kDeletes = 2, kTransacts = 3, kExpires = 4 };
  const uint64_t version = layout.Number("version", 1);
  layout.Number("timestamp", 8);
  if (version == kTickFormat) {
    layout.List("expired", 4, [&] {
      layout.Number("lease", 8);
      layout.Number("renewal", 8);
    });
    layout.Number("quorum", 1);
    return;
  }
  layout.List("mutations", 4, [&] {
    uint64_t kind = layout.Number("kind", 1);
    const uint64_t bits =
        version == kFormatWithAccounts ? kind & kAccountBits : 0;
    kind ^= bits;
    if (bits == kNewAccount) {
      layout.Bytes("user", 4);
      layout.Number("password", 8);
      layout.Number("only_if_enabled", 1);
    }
    if (kind == kTransacts) return TransactionLayout(layout);
    layout.Bytes("key", 4);
    if (kind != kDeletes) layout.Bytes("value", 4);
    if (kind == kExpires) layout.Number("expires_at", 8);
  });
}

}  // namespace distdb
