// What the links do with peers and strangers that misbehave.

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/testing/allocation_counter.h"
#include "gtest/gtest.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/codec/random_test_util.h"
#include "net/peer/peer_links.h"
#include "net/peer/peer_links_test_util.h"
#include "net/socket.h"

namespace distdb {
namespace {

TEST_F(PeerLinksTest, HandshakesThatDisagreeAreRefusedOnBothSides) {
  const std::vector<
      std::pair<std::function<void(PeerLinksOptions&)>, std::string>>
      cases = {
          {[](PeerLinksOptions& o) { o.cluster_id = "other"; },
           "cluster other at the peer, but test here"},
          {[](PeerLinksOptions& o) { o.epoch = Epoch(2); },
           "epoch 2 at the peer, but 1 here"},
          {[](PeerLinksOptions& o) { o.peers.push_back(o.peers[0]); },
           "number of nodes 3 at the peer, but 2 here"},
      };
  for (const auto& [change, error] : cases) {
    nodes_.clear();
    endpoints_.clear();
    listeners_.clear();
    MakeNodes(2);
    PeerLinksOptions changed = OptionsFor(1);
    change(changed);
    Start(0);
    Start(1, std::move(changed));
    ASSERT_TRUE(RunUntil([&] {
      return nodes_[0].observer.HasReport(LinkProblem::kRefused) &&
             nodes_[1].observer.HasReport(LinkProblem::kRefused);
    }));
    EXPECT_EQ(nodes_[0].observer.reports.front().what,
              "a connection from 127.0.0.1 to the peer port: " + error);
    EXPECT_EQ(nodes_[0].observer.ups + nodes_[1].observer.ups, 0);
    nodes_.clear();
  }
}

TEST_F(PeerLinksTest, APeerWithoutEntryFormat4IsRefusedInEveryCluster) {
  for (uint32_t format = kFirstEntryFormat; format <= kEntryFormat4; ++format) {
    nodes_.clear();
    endpoints_.clear();
    listeners_.clear();
    MakeNodes(2);
    Start(0);
    const UniqueFd peer = Connect(0);
    Write(peer, HandshakeOf(1, 2, format));
    const TestObserver& observer = nodes_[0].observer;
    ASSERT_TRUE(RunUntil(
        [&] { return observer.ups > 0 || !observer.reports.empty(); }));
    ASSERT_EQ(observer.ups, format == kEntryFormat4 ? 1 : 0);
    if (observer.ups > 0) continue;
    EXPECT_TRUE(observer.HasReport(LinkProblem::kRefused));
    EXPECT_NE(observer.reports.front().what.find(
                  "node-2 runs a release before 2027.1"),
              std::string::npos);
  }
}

TEST_F(PeerLinksTest, ANodeThatIsNotWhoItShouldBeIsRefused) {
  MakeNodes(3);
  Start(1);
  for (const uint32_t claimed : {0u, 1u, 3u, 0xffffffffu}) {
    const UniqueFd socket = Connect(1);
    Write(socket, HandshakeOf(claimed, 3));
    ReadToTheEnd(socket);
  }
  EXPECT_EQ(nodes_[1].observer.ups, 0);
}

TEST_F(PeerLinksTest, GarbageAtThePeerPortClosesThatConnectionOnly) {
  StartAll(2);
  TestRandom random(1);
  std::string batch;
  AppendFramed(EncodeFrame(MessageBatch{{Vote(1)}}), batch);
  std::string oversized("\xff\xff\xff\x7f", 4);
  std::string twice = HandshakeOf(1, 2) + HandshakeOf(1, 2);
  for (const std::string& garbage :
       {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(4, '\0'),
        random.Bytes(3000), batch, oversized}) {
    const UniqueFd socket = Connect(0);
    Write(socket, garbage);
    ReadToTheEnd(socket);
  }
  EXPECT_TRUE(nodes_[0].observer.HasReport(LinkProblem::kMalformed));
  EXPECT_TRUE(AllUp());
  EXPECT_EQ(nodes_[0].observer.ups, 1);
}

TEST_F(PeerLinksTest, AMalformedFrameOnALinkThatIsUpClosesAndCountsIt) {
  MakeNodes(2);
  Start(0);
  int expected = 0;
  std::string no_frame;
  AppendFramed("\x0f", no_frame);
  for (const std::string& bad :
       {no_frame, std::string(4, '\0'), HandshakeOf(1, 2)}) {
    const UniqueFd socket = Connect(0);
    Write(socket, HandshakeOf(1, 2) + bad);
    ReadToTheEnd(socket);
    ++expected;
    EXPECT_EQ(nodes_[0].observer.ups, expected);
    EXPECT_TRUE(nodes_[0].observer.up.empty());
    EXPECT_EQ(nodes_[0].links->Stats(NodeId(1)).malformed,
              static_cast<uint64_t>(expected));
  }
  ASSERT_EQ(nodes_[0].observer.reports.size(), 1u) << "once a minute";
}

TEST_F(PeerLinksTest, AConnectionThatSaysNothingIsClosedInTime) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.handshake_timeout = 20 * kMillisecond;
  Start(0, std::move(options));
  const UniqueFd silent = Connect(0);
  const UniqueFd halting = Connect(0);
  Write(halting, HandshakeOf(1, 2).substr(0, 10));
  ReadToTheEnd(silent);
  ReadToTheEnd(halting);
  EXPECT_TRUE(nodes_[0].observer.HasReport(LinkProblem::kTimedOut));
}

TEST_F(PeerLinksTest, StrangersBeyondTheLimitAreTurnedAway) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.handshake_timeout = 2 * kPatience;
  options.strangers_per_address_max = kStrangersMax;
  Start(0, std::move(options));
  std::vector<UniqueFd> strangers;
  for (int i = 0; i < static_cast<int>(kStrangersMax); ++i)
    strangers.push_back(Connect(0));
  ASSERT_TRUE(RunUntil(
      [&] { return nodes_[0].links->Totals().strangers == kStrangersMax; }));
  EXPECT_TRUE(nodes_[0].observer.reports.empty());
  const UniqueFd one_more = Connect(0);
  EXPECT_EQ(ReadToTheEnd(one_more), "");
  EXPECT_TRUE(nodes_[0].observer.HasReport(LinkProblem::kTooMany));
  EXPECT_EQ(nodes_[0].links->Totals().strangers, kStrangersMax);
  EXPECT_EQ(nodes_[0].links->Totals().Ended(LinkProblem::kTooMany), 1u);
  // When they have gone, a peer finds room.
  strangers.clear();
  Start(1);
  EXPECT_TRUE(RunUntil([&] { return AllUp(); }));
}

