#include "core/apply/operations.h"

#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "core/apply/ordered_batch.h"
#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "core/log/crc32c.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using Kind = OperationKind;
using Condition = OperationCondition;

Expiry In(int64_t milliseconds) { return {Expiry::Kind::kIn, milliseconds}; }
Expiry At(int64_t milliseconds) { return {Expiry::Kind::kAt, milliseconds}; }

// "(nil)", "OK", "3", "\"value\"" or the error; and what is left of a key.
std::string Tell(const Result& result) {
  std::string text;
  switch (result.kind) {
    case Result::Kind::kNothing:
      text = "(nil)";
      break;
    case Result::Kind::kOk:
      text = "OK";
      break;
    case Result::Kind::kInteger:
      text = std::to_string(result.integer);
      break;
    case Result::Kind::kBytes:
      text = "\"" + result.bytes + "\"";
      break;
    case Result::Kind::kError:
      text = result.bytes;
  }
  if (result.left >= 0) text += " for " + std::to_string(result.left) + " ms";
  return text;
}

// A store that is written as a replica writes it: in the bytes of batches.
class OperationsTest : public ::testing::Test {
 protected:
  Outcome Do(const Transaction& transaction) {
    BatchBuilder builder;
    builder.Add(transaction);
    return Apply(builder.Build(Timestamp(0))).transactions.at(0);
  }
  std::string Do(const Operation& operation) {
    const Outcome outcome = Do(Transaction{{}, {operation}});
    EXPECT_TRUE(outcome.executed);
    return Tell(outcome.results.at(0));
  }
  std::string Get(const std::string& key) {
    return Do({.kind = Kind::kGet, .key = key});
  }
  std::string Set(const std::string& key, const std::string& value,
                  Expiry expiry = {}) {
    return Do(
        {.kind = Kind::kSet, .key = key, .value = value, .expiry = expiry});
  }
  void Pass(int64_t milliseconds) { now_ += milliseconds; }
  uint64_t VersionOf(const std::string& key) const {
    const EntryPtr entry = store_.Find(key);
    return entry == nullptr ? 0 : entry->version.timestamp.value();
  }

  Applied Apply(const std::string& payload) {
    const std::string stamped = WithTimestamp(
        payload, Timestamp(static_cast<uint64_t>(now_ * kMillisecond)));
    const absl::StatusOr<BatchView> batch = DecodeOrderedBatch(stamped);
    EXPECT_TRUE(batch.ok()) << batch.status();
    ++position_;
    return ApplyInOrder({Epoch(1), NodeId(0), Seq(position_)}, position_,
                        *batch, kValueBytesMax, store_);
  }

  Store store_;
  int64_t now_ = 1'000'000;
  uint64_t position_ = 0;
};

TEST_F(OperationsTest, SetsAndGets) {
  EXPECT_EQ(Get("k"), "(nil)");
  EXPECT_EQ(Set("k", "v"), "OK");
  EXPECT_EQ(Get("k"), "\"v\"");
  EXPECT_EQ(Do({.kind = Kind::kLook, .key = "k"}), "1");
  EXPECT_EQ(Do({.kind = Kind::kLook, .key = "x"}), "0");
  EXPECT_EQ(Do({.kind = Kind::kDelete, .key = "k"}), "1");
  EXPECT_EQ(Do({.kind = Kind::kDelete, .key = "k"}), "0");
  EXPECT_TRUE(store_.entries().empty()) << "a delete leaves nothing";
}

TEST_F(OperationsTest, SetsOnACondition) {
  const auto set = [&](Condition condition, const std::string& value,
                       bool returns_old) {
    return Do({.kind = Kind::kSet,
               .key = "k",
               .value = value,
               .condition = condition,
               .returns_old = returns_old});
  };
  EXPECT_EQ(set(Condition::kIfPresent, "1", false), "(nil)");
  EXPECT_EQ(set(Condition::kIfPresent, "1", true), "(nil)");
  EXPECT_EQ(Get("k"), "(nil)");
  EXPECT_EQ(set(Condition::kIfAbsent, "2", false), "OK");
  EXPECT_EQ(set(Condition::kIfAbsent, "3", false), "(nil)");
  EXPECT_EQ(set(Condition::kIfAbsent, "3", true), "\"2\"");
  EXPECT_EQ(Get("k"), "\"2\"");
  EXPECT_EQ(set(Condition::kIfPresent, "4", true), "\"2\"");
  EXPECT_EQ(set(Condition::kAlways, "5", true), "\"4\"");
  EXPECT_EQ(Do({.kind = Kind::kDelete, .key = "k", .returns_old = true}),
            "\"5\"");
  EXPECT_EQ(Do({.kind = Kind::kDelete, .key = "k", .returns_old = true}),
            "(nil)");
}

