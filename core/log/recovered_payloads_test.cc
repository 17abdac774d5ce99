#include "core/log/recovered_payloads.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/log/log_format.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "core/testing/folder.h"

namespace distdb {
namespace {

constexpr LogIdentity kIdentity{7, NodeId(1), Epoch(1)};
constexpr uint64_t kSegmentBytes = 4096;

std::string PayloadOf(uint64_t token) {
  return std::string(1000, static_cast<char>('a' + token));
}

class RecoveredPayloadsTest : public testing::Test {
 protected:
  // A log of a few segments, opened again.
  RecoveredPayloadsTest() {
    absl::StatusOr<SegmentedLog::Opened> written =
        SegmentedLog::Open(disk_.NewDirectory(), kIdentity, kSegmentBytes);
    for (uint64_t token = 1; token <= 12; ++token) {
      written->log->Add({.token = Token(token),
                         .instance = {Epoch(1), NodeId(0), Seq(token)},
                         .payload = Payload(PayloadOf(token))});
      EXPECT_TRUE(written->log->Write().ok());
      written->log->BeginSync(/*mark=*/true);
      EXPECT_TRUE(written->log->Sync().ok());
      written->log->EndSync();
    }
    EXPECT_TRUE(written->log->Close().ok());
    absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
        disk_.NewDirectory(), kIdentity, kSegmentBytes, &payloads_);
    EXPECT_TRUE(opened.ok()) << opened.status();
    log_ = std::move(opened->log);
    records_ = std::move(opened->records);
    payloads_.ReadFrom(log_.get());
  }

  Folder disk_;
  RecoveredPayloads payloads_;
  std::unique_ptr<SegmentedLog> log_;
  std::vector<Record> records_;
};

TEST_F(RecoveredPayloadsTest, AreAsTheyWereWritten) {
  ASSERT_EQ(records_.size(), 12u);
  for (const Record& record : records_) {
    EXPECT_EQ(record.payload.size(), 1000u);
    EXPECT_EQ(record.payload.Borrow().bytes(), PayloadOf(record.token.value()));
  }
  const Payload kept = records_[3].payload;
  EXPECT_TRUE(payloads_.Settle(std::move(records_)).ok());
  log_.reset();  // It is in memory.
  EXPECT_EQ(kept.bytes(), PayloadOf(4));
}

TEST_F(RecoveredPayloadsTest, AnErrorOfAnyReadIsTold) {
  std::string bytes = disk_.Read("log-0000000002");
  bytes[500] ^= 1;
  disk_.Overwrite("log-0000000002", bytes);
  int damaged = 0;
  for (const Record& record : records_) {
    damaged += record.payload.Borrow().size() == 0 ? 1 : 0;
  }
  EXPECT_EQ(damaged, 1);
  const absl::Status status = payloads_.Settle(std::move(records_));
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss) << status;
  EXPECT_TRUE(absl::EndsWith(status.message(), kCorruptedLogRemedy)) << status;
}

TEST_F(RecoveredPayloadsTest, WhatStaysOnDiskIsReadForAPeerOrFailsSoftly) {
  const auto exit = [](const absl::Status& why) {
    std::cerr << why;
    std::_Exit(1);
  };
  ASSERT_TRUE(payloads_.KeepOnDisk(exit).ok());
  const Payload lost = Payload::OnDisk(&payloads_, 99, 1000);
  EXPECT_FALSE(payloads_.TryBorrow(lost).ok());
  const Payload body = records_[3].payload.Prefix(900);
  EXPECT_EQ(payloads_.TryBorrow(body).value().bytes(),
            PayloadOf(4).substr(0, 900));
  EXPECT_TRUE(body.is_on_disk());
  EXPECT_EXIT(lost.bytes(), testing::ExitedWithCode(1), "move the files log");
}

}  // namespace
}  // namespace distdb
