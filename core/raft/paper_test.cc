// The rules of D. Ongaro's dissertation, "Consensus: Bridging Theory and
// Practice" (2014), one test each: those that chapter 3 sums up in its first
// figure, and those of section 6.4 for reads. Where this mode does more, its
// README says so.
//
// One node of three is real. The test speaks for the others, and is its disk.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/raft/engine.h"
#include "core/raft/messages.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

constexpr NodeId kSelf{0};
constexpr NodeId kOther{1};
constexpr NodeId kThird{2};

class Node {
 public:
  // It takes part already: a new one would ask whether all others are new.
  Node() {
    disk_.push_back({.token = Token(1),
                     .kind = RecordKind::kBallot,
                     .instance = {Epoch(1), kSelf, Seq(0)},
                     .digest = WriteNumbers(BallotRecord{.disk = 1}),
                     .payload = {}});
    Restart();
  }

  const Engine& engine() const { return *engine_; }
  Role role() const { return engine_->role(); }
  Term term() const { return engine_->term(); }

  // Loses what is not on disk.
  void Restart() {
    Config config;
    config.self = kSelf;
    config.nodes = 3;
    config.mode = Mode::kRaft;
    std::vector<Delivery> recovered;
    auto made =
        Engine::Create(config, {[](absl::string_view, size_t) { return true; }},
                       disk_, recovered);
    ASSERT_TRUE(made.ok()) << made.status();
    engine_ = *std::move(made);
    unsynced_.clear();
    held_.clear();
    Do([&](Effects& effects) { engine_->HandleTick(now_, effects); });
    for (const NodeId peer : {kOther, kThird}) {
      Do([&](Effects& effects) { engine_->HandlePeerUp(peer, effects); });
    }
  }

  template <typename T>
  void Hear(NodeId from, T said,
            InstanceId about = {Epoch(1), kOther, Seq(0)}) {
    // What others answer a leader names the disk that it is on.
    if constexpr (requires { said.disk; }) said.disk = 1;
    // What opens a session names the process: here that has the number 0.
    size_t opening = 0;
    if constexpr (requires { said.life; }) {
      opening = said.life == 0 ? 0 : sequence::kOpeningBytes;
    }
    const Message message =
        Tell(said, about,
             Payload(about.seq == Seq(0) ? std::string(opening, '\0') : "x"));
    Do([&](Effects& effects) {
      engine_->HandleMessage(from, message, effects);
    });
  }
  // The entry at `index`, a write of kOther but for the first one.
  void HearEntry(Term term, Index index, Term entry_term, Term previous_term,
                 Index commit = 0) {
    Hear(kOther,
         Append{.term = term,
                .entry_term = entry_term,
                .previous_term = previous_term,
                .life = 1,
                .index = index,
                .commit = commit},
         {Epoch(1), kOther, Seq(index - 1)});
  }

  // The entries up to `last`, all of term 1.
  void HearFirst(Index last) {
    for (Index index = 1; index <= last; ++index) {
      HearEntry(1, index, 1, index == 1 ? 0 : 1);
    }
  }

  // All that was written is on disk.
  void Sync() {
    while (!unsynced_.empty()) {
      const Token token = unsynced_.back().token;
      disk_.insert(disk_.end(), unsynced_.begin(), unsynced_.end());
      unsynced_.clear();
      said_.insert(said_.end(), held_.begin(), held_.end());
      held_.clear();
      Do([&](Effects& effects) { engine_->HandlePersisted(token, effects); });
    }
  }

  void Pass(Duration time) {
    const Time end = now_ + time;
    while (now_ < end) {
      now_ = std::min(end, std::max(now_ + 1, engine_->NextDeadline()));
      Do([&](Effects& effects) { engine_->HandleTick(now_, effects); });
    }
  }
  void PassUntil(Role role) {
    while (engine_->role() != role) Pass(kMillisecond);
  }

  // Elects it, with the vote of kOther.
  void Elect() {
    PassUntil(Role::kPreCandidate);
    Hear(kOther, PreVoted{.term = term() + 1,
                          .asked_at = static_cast<Index>(now_.value())});
    Sync();
    Hear(kOther, Voted{.term = term()});
    ASSERT_EQ(role(), Role::kLeader);
  }

  uint64_t BeginRead() { return engine_->BeginRead(); }

  void Forget() { said_.clear(); }
  bool HasSaid(MessageKind kind) const { return Find(kind) != nullptr; }
  // The numbers of the last message of this kind.
  template <typename T>
  T Said() const {
    const Message* said = Find(T::kKind);
    EXPECT_NE(said, nullptr) << MessageKindName(T::kKind);
    return said == nullptr ? T() : ReadNumbers<T>(said->digest);
  }

  const std::vector<Delivery>& delivered() const { return delivered_; }

