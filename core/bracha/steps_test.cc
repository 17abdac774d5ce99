// One engine, to which the test gives each message and each sync.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/bracha/engine.h"
#include "core/snapshot/snapshot.h"
#include "core/testing/cluster.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb::bracha {
namespace {

class BrachaStepsTest : public ::testing::Test {
 protected:
  using Kind = MessageKind;
  static constexpr size_t kBytes = 100;  // Of each payload.

  static InstanceId Id(uint64_t seq, uint32_t origin = 1) {
    return {Epoch(1), NodeId(origin), Seq(seq)};
  }
  static Payload Of(char fill) { return Payload(std::string(kBytes, fill)); }

  // The error with which it refuses these records; empty where it starts.
  std::string Start(std::vector<Record> records = {}) {
    Token token;
    for (Record& record : records) record.token = ++token;
    std::vector<Delivery> recovered;
    auto engine = Engine::Create(
        config_, {[](absl::string_view, size_t) { return true; }}, records,
        recovered);
    if (!engine.ok()) return engine.status().ToString();
    engine_ = *std::move(engine);
    effects_.Clear();
    return "";
  }
  void Hear(std::vector<uint32_t> peers, Kind kind, const InstanceId& id,
            char fill = 'a') {
    const Message message{.kind = kind,
                          .instance = id,
                          .digest = digester_.Compute(id, Of(fill).bytes()),
                          .payload = Of(fill)};
    for (const uint32_t peer : peers)
      engine_->HandleMessage(NodeId(peer), message, effects_);
  }
  void Sync() {
    for (size_t i = 0; i < effects_.persist.size(); ++i)
      engine_->HandlePersisted(effects_.persist[i].token, effects_);
  }
  void Deliver(const InstanceId& id) {
    Hear({1}, Kind::kSend, id);
    Hear({2, 3}, Kind::kDelivered, id);
    Sync();
  }
  void SkipToFive(size_t origin) {
    std::vector<StreamPoint> points(4);
    points[origin].seq = Seq(5);
    engine_->SkipTo(points, effects_);
  }
  int64_t Sent(Kind kind) const {
    const auto kind_of = [](const Envelope& sent) { return sent.message.kind; };
    return std::ranges::count(effects_.send, kind, kind_of) +
           std::ranges::count(effects_.send_after_persist, kind, kind_of);
  }
  int64_t Written(RecordKind kind) const {
    return std::ranges::count(effects_.persist, kind, &Record::kind);
  }

