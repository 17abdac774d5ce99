#include "net/peer/peer_links.h"

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/peer/peer_links_test_util.h"
#include "net/resolver.h"
#include "net/socket.h"

namespace distdb {
namespace {

TEST_F(PeerLinksTest, EveryNodeReachesEveryOther) {
  StartAll(5);
  for (size_t i = 0; i < 5; ++i) {
    const NodeId self(static_cast<uint32_t>(i));
    nodes_[i].links->Send(NodeSet::FirstN(5).Without(self), Vote(i));
  }
  ASSERT_TRUE(RunUntil([&] {
    for (const Node& node : nodes_) {
      if (node.observer.messages.size() < 4) return false;
    }
    return true;
  }));
  for (const Node& node : nodes_) {
    EXPECT_EQ(node.observer.ups, 4);
    for (const auto& [from, message] : node.observer.messages) {
      EXPECT_EQ(message, Vote(from.value()));
    }
  }
}

TEST_F(PeerLinksTest, APeerMayBeSentToAsSoonAsItIsUp) {
  MakeNodes(2);
  for (size_t i = 0; i < 2; ++i) {
    Start(i);
    nodes_[i].observer.links = nodes_[i].links.get();
  }
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[0].observer.messages.size() == 1 &&
           nodes_[1].observer.messages.size() == 1;
  }));
}

