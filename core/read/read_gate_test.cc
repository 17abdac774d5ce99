#include "core/read/read_gate.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/read/test_util.h"

namespace distdb {
namespace {

class ReadGateTest : public ::testing::Test,
                     protected FakeStatus,
                     private ReadGate::Host {
 protected:
  using Code = absl::StatusCode;
  using Codes = std::vector<Code>;
  static constexpr ReadGate::Reader kReader = 7;
  static constexpr auto kLocal = ReadNeeds::Freshness::kLocal;

  static std::vector<Value> OneValue() { return {Value::Unplaced({}, 0, 500)}; }

  // It has a value and a permission.
  void Read(ReadNeeds needs = {}, ReadGate::Reader reader = kReader) {
    needs.values = [](const StoreView&) { return OneValue(); };
    needs.permission =
        std::make_shared<ReadNeeds::Permission>([this] { return permission_; });
    gate_.Read(
        reader, std::move(needs),
        [this](const StoreView&) { outcomes_.push_back(Code::kOk); },
        [this](const absl::Status& why) { outcomes_.push_back(why.code()); });
  }
  void AnswerBarrier(const absl::Status& status = {}) {
    gate_.OnBarrier(kReader,
                    {.request = RequestId(barriers_.size()), .status = status});
  }
  Codes Outcomes() {
    if (gate_.NextDeadline() <= now_) gate_.Poll();
    return std::exchange(outcomes_, {});
  }
  void SetRestoring(bool is_running) {
    store_.SetRestoreState({.id = 1, .is_running = is_running});
  }

  Time now_{kSecond};
  mutable int clock_reads_ = 0;
  bool is_cold_ = false;
  absl::Status permission_;
  std::vector<Get> barriers_;
  Codes outcomes_;
  ReadGate gate_{this, this};

 private:
  Time Now() const override {
    ++clock_reads_;
    return now_;
  }
  RequestId SendBarrier(ReadGate::Reader, Command barrier, Duration) override {
    barriers_.push_back(std::get<Get>(barrier));
    return RequestId(barriers_.size());
  }
  bool Prefetch(ReadGate::Reader, absl::Span<const Value>) override {
    return is_cold_;
  }
};

TEST_F(ReadGateTest, ACachedReadIsServedAsItsBarrierPasses) {
  Read();
  ASSERT_EQ(barriers_.size(), 1u);
  EXPECT_FALSE(barriers_[0].stale || barriers_[0].ReadsValue());
  EXPECT_EQ(Outcomes(), Codes{});
  AnswerBarrier();
  EXPECT_EQ(outcomes_, Codes{Code::kOk});
  EXPECT_TRUE(gate_.IsIdle());
}

TEST_F(ReadGateTest, AFailedBarrierRefusesItsRead) {
  Read();
  AnswerBarrier(absl::DeadlineExceededError(""));
  EXPECT_EQ(Outcomes(), Codes{Code::kDeadlineExceeded});
}

TEST_F(ReadGateTest, ALoadingNodeRefusesAtOnce) {
  is_loading_ = true;
  Read({.allowed = kOnceLoaded});
  EXPECT_EQ(Outcomes(), Codes{Code::kUnavailable});
  EXPECT_FALSE(gate_.IsOpen(kOnceLoaded));
}

TEST_F(ReadGateTest, ANodeWithoutAGrantServesOnlyReadsThatAllowThat) {
  serves_data_ = false;
  Read();
  Read({.freshness = kLocal, .allowed = {.no_grant = true}});
  EXPECT_EQ(Outcomes(), (Codes{Code::kPermissionDenied, Code::kOk}));
}

TEST_F(ReadGateTest, ARestoreCountsOnlyAfterTheBarrier) {
  for (const bool is_restoring_then : {false, true}) {
    SetRestoring(!is_restoring_then);
    Read();
    SetRestoring(is_restoring_then);
    AnswerBarrier();
  }
  EXPECT_EQ(Outcomes(), (Codes{Code::kOk, Code::kUnavailable}));
}

TEST_F(ReadGateTest, AReadWaitsForAHalfAppliedWriteUntilItsTimeout) {
  store_.set_mid_write(true);
  EXPECT_FALSE(gate_.TryRead(kOnceLoaded, [](const StoreView&) { FAIL(); }));
  Read({.freshness = kLocal});
  Read(ReadNeeds::AfterWrite());
  EXPECT_EQ(Outcomes(), Codes{});
  now_ = now_ + RequestTimeout();
  EXPECT_EQ(Outcomes(), Codes{Code::kDeadlineExceeded});
  EXPECT_EQ(gate_.NextDeadline(), kNever);
  store_.set_mid_write(false);
  EXPECT_EQ(Outcomes(), Codes{Code::kOk});
}

TEST_F(ReadGateTest, ReadsBehindAHalfAppliedWriteCostAnIterationNothing) {
  store_.set_mid_write(true);
  for (ReadGate::Reader reader = 0; reader < 1'000; ++reader)
    Read({.freshness = kLocal}, reader);
  clock_reads_ = 0;
  gate_.Poll();
  EXPECT_LE(clock_reads_, 1);
  store_.set_mid_write(false);
  EXPECT_EQ(Outcomes().size(), 1'000u);
}

TEST_F(ReadGateTest, AReadWaitsForTheDiskOnce) {
  is_cold_ = true;
  Read({.freshness = kLocal});
  now_ = now_ + 2 * RequestTimeout();
  EXPECT_EQ(Outcomes(), Codes{});
  gate_.OnFetched(kReader);
  store_.set_mid_write(true);
  EXPECT_EQ(Outcomes(), Codes{});
  store_.set_mid_write(false);
  EXPECT_EQ(Outcomes(), Codes{Code::kOk});
}

TEST_F(ReadGateTest, SoDoesEachSliceOfALongRead) {
  is_cold_ = true;
  for (int slice = 0; slice < 2; ++slice) {
    EXPECT_TRUE(gate_.AwaitsValues(kReader, OneValue));
    EXPECT_TRUE(gate_.AwaitsValues(kReader, OneValue));
    gate_.OnFetched(kReader);
    EXPECT_FALSE(gate_.AwaitsValues(kReader, OneValue));
  }
}

TEST_F(ReadGateTest, ThePermissionIsCheckedAfterEachWait) {
  is_cold_ = true;
  for (const bool awaits_disk : {false, true}) {
    permission_ = absl::OkStatus();
    Read();
    if (awaits_disk) AnswerBarrier();
    permission_ = absl::PermissionDeniedError("");
    awaits_disk ? gate_.OnFetched(kReader) : AnswerBarrier();
    EXPECT_EQ(Outcomes(), Codes{Code::kPermissionDenied});
  }
}

TEST_F(ReadGateTest, AReadHoldsUpOnlyTheLaterOnesOfItsReader) {
  is_cold_ = true;
  Read({.freshness = kLocal});
  is_cold_ = false;
  gate_.OnFetched(kReader);
  Read({.freshness = kLocal});
  Read({.freshness = kLocal}, kReader + 1);
  EXPECT_EQ(outcomes_.size(), 1u);
  EXPECT_EQ(Outcomes().size(), 3u);
}

TEST_F(ReadGateTest, ACancelledReaderHearsNothing) {
  is_cold_ = true;
  Read({.freshness = kLocal});
  Read();
  gate_.Cancel(kReader);
  EXPECT_TRUE(gate_.IsIdle());
  gate_.OnFetched(kReader);
  AnswerBarrier();
  EXPECT_EQ(Outcomes(), Codes{});
}

}  // namespace
}  // namespace distdb