TEST_F(OperationsTest, AKeyThatIsThereSkipsWhatFollows) {
  const auto set = [&](const std::string& key) {
    return Operation{.kind = Kind::kSet, .key = key, .value = "v"};
  };
  const auto skip = [&](const std::string& key, int64_t number) {
    return Operation{.kind = Kind::kSkipIfThere, .key = key, .number = number};
  };
  std::vector<std::string> told;
  const Outcome outcome =
      Do(Transaction{{},
                     {skip("a", 2), set("a"), skip("a", 2), set("b"), set("c"),
                      set("d"), skip("d", 99), set("e")}});
  for (const Result& result : outcome.results) told.push_back(Tell(result));
  EXPECT_EQ(told, (std::vector<std::string>{"0", "OK", "1", "(nil)", "(nil)",
                                            "OK", "1", "(nil)"}));
  EXPECT_EQ(Get("b"), "(nil)");
}

TEST_F(OperationsTest, CountsAsRedisDoes) {
  const auto increment = [&](int64_t number) {
    return Do({.kind = Kind::kIncrement, .key = "n", .number = number});
  };
  EXPECT_EQ(increment(1), "1");
  EXPECT_EQ(increment(-3), "-2");
  EXPECT_EQ(Get("n"), "\"-2\"");
  for (const char* text :
       {"", " 1", "+1", "01", "-0", "1.0", "x", "9223372036854775808", "1 "}) {
    Set("n", text);
    EXPECT_EQ(increment(1), "ERR value is not an integer or out of range");
    EXPECT_EQ(Get("n"), "\"" + std::string(text) + "\"");
  }
  Set("n", "9223372036854775807");
  EXPECT_EQ(increment(1), "ERR increment or decrement would overflow");
  EXPECT_EQ(increment(-1), "9223372036854775806");
  Set("n", "-9223372036854775808");
  EXPECT_EQ(increment(-1), "ERR increment or decrement would overflow");
  EXPECT_EQ(increment(0), "-9223372036854775808");
}

TEST_F(OperationsTest, AddsDecimalNumbers) {
  const auto increment = [&](const std::string& number) {
    return Do({.kind = Kind::kIncrementFloat, .key = "n", .value = number});
  };
  EXPECT_EQ(increment("10.50"), "\"10.5\"");
  EXPECT_EQ(increment("0.1"), "\"10.6\"");
  Set("n", "5.0e3");
  EXPECT_EQ(increment("2.0e2"), "\"5200\"");
  EXPECT_EQ(Get("n"), "\"5200\"");
  EXPECT_EQ(increment("x"), "ERR value is not a valid float");
  EXPECT_EQ(increment("inf"), "ERR increment would produce NaN or Infinity");
  Set("n", "five");
  EXPECT_EQ(increment("1"), "ERR value is not a valid float");
}

TEST_F(OperationsTest, AppendsAndOverwritesAPart) {
  const auto append = [&](const std::string& key, const std::string& value) {
    return Do({.kind = Kind::kAppend, .key = key, .value = value});
  };
  const auto overwrite = [&](const std::string& key, int64_t offset,
                             const std::string& value) {
    return Do({.kind = Kind::kSetRange,
               .key = key,
               .value = value,
               .number = offset});
  };
  EXPECT_EQ(append("k", "Hello "), "6");
  EXPECT_EQ(append("k", "World"), "11");
  EXPECT_EQ(overwrite("k", 6, "Redis"), "11");
  EXPECT_EQ(Get("k"), "\"Hello Redis\"");
  EXPECT_EQ(overwrite("k", 10, "!!"), "12");
  EXPECT_EQ(overwrite("x", 2, "a"), "3");
  EXPECT_EQ(Get("x"), "\"" + std::string("\0\0a", 3) + "\"");
  EXPECT_EQ(overwrite("k", 0, ""), "12");
  EXPECT_EQ(overwrite("y", 5, ""), "0");
  EXPECT_EQ(Get("y"), "(nil)");
  EXPECT_EQ(overwrite("k", -1, "a"), "ERR offset is out of range");
  const std::string too_large =
      "ERR string exceeds maximum allowed size (1048576 bytes)";
  EXPECT_EQ(overwrite("k", kValueBytesMax, "a"), too_large);
  EXPECT_EQ(overwrite("k", std::numeric_limits<int64_t>::max(), "a"),
            too_large);
  Set("k", std::string(kValueBytesMax - 1, 'v'));
  EXPECT_EQ(append("k", "vv"), too_large);
  EXPECT_EQ(append("k", "v"), "1048576");
}