TEST_F(PeerLinksTest, MessagesArriveInOrderAndWhole) {
  StartAll(2);
  // Large and small ones, more than a socket takes at once.
  std::vector<Message> sent;
  for (uint64_t seq = 1; seq <= 40; ++seq) {
    sent.push_back(seq % 4 == 0 ? SendOf(seq, 300'000) : Vote(seq));
    nodes_[0].links->Send(NodeSet::Of(NodeId(1)), sent.back());
  }
  const TestObserver& other = nodes_[1].observer;
  ASSERT_TRUE(RunUntil([&] { return other.messages.size() == sent.size(); }));
  EXPECT_EQ(ShortFirst(other.Received()), ShortFirst(sent));
  EXPECT_EQ(nodes_[0].links->Stats(NodeId(1)).messages_out, sent.size());
  EXPECT_EQ(nodes_[1].links->Stats(NodeId(0)).messages_in, sent.size());
  EXPECT_TRUE(RunUntil([&] {
    return nodes_[0].links->Stats(NodeId(1)).bytes_out ==
           nodes_[1].links->Stats(NodeId(0)).bytes_in;
  }));
}

TEST_F(PeerLinksTest, AVoteOvertakesEntriesButNoSignedHeadOrEmptyEntryDoes) {
  StartAll(2);
  std::vector<Message> sent = {SendOf(1, 500'000), SendOf(2, 96), SendOf(3, 32),
                               SendOf(4, 0)};
  sent[0].kind = MessageKind::kOrder;
  sent[1].kind = MessageKind::kSeal;
  sent[2].kind = MessageKind::kAccept;
  sent[3].kind = MessageKind::kAppend;
  for (const Message& each : sent)
    nodes_[0].links->Send(NodeSet::Of(NodeId(1)), each);
  ASSERT_TRUE(
      RunUntil([&] { return nodes_[1].observer.messages.size() == 4; }));
  EXPECT_EQ(nodes_[1].observer.Received(),
            (std::vector{sent[2], sent[0], sent[1], sent[3]}));
}

TEST_F(PeerLinksTest, AMessageIsSentAgainOnlyAfterItHasArrived) {
  StartAll(2);
  for (const size_t bytes : {100, 500'000}) {
    const Message first = SendOf(1, bytes);
    Message other = first;
    other.payload = Payload(std::string(bytes - 1, 'p') + "q");
    for (int attempt = 0; attempt < 2; ++attempt) {
      for (Node& node : nodes_) node.observer.messages.clear();
      for (const Message& each : {first, first, SendOf(1, bytes), other})
        nodes_[0].links->Send(NodeSet::Of(NodeId(1)), each);
      ASSERT_TRUE(
          RunUntil([&] { return nodes_[1].observer.messages.size() >= 2; }));
      EXPECT_EQ(nodes_[1].observer.Received(), (std::vector{first, other}));
      // The answer carries TCP's acknowledgement.
      nodes_[1].links->Send(NodeSet::Of(NodeId(0)), Vote(1));
      ASSERT_TRUE(
          RunUntil([&] { return !nodes_[0].observer.messages.empty(); }));
    }
  }
}

TEST_F(PeerLinksTest, WhatATurnSendsLeavesInOneFrame) {
  StartAll(2);
  // The pings of a new link are done.
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[0].links->Stats(NodeId(1)).round_trip > 0 &&
           nodes_[1].links->Stats(NodeId(0)).round_trip > 0;
  }));
  const uint64_t before = nodes_[0].links->Stats(NodeId(1)).bytes_out;
  for (uint64_t seq = 1; seq <= 100; ++seq) {
    nodes_[0].links->Send(NodeSet::Of(NodeId(1)), Vote(seq));
  }
  ASSERT_TRUE(
      RunUntil([&] { return nodes_[1].observer.messages.size() == 100; }));
  std::string batch;
  for (uint64_t seq = 1; seq <= 100; ++seq) AppendMessage(Vote(seq), batch);
  EXPECT_EQ(nodes_[0].links->Stats(NodeId(1)).bytes_out - before,
            kFramePrefixBytes + batch.size());
}

TEST_F(PeerLinksTest, ReconnectsAfterThePeerRestarts) {
  StartAll(3);
  for (const size_t restarted : {0, 2, 1}) {
    Stop(restarted);
    ASSERT_TRUE(RunUntil([&] {
      for (size_t i = 0; i < 3; ++i) {
        if (i != restarted && nodes_[i].observer.up.size() != 1) return false;
      }
      return true;
    }));
    Start(restarted);
    ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  }
  EXPECT_EQ(nodes_[0].links->Stats(NodeId(1)).connects, 2u);
}

TEST_F(PeerLinksTest, ComesUpWhenThePeerStartsLater) {
  MakeNodes(2);
  listeners_[0].Close();
  Start(1);
  ASSERT_TRUE(RunUntil(
      [&] { return nodes_[1].observer.HasReport(LinkProblem::kUnreachable); }));
  EXPECT_EQ(nodes_[1].observer.reports.front().what,
            "no link to node-1 at " + ToString(endpoints_[0]) +
                ": Connection refused");
  nodes_[1].links->Send(NodeSet::Of(NodeId(0)), Vote(1));
  EXPECT_EQ(nodes_[1].links->Stats(NodeId(0)).dropped_down, 1u);
  Start(0);
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  EXPECT_EQ(nodes_[1].observer.reports.size(), 1u) << "once a minute";
}

TEST_F(PeerLinksTest, TheNewestLinkOfAPeerWins) {
  MakeNodes(2);
  Start(0);
  const UniqueFd old = Connect(0);
  Write(old, HandshakeOf(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  const UniqueFd fresh = Connect(0);
  Write(fresh, HandshakeOf(1, 2));
  ReadToTheEnd(old);
  EXPECT_EQ(nodes_[0].observer.ups, 2);
  EXPECT_EQ(nodes_[0].observer.up, NodeSet::Of(NodeId(1)));
  std::string stream;
  AppendFramed(EncodeFrame(MessageBatch{{Vote(7)}}), stream);
  Write(fresh, stream);
  ASSERT_TRUE(RunUntil([&] { return !nodes_[0].observer.messages.empty(); }));
}

TEST_F(PeerLinksTest, ANameWithoutAnAnswerHoldsUpNobody) {
  MakeNodes(3);
  std::promise<void> end;
  const std::shared_future<void> ended = end.get_future().share();
  PeerLinksOptions options = OptionsFor(2);
  options.peers[0].host = "slow.example";
  options.peers[1].host = "quick.example";
  options.handshake_timeout = 50 * kMillisecond;
  options.look_up = [ended](const std::string& host) {
    if (host == "slow.example") ended.wait();
    return Resolver::Addresses(std::vector<std::string>{"127.0.0.1"});
  };
  Start(0);
  Start(1);
  Start(2, std::move(options));
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[2].observer.up == NodeSet::Of(NodeId(1)) &&
           nodes_[2].observer.HasReport(LinkProblem::kUnreachable);
  }));
  EXPECT_EQ(nodes_[2].observer.reports.front().what,
            "cannot connect to node-1 at " +
                ToString({"slow.example", endpoints_[0].port}) +
                ": name resolution timed out");
  // Another way to it is taken meanwhile.
  nodes_[2].links->SetFound(NodeId(0), {endpoints_[0]});
  EXPECT_TRUE(RunUntil([&] { return nodes_[2].observer.up.size() == 2; }));
  end.set_value();
}

TEST_F(PeerLinksTest, ANameIsLookedUpAgainWhenItsNodeIsLost) {
  MakeNodes(2);
  // The first address is nobody's, and the second where the node has moved.
  std::atomic<int> asked = 0;
  PeerLinksOptions options = OptionsFor(1);
  options.peers[0].host = "moves.example";
  options.look_up = [&asked](const std::string&) {
    return Resolver::Addresses(
        std::vector<std::string>{asked++ % 2 == 0 ? "127.0.0.2" : "127.0.0.1"});
  };
  Start(0);
  Start(1, std::move(options));
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  Stop(0);
  ASSERT_TRUE(RunUntil([&] { return nodes_[1].observer.up.empty(); }));
  Start(0);
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  EXPECT_GE(asked, 4);
}

