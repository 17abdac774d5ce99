#include "core/store/batch.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/little_endian.h"
#include "core/store/hybrid_clock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

Mutation Put(std::string key, std::string value) {
  return {MutationKind::kPut, std::move(key), std::move(value)};
}
Mutation Delete(std::string key) {
  return {MutationKind::kDelete, std::move(key), ""};
}

std::string Encode(Timestamp timestamp,
                   const std::vector<Mutation>& mutations) {
  BatchBuilder builder;
  for (const Mutation& mutation : mutations) builder.Add(mutation);
  return builder.Build(timestamp);
}

std::string Encode(const BatchView& batch) {
  BatchBuilder builder;
  for (const MutationView& mutation : batch.mutations) {
    builder.Add({mutation.kind, std::string(mutation.key),
                 std::string(mutation.value)});
  }
  return builder.Build(batch.timestamp);
}

// What DecodeBatch says of `payload`, which IsWellFormedBatch must confirm. The
// bytes are copied to the heap, exactly, so that a sanitizer sees a read
// beyond them.
std::string Problem(absl::string_view payload) {
  auto copy = std::make_unique<char[]>(payload.size());
  std::copy(payload.begin(), payload.end(), copy.get());
  const absl::string_view exact(copy.get(), payload.size());
  const absl::StatusOr<BatchView> batch = DecodeBatch(exact);
  EXPECT_EQ(batch.ok(), IsWellFormedBatch(exact, kValueBytesCeiling))
      << batch.status();
  if (batch.ok()) {
    EXPECT_EQ(Encode(*batch), payload) << "a batch has one encoding";
    return "";
  }
  EXPECT_EQ(batch.status().code(), absl::StatusCode::kInvalidArgument);
  return std::string(batch.status().message());
}

// splitmix64: a fixed sequence per seed, on every machine.
uint64_t Next(uint64_t& state) {
  uint64_t z = state += 0x9E3779B97F4A7C15;
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
  return z ^ (z >> 31);
}

TEST(BatchTest, HasTheBytesThatTheHeaderDescribes) {
  EXPECT_EQ(Encode(Timestamp(0x0807060504030201), {Put("k", "vw"), Delete("")}),
            std::string("\x01"
                        "\x01\x02\x03\x04\x05\x06\x07\x08"
                        "\x02\0\0\0"
                        "\x01\x01\0\0\0k\x02\0\0\0vw"
                        "\x02\0\0\0\0",
                        30));
}

TEST(BatchTest, DecodesWhatItEncoded) {
  const std::string binary("\0\xFF\n", 3);
  const std::string payload =
      Encode(Timestamp(42),
             {Put("a", "1"), Delete(binary), Put("", binary), Put("a", "")});
  const absl::StatusOr<BatchView> batch = DecodeBatch(payload);
  ASSERT_TRUE(batch.ok()) << batch.status();
  EXPECT_EQ(batch->timestamp, Timestamp(42));
  ASSERT_EQ(batch->mutations.size(), 4u);
  EXPECT_EQ(batch->mutations[0].key, "a");
  EXPECT_EQ(batch->mutations[0].value, "1");
  EXPECT_EQ(batch->mutations[1].kind, MutationKind::kDelete);
  EXPECT_EQ(batch->mutations[1].key, binary);
  EXPECT_EQ(batch->mutations[2].key, "");
  EXPECT_EQ(batch->mutations[2].value, binary);
  EXPECT_EQ(batch->mutations[3].kind, MutationKind::kPut);
  EXPECT_EQ(batch->mutations[3].value, "");
}

Mutation Expiring(std::string key, int64_t at) {
  return {MutationKind::kPut, std::move(key), "v", {Expiry::Kind::kAt, at}};
}

TEST(BatchTest, AKeyThatExpiresMakesAnotherVersion) {
  const std::string payload =
      Encode(Timestamp(1), {Put("a", ""), Expiring("k", 0x0102)});
  EXPECT_EQ(payload, std::string("\x03"
                                 "\x01\0\0\0\0\0\0\0"
                                 "\x02\0\0\0"
                                 "\x01\x01\0\0\0a\0\0\0\0"
                                 "\x04\x01\0\0\0k\x01\0\0\0v"
                                 "\x02\x01\0\0\0\0\0\0",
                                 42));
  const absl::StatusOr<BatchView> batch = DecodeBatch(payload);
  ASSERT_TRUE(batch.ok()) << batch.status();
  EXPECT_EQ(batch->mutations[0].expires_at, kNoExpiry);
  EXPECT_EQ(batch->mutations[1].kind, MutationKind::kPut);
  EXPECT_EQ(batch->mutations[1].expires_at, 0x0102);
  // A mode with one order of all writes has transactions for that.
  EXPECT_FALSE(DecodeOrderedBatch(payload).ok());
  std::string none = Encode(Timestamp(1), {Put("k", "v")});
  none[0] = 3;
  EXPECT_EQ(Problem(none),
            "malformed batch: a version that requires an expiry, but no expiry "
            "at byte 0");
  EXPECT_EQ(Problem(payload.substr(0, 41)),
            "malformed batch: a truncated expiry at byte 34");
  std::string beyond = payload;
  beyond.back() = '\x7f';
  EXPECT_EQ(Problem(beyond),
            "malformed batch: an expiry out of range at byte 34");
}

