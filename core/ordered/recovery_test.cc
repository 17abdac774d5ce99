#include "core/ordered/recovery.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "core/base/little_endian.h"
#include "core/event.h"
#include "core/ordered/checkpoint_header.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {
namespace {

using RecoveryTest = ComponentTest;

TEST_F(RecoveryTest, EveryPrefixOfTheRecordsGivesTheVoteThatItAllowed) {
  AcceptEntries(3);
  Receive(Opening(4, /*signer=*/1));
  const absl::Span<const Record> records = effects_.persist;
  ASSERT_EQ(records.size(), 8u);  // Entries and seals alternate.
  for (size_t kept = 0; kept <= records.size(); ++kept) {
    const auto state = RecoverState(node_.config, records.first(kept),
                                    node_.validator, node_.configuration);
    ASSERT_TRUE(state.ok());
    EXPECT_EQ(state->accepted_head.place.index, std::min<size_t>(kept / 2, 3));
  }
}

TEST_F(RecoveryTest, NothingIsAcceptedThatTheViewChangeMessageLeftOut) {
  Receive(Opening(1));
  EnterNextView();
  const auto state = RecoverState(node_.config, effects_.persist,
                                  node_.validator, node_.configuration);
  ASSERT_TRUE(state.ok());
  EXPECT_EQ(state->view, 2u);
  EXPECT_EQ(state->accepted_head.place.index, 0u);
}

TEST_F(RecoveryTest,
       TheInstalledViewIsOfTheConfigurationInForceWhateverFollowsInTheLog) {
  const InstanceId id{node_.config.epoch, NodeId(0), Seq(0)};
  ViewRecord entered;
  entered.view = FirstViewOf(1) + 1;
  std::vector<Record> records = {{.kind = RecordKind::kView,
                                  .instance = id,
                                  .digest = WriteNumbers(entered)}};
  for (const uint32_t number : {1, 2}) {
    HeldRecord held;
    held.index = number;
    const std::string members =
        WriteMembers({.number = number, .voters = NodeSet::FirstN(4)});
    records.push_back(
        {.kind = RecordKind::kHeld,
         .instance = id,
         .digest = WriteNumbers(held),
         .payload =
             Payload(members + std::string(sizeof(Signature::bytes), 0))});
    Configuration configuration(node_.config);
    const auto state =
        RecoverState(node_.config, records, node_.validator, configuration);
    ASSERT_TRUE(state.ok());
    EXPECT_EQ(state->entries.last(), number);
    EXPECT_EQ(state->installed.view, FirstViewOf(1));
  }
}

TEST_F(RecoveryTest, OnlyTheLeadersSealInTheActiveViewIsAVote) {
  Receive(Opening(1));
  const auto accepted = [&](View entered, View sealed, int signer) {
    const InstanceId id{Epoch(1)};
    const std::vector<Record> records = {
        effects_.persist[0],
        {.kind = RecordKind::kView,
         .instance = id,
         .digest = WriteNumbers(ViewRecord{entered})},
        {.kind = RecordKind::kSealed,
         .instance = id,
         .digest = WriteNumbers(SealRecord{sealed, 1}),
         .payload = Payload(Signed(signer, Purpose::kOrder, 1, Head()))}};
    return RecoverState(node_.config, records, node_.validator,
                        node_.configuration)
        ->accepted_head.place.index;
  };
  EXPECT_EQ(accepted(1, 1, /*signer=*/1), 1u);
  EXPECT_EQ(accepted(1, 1, /*signer=*/2), 0u);
  EXPECT_EQ(accepted(2, 1, /*signer=*/1), 0u);
  EXPECT_EQ(accepted(2, 2, /*signer=*/1), 0u);
}

TEST_F(RecoveryTest, NoGapIsClosedAndNoDraftReplacesCommittedEntries) {
  AcceptEntries(2);
  const auto last_of = [&](absl::Span<const Record> records) {
    return RecoverState(node_.config, records, node_.validator,
                        node_.configuration)
        ->entries.last();
  };
  EXPECT_EQ(last_of(absl::MakeSpan(effects_.persist).subspan(1)), 0u);
  Draft draft{.items = {{Opening(1)}}};
  node_.wal.AppendDraft(draft, /*view=*/2, effects_);
  log_.Commit(2, CommitReason::kQuorum);
  node_.views.Install({2, log_.chain().PlaceAt(1)});
  node_.wal.AppendInstalledView(effects_);
  EXPECT_EQ(last_of(effects_.persist), 2u);
}

class EngineRecoveryTest : public ComponentTest {
 protected:
  absl::Status Recover(std::vector<Record> records, uint64_t token_step = 1) {
    for (size_t i = 0; i < records.size(); ++i)
      records[i].token = Token(1 + i * token_step);
    std::vector<Delivery> recovered;
    auto engine = Engine::Create(
        config_, {[](absl::string_view, size_t) { return true; }}, records,
        recovered);
    if (!engine.ok()) return engine.status();
    engine_ = *std::move(engine);
    return absl::OkStatus();
  }
  Record ViewEntered(View view) const {
    ViewRecord numbers{view};
    numbers.disk = 1;
    return {{}, RecordKind::kView, id_, WriteNumbers(numbers)};
  }
  Record ConfigurationAt(Index index, const std::string& members) const {
    HeldRecord held;
    held.index = index;
    return {{},
            RecordKind::kHeld,
            id_,
            WriteNumbers(held),
            Payload(members + std::string(sizeof(Signature::bytes), 0))};
  }

