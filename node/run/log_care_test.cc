#include "node/run/log_care.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/log/segmented_log.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/replica.h"
#include "net/codec/sha256.h"
#include "net/event_loop.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Node 1 of two in mode broadcast, which takes writes alone and keeps them for
// the other one; with a pass over its log in no time.
class LogCareTest : public ::testing::Test, protected DriverHost {
 protected:
  LogCareTest() : loop_(*EventLoop::Create()) {
    Open();
    ::testing::internal::CaptureStderr();
  }
  ~LogCareTest() override {
    if (!has_told_) ::testing::internal::GetCapturedStderr();
  }

  void Open() {
    care_.reset();
    driver_.reset();
    absl::StatusOr<SegmentedLog::Opened> opened =
        SegmentedLog::Open(*LockDirectory(dir_.path()),
                           {7, NodeId(0), Epoch(1)}, /*segment_bytes=*/65536);
    ASSERT_TRUE(opened.ok()) << opened.status();
    Config config;
    config.mode = Mode::kBroadcast;
    config.nodes = 2;
    config.digester = &digester_;
    absl::StatusOr<std::unique_ptr<Replica>> replica =
        Replica::Create(config, opened->records);
    ASSERT_TRUE(replica.ok()) << replica.status();
    driver_.emplace(
        *std::move(replica), std::move(opened->log),
        [] {
          const Time now = EventLoop::ReadClock();
          return Driver::Now{now, WallTime(now.value())};
        },
        static_cast<DriverHost*>(this));
    care_.emplace(10 * kMillisecond, loop_.get(), &*driver_, &narrator_);
  }

  void Turn() {
    loop_->RunOnce(kMillisecond);
    care_->Turn();
    ASSERT_TRUE(driver_->FinishTurn().ok());
  }
  bool TurnUntil(const std::function<bool()>& holds) {
    return Eventually([&] {
      for (int i = 0; i < 10; ++i) Turn();
      return holds();
    });
  }

  // Writes until the log has so many segments.
  void Fill(size_t segments) {
    while (driver_->log().segments() < segments) {
      const uint64_t number = ++written_;
      driver_->Handle(
          Request{ClientId(1), RequestId(number),
                  Write{{{MutationKind::kPut, std::to_string(number % 10),
                          std::string(5'000, 'v')}}}});
      ASSERT_TRUE(TurnUntil([&] { return answered_ == number; }));
    }
  }
  void Flip(uint64_t segment, size_t at) {
    const std::string path =
        dir_.path() + "/log-000000000" + std::to_string(segment);
    std::string bytes = ReadFile(path);
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    WriteFile(path, bytes);
  }
  // The other node has all that was written.
  void CatchUp() {
    driver_->Handle(
        Receive{NodeId(1),
                {.kind = MessageKind::kWatermark,
                 .instance = {Epoch(1), NodeId(0), Seq(written_)}}});
  }
  std::string Told() {
    has_told_ = true;
    return ::testing::internal::GetCapturedStderr();
  }

  // DriverHost.
  void Send(const Envelope&) override {}
  void OnDelivered(const Delivery&) override {}
  void OnFault(const Fault&) override {}
  void OnDisk(const std::string&) override {}
  void StartSync() override { driver_->OnSynced(driver_->log().Sync()); }
  void Answer(Reply reply) override {
    EXPECT_TRUE(reply.status.ok()) << reply.status;
    ++answered_;
  }

  TempDir dir_;
  Sha256Digester digester_;
  Narrator narrator_{NodeId(0), {}};
  std::unique_ptr<EventLoop> loop_;
  std::optional<Driver> driver_;
  std::optional<LogCare> care_;
  uint64_t written_ = 0;
  uint64_t answered_ = 0;
  bool has_told_ = false;
};

TEST_F(LogCareTest, ADamagedFileGoesWhenASnapshotHasTakenItsPlace) {
  Fill(4);
  CatchUp();
  Flip(2, 30'000);
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 1; }));
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 0; }));
  EXPECT_THAT(
      Told(),
      AllOf(HasSubstr("log-0000000002: corrupted frame at byte "),
            HasSubstr("log-0000000002: removed, a snapshot has replaced it"),
            Not(HasSubstr("kept for now"))));
  Open();
  EXPECT_EQ(driver_->replica().store().live_keys(), 10u);
}

// The one that is written to.
TEST_F(LogCareTest, SoDoesTheLastFile) {
  Fill(2);
  Fill(3);
  CatchUp();
  Flip(3, 100);
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 1; }));
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 0; }));
  Open();
  EXPECT_EQ(driver_->replica().store().live_keys(), 10u);
}

TEST_F(LogCareTest, WhatAnotherNodeLacksStaysUntilItHasIt) {
  Fill(4);
  Flip(2, 30'000);
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 1; }));
  ASSERT_TRUE(TurnUntil([&] { return !driver_->is_mending(); }));
  for (int i = 0; i < 100; ++i) Turn();
  EXPECT_EQ(care_->damaged(), 1u);
  CatchUp();
  care_->OnPeerUp();
  ASSERT_TRUE(TurnUntil([&] { return care_->damaged() == 0; }));
  EXPECT_THAT(
      Told(),
      AllOf(HasSubstr("log-0000000002: kept for now, because another node"),
            HasSubstr("log-0000000002: removed")));
  Open();
  EXPECT_EQ(driver_->replica().store().live_keys(), 10u);
}

}  // namespace
}  // namespace distdb
