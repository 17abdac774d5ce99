#include "core/store/batch.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/little_endian.h"
#include "core/store/sized_reader.h"

namespace distdb {
namespace {

constexpr uint8_t kBatchFormat = 1;
constexpr uint8_t kOrderedFormat = 2;
constexpr uint8_t kExpiringFormat = 3;
constexpr uint8_t kTickFormat = 4;
constexpr uint8_t kAnonymousFormat = 5;
// In the place of a MutationKind.
constexpr uint8_t kTransaction = 3;
constexpr uint8_t kPutThatExpires = 4;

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
ParseProblem Parse(absl::string_view payload, bool is_ordered,
                   size_t value_bytes_max, BatchView* batch) {
  ByteReader reader(payload);
  const uint8_t format = reader.ReadU8();
  const Timestamp timestamp(reader.ReadU64());
  const uint32_t count = reader.ReadU32();
  if (!reader.ok()) return {"a truncated header", reader.offset()};
  const bool may_transact =
      is_ordered && (format == kOrderedFormat || format == kAnonymousFormat);
  const bool may_expire = !is_ordered && format == kExpiringFormat;
  if (format != kBatchFormat && !may_transact && !may_expire) {
    return {"an unknown version", 0};
  }
  if (count > kBatchMutationsMax || (count == 0 && format != kOrderedFormat)) {
    return {"a count of mutations out of range", 1 + 8};
  }
  if (batch != nullptr) {
    batch->timestamp = timestamp;
    batch->is_anonymous = format == kAnonymousFormat;
    // The count is the sender's word; the bytes say what is possible.
    batch->mutations.reserve(
        std::min<size_t>(count, payload.size() / kMutationBytesMin));
  }
  uint32_t transactions = 0;
  uint32_t expiries = 0;
  for (uint32_t i = 0; i < count; ++i) {
    ParseProblem problem;
    const size_t offset = reader.offset();
    const uint8_t kind = reader.ReadU8();
    if (!reader.ok()) return {"fewer mutations than declared", offset};
    if (may_transact && kind == kTransaction) {
      ++transactions;
      BatchView::Transaction* transaction = nullptr;
      if (batch != nullptr) {
        transaction = &batch->transactions.emplace_back();
        transaction->place = batch->mutations.size();
      }
      problem = ParseTransaction(reader, value_bytes_max, transaction);
    } else {
      const bool expires = may_expire && kind == kPutThatExpires;
      MutationView mutation{.kind = expires ? MutationKind::kPut
                                            : static_cast<MutationKind>(kind)};
      problem = ParseMutation(reader, value_bytes_max, mutation);
      if (expires && problem.what == nullptr) {
        ++expiries;
        problem = ParseExpiry(reader, mutation);
      }
      if (batch != nullptr) batch->mutations.push_back(mutation);
    }
    if (problem.what != nullptr) return problem;
  }
  if (reader.remaining() > 0) return {"trailing bytes", reader.offset()};
  if (format == kOrderedFormat && transactions == 0 && count > 0) {
    return {"a version that requires a transaction, but no transaction", 0};
  }
  if (may_expire && expiries == 0) {
    return {"a version that requires an expiry, but no expiry", 0};
  }
  return ParseProblem();
}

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
      Parse(payload, is_ordered, kValueBytesCeiling, &batch);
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
  return Parse(payload, /*is_ordered=*/false, value_bytes_max, nullptr).what ==
         nullptr;
}

bool IsWellFormedOrderedBatch(absl::string_view payload,
                              size_t value_bytes_max) {
  return Parse(payload, /*is_ordered=*/true, value_bytes_max, nullptr).what ==
         nullptr;
}

bool IsAnonymousBatch(absl::string_view payload) {
  return payload.front() == kAnonymousFormat;
}

Timestamp TimestampOfBatch(absl::string_view payload) {
  ByteReader reader(payload);
  reader.ReadU8();  // The version.
  return Timestamp(reader.ReadU64());
}

std::string WithTimestamp(absl::string_view payload, Timestamp timestamp) {
  std::string stamped(payload);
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

void BatchBuilder::Add(const Mutation& mutation) {
  DISTDB_CHECK(count_ < kBatchMutationsMax, "the batch has room");
  DISTDB_CHECK(mutation.key.size() <= kKeyBytesMax &&
                   mutation.value.size() <= kValueBytesCeiling,
               "the mutation is within its limits");
  const bool expires = mutation.expiry.kind != Expiry::Kind::kNone;
  AppendU8(body_,
           expires ? kPutThatExpires : static_cast<uint8_t>(mutation.kind));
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

void BatchBuilder::Add(const Transaction& transaction) {
  DISTDB_CHECK(count_ < kBatchMutationsMax, "the batch has room");
  AppendU8(body_, kTransaction);
  AppendTransaction(body_, transaction);
  has_transactions_ = true;
  ++count_;
}

std::string BatchBuilder::Build(Timestamp timestamp) {
  DISTDB_CHECK(!empty(), "a batch has mutations");
  std::string payload;
  payload.reserve(bytes());
  AppendU8(payload, is_anonymous_       ? kAnonymousFormat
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
    const uint64_t kind = layout.Number("kind", 1);
    if (kind == kTransacts) return TransactionLayout(layout);
    layout.Bytes("key", 4);
    if (kind != kDeletes) layout.Bytes("value", 4);
    if (kind == kExpires) layout.Number("expires_at", 8);
  });
}

}  // namespace distdb