 private:
  template <typename Step>
  void Do(Step step) {
    Effects effects;
    step(effects);
    unsynced_.insert(unsynced_.end(), effects.persist.begin(),
                     effects.persist.end());
    said_.insert(said_.end(), effects.send.begin(), effects.send.end());
    std::vector<Envelope>& later = unsynced_.empty() ? said_ : held_;
    later.insert(later.end(), effects.send_after_persist.begin(),
                 effects.send_after_persist.end());
    delivered_.insert(delivered_.end(), effects.delivered.begin(),
                      effects.delivered.end());
  }
  const Message* Find(MessageKind kind) const {
    for (size_t i = said_.size(); i > 0; --i) {
      if (said_[i - 1].message.kind == kind) return &said_[i - 1].message;
    }
    return nullptr;
  }

  std::unique_ptr<Engine> engine_;
  Time now_{1};
  std::vector<Record> disk_;
  std::vector<Record> unsynced_;
  std::vector<Envelope> said_;
  std::vector<Envelope> held_;  // Until that is on disk.
  std::vector<Delivery> delivered_;
};

// --- All servers ---

TEST(PaperTest, TermAndVoteAreOnStableStorageBeforeTheAnswer) {
  Node node;
  node.Hear(kOther, Vote{.term = 1});
  EXPECT_FALSE(node.HasSaid(MessageKind::kVoted));
  node.Sync();
  EXPECT_EQ(node.Said<Voted>().term, 1u);
}

TEST(PaperTest, ALargerTermIsTakenOverAndMakesAFollower) {
  Node node;
  node.Elect();
  node.Hear(kThird, Denied{.term = 7});
  EXPECT_EQ(node.role(), Role::kFollower);
  EXPECT_EQ(node.term(), 7u);
}

TEST(PaperTest, WhatIsCommittedIsAppliedInTheOrderOfTheLog) {
  Node node;
  node.HearFirst(4);
  node.Sync();
  EXPECT_TRUE(node.delivered().empty());
  node.Hear(kOther, Heartbeat{.term = 1, .commit_term = 1, .commit = 4});
  ASSERT_EQ(node.delivered().size(), 3u);  // The first is no write.
  for (uint64_t i = 0; i < 3; ++i) {
    EXPECT_EQ(node.delivered()[i].instance.seq, Seq(i + 1));
  }
}

TEST(PaperTest, ARestartKnowsTermVoteAndLog) {
  Node node;
  node.HearEntry(2, 1, 1, 0);
  node.Pass(2 * kSecond);
  node.Hear(kOther, Vote{.term = 3, .last_term = 1, .last = 1});
  node.Sync();
  node.Restart();
  EXPECT_EQ(node.term(), 3u);
  EXPECT_EQ(node.engine().log().last(), 1u);
  node.Forget();
  node.Hear(kThird, Vote{.term = 3, .last_term = 1, .last = 1});
  node.Sync();
  EXPECT_FALSE(node.HasSaid(MessageKind::kVoted));
}

// --- Who asks for a vote ---

TEST(PaperTest, AnOlderTermGetsNoVote) {
  Node node;
  node.Hear(kThird, Denied{.term = 5});
  node.Hear(kOther, Vote{.term = 4});
  node.Sync();
  EXPECT_FALSE(node.HasSaid(MessageKind::kVoted));
  EXPECT_EQ(node.Said<Denied>().term, 5u);
}

TEST(PaperTest, ThereIsOneVoteInATermAndItMayBeRepeated) {
  Node node;
  node.Hear(kOther, Vote{.term = 1});
  node.Sync();
  node.Forget();
  node.Hear(kThird, Vote{.term = 1});
  node.Sync();
  EXPECT_FALSE(node.HasSaid(MessageKind::kVoted));
  node.Hear(kOther, Vote{.term = 1});
  node.Sync();
  EXPECT_TRUE(node.HasSaid(MessageKind::kVoted));
}

TEST(PaperTest, AVoteGoesToALogThatIsAtLeastAsUpToDate) {
  struct Case {
    Term last_term;
    Index last;
    bool gets_vote;
  };
  // This node's log ends with entry 2, of term 2.
  for (const Case& c : {Case{2, 2, true}, Case{2, 3, true}, Case{3, 1, true},
                        Case{2, 1, false}, Case{1, 9, false}}) {
    Node node;
    node.HearEntry(2, 1, 1, 0);
    node.HearEntry(2, 2, 2, 1);
    node.Sync();
    node.Pass(2 * kSecond);  // It no longer hears its leader.
    node.Hear(kThird,
              Vote{.term = 4, .last_term = c.last_term, .last = c.last});
    node.Sync();
    EXPECT_EQ(node.HasSaid(MessageKind::kVoted), c.gets_vote)
        << c.last << " of term " << c.last_term;
  }
}