  testing::TestDigester digester_;
  Config config_{
      .nodes = 4, .payload_bytes_max = kBytes, .digester = &digester_};
  std::unique_ptr<Engine> engine_;
  Effects effects_;
};

TEST_F(BrachaStepsTest, ASkipTakesEffectWithTheEndOfItsSnapshot) {
  for (const uint32_t origin : {0, 1}) {
    Start();
    SkipToFive(origin);
    Hear({2, 3}, Kind::kReady, Id(1, origin));
    Sync();
    EXPECT_EQ(Written(RecordKind::kReady), 0);
    EXPECT_EQ(engine_->HasRoom(), origin != 0);
    EXPECT_EQ(engine_->Watermark(NodeId(origin)), Seq(0));
    effects_.Clear();
    engine_->AppendEntries(Of('e'), /*last=*/true, effects_);
    Sync();
    EXPECT_EQ(engine_->Watermark(NodeId(origin)), Seq(5));
  }
}

TEST_F(BrachaStepsTest, ASkipThatWaitsIsGivenUpOnceTheStreamIsThere) {
  Start();
  engine_->HandleLoadFailed(Token(0), effects_);  // Begins another snapshot.
  SkipToFive(1);
  for (uint64_t seq = 1; seq <= 5; ++seq) {
    EXPECT_TRUE(engine_->IsSkipping());
    Deliver(Id(seq));
  }
  EXPECT_FALSE(engine_->IsSkipping());
}

TEST_F(BrachaStepsTest, WhereItAbstainsItNeitherSendsNorRecordsAReady) {
  Start();
  engine_->Abstain({Seq(0), Seq(1), Seq(0), Seq(0)});
  Hear({2, 3}, Kind::kReady, Id(1));
  Hear({1}, Kind::kSend, Id(2));
  Sync();
  Hear({1}, Kind::kWatermark, Id(0));
  EXPECT_EQ(Written(RecordKind::kSnapshotEcho), 1);
  EXPECT_EQ(Written(RecordKind::kSnapshotReady) + Sent(Kind::kReady), 0);
}

TEST_F(BrachaStepsTest, NoVoteIsSentWhileTheDiskIsFull) {
  Start();
  engine_->WriteNote(Of('n'), effects_);
  engine_->HandlePersistFailed(Token(1), effects_);
  Hear({1}, Kind::kSend, Id(1));
  Hear({2}, Kind::kWatermark, Id(0));
  EXPECT_EQ(Sent(Kind::kEcho), 0);
}

TEST_F(BrachaStepsTest, AnOwnWriteIsNotShownBeforeItsPayloadIsOnDisk) {
  config_.bracha.early = Early::kFollows;
  Start();
  Hear({1, 2, 3}, Kind::kReady, engine_->Propose(Of('a'), effects_));
  EXPECT_EQ(Written(RecordKind::kDelivered), 1);
  EXPECT_TRUE(effects_.decided.empty());
}

TEST_F(BrachaStepsTest, ProposalsUnderWayCountAgainstBothByteBudgets) {
  for (size_t* budget :
       {&config_.window_bytes_max, &config_.retained_bytes_max}) {
    const size_t before = std::exchange(*budget, kBytes);
    Start();
    engine_->Propose(Of('a'), effects_);
    EXPECT_FALSE(engine_->HasRoom());
    *budget = before;
  }
}

TEST_F(BrachaStepsTest, PulledPayloadsKeepToTheWindowsBytesAndCountOnce) {
  config_.window_bytes_max = kBytes;
  Start();
  for (const uint64_t seq : {2, 3}) Hear({2, 3}, Kind::kDelivered, Id(seq));
  for (const uint64_t seq : {2, 3}) Hear({2}, Kind::kPayload, Id(seq));
  Hear({2, 3}, Kind::kDelivered, Id(4));
  EXPECT_EQ(Sent(Kind::kPull), 2);
  EXPECT_EQ(engine_->Memory().open_payloads, kBytes);
  Hear({1}, Kind::kSend, Id(1), 'b');
  Hear({2, 3}, Kind::kDelivered, Id(1));
  Hear({1, 1, 1}, Kind::kSend, Id(1));
  EXPECT_EQ(engine_->Memory().open_payloads, 3 * kBytes);
}

TEST_F(BrachaStepsTest, WhatTheOriginHasDeliveredIsPulledOnceAndNotEchoed) {
  Start();
  engine_->HandleTransit({.peer = NodeId(1), .from_peer = true});
  Hear({1, 2, 2, 2}, Kind::kDelivered, Id(1));
  EXPECT_EQ(Sent(Kind::kPull), 1);
  Hear({2}, Kind::kPayload, Id(1));
  Hear({1}, Kind::kSend, Id(1));
  EXPECT_EQ(Written(RecordKind::kEcho), 0);
}

TEST_F(BrachaStepsTest, ASendIsLackingUntilAnEchoOrADecision) {
  config_.bracha.early = Early::kFollows;
  Start();
  Hear({1}, Kind::kSend, Id(1));
  Hear({2, 3}, Kind::kDelivered, Id(2));
  for (const uint64_t seq : {1, 2, 3})
    EXPECT_EQ(engine_->LacksSend(Id(seq)), seq == 3);
}

TEST_F(BrachaStepsTest, TheLargestWatermarkToldAgainRefillsNoShare) {
  config_.window_bytes_max = kBytes;
  Start();
  Deliver(Id(1));
  Hear({3}, Kind::kPull, Id(1), 'b');
  EXPECT_EQ(Sent(Kind::kPayload), 0) << "it has another digest";
  for (int i = 0; i < 10; ++i) {
    engine_->HandlePeerUp(NodeId(3), effects_);
    Hear({3}, Kind::kWatermark, Id(UINT64_MAX));
    Hear({3}, Kind::kPull, Id(1));
  }
  EXPECT_EQ(Sent(Kind::kPayload), 4);
}

TEST_F(BrachaStepsTest, CollectionGoesOnOneRecordAtATime) {
  config_.retained_bytes_max = 4 * 16 * kBytes;
  Start();
  for (const uint64_t seq : {1, 2, 3}) Deliver(Id(seq));
  for (const uint64_t seq : {1, 2}) Hear({1, 2, 3}, Kind::kWatermark, Id(seq));
  EXPECT_EQ(Written(RecordKind::kCollected), 1);
  Sync();
  for (const uint64_t seq : {1, 2, 3, 4, 1'000}) {
    EXPECT_EQ(engine_->Kept(Id(seq)).payload.has_value(), seq == 3);
    EXPECT_EQ(engine_->PositionAt(NodeId(1), Seq(seq)).has_value(),
              seq == 2 || seq == 3);
  }
}

// Of three nodes, the own READY decides.
TEST_F(BrachaStepsTest, ARecoveredReadyAloneIsNoProposalAndNamesNobodyToAsk) {
  config_.nodes = 3;
  ASSERT_EQ(Start({{.kind = RecordKind::kReady, .instance = Id(1, 0)}}), "");
  EXPECT_TRUE(engine_->Undelivered().empty());
  for (const Duration time : {kSecond, 2 * kSecond})
    engine_->HandleTick(Time(time), effects_);
  EXPECT_EQ(Sent(Kind::kPull), 0);
}

TEST_F(BrachaStepsTest, VotesBeyondTheWindowAreCheckedLikeOthers) {
  using ::testing::HasSubstr;
  config_.window = 1;
  const auto start_with = [&](const InstanceId& id, const Digest& digest = {}) {
    return Start(
        {{.kind = RecordKind::kReady, .instance = Id(3)},
         {.kind = RecordKind::kReady, .instance = id, .digest = digest},
         {.kind = RecordKind::kDelivered,
          .instance = Id(1),
          .payload = Of('a')},
         {.kind = RecordKind::kDelivered,
          .instance = Id(2),
          .payload = Of('a')}});
  };
  EXPECT_EQ(start_with(Id(3)), "");
  EXPECT_THAT(start_with(Id(3), digester_.Compute(Id(3), "")),
              HasSubstr("contradicts"));
  EXPECT_THAT(start_with(Id(3, 1 << 30)), HasSubstr("no such instance"));
  EXPECT_THAT(start_with({Epoch(2), NodeId(1), Seq(3)}),
              HasSubstr("no such instance"));
}

TEST_F(BrachaStepsTest, OnlyACompleteSnapshotAndWhatItKeepsMustBeReadable) {
  Record begin{.kind = RecordKind::kSnapshotBegin,
               .instance = Id(1, 0),
               .payload = Of('\0')};
  const Record end{.kind = RecordKind::kSnapshotEnd, .instance = Id(1, 0)};
  EXPECT_EQ(Start({begin}), "");
  EXPECT_NE(Start({begin, end}), "");
  begin.payload =
      EncodeSnapshotHeader({.positions = {4, {Seq(1), Seq(2), 1'000}}});
  ASSERT_EQ(Start({{.kind = RecordKind::kReady, .instance = Id(1, 1 << 30)},
                   {.kind = RecordKind::kDelivered, .instance = Id(1)},
                   begin,
                   end}),
            "");
  EXPECT_EQ(engine_->Kept(Id(1)).token, Token(0)) << "its payload was cut off";
}

}  // namespace
}  // namespace distdb::bracha
