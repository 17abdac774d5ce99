// Links that are secured: who is let in, who is not, and new keys meanwhile.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/peer/peer_links.h"
#include "net/peer/peer_links_test_util.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/context.h"
#include "net/tls/keys.h"
#include "net/tls/stream.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

PrivateKey NewKey() {
  absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
  EXPECT_TRUE(key.ok()) << key.status();
  return *std::move(key);
}

class SecuredLinksTest : public PeerLinksTest {
 protected:
  void MakeNodes(size_t n) {
    PeerLinksTest::MakeNodes(n);
    for (size_t i = 0; i < n; ++i) keys_.push_back(NewKey());
  }

  std::shared_ptr<const TlsContext> ContextOf(const PrivateKey& key) const {
    std::vector<PublicKey> pins;
    for (const PrivateKey& each : keys_) pins.push_back(each.public_key());
    absl::StatusOr<std::shared_ptr<const TlsContext>> context =
        TlsContext::Create(key, std::move(pins));
    EXPECT_TRUE(context.ok()) << context.status();
    return *std::move(context);
  }

  PeerLinksOptions OptionsFor(size_t i) {
    PeerLinksOptions options = PeerLinksTest::OptionsFor(i);
    options.tls = ContextOf(keys_[i]);
    return options;
  }

  void StartSecured(size_t i) { Start(i, OptionsFor(i)); }

  void StartAll(size_t n) {
    MakeNodes(n);
    for (size_t i = 0; i < n; ++i) StartSecured(i);
    ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  }

  uint64_t Ended(size_t i, LinkProblem problem) const {
    return nodes_[i].links->Totals().Ended(problem);
  }

  // A channel to node 0 that holds `key`, in the test's own hands.
  std::unique_ptr<Stream> Dial(const PrivateKey& key) {
    absl::StatusOr<std::unique_ptr<Stream>> stream = NewTlsStream(
        Connect(0), TlsSide::kDials, NodeSet::Of(NodeId(0)), ContextOf(key));
    EXPECT_TRUE(stream.ok()) << stream.status();
    EXPECT_TRUE(
        RunUntil([&] { return (*stream)->Establish().value_or(false); }));
    return *std::move(stream);
  }

  // Until node 0 has closed it.
  void ReadToTheEnd(Stream& stream) {
    EXPECT_TRUE(RunUntil([&] {
      char buffer[64 * 1024];
      const absl::StatusOr<Transfer> read = stream.Read(buffer, sizeof(buffer));
      return !read.ok() || read->closed;
    }));
  }

  static std::string Framed(const Frame& frame) {
    std::string stream;
    AppendFramed(EncodeFrame(frame), stream);
    return stream;
  }

  std::vector<PrivateKey> keys_;
};

TEST_F(SecuredLinksTest, EveryNodeReachesEveryOther) {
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
    EXPECT_TRUE(node.observer.reports.empty());
    for (const auto& [from, message] : node.observer.messages) {
      EXPECT_EQ(message, Vote(from.value()));
    }
  }
}