TEST_F(PeerLinksTest, ASecondProcessIsRefusedInTheClearToo) {
  MakeNodes(2);
  for (size_t i = 0; i < 2; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.process = 100 + i;
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  TestObserver observer;
  PeerLinksOptions options = OptionsFor(1);
  options.process = 200;
  options.listener = *Listen({"127.0.0.1", 0});
  const std::unique_ptr<PeerLinks> copy =
      PeerLinks::Create(std::move(options), loop_.get(), &observer).value();
  EXPECT_TRUE(RunUntil([&] {
    return nodes_[0].observer.HasReport(LinkProblem::kSecondProcess);
  }));
  EXPECT_EQ(nodes_[0].observer.ups, 1);
}

TEST_F(PeerLinksTest, WhoHasNoLinkIsReachedByWayOfAThird) {
  MakeNodes(3);
  const Endpoint nowhere{"127.0.0.1", 1};
  for (size_t i = 0; i < 3; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.relays = true;
    if (i == 2) options.peers[0] = nowhere;
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  const std::vector<Message> sent = {Vote(1), SendOf(2, 1'000'000), Vote(3)};
  for (const size_t from : {0, 2}) {
    const NodeId to(static_cast<uint32_t>(2 - from));
    for (const Message& message : sent) {
      nodes_[from].links->Send(NodeSet::Of(to), message);
    }
  }
  for (const size_t to : {0, 2}) {
    const TestObserver& observer = nodes_[to].observer;
    ASSERT_TRUE(RunUntil([&] { return observer.messages.size() == 3; }));
    EXPECT_EQ(ShortFirst(observer.Received()), ShortFirst(sent));
    EXPECT_EQ(observer.messages[0].first,
              NodeId(static_cast<uint32_t>(2 - to)));
  }
  // The third one goes, and then there is no way.
  Stop(1);
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[0].observer.up.empty() && nodes_[2].observer.up.empty();
  }));
  // The link itself comes up.
  Start(1);
  nodes_[2].links->SetFound(NodeId(0), {endpoints_[0]});
  EXPECT_TRUE(RunUntil([&] { return AllUp(); }));
}

TEST_F(PeerLinksTest, PingsKeepAQuietLinkAndMeasureTheRoundTrip) {
  MakeNodes(2);
  for (size_t i = 0; i < 2; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.ping_interval = 2 * kMillisecond;
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[0].links != nullptr && AllUp() &&
           nodes_[0].links->Stats(NodeId(1)).round_trip > 0 &&
           nodes_[1].links->Stats(NodeId(0)).round_trip > 0;
  }));
}

TEST_F(PeerLinksTest, APeerHearsAtOnceWhatIsNewOfANode) {
  MakeNodes(2);
  for (size_t i = 0; i < 2; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.ping_interval = 1000 * kSecond;
    options.idle_timeout = 5000 * kSecond;
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] {
    return AllUp() && nodes_[0].links->Stats(NodeId(1)).round_trip > 0;
  }));

  nodes_[0].observer.own_vitals = {.disk_is_full = true, .release = "new"};
  nodes_[0].links->TellVitals();
  EXPECT_TRUE(
      RunUntil([&] { return nodes_[1].observer.vitals.release == "new"; }));
  EXPECT_EQ(nodes_[1].links->Stats(NodeId(0)).vitals,
            nodes_[0].observer.own_vitals);
}

TEST_F(PeerLinksTest, WithoutRelaysNoPeerSpeaksForAnother) {
  MakeNodes(3);
  Start(0);
  const UniqueFd byzantine = Connect(0);
  Write(byzantine, HandshakeOf(1, 3));
  WriteFrame(byzantine, Neighbours{{1, 0, 1}});
  // A route would be taken after a second, and a ping is sent each second.
  const TestObserver& observer = nodes_[0].observer;
  for (uint64_t nonce = 1; nonce <= 3; ++nonce) {
    const Time before = nodes_[0].links->Stats(NodeId(1)).last_answered;
    ASSERT_TRUE(RunUntil([&] {
      WriteFrame(byzantine, Pong{nonce});
      return nodes_[0].links->Stats(NodeId(1)).last_answered > before;
    }));
  }
  WriteFrame(byzantine,
             Relayed{.node = NodeId(2),
                     .link = 1,
                     .arrived = true,
                     .messages = EncodeFrame(MessageBatch{{Vote(1)}})});
  WriteFrame(byzantine, MessageBatch{{Vote(2)}});
  ASSERT_TRUE(RunUntil([&] { return !observer.messages.empty(); }));
  EXPECT_EQ(observer.messages.front(), std::pair(NodeId(1), Vote(2)));
  EXPECT_EQ(observer.up, NodeSet::Of(NodeId(1)));
}

