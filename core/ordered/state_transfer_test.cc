#include "core/ordered/state_transfer.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "core/ordered/component_test_util.h"
#include "core/ordered/messages.h"
#include "core/ordered/state_sum.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"

namespace distdb::ordered {
namespace {

// A valid run with one key.
Payload RunOf(uint64_t piece) {
  Store store;
  store.Put(std::to_string(piece), {.timestamp = Timestamp(1), .seq = Seq(1)},
            absl::string_view("v"));
  bool last = false;
  std::optional<std::string> after;
  return Payload(EncodeEntries(store, after, last, 1024));
}

class StateTransferTest : public ComponentTest {
 protected:
  // Of the only piece of the checkpoint at index 5.
  bool Verifies(int source, const std::string& piece) {
    transfer_.HandlePiece(NodeId(source), Tell(Piece{5, 0}, {}, Payload(piece)),
                          effects_);
    transfer_.Poll(effects_);
    return transfer_.IsVerified();
  }
};

TEST_F(StateTransferTest, NeedsTwoAttestersAndTheRightDigest) {
  Store store;
  bool last = false;
  const std::string piece = EncodeSnapshot(store, last, 1024);
  StateSum sum(&digester_);
  ASSERT_TRUE(sum.Add(piece).ok());
  const Payload state(WriteState({.place = {.index = 5},
                                  .sum = sum.Finish(),
                                  .sessions = log_.applied_sessions()}));
  for (const int attester : {1, 2}) {
    attestations_.Add(NodeId(attester), {5, 1, state});
    transfer_.MaybeStart(effects_);
    EXPECT_EQ(transfer_.IsActive(), attester == 2);
  }
  EXPECT_FALSE(Verifies(1, piece + "x"));
  EXPECT_DEATH(transfer_.StartWriting(), "verified");
  EXPECT_TRUE(Verifies(2, piece));
  checkpoints_.TakeHere();  // It would be of an older state.
  checkpoints_.MaybeStart(effects_);
  EXPECT_TRUE(effects_.persist.empty());
}

TEST_F(StateTransferTest, LaterCheckpointsDoNotProlongTheWaitForEntries) {
  for (Index index = 1; index <= 5; ++index) {
    const Payload state(WriteState(
        {.place = {.index = index}, .sessions = log_.applied_sessions()}));
    for (const int attester : {1, 2})
      attestations_.Add(NodeId(attester), {index, 1, state});
    transfer_.MaybeStart(effects_, /*is_following=*/true);
    EXPECT_EQ(transfer_.IsActive(), index == 5);
    Pass(node_.config.raft.election_timeout);
  }
}

TEST_F(StateTransferTest, FetchesNoValuesForACheckpointWithoutAnAttestedSize) {
  Store store;
  store.Put("k", {.timestamp = Timestamp(1), .seq = Seq(1)},
            Value::InMemory({}, 0, std::string(200, 'v')));
  bool last = false;
  std::vector<Value> values;
  std::optional<std::string> after;
  const std::string piece = EncodeEntries(store, after, last, 1024, &values);
  StateSum sum(&digester_);
  ASSERT_TRUE(sum.Add(piece).ok());
  const Payload state(WriteState({.place = {.index = 5},
                                  .sum = sum.Finish(),
                                  .sessions = log_.applied_sessions()}));
  for (const int attester : {1, 2})
    attestations_.Add(NodeId(attester), {5, 1, state});
  transfer_.MaybeStart(effects_);
  EXPECT_FALSE(Verifies(1, piece));
  EXPECT_EQ(effects_.send.back().to, NodeSet::Of(NodeId(2)));
}

TEST_F(StateTransferTest, DropsASourceAsSoonAsItExceedsTheAttestedSize) {
  State state{.place = {.index = 5}, .sessions = log_.applied_sessions()};
  state.size = 2 * RunOf(0).size() - 1;
  for (const int attester : {1, 2})
    attestations_.Add(NodeId(attester), {5, 1000, Payload(WriteState(state))});
  transfer_.MaybeStart(effects_);
  ASSERT_EQ(TakeSent<Get>().size(), 1u);
  for (const auto& [from, piece] :
       {std::pair(2, 0u), {1, 999}}) {  // Not requested.
    transfer_.HandlePiece(NodeId(from), Tell(Piece{5, piece}, {}, Payload("x")),
                          effects_);
    EXPECT_EQ(transfer_.received_bytes(), 0u);
  }
  for (const uint64_t piece : {0, 1}) {
    transfer_.HandlePiece(NodeId(1), Tell(Piece{5, piece}, {}, RunOf(piece)),
                          effects_);
    ASSERT_EQ(effects_.send.size(), piece);
  }
  EXPECT_EQ(effects_.send[0].to, NodeSet::Of(NodeId(2)));
}

TEST_F(StateTransferTest, DoesNotWaitForACheckpointThatTheSourceHasDropped) {
  const State state{.place = {.index = 5}, .sessions = log_.applied_sessions()};
  for (const int attester : {1, 2})
    attestations_.Add(NodeId(attester), {5, 1, Payload(WriteState(state))});
  transfer_.MaybeStart(effects_);
  for (const Index compacted : {5, 6}) {
    attestations_.NoteCompacted(NodeId(1), compacted);
    node_.peers.NoteTransit({.peer = NodeId(1), .from_peer = true});
    Pass(2 * node_.RetryInterval());
    transfer_.Retry(effects_);
    EXPECT_EQ(effects_.send.back().to,
              NodeSet::Of(NodeId(compacted == 5 ? 1 : 2)));
  }
}

TEST_F(StateTransferTest, EndsOnceTheLogHasTheEntriesOfItsCheckpoint) {
  // Its place is known from a node that has the entry.
  AcceptEntries(1);
  const State state{.place = log_.chain().PlaceAt(1),
                    .sessions = log_.applied_sessions()};
  log_.Reset();
  for (const int attester : {1, 2})
    attestations_.Add(NodeId(attester), {1, 1, Payload(WriteState(state))});
  transfer_.MaybeStart(effects_);
  transfer_.CancelIfObsolete();
  ASSERT_TRUE(transfer_.IsActive());
  Receive(Opening(1));
  transfer_.CancelIfObsolete();
  EXPECT_FALSE(transfer_.IsActive());
}

class TricklingSourceTest : public ComponentTest {
 protected:
  // Node 1 sends a few bytes in each retry interval. Returns who is asked in the end.
  NodeSet AskedAfterTrickle() {
    for (const int attester : {1, 2})
      attestations_.Add(NodeId(attester),
                        {5, 1000, Payload(WriteState(state_))});
    transfer_.MaybeStart(effects_);
    for (uint64_t piece = 0; piece < 10; ++piece) {
      Pass(node_.RetryInterval());
      transfer_.HandlePiece(NodeId(1), Tell(Piece{5, piece}, {}, RunOf(piece)),
                            effects_);
      transfer_.Retry(effects_);
    }
    return effects_.send.back().to;
  }

  State state_{.place = {.index = 5}, .sessions = log_.applied_sessions()};
};

TEST_F(TricklingSourceTest, IsDropped) {
  state_.size = 1'000'000;
  EXPECT_EQ(AskedAfterTrickle(), NodeSet::Of(NodeId(2)));
}

TEST_F(TricklingSourceTest, IsKeptIfNoSizeIsAttested) {
  EXPECT_EQ(AskedAfterTrickle(), NodeSet::Of(NodeId(1)));
}

}  // namespace
}  // namespace distdb::ordered