// Otherwise a leader that sends to many peers falls behind with what they forward.
TEST_F(SecuredLinksTest, OneTurnReadsManyRecords) {
  StartAll(2);
  nodes_[0].links->Send(NodeSet::Of(NodeId(1)), SendOf(1, 7'000'000));
  uint64_t before = 0;
  uint64_t in_full_turns = 0;
  ASSERT_TRUE(RunUntil([&] {
    const uint64_t total = nodes_[1].links->Stats(NodeId(0)).bytes_in;
    const uint64_t read = total - std::exchange(before, total);
    if (read > 60'000) in_full_turns += read;
    return !nodes_[1].observer.messages.empty();
  }));
  EXPECT_GT(in_full_turns, before / 2);
}

TEST_F(SecuredLinksTest, APeerThatComesBackAndAsksAroundIsDialledAtOnce) {
  MakeNodes(2);
  listeners_[0].Close();
  PeerLinksOptions options = OptionsFor(1);
  options.backoff_first = options.backoff_max = 10 * kPatience;
  Start(1, std::move(options));
  ASSERT_TRUE(RunUntil(
      [&] { return nodes_[1].observer.HasReport(LinkProblem::kUnreachable); }));
  StartSecured(0);
  EXPECT_TRUE(RunUntil([&] {
    nodes_[0].links->Introduce(endpoints_[1], NodeSet::Of(NodeId(1)));
    return AllUp();
  }));
}

// Nodes that have a number, and copies of them.
class TwiceTest : public SecuredLinksTest {
 protected:
  PeerLinksOptions OptionsFor(size_t i, uint64_t process) {
    PeerLinksOptions options = SecuredLinksTest::OptionsFor(i);
    options.process = process;
    options.ping_interval = 20 * kMillisecond;
    options.idle_timeout = kPatience;
    return options;
  }

  void StartNumbered(size_t n) {
    MakeNodes(n);
    for (size_t i = 0; i < n; ++i) Start(i, OptionsFor(i, 100 + i));
    ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  }

  // Another process with the key of node i, at an address of its own.
  std::unique_ptr<PeerLinks> Copy(size_t i, TestObserver* observer) {
    PeerLinksOptions options = OptionsFor(i, 200 + i);
    options.listener = *Listen({"127.0.0.1", 0});
    return PeerLinks::Create(std::move(options), loop_.get(), observer).value();
  }

  // How many of the nodes have told of a second process.
  int Reporters() const {
    int reporters = 0;
    for (const Node& node : nodes_) {
      reporters += node.observer.HasReport(LinkProblem::kSecondProcess) ? 1 : 0;
    }
    return reporters;
  }
};

TEST_F(TwiceTest, ACopyIsRefusedIsToldWhyAndStandsAside) {
  StartNumbered(4);
  TestObserver observer;
  const std::unique_ptr<PeerLinks> copy = Copy(3, &observer);
  ASSERT_TRUE(RunUntil([&] {
    copy->Flush();
    return copy->StandsAside() && Reporters() >= 2;
  }));
  EXPECT_EQ(observer.ups, 0);
  EXPECT_NE(
      observer.reports.back().what.find("another process is running as node-4"),
      std::string::npos)
      << observer.reports.back().what;
  EXPECT_TRUE(AllUp());
  for (const Node& node : nodes_) EXPECT_EQ(node.observer.ups, 3);

  // The node itself may restart: its copy does not come in between.
  Stop(3);
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.up.size() == 2; }));
  Start(3, OptionsFor(3, 300));
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  EXPECT_EQ(observer.ups, 0);
}

TEST_F(TwiceTest, ACopyOfANodeThatDialsNobodyIsRefusedAsItAsksAround) {
  StartNumbered(4);
  TestObserver observer;
  const std::unique_ptr<PeerLinks> copy = Copy(0, &observer);
  copy->SetRecords({"where the copy is"});
  ASSERT_TRUE(RunUntil([&] {
    for (uint32_t i = 1; i < 4; ++i) {
      copy->Introduce(endpoints_[i], NodeSet::Of(NodeId(i)));
    }
    copy->Flush();
    return copy->StandsAside();
  }));
  for (const Node& node : nodes_) EXPECT_TRUE(node.observer.records.empty());
  EXPECT_TRUE(AllUp());
}

TEST_F(TwiceTest, OneLiarCannotPushANodeAside) {
  MakeNodes(4);
  Start(3, OptionsFor(3, 103));
  // Node 0 pretends to be linked with another process.
  Handshake lie{.cluster_id = "test",
                .node = NodeId(0),
                .epoch = Epoch(1),
                .nodes = 4,
                .process = 100,
                .linked_process = 7,
                .linked_process_lives = true,
                .entry_format = kLatestEntryFormat};
  const std::string said = Framed(lie);
  for (int i = 0; i < 3; ++i) {
    UniqueFd socket;
    ASSERT_TRUE(RunUntil([&] {
      socket = Accept(listeners_[0]).value();
      return socket.is_open();
    }));
    std::unique_ptr<Stream> stream =
        NewTlsStream(std::move(socket), TlsSide::kAccepts,
                     NodeSet::Of(NodeId(3)), ContextOf(keys_[0]))
            .value();
    ASSERT_TRUE(RunUntil([&] { return stream->Establish().value_or(false); }));
    ASSERT_TRUE(stream->Write(said).ok());
    ReadToTheEnd(*stream);
  }
  EXPECT_TRUE(nodes_[3].observer.HasReport(LinkProblem::kSecondProcess));
  EXPECT_EQ(nodes_[3].observer.key_in_use_at, NodeSet::Of(NodeId(0)));
  EXPECT_FALSE(nodes_[3].links->StandsAside());
  Start(1, OptionsFor(1, 101));
  EXPECT_TRUE(RunUntil([&] { return nodes_[3].observer.ups == 1; }));
}