TEST_F(OperationsTest, RenamesWithTheExpiry) {
  const auto rename = [&](const std::string& from, const std::string& to,
                          Condition condition = Condition::kAlways) {
    return Do({.kind = Kind::kRename,
               .key = from,
               .value = to,
               .condition = condition});
  };
  EXPECT_EQ(rename("a", "b"), "ERR no such key");
  Set("a", "1", In(100));
  Set("b", "2");
  EXPECT_EQ(rename("a", "b", Condition::kIfAbsent), "0");
  EXPECT_EQ(rename("a", "a"), "OK");
  EXPECT_EQ(rename("a", "a", Condition::kIfAbsent), "0");
  EXPECT_EQ(rename("a", "b"), "OK");
  EXPECT_EQ(Get("a"), "(nil)");
  EXPECT_EQ(Get("b"), "\"1\" for 100 ms");
  EXPECT_EQ(rename("b", "c", Condition::kIfAbsent), "1");
  Pass(100);
  EXPECT_EQ(Get("c"), "(nil)");
}

TEST_F(OperationsTest, KeysExpireByTheTimeOfTheLog) {
  Set("k", "v", In(100));
  Set("l", "v", At(now_ + 50));
  EXPECT_EQ(Do(Transaction{{}, {{.kind = Kind::kLook, .key = "l"}}})
                .results.at(0)
                .expires_at_ms,
            now_ + 50);
  Pass(49);
  EXPECT_EQ(Get("k"), "\"v\" for 51 ms");
  EXPECT_EQ(Get("l"), "\"v\" for 1 ms");
  Pass(1);
  EXPECT_EQ(Get("l"), "(nil)");
  EXPECT_EQ(store_.entries().size(), 1u) << "nothing is left of it";
  Pass(-1000);  // Another leader's clock.
  EXPECT_EQ(Get("k"), "\"v\" for 50 ms");
  Pass(1050);
  EXPECT_EQ(Get("k"), "(nil)");
  EXPECT_EQ(store_.next_expiry(), kNoExpiry);
}

TEST_F(OperationsTest, KnowsWhatKeepsAnExpiry) {
  Set("k", "1", In(100));
  EXPECT_EQ(Do({.kind = Kind::kIncrement, .key = "k", .number = 1}), "2");
  EXPECT_EQ(Do({.kind = Kind::kAppend, .key = "k", .value = "0"}), "2");
  EXPECT_EQ(Get("k"), "\"20\" for 100 ms");
  Set("k", "2", {Expiry::Kind::kKeep, 0});
  EXPECT_EQ(Get("k"), "\"2\" for 100 ms");
  Set("k", "3");
  EXPECT_EQ(Get("k"), "\"3\"");
  Set("k", "4", In(100));
  BatchBuilder builder;
  builder.Add(Mutation{MutationKind::kPut, "k", "5"});
  EXPECT_EQ(Apply(builder.Build(Timestamp(0))).existed,
            std::vector<bool>{true});
  EXPECT_EQ(Get("k"), "\"5\"") << "a plain write takes it away";
  EXPECT_EQ(store_.next_expiry(), kNoExpiry);
}

TEST_F(OperationsTest, ExpiresOnACondition) {
  const auto expire = [&](int64_t milliseconds, Condition condition) {
    return Do({.kind = Kind::kExpire,
               .key = "k",
               .condition = condition,
               .expiry = In(milliseconds)});
  };
  EXPECT_EQ(expire(100, Condition::kAlways), "0");
  Set("k", "v");
  EXPECT_EQ(expire(100, Condition::kIfPresent), "0");
  EXPECT_EQ(expire(100, Condition::kIfPresentAndEarlier), "0");
  EXPECT_EQ(expire(100, Condition::kIfLater), "0");
  EXPECT_EQ(expire(100, Condition::kIfAbsent), "1");
  EXPECT_EQ(expire(90, Condition::kIfAbsent), "0");
  EXPECT_EQ(expire(100, Condition::kIfLater), "0");
  EXPECT_EQ(expire(110, Condition::kIfLater), "1");
  EXPECT_EQ(expire(110, Condition::kIfEarlier), "0");
  EXPECT_EQ(expire(90, Condition::kIfEarlier), "1");
  EXPECT_EQ(expire(90, Condition::kIfPresentAndEarlier), "0");
  EXPECT_EQ(expire(80, Condition::kIfPresentAndEarlier), "1");
  EXPECT_EQ(Do({.kind = Kind::kPersist, .key = "k"}), "1");
  EXPECT_EQ(Do({.kind = Kind::kPersist, .key = "k"}), "0");
  EXPECT_EQ(expire(90, Condition::kIfEarlier), "1");
  EXPECT_EQ(expire(std::numeric_limits<int64_t>::max(), Condition::kAlways),
            "1");
  EXPECT_EQ(expire(-1, Condition::kAlways), "1");
  EXPECT_EQ(Get("k"), "(nil)");
  EXPECT_EQ(Set("k", "v", At(1)), "OK");
  EXPECT_EQ(Get("k"), "(nil)");
}

