#include "sim/scenario/words.h"

#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

TEST(WordsTest, DurationsAreWholeNumbersWithAUnit) {
  EXPECT_EQ(*ReadDuration("0"), 0);
  EXPECT_EQ(*ReadDuration("7ns"), 7);
  EXPECT_EQ(*ReadDuration("7us"), 7 * kMicrosecond);
  EXPECT_EQ(*ReadDuration("7ms"), 7 * kMillisecond);
  EXPECT_EQ(*ReadDuration("3600s"), 3600 * kSecond);
  for (const char* wrong : {"", "5", "ms", "-5ms", "5.5ms", "5 ms", "5MS",
                            "86401s", "99999999999999999999s"}) {
    EXPECT_FALSE(ReadDuration(wrong).ok()) << wrong;
  }
}

TEST(WordsTest, NodesAreBelowTheClustersSize) {
  EXPECT_EQ(*ReadNode("p0", 4), NodeId(0));
  EXPECT_EQ(*ReadNode("p63", 64), NodeId(63));
  for (const char* wrong :
       {"", "p", "0", "p4", "P0", "p-1", "p0x", "p99999999999"}) {
    EXPECT_FALSE(ReadNode(wrong, 4).ok()) << wrong;
  }
}

TEST(WordsTest, InstancesNameTheirOriginWithOrWithoutItsLetter) {
  const InstanceId id{Epoch(1), NodeId(2), Seq(17)};
  EXPECT_EQ(*ReadInstance("2:17", 4), id);
  EXPECT_EQ(*ReadInstance("p2:17", 4), id);
  for (const char* wrong :
       {"", "2", "2:", ":1", "2:0", "4:1", "2:1:1", "2:x"}) {
    EXPECT_FALSE(ReadInstance(wrong, 4).ok()) << wrong;
  }
}

TEST(WordsTest, AMessageMayBeSoughtByAViewOfLaterMembers) {
  EXPECT_EQ(ReadSoughtInstance("2:1048577", 4)->seq, Seq(1'048'577));
  EXPECT_FALSE(ReadInstance("2:1048577", 4).ok());
  EXPECT_FALSE(ReadSoughtInstance("4:1048577", 4).ok());
  EXPECT_FALSE(ReadSoughtInstance("2:0", 4).ok());
}

TEST(WordsTest, AMomentIsWrittenAsItIsRead) {
  for (const char* moment :
       {"5ms", "p2 delivered 0:1", "5ms after p2 stored ECHO 0:1",
        "p1 sent VOTE", "p1 sent VOTE 1:2", "p0 stored ENTRY", "p1 leads",
        "1ms after p1 leads in term 2", "p1 sent ACCEPT 1:1048577",
        "p1 leads in term 1048577", "1ms after p1 takes rare step 7"}) {
    const absl::StatusOr<When> when = ReadWhen(moment, 3);
    ASSERT_TRUE(when.ok()) << when.status();
    EXPECT_EQ(WriteWhen(*when), moment);
  }
  for (const char* wrong :
       {"p1 delivered", "p1 leads in 2", "p1 leads in term 0", "p1 leads 0:1",
        "p1 sent", "p3 leads", "p1 takes rare step", "p1 takes rare step -1"}) {
    EXPECT_FALSE(ReadWhen(wrong, 3).ok()) << wrong;
  }
}

TEST(WordsTest, AScenarioIsCalledAsItsFileWhereItMayBe) {
  EXPECT_EQ(NameOfFile("found/lost-vote_2.textproto"), "lost-vote_2");
  EXPECT_EQ(NameOfFile("seed 8.1.textproto"), "seed_8_1");
}

TEST(WordsTest, AKindOfAnotherProgramGoesBeforeOneOfDistdbWithItsName) {
  EXPECT_EQ(*ReadMessageKind("VOTE"), MessageKind::kVote);
  AddMessageKind({.kind = MessageKind{200}, .name = "VOTE", .letter = 'V'});
  EXPECT_EQ(*ReadMessageKind("VOTE"), MessageKind{200});
  EXPECT_EQ(*ReadMessageKind("VOTED"), MessageKind::kVoted);
  EXPECT_EQ(*ReadRecordKind("ECHO"), RecordKind::kEcho);
  AddRecordKind({.kind = RecordKind{100}, .name = "ECHO"});
  EXPECT_EQ(*ReadRecordKind("ECHO"), RecordKind{100});
}

}  // namespace
}  // namespace distdb::sim