TEST_F(TwiceTest, ARestartedNodeIsNotKeptOutByALinkThatWasNeverClosed) {
  MakeNodes(2);
  Start(0, OptionsFor(0, 100));
  // What is left of its last life says nothing any more.
  const std::unique_ptr<Stream> mute = Dial(keys_[1]);
  Handshake last{.cluster_id = "test",
                 .node = NodeId(1),
                 .epoch = Epoch(1),
                 .nodes = 2,
                 .process = 1,
                 .entry_format = kLatestEntryFormat};
  ASSERT_TRUE(mute->Write(Framed(last)).ok());
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  Start(1, OptionsFor(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[1].observer.ups == 1; }));
  EXPECT_EQ(nodes_[0].observer.ups, 2);
  EXPECT_FALSE(nodes_[0].observer.HasReport(LinkProblem::kSecondProcess));
  EXPECT_FALSE(nodes_[1].observer.HasReport(LinkProblem::kSecondProcess));
}

TEST_F(TwiceTest, NorByWhatWasStillOnItsWayWhenItEnded) {
  MakeNodes(2);
  Start(0, OptionsFor(0, 100));
  std::unique_ptr<Stream> last_life = Dial(keys_[1]);
  const Handshake last{.cluster_id = "test",
                       .node = NodeId(1),
                       .epoch = Epoch(1),
                       .nodes = 2,
                       .process = 1,
                       .entry_format = kLatestEntryFormat};
  ASSERT_TRUE(last_life->Write(Framed(last)).ok());
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  Start(1, OptionsFor(1, 2));
  const std::string said = Framed(Ping{1});
  const Time all_has_come = EventLoop::ReadClock() + 200 * kMillisecond;
  ASSERT_TRUE(RunUntil([&] {
    EXPECT_TRUE(last_life->Write(said).ok());
    return EventLoop::ReadClock() > all_has_come;
  }));
  last_life.reset();
  ASSERT_TRUE(RunUntil([&] { return nodes_[1].observer.ups == 1; }));
  EXPECT_FALSE(nodes_[0].observer.HasReport(LinkProblem::kSecondProcess));
  EXPECT_FALSE(nodes_[1].observer.HasReport(LinkProblem::kSecondProcess));
}

