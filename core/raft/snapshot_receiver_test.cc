#include "core/raft/snapshot_receiver.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>

#include "core/raft/component_test_util.h"
#include "core/raft/messages.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"

namespace distdb::raft {
namespace {

using SnapshotReceiverTest = ComponentTest;

std::string RunOf(const std::string& key) {
  Store store;
  store.Put(key, {.timestamp = Timestamp(1), .seq = Seq(1)}, "value");
  bool last = false;
  std::optional<std::string> after;
  return EncodeEntries(store, after, last);
}

TEST_F(SnapshotReceiverTest, PartsAreWrittenInOrderWhateverOrderTheyArriveIn) {
  const auto receive = [&](uint32_t part, const std::string& bytes) {
    Message message = Tell(Part{1, 1, part, 5, 3}, {}, Payload(bytes));
    if (part == 0) message.kind = MessageKind::kSnapshot;
    receiver_.HandlePart(NodeId(1), message, effects_);
    return TakeSent<Taken>().at(0).parts;
  };
  EXPECT_EQ(receive(1, RunOf("one")), 0u);
  EXPECT_EQ(receive(0, WriteSnapshotHeader({{5, 1, log_.applied_sessions()}},
                                           node_.config)),
            1u);
  EXPECT_EQ(receive(2, RunOf("two")), 1u);
  for (const auto& [from, number] : {std::pair(2, 0u), {1, 7}}) {
    EXPECT_FALSE(receiver_.HandlePart(
        NodeId(from),
        Tell(Part{1, 1, 1, 5, 3}, {.seq = Seq(number)}, Payload("other")),
        effects_));
    EXPECT_EQ(TakeSent<Taken>().at(0).parts, 0u);
  }
  EXPECT_DEATH(receiver_.Finish(), "whole snapshot");
  EXPECT_EQ(receive(1, RunOf("one")), 3u);
  for (int part = 0; part < 3; ++part) {
    snapshotter_.WriteReceived(effects_);
    if (part == 2) receiver_.Abort();  // Too late: the last record is written.
    Sync();
  }
  EXPECT_EQ(snapshotter_.latest().index, 5u);
  EXPECT_EQ(effects_.persist.at(1).payload.bytes(), RunOf("one"));
}

TEST_F(SnapshotReceiverTest, ASnapshotThatTheLogHasPassedIsNotWritten) {
  Message header = Tell(Part{1, 1, 0, 2, 2}, {},
                        Payload(WriteSnapshotHeader(
                            {{2, 1, log_.applied_sessions()}}, node_.config)));
  header.kind = MessageKind::kSnapshot;
  ASSERT_TRUE(receiver_.HandlePart(NodeId(1), header, effects_));
  AppendEntries({1, 1, 1});
  log_.Commit(3);
  while (log_.CanApply()) log_.ApplyNext();
  effects_.persist.clear();
  snapshotter_.WriteReceived(effects_);
  EXPECT_FALSE(receiver_.IsActive());
  EXPECT_TRUE(effects_.persist.empty());
}

}  // namespace
}  // namespace distdb::raft