// A connection to `endpoint` from another address of this machine.
UniqueFd ConnectFrom(const char* host, const Endpoint& endpoint) {
  UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in from{.sin_family = AF_INET};
  EXPECT_EQ(inet_pton(AF_INET, host, &from.sin_addr), 1);
  sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(endpoint.port)};
  EXPECT_EQ(inet_pton(AF_INET, endpoint.host.c_str(), &to.sin_addr), 1);
  EXPECT_EQ(
      bind(socket.get(), reinterpret_cast<sockaddr*>(&from), sizeof(from)), 0);
  EXPECT_EQ(connect(socket.get(), reinterpret_cast<sockaddr*>(&to), sizeof(to)),
            0);
  EXPECT_EQ(fcntl(socket.get(), F_SETFL, O_NONBLOCK), 0);
  return socket;
}

TEST_F(PeerLinksTest, OneAddressDoesNotKeepOthersOut) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.handshake_timeout = 2 * kPatience;
  options.strangers_per_address_max = 3;
  Start(0, std::move(options));
  std::vector<UniqueFd> strangers;
  for (int i = 0; i < 3; ++i) strangers.push_back(Connect(0));
  ASSERT_TRUE(
      RunUntil([&] { return nodes_[0].links->Totals().strangers == 3; }));
  EXPECT_EQ(ReadToTheEnd(Connect(0)), "");
  EXPECT_EQ(nodes_[0].links->Totals().Ended(LinkProblem::kTooMany), 1u);
  const UniqueFd elsewhere = ConnectFrom("127.0.0.2", endpoints_[0]);
  Write(elsewhere, HandshakeOf(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
}

TEST_F(PeerLinksTest, OneByteAtATimeDoesNotHoldAPlace) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.handshake_timeout = 50 * kMillisecond;
  Start(0, std::move(options));
  const UniqueFd slow = Connect(0);
  // One byte each turn, of a frame that is announced as long as is allowed.
  std::string frame("\x00\x04\x00\x00", 4);
  frame.resize(1000, 'x');
  size_t written = 0;
  ASSERT_TRUE(RunUntil([&] {
    if (written < frame.size()) {
      const absl::string_view rest = absl::string_view(frame).substr(written++);
      WriteSome(slow, rest.substr(0, 1)).status().IgnoreError();
    }
    return nodes_[0].links->Totals().Ended(LinkProblem::kTimedOut) == 1;
  }));
}