Relayed RelayedOfSize(size_t frame_bytes, bool has_payload) {
  Relayed relayed{.link = 1,
                  .messages = std::string(frame_bytes, 'x'),
                  .has_payload = has_payload};
  relayed.messages.resize(2 * frame_bytes - EncodeFrame(relayed).size());
  return relayed;
}

TEST_F(PeerLinksTest, ARelayPassesOnNoFrameThatMayGrowBeyondTheLimit) {
  MakeNodes(3);
  for (size_t i = 0; i < 2; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.relays = true;
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] { return nodes_[1].observer.ups == 1; }));
  const UniqueFd third = Connect(1);
  Write(third, HandshakeOf(2, 3));
  for (const bool has_payload : {false, true}) {
    WriteFrame(third, RelayedOfSize(kUsualFrameBytesMax, has_payload));
  }
  WriteFrame(third, MessageBatch{{Vote(1)}});
  ASSERT_TRUE(RunUntil([&] { return !nodes_[1].observer.messages.empty(); }));
  const PeerStats stats = nodes_[1].links->Stats(NodeId(0));
  EXPECT_LT(stats.bytes_out + stats.queued_bytes, kUsualFrameBytesMax);
}

TEST_F(PeerLinksTest, NothingIsSentThatWouldMakeThePeerCloseTheLink) {
  StartAll(2);
  PeerLinks& links = *nodes_[0].links;
  const NodeSet peer = NodeSet::Of(NodeId(1));
  links.TellRecords(peer, {std::string(kAddressRecordBytesMax + 1, 'x')});
  links.TellRecords(peer, {""});
  links.TellRecords(peer,
                    std::vector<std::string>(kAddressRecordsMax + 1, "x"));
  links.Send(peer, SendOf(1, kUsualFrameBytesMax + 1'000));
  links.Send(peer, SendOf(2, kFrameBytesMax));
  links.Send(peer, SendOf(3, 100'000));
  const TestObserver& observer = nodes_[1].observer;
  ASSERT_TRUE(RunUntil(
      [&] { return !observer.messages.empty() || !observer.reports.empty(); }));
  EXPECT_EQ(observer.Received(), std::vector<Message>{SendOf(3, 100'000)});
  EXPECT_EQ(links.Stats(NodeId(1)).dropped_full, 2u);
}

TEST_F(PeerLinksTest, AHandshakeInTheClearEndsNoNode) {
  MakeNodes(2);
  Start(0);
  for (const Handshake& handshake : {Handshake{.node = NodeId(kNodesMax + 1)},
                                     Handshake{.node = NodeId(1),
                                     .linked_process = 7,
                                     .linked_process_lives = true}}) {
    Handshake sent = handshake;
    sent.cluster_id = "test";
    sent.epoch = Epoch(1);
    sent.nodes = 2;
    sent.entry_format = kLatestEntryFormat;
    const UniqueFd socket = Connect(0);
    WriteFrame(socket, sent);
    ReadToTheEnd(socket);
  }
  EXPECT_EQ(nodes_[0].links->Totals().Ended(LinkProblem::kRefused), 1u);
  EXPECT_TRUE(nodes_[0].observer.key_in_use_at.empty());
}

TEST_F(PeerLinksTest, AReplacedOrRemovedMachineIsNotReachedThroughARelay) {
  MakeNodes(3);
  for (size_t i = 0; i < 3; ++i) {
    PeerLinksOptions options = OptionsFor(i);
    options.relays = true;
    options.members = NodeSet::FirstN(3);
    if (i == 2) options.peers[0] = Endpoint();
    Start(i, std::move(options));
  }
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  PeerLinks& links = *nodes_[0].links;
  nodes_[0].observer.trusts_relays = false;
  links.SetMembers(NodeSet::FirstN(3), endpoints_, NodeSet::Of(NodeId(2)));
  EXPECT_EQ(links.Up(), NodeSet::Of(NodeId(1)));
  nodes_[0].observer.trusts_relays = true;
  nodes_[1].links->TellRecords(NodeSet::Of(NodeId(0)), {"it has caught up"});
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  links.SetMembers(NodeSet::FirstN(2), endpoints_, NodeSet());
  EXPECT_EQ(links.Up(), NodeSet::Of(NodeId(1)));
}

}  // namespace
}  // namespace distdb