// --- Followers and candidates ---

TEST(PaperTest, AFollowerStandsWhenItHearsOfNoLeaderForATimeOut) {
  Node node;
  for (int i = 0; i < 20; ++i) {
    node.Hear(kOther, Heartbeat{.term = 1});
    node.Sync();
    node.Pass(400 * kMillisecond);
    EXPECT_EQ(node.role(), Role::kFollower);
  }
  node.Pass(kSecond);
  EXPECT_EQ(node.role(), Role::kPreCandidate);
}

TEST(PaperTest, ACandidateVotesForItselfInTheNextTermAndAsksAll) {
  Node node;
  node.PassUntil(Role::kPreCandidate);
  EXPECT_EQ(node.term(), 0u);
  node.Hear(kOther, PreVoted{.term = 1, .asked_at = 1});
  EXPECT_EQ(node.role(), Role::kCandidate);
  EXPECT_EQ(node.term(), 1u);
  node.Sync();
  EXPECT_EQ(node.Said<Vote>().term, 1u);
  node.Hear(kThird, Vote{.term = 1});
  node.Sync();
  EXPECT_FALSE(node.HasSaid(MessageKind::kVoted));
}

TEST(PaperTest, TheVotesOfAMajorityMakeALeader) {
  Node node;
  node.PassUntil(Role::kPreCandidate);
  node.Hear(kOther, PreVoted{.term = 1, .asked_at = 1});
  node.Sync();
  EXPECT_EQ(node.role(), Role::kCandidate);  // It has its own.
  node.Hear(kThird, Voted{.term = 1});
  EXPECT_EQ(node.role(), Role::kLeader);
}

TEST(PaperTest, ALeaderOfTheTermMakesACandidateAFollower) {
  Node node;
  node.PassUntil(Role::kPreCandidate);
  node.Hear(kOther, PreVoted{.term = 1, .asked_at = 1});
  node.Hear(kThird, Heartbeat{.term = 1});
  EXPECT_EQ(node.role(), Role::kFollower);
  EXPECT_EQ(node.engine().leader(), kThird);
}

TEST(PaperTest, AnElectionThatNobodyWinsIsFollowedByAnother) {
  Node node;
  node.PassUntil(Role::kPreCandidate);
  node.Hear(kOther, PreVoted{.term = 1, .asked_at = 1});
  node.Sync();
  node.PassUntil(Role::kPreCandidate);
  EXPECT_EQ(node.Said<PreVote>().term, 2u);
}

// --- Entries, at a follower ---

TEST(PaperTest, ALeaderOfAnOlderTermIsDenied) {
  Node node;
  node.Hear(kThird, Denied{.term = 5});
  node.HearEntry(4, 1, 4, 0);
  EXPECT_EQ(node.Said<Denied>().term, 5u);
  EXPECT_EQ(node.engine().log().last(), 0u);
}

TEST(PaperTest, AnEntryIsTakenOnlyBehindOneOfTheTermThatTheLeaderHas) {
  Node node;
  node.HearEntry(2, 1, 1, 0);
  node.HearEntry(2, 3, 2, 2);  // Entry 2 is missing.
  EXPECT_EQ(node.Said<Differs>().refused, 3u);
  node.HearEntry(2, 2, 2, 2);  // Entry 1 is of term 1 here.
  EXPECT_EQ(node.Said<Differs>().refused, 2u);
  EXPECT_EQ(node.engine().log().last(), 1u);
}

TEST(PaperTest, AConflictingEntryGoesWithAllThatFollowIt) {
  Node node;
  node.HearFirst(4);
  node.HearEntry(2, 2, 2, 1);
  EXPECT_EQ(node.engine().log().last(), 2u);
  EXPECT_EQ(node.engine().log().last_term(), 2u);
}

TEST(PaperTest, WhatIsInTheLogAlreadyStaysWithAllThatFollowsIt) {
  Node node;
  node.HearFirst(4);
  node.HearEntry(1, 2, 1, 1);
  EXPECT_EQ(node.engine().log().last(), 4u);
}

TEST(PaperTest, NoMoreIsCommittedThanIsKnownToBeAsTheLeaderHasIt) {
  Node node;
  node.HearFirst(4);
  // The new leader has committed eight. Here entry 2 is the last of its own.
  node.HearEntry(2, 2, 1, 1, /*commit=*/8);
  EXPECT_EQ(node.engine().commit(), 2u);
}

// --- Leaders ---

TEST(PaperTest, ALeaderSpeaksAtOnceAndAgainWhileItIsIdle) {
  Node node;
  node.Elect();
  const Index first = node.Said<Heartbeat>().round;
  node.Hear(kOther, Heard{.term = 1, .round = first});
  node.Pass(100 * kMillisecond);
  EXPECT_GT(node.Said<Heartbeat>().round, first);
}