TEST_F(PeerLinksTest, AFrameThatDoesNotComeToItsEndClosesTheLink) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.ping_interval = 5 * kMillisecond;
  options.frame_timeout = 50 * kMillisecond;
  Start(0, std::move(options));
  const UniqueFd slow = Connect(0);
  Write(slow, HandshakeOf(1, 2) + std::string("\x00\x00\x10\x00", 4));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  ASSERT_TRUE(RunUntil([&] {
    // Never silent.
    WriteSome(slow, "x").status().IgnoreError();
    return nodes_[0].links->Totals().Ended(LinkProblem::kTimedOut) == 1;
  }));
  EXPECT_TRUE(nodes_[0].observer.up.empty());
}

TEST_F(PeerLinksTest, AHalfOpenLinkIsFoundOutByItsSilence) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.ping_interval = 5 * kMillisecond;
  options.idle_timeout = 50 * kMillisecond;
  Start(0, std::move(options));
  const UniqueFd mute = Connect(0);
  Write(mute, HandshakeOf(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  ReadToTheEnd(mute);
  EXPECT_TRUE(nodes_[0].observer.HasReport(LinkProblem::kTimedOut));
  EXPECT_TRUE(nodes_[0].observer.up.empty());
}

// A peer whose queue is full leaves the answer out.
TEST_F(PeerLinksTest, AfterAPingWithoutAnAnswerComesAnother) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.ping_interval = 5 * kMillisecond;
  options.frame_timeout = 1'000 * kSecond;
  Start(0, std::move(options));
  const UniqueFd peer = Connect(0);
  Write(peer, HandshakeOf(1, 2));
  FrameReader reader;
  int pings = 0;
  EXPECT_TRUE(RunUntil([&] {
    char buffer[4096];
    const absl::StatusOr<Transfer> read =
        ReadSome(peer, buffer, sizeof(buffer));
    if (!read.ok()) return false;
    reader.Append(absl::string_view(buffer, read->bytes));
    for (auto frame = reader.Next(); frame.ok() && frame->has_value();
         frame = reader.Next()) {
      const absl::StatusOr<Frame> decoded = DecodeFrame(**frame);
      if (decoded.ok() && std::holds_alternative<Ping>(*decoded)) ++pings;
    }
    return pings >= 2;
  }));
}