TEST_F(OperationsTest, MuchThatExpiresAtOnceIsGoneAtOnceAndTakenAwayInParts) {
  BatchBuilder builder;
  Transaction transaction;
  for (int i = 0; i < 2 * Store::kExpiredMax + 1; ++i) {
    transaction.operations.push_back({.kind = Kind::kSet,
                                      .key = "k" + std::to_string(i),
                                      .value = "v",
                                      .expiry = In(10)});
  }
  Do(transaction);
  Pass(10);
  Apply(EmptyBatch(Timestamp(0)));
  EXPECT_EQ(store_.entries().size(), Store::kExpiredMax + 1u);
  bool more = true;
  EXPECT_TRUE(store_.Page(List{}, more).empty());
  EXPECT_FALSE(more);
  for (const auto& [key, entry] : store_.entries()) {
    EXPECT_EQ(store_.Find(key), nullptr);
  }
  const std::string left(store_.entries().begin()->key);
  EXPECT_EQ(Do({.kind = Kind::kSet,
                .key = left,
                .value = "w",
                .condition = Condition::kIfAbsent}),
            "OK");
  Apply(EmptyBatch(Timestamp(0)));
  EXPECT_EQ(store_.live_keys(), 1u);
  EXPECT_EQ(Get(left), "\"w\"");
}

TEST_F(OperationsTest, AGuardThatDoesNotHoldLeavesAllAsItWas) {
  Set("k", "1");
  const uint64_t version = VersionOf("k");
  const auto guarded = [&](std::vector<Guard> guards) {
    return Do(Transaction{
                  std::move(guards),
                  {{.kind = Kind::kIncrement, .key = "k", .number = 1}}})
        .executed;
  };
  EXPECT_TRUE(guarded({{"k", version}, {"absent", 0}}));
  EXPECT_FALSE(guarded({{"k", version}})) << "it has changed since";
  EXPECT_FALSE(guarded({{"k", 0}}));
  EXPECT_FALSE(guarded({{"absent", 1}}));
  EXPECT_EQ(Get("k"), "\"2\"");
  const uint64_t before = VersionOf("k");
  Do({.kind = Kind::kExpire, .key = "k", .expiry = In(10)});
  EXPECT_NE(VersionOf("k"), before) << "an expiry is a change";
  EXPECT_EQ(VersionOf("k"), position_);
  Pass(10);
  EXPECT_TRUE(guarded({{"k", 0}}));
}

TEST_F(OperationsTest, EachSeesTheOnesBeforeItAndAnErrorUndoesNothing) {
  const Outcome outcome =
      Do(Transaction{{},
                     {{.kind = Kind::kSet, .key = "k", .value = "a"},
                      {.kind = Kind::kIncrement, .key = "k", .number = 1},
                      {.kind = Kind::kAppend, .key = "k", .value = "b"},
                      {.kind = Kind::kGet, .key = "k"},
                      {.kind = Kind::kFlush},
                      {.kind = Kind::kGet, .key = "k"}}});
  ASSERT_EQ(outcome.results.size(), 6u);
  EXPECT_EQ(Tell(outcome.results[1]),
            "ERR value is not an integer or out of range");
  EXPECT_EQ(Tell(outcome.results[3]), "\"ab\"");
  EXPECT_EQ(Tell(outcome.results[4]), "OK");
  EXPECT_EQ(Tell(outcome.results[5]), "(nil)");
  EXPECT_EQ(store_.live_keys(), 0u);
}