TEST(BatchTest, EachWriteKeepsItsAccountInAnySequence) {
  const std::optional<Account> accounts[] = {
      std::nullopt, Account(), Account{"ann", 1}, Account{"ann", 1, true}};
  // Each octal digit chooses an account, and whether the write is a transaction.
  for (int digits = 0; digits < 8 * 8 * 8; ++digits) {
    const int writes[] = {digits % 8, digits / 8 % 8, digits / 64};
    BatchBuilder builder;
    for (const int write : writes) {
      const size_t bytes =
          builder.bytes() + builder.BytesFor(accounts[write / 2]);
      if (write % 2 == 1) {
        builder.Add(Transaction(), accounts[write / 2]);
      } else {
        builder.Add(Delete("k"), accounts[write / 2]);
        EXPECT_EQ(builder.bytes(), bytes + EncodedBytes(Delete("k")));
      }
    }
    const std::string payload = builder.Build(Timestamp(1));
    const BatchView batch = DecodeOrderedBatch(payload).value();
    size_t mutations = 0;
    size_t transactions = 0;
    for (const int write : writes) {
      const Account* const read =
          write % 2 == 1
              ? batch.AccountOf(batch.transactions.at(transactions++))
              : batch.AccountOfMutation(mutations++);
      EXPECT_EQ(read == nullptr ? accounts[0] : *read, accounts[write / 2])
          << digits;
    }
    EXPECT_EQ(HasAccounts(payload), !batch.accounts.empty());
  }
}

TEST(BatchTest, AccountsHaveOneEncodingAndNeedOneLog) {
  const auto account = [](const std::string& name, char only_if_enabled) {
    std::string bytes = "\x82";
    AppendSized(bytes, name);
    AppendU64(bytes, 7);
    return bytes + only_if_enabled;
  };
  // Two deletes of the empty key, with these kinds.
  const auto deletes = [](const std::string& first, const std::string& second) {
    std::string payload;
    AppendNumbers(payload, uint8_t{5}, uint64_t{1}, uint32_t{2});
    AppendSized(payload += first, "");
    AppendSized(payload += second, "");
    return payload;
  };
  const std::string ann = account("ann", 1);
  const std::string same{0x42};
  const std::string valid = deletes(ann, same);
  BatchBuilder builder;
  for (int i = 0; i < 2; ++i) builder.Add(Delete(""), Account{"ann", 7, true});
  EXPECT_EQ(builder.Build(Timestamp(1)), valid);
  EXPECT_FALSE(DecodeBatch(valid).ok());
  std::vector<std::string> malformed = {
      deletes(ann, ann),
      deletes(same, ann),
      deletes("\x02", "\x02"),
      deletes(ann, "\xc2"),
      deletes(account("ann", 2), same),
      deletes(account(std::string(1025, 'a'), 1), same),
      "\x01" + valid.substr(1),
      "\x05" + EmptyBatch(Timestamp(1)).substr(1)};
  for (size_t size = 0; size < valid.size(); ++size)
    malformed.push_back(valid.substr(0, size));
  for (size_t i = 0; i < malformed.size(); ++i) {
    EXPECT_FALSE(DecodeOrderedBatch(malformed[i]).ok()) << i;
    EXPECT_FALSE(IsWellFormedOrderedBatch(malformed[i], kValueBytesMax)) << i;
  }
}

TEST(BatchTest, TakesKeysAndValuesUpToTheirLimits) {
  const Mutation largest =
      Put(std::string(kKeyBytesMax, 'k'), std::string(kValueBytesCeiling, 'v'));
  EXPECT_EQ(EncodedBytes(largest), MutationBytesMax(kValueBytesCeiling));
  EXPECT_EQ(Problem(Encode(Timestamp(1), {largest})), "");
}

TEST(BatchTest, IsMalformedWhereTheClusterTakesNoSuchValue) {
  for (const size_t value_bytes_max : {kValueBytesMax, 3 * kValueBytesMax}) {
    const std::string value(value_bytes_max, 'v');
    EXPECT_TRUE(IsWellFormedBatch(Encode(Timestamp(1), {Put("k", value)}),
                                  value_bytes_max));
    EXPECT_FALSE(IsWellFormedBatch(
        Encode(Timestamp(1), {Put("k", value + "v")}), value_bytes_max));
  }
}