TEST_F(PeerLinksTest, AFullQueueDropsCountsAndRecovers) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.queue_bytes_max = 1'000'000;
  Start(0, std::move(options));
  // A peer that shakes hands and does not read.
  UniqueFd slow = Connect(0);
  Write(slow, HandshakeOf(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  const auto stats = [&] { return nodes_[0].links->Stats(NodeId(1)); };
  uint64_t sent = 0;
  ASSERT_TRUE(RunUntil([&] {
    nodes_[0].links->Send(NodeSet::Of(NodeId(1)), SendOf(++sent, 100'000));
    EXPECT_LE(stats().queued_bytes, 1'000'000u);
    return stats().dropped_full > 10;
  }));
  EXPECT_EQ(stats().messages_out + stats().dropped_full, sent);

  // It reads again: what was queued arrives, and there is room for more.
  FrameReader reader;
  std::string parts;
  uint64_t received = 0;
  ASSERT_TRUE(RunUntil([&] {
    char buffer[64 * 1024];
    const absl::StatusOr<Transfer> read =
        ReadSome(slow, buffer, sizeof(buffer));
    EXPECT_TRUE(read.ok());
    reader.Append(absl::string_view(buffer, read->bytes));
    for (auto frame = reader.Next(); frame.ok() && frame->has_value();
         frame = reader.Next()) {
      absl::StatusOr<Frame> decoded = DecodeFrame(**frame);
      EXPECT_TRUE(decoded.ok()) << decoded.status();
      if (const auto* part = std::get_if<Part>(&decoded.value())) {
        parts += part->bytes;
        if (part->last) decoded = DecodeFrame(std::exchange(parts, ""));
      }
      if (const auto* batch = std::get_if<MessageBatch>(&decoded.value())) {
        received += batch->messages.size();
      }
    }
    return received == stats().messages_out;
  }));
  EXPECT_EQ(stats().queued_bytes, 0u);
}

TEST_F(PeerLinksTest, BothSidesAreToldOfPayloadsThatTakeLong) {
  MakeNodes(2);
  Start(0);
  UniqueFd slow = Connect(0);
  std::string hello;
  AppendFramed(EncodeFrame(Handshake{.cluster_id = "test",
                                     .node = NodeId(1),
                                     .epoch = Epoch(1),
                                     .nodes = 2,
                                     .entry_format = kLatestEntryFormat}),
               hello);
  AppendFramed(EncodeFrame(UnderWay{true}), hello);
  Write(slow, hello);
  const TestObserver& observer = nodes_[0].observer;
  ASSERT_TRUE(RunUntil([&] { return observer.payloads_here; }));
  nodes_[0].links->Send(NodeSet::Of(NodeId(1)), SendOf(1, 7'000'000));
  nodes_[0].links->Send(NodeSet::Of(NodeId(1)), Vote(2));
  ASSERT_TRUE(RunUntil([&] { return observer.payloads_there; }));
  // It reads, and is told as well.
  FrameReader reader;
  std::vector<bool> told;
  std::string parts;
  bool is_whole = false;
  bool is_overtaken = false;
  bool is_told_first = false;
  ASSERT_TRUE(RunUntil([&] {
    char buffer[64 * 1024];
    const absl::StatusOr<Transfer> read =
        ReadSome(slow, buffer, sizeof(buffer));
    EXPECT_TRUE(read.ok());
    reader.Append(absl::string_view(buffer, read->bytes));
    for (auto next = reader.Next(); next.ok() && next->has_value();
         next = reader.Next()) {
      const absl::StatusOr<Frame> frame = DecodeFrame(**next);
      EXPECT_TRUE(frame.ok()) << frame.status();
      if (const auto* part = std::get_if<Part>(&*frame)) {
        if (parts.empty()) is_told_first = !told.empty();
        parts += part->bytes;
        is_whole = part->last;
      } else if (const auto* under_way = std::get_if<UnderWay>(&*frame)) {
        told.push_back(under_way->payloads);
      } else if (std::holds_alternative<MessageBatch>(*frame)) {
        is_overtaken = !is_whole;
      }
    }
    return is_whole && !observer.payloads_there && !told.empty() &&
           !told.back();
  }));
  EXPECT_TRUE(is_overtaken);
  EXPECT_TRUE(is_told_first) << "or it would ask others for them";
  // Where this test stalls for a moment, the rest is under way again.
  for (size_t i = 0; i < told.size(); ++i) EXPECT_EQ(told[i], i % 2 == 0) << i;
  EXPECT_EQ(DecodeFrame(parts).value(),
            Frame(MessageBatch{{SendOf(1, 7'000'000)}}));
}

TEST_F(PeerLinksTest, PartsOfAFrameThatIsTooLongOrNoneCloseTheLink) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  Start(0, std::move(options));
  std::string endless;
  for (int i = 0; i < 10; ++i) {
    AppendFramed(EncodeFrame(Part{.bytes = std::string(1'000'000, 'x')}),
                 endless);
  }
  std::string garbage;
  AppendFramed(EncodeFrame(Part{.bytes = "x", .last = true}), garbage);
  std::string ping;
  AppendFramed(EncodeFrame(Part{.bytes = EncodeFrame(Ping{1}), .last = true}),
               ping);
  uint64_t ended = 0;
  for (const std::string& bad : {garbage, ping, endless}) {
    const UniqueFd socket = Connect(0);
    Write(socket, HandshakeOf(1, 2));
    size_t written = 0;
    ++ended;
    EXPECT_TRUE(RunUntil([&] {
      const absl::StatusOr<Transfer> more =
          WriteSome(socket, absl::string_view(bad).substr(written));
      if (more.ok()) written += more->bytes;
      return nodes_[0].links->Stats(NodeId(1)).malformed == ended;
    }));
  }
}

TEST_F(PeerLinksTest, WhatNobodysQueueTakesIsNotEncoded) {
  MakeNodes(2);
  PeerLinksOptions options = OptionsFor(0);
  options.queue_bytes_max = 1'000'000;
  Start(0, std::move(options));
  const NodeSet peer = NodeSet::Of(NodeId(1));
  // To encode it takes more memory than any message before it.
  const Message large = SendOf(1, 900'000);
  const uint64_t before = testing::AllocationCount();
  nodes_[0].links->Send(peer, large);
  EXPECT_EQ(testing::AllocationCount(), before) << "the peer is down";

  UniqueFd slow = Connect(0);
  Write(slow, HandshakeOf(1, 2));
  ASSERT_TRUE(RunUntil([&] { return nodes_[0].observer.ups == 1; }));
  for (uint64_t seq = 2; nodes_[0].links->Stats(NodeId(1)).dropped_full == 0;) {
    nodes_[0].links->Send(peer, SendOf(++seq, 100'000));
  }
  const uint64_t full = testing::AllocationCount();
  nodes_[0].links->Send(peer, large);
  EXPECT_EQ(testing::AllocationCount(), full) << "its queue is full";
}

TEST_F(PeerLinksTest, CostlyMessagesOfOnePeerTakeOnlyAShareOfEachTurn) {
  StartAll(2);
  TestObserver& receiver = nodes_[1].observer;
  receiver.message_cost = 2 * kMillisecond;
  for (const bool has_frame_for_each : {false, true}) {
    receiver.messages.clear();
    std::vector<Message> sent;
    for (uint64_t seq = 1; seq <= 40; ++seq) {
      nodes_[0].links->Send(NodeSet::Of(NodeId(1)),
                            sent.emplace_back(Vote(seq)));
      if (has_frame_for_each) nodes_[0].links->Flush();
    }
    size_t before = 0;
    ASSERT_TRUE(RunUntil([&] {
      const size_t handled = receiver.messages.size();
      EXPECT_LE(handled - std::exchange(before, handled), 5u);
      return handled == sent.size();
    }));
    EXPECT_EQ(receiver.Received(), sent);
  }
}

TEST_F(PeerLinksTest, SoDoCostlyFramesWithoutMessages) {
  constexpr size_t kFrames = 40;
  StartAll(2);
  TestObserver& receiver = nodes_[1].observer;
  receiver.message_cost = 2 * kMillisecond;
  for (size_t i = 0; i < kFrames; ++i)
    nodes_[0].links->TellRecords(NodeSet::Of(NodeId(1)), {"record"});
  size_t before = 0;
  ASSERT_TRUE(RunUntil([&] {
    const size_t handled = receiver.records.size();
    EXPECT_LE(handled - std::exchange(before, handled), 5u);
    return handled == kFrames;
  }));
}

TEST_F(PeerLinksTest, OptionsOutOfRangeAreNamed) {
  MakeNodes(2);
  const std::vector<
      std::pair<std::function<void(PeerLinksOptions&)>, std::string>>
      cases = {
          {[](PeerLinksOptions& o) { o.cluster_id = ""; }, "cluster_id"},
          {[](PeerLinksOptions& o) { o.peers.clear(); }, "peers"},
          {[](PeerLinksOptions& o) { o.peers.resize(65); }, "peers"},
          {[](PeerLinksOptions& o) { o.self = NodeId(2); }, "self"},
          {[](PeerLinksOptions& o) { o.frame_bytes_max = 1; }, "frame_bytes"},
          {[](PeerLinksOptions& o) { o.queue_bytes_max = 0; }, "queue_bytes"},
          {[](PeerLinksOptions& o) { o.idle_timeout = 0; }, "idle_timeout"},
          {[](PeerLinksOptions& o) { o.backoff_first = 0; }, "backoff_first"},
      };
  for (const auto& [change, name] : cases) {
    PeerLinksOptions options = OptionsFor(0);
    change(options);
    const absl::Status status =
        PeerLinks::Create(std::move(options), loop_.get(), &nodes_[0].observer)
            .status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << name;
    EXPECT_NE(std::string(status.message()).find(name), std::string::npos)
        << status;
  }
}

}  // namespace
}  // namespace distdb