  Config config_ = node_.config;
  const InstanceId id_{config_.epoch};
  std::unique_ptr<Engine> engine_;
};

TEST_F(EngineRecoveryTest, RefusesALogThatIsDamagedOrOfAnotherCluster) {
  const auto checkpoint = [&](Index applied, Index base, const char* rest) {
    const CheckpointHeader header{
        .state = {.place = {applied}, .sessions = log_.applied_sessions()},
        .base = {base}};
    return std::vector<Record>{{{},
                                RecordKind::kSnapshotBegin,
                                id_,
                                {},
                                Payload(WriteCheckpointHeader(header) + rest)},
                               {{}, RecordKind::kSnapshotEnd, id_}};
  };
  EXPECT_EQ(Recover({ViewEntered(2), ViewEntered(3)}), absl::OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(
      Recover({ViewEntered(2), ViewEntered(3)}, /*token_step=*/0)));
  const std::vector<std::vector<Record>> logs = {
      {{{}, RecordKind::kView, {id_.epoch + 1}}},
      {{{}, RecordKind::kView, {id_.epoch, NodeId(4)}}},
      {{{}, RecordKind::kBallot, id_}},
      checkpoint(1, 2, ""),
      checkpoint(2, 1, ""),
      checkpoint(1, 1, "x")};
  for (size_t i = 0; i < logs.size(); ++i)
    EXPECT_TRUE(absl::IsDataLoss(Recover(logs[i]))) << i;
  config_.signer = nullptr;
  EXPECT_TRUE(absl::IsInvalidArgument(Recover({})));
}

TEST_F(EngineRecoveryTest, AMalformedViewOrConfigurationCommitsNothing) {
  BeginRecord begin;
  begin.decided = 1;
  const std::vector<Record> records = {
      ViewEntered(FirstViewOf(1)),
      ConfigurationAt(1, "no members"),
      ConfigurationAt(
          2, WriteMembers({.number = 1, .voters = NodeSet::FirstN(4)})),
      {{}, RecordKind::kBegin, id_, WriteNumbers(begin)}};
  const auto state =
      RecoverState(config_, records, node_.validator, node_.configuration);
  ASSERT_TRUE(state.ok());
  EXPECT_EQ(state->commit_index, 0u);
  EXPECT_EQ(node_.configuration.number(), 0u);
}

TEST_F(EngineRecoveryTest, ANodeCountsOnlyAsAMemberThatHasItsConfiguration) {
  config_.members = NodeSet::FirstN(3);
  ASSERT_EQ(Recover({}), absl::OkStatus());
  EXPECT_TRUE(engine_->Counts(NodeId(2)));
  EXPECT_FALSE(engine_->Counts(NodeId(3)));
  const Members next{.number = 1,
                     .voters = NodeSet::FirstN(3),
                     .observers = NodeSet::Of(NodeId(3))};
  ASSERT_EQ(Recover({ViewEntered(FirstViewOf(1)),
                     ConfigurationAt(1, WriteMembers(next))}),
            absl::OkStatus());
  ASSERT_EQ(engine_->AppliedMembers()->number, 1u);
  EXPECT_FALSE(engine_->Counts(NodeId(3)));
}

TEST_F(EngineRecoveryTest, ANodeAloneInAViewNamesTheOldLeaderUntilThatCheats) {
  ASSERT_EQ(Recover({ViewEntered(2)}), absl::OkStatus());
  engine_->HandleTick(node_.now, effects_);
  engine_->HandlePeerUp(NodeId(1), effects_);
  for (const Index index : {1, 2}) {
    EXPECT_EQ(engine_->Leads()->leader, NodeId(1));
    engine_->HandleMessage(NodeId(1), OrderOf(Opening(1), index), effects_);
  }
  EXPECT_FALSE(engine_->Leads()->leader.has_value());
}

TEST_F(RecoveryTest, AHeaderIsCompleteAndNamesOnlyNodesOfTheCluster) {
  CheckpointHeader header{.state = {.sessions = log_.applied_sessions()}};
  const std::string bytes = WriteCheckpointHeader(header);
  for (size_t size = 0; size + 4 * sequence::kSessionBytes < bytes.size();
       ++size)
    EXPECT_FALSE(ReadCheckpointHeader(bytes.substr(0, size), 4).has_value());
  header.state.members = Members{.number = 1, .voters = NodeSet::FirstN(4)};
  for (Beginning* const begun :
       {&header.installed, &header.configurations[1]}) {
    for (const int signer : {8, 7}) {
      begun->safes = {{NodeId(signer), Signature()}};
      EXPECT_EQ(
          ReadCheckpointHeader(WriteCheckpointHeader(header), 8).has_value(),
          signer == 7);
    }
  }
}

TEST_F(RecoveryTest, KeepsOnlyTheDiskCertificatesOfNodesOfTheCluster) {
  for (const int node : {3, 4}) {
    const DiskCertificate held{NodeId(node), /*generation=*/1, /*id=*/7};
    std::string record;
    AppendNumbers(record, uint32_t{1}, uint64_t{0}, static_cast<uint8_t>(node),
                  held.generation, held.id);
    AppendSignature(record,
                    NotaryOf(node).Sign(Purpose::kDisk, 0, held.AsPlace()));
    certificates_.Restore(Payload(record));
    certificates_.SendProof(NodeId(node), effects_);
    EXPECT_EQ(TakeSent<Safe>().empty(), node == 4);
  }
}

}  // namespace
}  // namespace distdb::ordered
