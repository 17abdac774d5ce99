#include "core/transfer/floors.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/config.h"
#include "core/replicator.h"
#include "core/transfer/range.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

constexpr int kNodes = 4;
constexpr int kProof = 2;

// Node 0, which has nothing, and what the others have told.
class Told final : public Replicator {
 public:
  explicit Told(std::vector<Floor> told, bool up = true)
      : told_(std::move(told)), up_(up) {}

  // What nobody needs this node's votes for, in each stream.
  Told& Gone(uint64_t seq) {
    gone_ = Seq(seq);
    return *this;
  }
  Told& Silent(uint64_t seq) {
    silent_ = Seq(seq);
    return *this;
  }

  Told& Own(Floor own) {
    own_ = std::move(own);
    return *this;
  }

  Seq Watermark(NodeId origin) const override {
    return own_.empty() ? Seq(0) : own_[origin.value()];
  }
  Seq GoneUpTo(NodeId) const override { return gone_; }
  Seq SilentUpTo(NodeId) const override { return silent_; }
  PeerView View(NodeId peer) const override {
    return {.up = up_, .watermarks = told_[peer.value() - 1]};
  }

  absl::Status Admission() const override { return absl::OkStatus(); }
  InstanceId Propose(Payload, Effects&) override { return {}; }
  void HandleTick(Time, Effects&) override {}
  void HandleMessage(NodeId, const Message&, Effects&) override {}
  void HandlePersisted(Token, Effects&) override {}
  void HandlePersistFailed(Token, Effects&) override {}
  void HandlePeerUp(NodeId, Effects&) override {}
  void HandlePeerDown(NodeId) override {}
  Time NextDeadline() const override { return kNever; }

 private:
  std::vector<Floor> told_;  // By nodes 1, 2, 3.
  bool up_;
  Floor own_;
  Seq gone_;
  Seq silent_;
};

Floor Of(std::vector<uint64_t> seqs) { return Floor(seqs.begin(), seqs.end()); }

Config ConfigOf(Duration forget_interval) {
  Config config;
  config.nodes = kNodes;
  config.window = 2;
  config.bracha.forget_interval = forget_interval;
  return config;
}

TEST(FloorsTest, TheFirstLiesWhereNobodyNeedsTheNodesVotes) {
  const Config config = ConfigOf(0);
  const Told told({Of({9, 9, 9, 9}), Of({9, 9, 9, 9}), Of({1, 1, 1, 1})});
  Floors floors(config, kProof);
  floors.Begin(/*checks=*/false, told);
  EXPECT_EQ(floors.Get(told), Of({7, 7, 7, 7}));
  EXPECT_TRUE(floors.is_held());
}

TEST(FloorsTest, PeersWhoseReportsLagALittleAreAskedForTheWholeFloor) {
  const Config config = ConfigOf(0);
  for (const size_t ahead : {0, 2, 3}) {
    Floor own = Of({5, 0, 5, 5});
    ++own[ahead];
    Told told({Of({5, 9, 5, 5}), Of({5, 9, 5, 5}), Of({5, 9, 5, 5})});
    Floors floors(config, kProof);
    floors.Begin(/*checks=*/false, told.Own(own));
    own[1] = Seq(9);
    EXPECT_EQ(floors.Get(told), own) << ahead;
  }
}

// Each of the others lacks one stream, and nobody has all.
TEST(FloorsTest, WhatTooFewHaveReachedIsPassedOver) {
  const Config config = ConfigOf(0);
  const Told told({Of({0, 0, 9, 9}), Of({0, 9, 0, 9}), Of({0, 9, 9, 0})});
  Floors floors(config, kProof);
  floors.Begin(/*checks=*/false, told);
  Floor most(kNodes);
  for (int i = 0; i < 10; ++i) {
    const Floor floor = floors.Get(told);
    int reached = 0;
    for (const int peer : {1, 2, 3}) {
      const Floor has = told.View(NodeId(peer)).watermarks;
      bool has_all = true;
      for (size_t j = 0; j < floor.size(); ++j) {
        has_all = has_all && has[j] >= floor[j];
        most[j] = std::max(most[j], floor[j]);
      }
      reached += has_all ? 1 : 0;
    }
    EXPECT_GE(reached, kProof) << i;
    floors.Change(told);
  }
  EXPECT_EQ(most, Of({0, 9, 9, 9})) << "one after the other it gets all";
}

// Who has forgotten deleted keys answers for whole floors only, and the first one
// comes again.
TEST(FloorsTest, TheFirstOneComesAgain) {
  for (const Duration forget_interval : {Duration(0), kSecond}) {
    const Config config = ConfigOf(forget_interval);
    const Told told({Of({9, 9, 9, 9}), Of({9, 9, 9, 8}), Of({9, 9, 8, 9})});
    Floors floors(config, kProof);
    floors.Begin(/*checks=*/false, told);
    const Floor first = floors.Get(told);
    int again = 0;
    for (int i = 0; i < 40; ++i) {
      floors.Change(told);
      const bool is_first = floors.is_held() && !floors.is_part();
      if (!is_first) continue;
      EXPECT_EQ(floors.Get(told), first);
      ++again;
    }
    EXPECT_GE(again, 2) << forget_interval;
  }
}

// Of three that tell of more two may lie. The third one has delivered that, and some of
// those that have not may need the vote of this node.
TEST(FloorsTest, WhereTwoMayLieItGoesNoFurtherThanNobodyNeedsItsVotes) {
  Config config = ConfigOf(kSecond);
  config.nodes = 7;
  const Floor more(7, Seq(2));
  const Floor none(7);
  Told told({more, more, more, none, none, none});
  const auto furthest = [&] {
    Floors floors(config, /*proof=*/3);
    floors.Begin(/*checks=*/false, told);
    Seq most;
    for (int i = 0; i < 20; ++i) {
      for (const Seq seq : floors.Get(told)) most = std::max(most, seq);
      floors.Change(told);
    }
    EXPECT_EQ(floors.Furthest(told), Floor(7, most));
    return most;
  };
  EXPECT_EQ(furthest(), Seq(0));
  EXPECT_EQ((told.Gone(1), furthest()), Seq(1));
  EXPECT_EQ((told.Silent(9), furthest()), Seq(2)) << "nobody has told of more";
}

TEST(FloorsTest, WhereNoneIsGoodItTriesOneAfterTheOther) {
  const Config config = ConfigOf(kSecond);
  const Floor all = Of({9, 9, 9, 9});
  const Told told({all, all, all}, /*up=*/false);
  Floors floors(config, kProof);
  floors.Begin(/*checks=*/false, told);
  std::set<Floor> tried;
  for (int i = 0; i < 10; ++i) {
    tried.insert(floors.Get(told));
    floors.Change(told);
  }
  EXPECT_EQ(tried.size(), 5u) << "all of it, and each stream by itself";
}

TEST(FloorsTest, WherePeersForgetDeletedKeysWholeFloorsComeFirst) {
  const Config config = ConfigOf(kSecond);
  const Floor all = Of({9, 9, 9, 9});
  const Told told({all, all, all});
  Floors floors(config, kProof);
  floors.Begin(/*checks=*/false, told);
  floors.Change(told);
  EXPECT_EQ(floors.Get(told), all);
}

}  // namespace
}  // namespace distdb::transfer
