#include "core/consensus/log.h"

#include <vector>

#include "core/base/types.h"
#include "gtest/gtest.h"

namespace distdb::sequence {
namespace {

constexpr NodeId kOrigin{1};

Entry WriteOf(Term term, uint64_t seq, uint32_t life = 1) {
  return {.term = term,
          .life = life,
          .instance = {Epoch(1), kOrigin, Seq(seq)},
          .payload = Payload("x")};
}

TEST(LogTest, AnEntryIsDurableWhenItsRecordIs) {
  Log log(3);
  log.Append(WriteOf(1, 1), 1);
  log.Append(WriteOf(1, 2), 2);
  EXPECT_EQ(log.durable(), 0u);
  log.NoteDurable(1, Token(7));
  EXPECT_EQ(log.durable(), 1u);
  EXPECT_EQ(log.RecordOf(1), Token(7));
}

// A node that leads again brings back an entry that another one had taken the
// place of. What was said of its first record says nothing of the last one.
TEST(LogTest, NewsOfARecordSaysNothingOfWhatCameInItsPlace) {
  Log log(3);
  log.Append(WriteOf(1, 1), 1);
  log.Cut(1);
  log.Append(WriteOf(2, 1), 2);
  log.Cut(1);
  log.Append(WriteOf(1, 1), 3);
  log.NoteDurable(1, Token(1));
  EXPECT_EQ(log.durable(), 0u);
  log.NoteDurable(2, Token(2));
  EXPECT_EQ(log.durable(), 0u);
  log.NoteDurable(3, Token(3));
  EXPECT_EQ(log.durable(), 1u);
}

TEST(LogTest, ACutBringsTheSessionsBackThatWereBefore) {
  Log log(3);
  log.Append({.term = 1, .life = 4, .instance = {Epoch(1), kOrigin, Seq(0)}},
             1);
  log.Append(WriteOf(1, 1, 4), 2);
  log.Append(WriteOf(1, 2, 4), 3);
  log.Append({.term = 1, .life = 5, .instance = {Epoch(1), kOrigin, Seq(0)}},
             4);
  EXPECT_EQ(log.SessionOf(kOrigin).life, 5u);
  log.Cut(3);
  EXPECT_EQ(log.SessionOf(kOrigin).life, 4u);
  EXPECT_EQ(log.SessionOf(kOrigin).seq, Seq(1));
}

// A start reads the entries before it knows whose sessions they belong to.
TEST(LogTest, ACutAfterAStartBringsTheSessionsBackThatWereBefore) {
  Log log(3);
  log.Append(WriteOf(1, 7, 4), 0);
  log.Append(WriteOf(1, 8, 4), 0);
  log.Append(WriteOf(1, 9, 4), 0);
  std::vector<Session> sessions(3);
  sessions[kOrigin.value()] = {.life = 4, .seq = Seq(7)};
  log.SetSessions(1, sessions);
  EXPECT_EQ(log.SessionOf(kOrigin).seq, Seq(9));
  log.Cut(2);
  EXPECT_EQ(log.SessionOf(kOrigin).life, 4u);
  EXPECT_EQ(log.SessionOf(kOrigin).seq, Seq(7));
}

TEST(LogTest, WhatIsForgottenLeavesItsTerm) {
  Log log(3);
  log.Append(WriteOf(1, 1), 1);
  log.Append(WriteOf(2, 2), 2);
  log.Append(WriteOf(3, 3), 3);
  log.NoteDurable(3, Token(3));
  const size_t bytes = log.bytes();
  log.Trim(2);
  EXPECT_EQ(log.base(), 2u);
  EXPECT_EQ(log.TermAt(2), 2u);
  EXPECT_FALSE(log.Holds(2));
  EXPECT_TRUE(log.Holds(3));
  EXPECT_EQ(log.bytes() * 3, bytes);
}

}  // namespace
}  // namespace distdb::sequence