TEST_F(OperationsTest, WhereNobodyWaitsItDoesTheSameAndCopiesNoValue) {
  Set("k", std::string(kValueBytesMax, 'v'));
  Set("small", "v");
  TransactionView transaction;
  transaction.operations = {
      {.kind = Kind::kDelete, .key = "small", .returns_old = true},
      {.kind = Kind::kSkipIfThere, .key = "k", .number = 1},
      {.kind = Kind::kSet, .key = "skipped"}};
  transaction.operations.insert(transaction.operations.end(), 15,
                                {.kind = Kind::kGet, .key = "k"});
  // That would be too much to answer.
  transaction.operations.push_back(
      {.kind = Kind::kDelete, .key = "k", .returns_old = true});
  const Outcome outcome =
      Transact(transaction, {Timestamp(++position_)}, kValueBytesMax, store_,
               etcd::AnswerKeys::kNone);
  EXPECT_TRUE(outcome.results.empty());
  EXPECT_EQ(store_.live_keys(), 1u);
  EXPECT_NE(store_.Find("k"), nullptr);
}

TEST_F(OperationsTest, AFlushDuringASnapshotTakesSlicesAndSparesItsKeys) {
  constexpr size_t kKeys = 30'000;
  for (size_t i = 0; i < kKeys; ++i) Set(std::to_string(i), "v");
  const auto checksum = store_.entries().checksum();
  store_.past().Begin(Seq(1), position_);
  Store restored;
  bool is_last = false;
  const auto take_run = [&] {
    ASSERT_TRUE(
        DecodeEntries(EncodeSnapshot(store_, is_last, 10'000), restored).ok());
  };
  take_run();
  Set("9", "changed");

  const TransactionView flush{.operations = {{.kind = Kind::kFlush}}};
  const Version version{.timestamp = Timestamp(++position_)};
  const WriteRules rules;
  Slicer slicer;
  Sliced<Outcome> work =
      Transact(flush, version, kValueBytesMax, store_, etcd::AnswerKeys::kAll,
               kLatestEntryFormat, rules, slicer);
  EXPECT_LT(store_.past().kept().size(), kKeys / 3);
  slicer.Finish(std::move(work));
  EXPECT_EQ(store_.live_keys(), 0u);
  Set("later", "v");

  while (!is_last) take_run();
  EXPECT_EQ(restored.live_keys(), kKeys);
  EXPECT_EQ(restored.entries().checksum(), checksum);
}

TEST_F(OperationsTest, ShortOperationsThatReadOrFreeMuchTakeSlices) {
  const Version first{.timestamp = Timestamp(++position_)};
  for (size_t i = 0; i < 6 * Store::kFreedMax; ++i)
    store_.Put(std::to_string(i), first, "");
  const std::string bytes(kValueBytesMax, 'v');
  store_.Put("k", first, Value::InMemory({}, Crc32c(bytes), bytes));
  const Operation put = etcd::AsOperation(
      etcd::Put{.key = "k", .prev_kv = true, .ignore_value = true});
  for (const OperationView& operation :
       std::vector<OperationView>{{.kind = Kind::kGet, .key = "k"},
                                  {.kind = Kind::kIncrement, .key = "k"},
                                  {.kind = Kind::kEtcd, .value = put.value},
                                  {.kind = Kind::kFlush}}) {
    const TransactionView twice{.operations = {operation, operation}};
    const Version version{.timestamp = Timestamp(++position_)};
    const WriteRules rules;
    Slicer slicer;
    Sliced<Outcome> work =
        Transact(twice, version, kValueBytesMax, store_, etcd::AnswerKeys::kAll,
                 kLatestEntryFormat, rules, slicer);
    EXPECT_FALSE(work.done()) << static_cast<int>(operation.kind);
    EXPECT_EQ(slicer.Finish(std::move(work)).results.size(), 2u);
  }
}

TEST_F(OperationsTest, NoTransactionIsAnsweredWithoutEnd) {
  Set("k", std::string(kValueBytesMax, 'v'));
  Transaction transaction;
  transaction.operations.assign(17, {.kind = Kind::kGet, .key = "k"});
  transaction.operations.push_back(
      {.kind = Kind::kDelete, .key = "k", .returns_old = true});
  const Outcome outcome = Do(transaction);
  EXPECT_EQ(outcome.results[15].kind, Result::Kind::kBytes);
  EXPECT_EQ(outcome.results[16].kind, Result::Kind::kError);
  EXPECT_EQ(outcome.results[17].kind, Result::Kind::kError);
  EXPECT_NE(store_.Find("k"), nullptr);
}

}  // namespace
}  // namespace distdb
