#include "node/status/instance_times.h"

#include <gtest/gtest.h>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/protocol/record.h"

namespace distdb {
namespace {

constexpr Time kStart{kSecond};

InstanceId Own(uint64_t seq) { return {Epoch(1), NodeId(0), Seq(seq)}; }

Effects Proposes(const InstanceId& id) {
  Effects effects;
  effects.proposed.push_back({id, Payload()});
  return effects;
}

Effects Decides(const InstanceId& id) {
  Effects effects;
  effects.persist.push_back({.kind = RecordKind::kDelivered, .instance = id});
  return effects;
}

Effects Delivers(const InstanceId& id) {
  Effects effects;
  effects.delivered.push_back({.instance = id});
  return effects;
}

TEST(InstanceTimesTest, PhasesCountFromTheProposal) {
  InstanceTimes times;
  times.Note(Proposes(Own(1)), kStart);
  times.NoteEcho(Own(1), kStart + kMillisecond);
  times.Note(Decides(Own(1)), kStart + 2 * kMillisecond);
  times.Note(Delivers(Own(1)), kStart + 5 * kMillisecond);
  EXPECT_EQ(times.To(Phase::kEchoed).sum(), kMillisecond);
  EXPECT_EQ(times.To(Phase::kDecided).sum(), 2 * kMillisecond);
  EXPECT_EQ(times.To(Phase::kDelivered).sum(), 5 * kMillisecond);
  EXPECT_EQ(times.To(Phase::kReady).count(), 0u);
}

// A full disk makes a replica issue its records again.
TEST(InstanceTimesTest, WhatIsToldAgainCountsOnce) {
  InstanceTimes times;
  times.Note(Proposes(Own(1)), kStart);
  times.Note(Decides(Own(1)), kStart + kMillisecond);
  times.Note(Decides(Own(1)), kStart + kSecond);
  EXPECT_EQ(times.To(Phase::kDecided).count(), 1u);
  EXPECT_EQ(times.To(Phase::kDecided).sum(), kMillisecond);
}

TEST(InstanceTimesTest, WhatWasNotProposedHereIsNotTimed) {
  InstanceTimes times;
  times.Note(Proposes(Own(1)), kStart);
  times.Note(Delivers({Epoch(1), NodeId(1), Seq(1)}), kStart + kMillisecond);
  times.Note(Delivers(Own(1 + InstanceTimes::kOwnMax)), kStart + kMillisecond);
  EXPECT_EQ(times.To(Phase::kDelivered).count(), 0u);
}

TEST(InstanceTimesTest, TheLastInstancesOfAllNodesAreKnown) {
  InstanceTimes times;
  const InstanceId other{Epoch(1), NodeId(1), Seq(7)};
  Effects effects;
  effects.persist.push_back({.kind = RecordKind::kEcho, .instance = other});
  effects.persist.push_back(
      {.kind = RecordKind::kEntry, .instance = {Epoch(1), NodeId(1), Seq(0)}});
  times.Note(Proposes(Own(1)), kStart);
  times.Note(effects, kStart + kMillisecond);
  ASSERT_EQ(times.recent().size(), 2u);
  EXPECT_EQ(times.recent()[0].id, Own(1));
  EXPECT_EQ(times.recent()[1].id, other);
}

}  // namespace
}  // namespace distdb