TEST(PaperTest, ALeaderOnlyAppendsToItsLog) {
  Node node;
  node.HearEntry(1, 1, 1, 0);
  node.HearEntry(1, 2, 1, 1);
  node.Sync();
  node.Elect();
  const Log& log = node.engine().log();
  EXPECT_GT(log.last(), 2u);
  EXPECT_EQ(log.TermAt(2), 1u);
  EXPECT_EQ(log.TermAt(3), node.term());
}

TEST(PaperTest, WhereALogDiffersTheLeaderGoesBackUntilAnEntryFits) {
  Node node;
  node.HearFirst(3);
  node.Sync();
  node.Elect();
  EXPECT_EQ(node.Said<Append>().index, 4u);
  for (const Index next : {3, 2, 1}) {
    node.Hear(kThird,
              Differs{.term = node.term(), .next = next, .refused = next + 1});
    EXPECT_EQ(node.Said<Append>().index, next);
  }
  node.Hear(kThird, Appended{.term = node.term(), .index = 1});
  EXPECT_GE(node.Said<Append>().index, 4u);
}

// It goes back over all entries of a term, also over those that it has said to
// have as the leader does.
TEST(PaperTest, TheLeaderGoesBackNoFurtherThanWhatAFollowerHas) {
  Node node;
  node.HearFirst(5);
  node.Sync();
  node.Elect();
  node.Hear(kOther, Differs{.term = node.term(), .next = 4, .refused = 6});
  node.Hear(kOther, Appended{.term = node.term(), .index = 4});
  node.Forget();
  node.Hear(kOther, Differs{.term = node.term(), .next = 3, .refused = 6});
  EXPECT_EQ(node.Said<Append>().index, 5u);
}

TEST(PaperTest, OnlyEntriesOfTheOwnTermAreCommittedByCountingCopies) {
  Node node;
  node.HearEntry(1, 1, 1, 0);
  node.HearEntry(1, 2, 1, 1);
  node.Sync();
  node.Elect();
  node.Sync();
  node.Hear(kOther, Appended{.term = node.term(), .index = 2});
  EXPECT_EQ(node.engine().commit(), 0u);
  node.Hear(kOther, Appended{.term = node.term(), .index = 3});
  EXPECT_EQ(node.engine().commit(), 3u);
}

// --- Section 6.4: reads without an entry in the log ---

TEST(PaperTest, AReadWaitsUntilAnEntryOfTheTermIsCommitted) {
  Node node;
  node.Elect();
  node.Sync();
  node.Hear(kOther, Read{.term = 1, .life = 1, .ticket = 1});
  const auto answer = [&] {
    node.Hear(kThird, Heard{.term = 1, .round = node.Said<Heartbeat>().round});
  };
  answer();
  EXPECT_FALSE(node.HasSaid(MessageKind::kReadAt));
  node.Hear(kOther, Appended{.term = 1, .index = 1});
  answer();
  EXPECT_EQ(node.Said<ReadAt>().commit, 1u);
}

TEST(PaperTest, AReadWaitsForAMajorityToAnswerARoundThatBeganAfterIt) {
  Node node;
  node.Elect();
  node.Sync();
  node.Hear(kOther, Appended{.term = 1, .index = 1});
  const Index before = node.Said<Heartbeat>().round;
  node.Hear(kOther, Read{.term = 1, .life = 1, .ticket = 1});
  node.Hear(kThird, Heard{.term = 1, .round = before});
  EXPECT_FALSE(node.HasSaid(MessageKind::kReadAt));
  const Index after = node.Said<Heartbeat>().round;
  EXPECT_GT(after, before);
  node.Hear(kThird, Heard{.term = 1, .round = after});
  EXPECT_TRUE(node.HasSaid(MessageKind::kReadAt));
}

TEST(PaperTest, AFollowerAsksTheLeaderAndReadsWhereThatMuchIsApplied) {
  Node node;
  // The leader's log begins with this node's session.
  node.Hear(
      kOther,
      Append{.term = 1, .entry_term = 1, .life = 1, .index = 1, .commit = 1},
      {Epoch(1), kSelf, Seq(0)});
  node.Sync();
  const uint64_t read = node.BeginRead();
  node.Pass(1);
  EXPECT_EQ(node.Said<Read>().ticket, read);
  node.Hear(kOther, ReadAt{.term = 1, .life = 1, .ticket = read, .commit = 2});
  EXPECT_LT(node.engine().ReadableUpTo(), read);
  node.HearEntry(1, 2, 1, 1, /*commit=*/2);
  node.Sync();
  EXPECT_GE(node.engine().ReadableUpTo(), read);
}

}  // namespace
}  // namespace distdb::raft