TEST_F(SecuredLinksTest, MessagesArriveInOrderAndWholeBothWaysAtOnce) {
  StartAll(2);
  std::vector<Message> sent;
  for (uint64_t seq = 1; seq <= 60; ++seq) {
    sent.push_back(seq % 4 == 0 ? SendOf(seq, 700'000) : Vote(seq));
    nodes_[0].links->Send(NodeSet::Of(NodeId(1)), sent.back());
    nodes_[1].links->Send(NodeSet::Of(NodeId(0)), sent.back());
  }
  ASSERT_TRUE(RunUntil([&] {
    return nodes_[0].observer.messages.size() == sent.size() &&
           nodes_[1].observer.messages.size() == sent.size();
  }));
  EXPECT_EQ(ShortFirst(nodes_[0].observer.Received()), ShortFirst(sent));
  EXPECT_EQ(ShortFirst(nodes_[1].observer.Received()), ShortFirst(sent));
}

TEST_F(SecuredLinksTest, AWrongKeyIsRefusedCountedAndToldOnce) {
  MakeNodes(4);
  for (size_t i = 0; i < 3; ++i) StartSecured(i);
  PeerLinksOptions impostor = OptionsFor(3);
  impostor.tls = ContextOf(NewKey());
  Start(3, std::move(impostor));
  ASSERT_TRUE(RunUntil([&] {
    return Ended(0, LinkProblem::kWrongKey) >= 3 &&
           nodes_[0].observer.up == NodeSet(0b0110);
  }));
  EXPECT_EQ(nodes_[3].observer.ups, 0);
  ASSERT_EQ(nodes_[0].observer.reports.size(), 1u) << "once a minute";
  EXPECT_EQ(nodes_[0].observer.reports.front().what,
            "a connection from 127.0.0.1 to the peer port: the peer presented "
            "a key that is not pinned here; compare the members' public_key in "
            "both configurations");
}

TEST_F(SecuredLinksTest, WhoDialsRefusesAWrongKeyToo) {
  MakeNodes(2);
  PeerLinksOptions impostor = OptionsFor(0);
  impostor.tls = ContextOf(NewKey());
  Start(0, std::move(impostor));
  StartSecured(1);
  ASSERT_TRUE(RunUntil([&] {
    return Ended(1, LinkProblem::kWrongKey) >= 2 &&
           Ended(0, LinkProblem::kRefused) >= 1;
  }));
  EXPECT_EQ(nodes_[0].observer.ups + nodes_[1].observer.ups, 0);
}

TEST_F(SecuredLinksTest, AProvenNodeMayNotSpeakForAnother) {
  MakeNodes(4);
  StartSecured(0);
  const std::unique_ptr<Stream> liar = Dial(keys_[3]);
  ASSERT_TRUE(liar->Write(HandshakeOf(2, 4)).ok());
  ReadToTheEnd(*liar);
  EXPECT_EQ(nodes_[0].observer.ups, 0);
  ASSERT_TRUE(nodes_[0].observer.HasReport(LinkProblem::kRefused));
  EXPECT_EQ(nodes_[0].observer.reports.front().what,
            "a connection from 127.0.0.1 to the peer port: node-4 identifies "
            "itself as node-3");
}

TEST_F(SecuredLinksTest, AnotherClusterOrEpochIsRefusedWhateverTheKey) {
  MakeNodes(2);
  StartSecured(0);
  const Handshake good{.cluster_id = "test",
                       .node = NodeId(1),
                       .epoch = Epoch(1),
                       .nodes = 2,
                       .entry_format = kLatestEntryFormat};
  Handshake cluster = good;
  cluster.cluster_id = "other";
  Handshake epoch = good;
  epoch.epoch = Epoch(2);
  uint64_t refused = 0;
  for (const Handshake& bad : {cluster, epoch}) {
    const std::unique_ptr<Stream> stream = Dial(keys_[1]);
    ASSERT_TRUE(stream->Write(Framed(bad)).ok());
    ReadToTheEnd(*stream);
    EXPECT_EQ(Ended(0, LinkProblem::kRefused), ++refused);
  }
  EXPECT_EQ(nodes_[0].observer.ups, 0);
  const std::unique_ptr<Stream> stream = Dial(keys_[1]);
  ASSERT_TRUE(stream->Write(Framed(good)).ok());
  EXPECT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
}

TEST_F(SecuredLinksTest, GarbageInPlaceOfTlsClosesThatConnectionOnly) {
  StartAll(2);
  uint64_t malformed = 0;
  for (const std::string& garbage :
       {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(100, '\0'),
        HandshakeOf(1, 2)}) {
    const UniqueFd socket = Connect(0);
    Write(socket, garbage);
    PeerLinksTest::ReadToTheEnd(socket);
    EXPECT_EQ(Ended(0, LinkProblem::kMalformed), ++malformed);
  }
  EXPECT_TRUE(AllUp());
  EXPECT_EQ(nodes_[0].observer.ups, 1);
}

TEST_F(SecuredLinksTest, AHandshakeThatExpiresIsClosed) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.handshake_timeout = 50 * kMillisecond;
  Start(0, std::move(options));
  // One says nothing, one begins TLS and halts, one proves its key and halts.
  const UniqueFd silent = Connect(0);
  const UniqueFd halting = Connect(0);
  Write(halting, absl::string_view("\x16\x03\x01\x02\x00\x01", 6));
  const std::unique_ptr<Stream> proven = Dial(keys_[1]);
  PeerLinksTest::ReadToTheEnd(silent);
  PeerLinksTest::ReadToTheEnd(halting);
  ReadToTheEnd(*proven);
  EXPECT_EQ(Ended(0, LinkProblem::kTimedOut), 3u);
  EXPECT_EQ(nodes_[0].links->Totals().strangers, 0u);
}

TEST_F(SecuredLinksTest, NewKeysReplaceOldOnesWithoutDroppingALink) {
  StartAll(3);
  // Node 2 gets a new key; all are told, node 2 last.
  keys_[2] = NewKey();
  for (size_t i = 0; i < 3; ++i) nodes_[i].links->SetTls(ContextOf(keys_[i]));
  nodes_[0].links->Send(NodeSet::Of(NodeId(2)), Vote(1));
  ASSERT_TRUE(
      RunUntil([&] { return nodes_[2].observer.messages.size() == 1; }));
  for (const Node& node : nodes_) EXPECT_EQ(node.observer.ups, 2);
  // It comes back with the new key: the old is not asked for any more.
  Stop(2);
  StartSecured(2);
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
}

TEST_F(SecuredLinksTest, ALinkOutlivesItsKeyOnlyForAWhile) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.ping_interval = 10 * kMillisecond;
  options.idle_timeout = 200 * kMillisecond;
  Start(0, std::move(options));
  StartSecured(1);
  ASSERT_TRUE(RunUntil([&] { return AllUp(); }));
  keys_[1] = NewKey();
  nodes_[0].links->SetTls(ContextOf(keys_[0]));
  ASSERT_TRUE(RunUntil([&] { return Ended(0, LinkProblem::kWrongKey) >= 1; }));
  EXPECT_TRUE(nodes_[0].observer.up.empty());
}