TEST(BatchTest, NamesWhatIsWrongAndWhere) {
  const std::string good = Encode(Timestamp(1), {Put("key", "value")});
  auto with = [&](size_t offset, absl::string_view bytes) {
    std::string bad = good;
    return bad.replace(offset, bytes.size(), bytes.data(), bytes.size());
  };
  const std::string malformed = "malformed batch: ";
  EXPECT_EQ(Problem(good), "");
  EXPECT_EQ(Problem(""), malformed + "a truncated header at byte 0");
  EXPECT_EQ(Problem(good.substr(0, 12)),
            malformed + "a truncated header at byte 9");
  EXPECT_EQ(Problem(with(0, "\x02")),
            malformed + "an unknown version at byte 0");
  EXPECT_EQ(Problem(with(9, absl::string_view("\0", 1))),
            malformed + "a count of mutations out of range at byte 9");
  EXPECT_EQ(Problem(with(9, "\x41\x42\x0F")),  // 1,000,001
            malformed + "a count of mutations out of range at byte 9");
  EXPECT_EQ(Problem(with(9, "\x02")),
            malformed + "fewer mutations than declared at byte 30");
  EXPECT_EQ(Problem(with(13, "\x03")),
            malformed + "an unknown kind of mutation at byte 13");
  EXPECT_EQ(Problem(with(14, absl::string_view("\x01\x00\x01", 3))),  // 65,537
            malformed + "an oversized key at byte 14");
  EXPECT_EQ(Problem(good.substr(0, 20)),
            malformed + "a truncated key at byte 14");
  EXPECT_EQ(Problem(with(21, absl::string_view("\x01\x00\x00\x01", 4))),
            malformed + "an oversized value at byte 21");
  EXPECT_EQ(Problem(with(21, "\x06")),
            malformed + "a truncated value at byte 21");
  EXPECT_EQ(Problem(good + "x"), malformed + "trailing bytes at byte 30");
}

TEST(BatchTest, NoPrefixOfABatchIsABatch) {
  const std::string good =
      Encode(Timestamp(7), {Put("k", "v"), Delete("key"), Put("x", "yz")});
  for (size_t size = 0; size < good.size(); ++size) {
    EXPECT_NE(Problem(good.substr(0, size)), "") << size;
  }
}

TEST(BatchTest, MutatedBytesAreRefusedOrReencodeToThemselves) {
  const std::string good = Encode(
      Timestamp(7), {Put("k", "v"), Delete("key"), Put("x", ""), Delete("")});
  uint64_t state = 1;
  int well_formed = 0;
  constexpr int kRounds = 20'000;
  for (int round = 0; round < kRounds; ++round) {
    std::string bytes = good;
    const uint64_t edits = 1 + Next(state) % 3;
    for (uint64_t edit = 0; edit < edits && !bytes.empty(); ++edit) {
      const size_t at = Next(state) % bytes.size();
      switch (Next(state) % 3) {
        case 0:
          bytes[at] = static_cast<char>(Next(state) % 4);
          break;
        case 1:
          bytes.erase(at, 1 + Next(state) % 4);
          break;
        default:
          bytes.insert(at, 1 + Next(state) % 4,
                       static_cast<char>(Next(state) % 4));
      }
    }
    if (Problem(bytes).empty()) ++well_formed;
  }
  EXPECT_GT(well_formed, kRounds / 100) << "the test reaches good batches";
  EXPECT_LT(well_formed, kRounds / 2) << "the test reaches bad batches";
}

TEST(BatchTest, RandomBytesAreNoBatch) {
  uint64_t state = 2;
  for (int round = 0; round < 5'000; ++round) {
    std::string bytes(Next(state) % 64, '\0');
    for (char& byte : bytes) byte = static_cast<char>(Next(state));
    EXPECT_NE(Problem(bytes), "");
  }
}

TEST(BatchBuilderTest, KnowsItsSizeAndIsEmptyAfterBuild) {
  BatchBuilder builder;
  EXPECT_TRUE(builder.empty());
  size_t bytes = kBatchHeaderBytes;
  for (const Mutation& mutation : {Put("k", "v"), Delete("key")}) {
    builder.Add(mutation);
    bytes += EncodedBytes(mutation);
    EXPECT_EQ(builder.bytes(), bytes);
  }
  EXPECT_EQ(builder.count(), 2u);
  EXPECT_EQ(builder.Build(Timestamp(1)).size(), bytes);
  EXPECT_TRUE(builder.empty());
  EXPECT_EQ(builder.bytes(), kBatchHeaderBytes);
}

TEST(BatchBuilderTest, ChecksThatMutationsAreWithinTheirLimits) {
  BatchBuilder builder;
  EXPECT_DEATH(builder.Add(Put(std::string(kKeyBytesMax + 1, 'k'), "")),
               "within its limits");
  EXPECT_DEATH(builder.Build(Timestamp(1)), "a batch has mutations");
}

TEST(BatchTest, ATickIsWellFormedOnlyWithinItsLimitsAndAtItsExactSize) {
  const std::string tick = TickBatch(Timestamp(1), {{{7, 8}}});
  for (size_t size = 0; size <= tick.size() + 1; ++size)
    EXPECT_EQ(IsWellFormedTick((tick + "x").substr(0, size)),
              size == tick.size());
  EXPECT_FALSE(IsWellFormedTick(TickBatch(kTimestampsEnd, {})));
  for (const uint32_t leases : {kTickLeasesMax, kTickLeasesMax + 1}) {
    std::string payload = tick.substr(0, 1 + 8);
    AppendU32(payload, leases);
    payload.append(leases * (8 + 8) + 1, '\1');
    EXPECT_EQ(IsWellFormedTick(payload), leases == kTickLeasesMax);
  }
}

}  // namespace
}  // namespace distdb
