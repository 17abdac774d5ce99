#include "core/ordered/recovery.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>

#include "absl/types/span.h"
#include "core/event.h"
#include "core/ordered/component_test_util.h"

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

}  // namespace
}  // namespace distdb::ordered