TEST_F(SecuredLinksTest, AnOldKeyIsRefusedOnceThereIsANewOne) {
  StartAll(2);
  PeerLinksOptions old = OptionsFor(1);
  keys_[1] = NewKey();
  nodes_[0].links->SetTls(ContextOf(keys_[0]));
  EXPECT_TRUE(AllUp());
  Stop(1);
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.up.empty(); }));
  Start(1, std::move(old));
  ASSERT_TRUE(RunUntil([&] { return Ended(0, LinkProblem::kWrongKey) >= 1; }));
  EXPECT_EQ(nodes_[0].observer.ups, 1);
}

// Node 1 of three retires the key of a peer that has a connection in mid-handshake.
class RetiredKeyTest : public SecuredLinksTest {
 protected:
  RetiredKeyTest() {
    MakeNodes(3);
    PeerLinksOptions options = OptionsFor(1);
    options.handshake_timeout = options.idle_timeout = 10 * kPatience;
    Start(1, std::move(options));
  }

  std::unique_ptr<Stream> Secure(size_t peer, UniqueFd socket, TlsSide side) {
    return NewTlsStream(std::move(socket), side, NodeSet::Of(NodeId(1)),
                        ContextOf(keys_[peer]))
        .value();
  }
  std::unique_ptr<Stream> AcceptAs(size_t peer) {
    UniqueFd socket;
    EXPECT_TRUE(RunUntil([&] {
      socket = Accept(listeners_[peer]).value();
      return socket.is_open();
    }));
    return Secure(peer, std::move(socket), TlsSide::kAccepts);
  }
  // Until node 1 has sent its handshake, or closed the connection.
  void FinishTls(Stream& stream) {
    EXPECT_TRUE(RunUntil([&] { return stream.Establish().value_or(true); }));
    EXPECT_TRUE(RunUntil([&] {
      char buffer[64 * 1024];
      const absl::StatusOr<Transfer> read = stream.Read(buffer, sizeof(buffer));
      return !read.ok() || read->closed || read->bytes > 0;
    }));
  }

  void ExpectLockedOut(uint32_t peer, Stream& stream, bool has_finished_tls,
                       bool introduction = false) {
    if (has_finished_tls) FinishTls(stream);
    keys_[peer] = NewKey();
    nodes_[1].links->SetTls(ContextOf(keys_[1]));
    if (!has_finished_tls) FinishTls(stream);
    const Handshake handshake{.cluster_id = "test",
                              .node = NodeId(peer),
                              .epoch = Epoch(1),
                              .nodes = 3,
                              .introduction = introduction,
                              .entry_format = kLatestEntryFormat};
    stream.Write(Framed(handshake) + Framed(AddressRecords{{"record"}}))
        .IgnoreError();
    const TestObserver& observer = nodes_[1].observer;
    EXPECT_TRUE(RunUntil([&] {
      char buffer[64 * 1024];
      const absl::StatusOr<Transfer> read = stream.Read(buffer, sizeof(buffer));
      return !read.ok() || read->closed || !observer.records.empty();
    }));
    EXPECT_EQ(observer.ups, 0);
    EXPECT_TRUE(observer.records.empty());
  }
};

TEST_F(RetiredKeyTest, ItLosesAnAcceptedConnection) {
  for (const bool has_finished_tls : {false, true}) {
    for (const bool introduction : {false, true}) {
      const auto stream = Secure(2, Connect(1), TlsSide::kDials);
      ASSERT_TRUE(
          RunUntil([&] { return nodes_[1].links->Totals().strangers > 0; }));
      ExpectLockedOut(2, *stream, has_finished_tls, introduction);
    }
  }
}

TEST_F(RetiredKeyTest, ItLosesADialledConnectionAndTheNewKeyIsDialled) {
  for (const bool has_finished_tls : {false, true}) {
    ExpectLockedOut(0, *AcceptAs(0), has_finished_tls);
  }
  StartSecured(0);
  EXPECT_TRUE(RunUntil([&] { return nodes_[1].observer.ups == 1; }));
}

TEST_F(RetiredKeyTest, ItLosesAnIntroductionThatWasAskedOfIt) {
  for (const bool has_finished_tls : {false, true}) {
    nodes_[1].links->Introduce(endpoints_[2], NodeSet::Of(NodeId(2)));
    ExpectLockedOut(2, *AcceptAs(2), has_finished_tls);
  }
}

}  // namespace
}  // namespace distdb
