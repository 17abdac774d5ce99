#include "net/codec/frame.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "gtest/gtest.h"
#include "net/codec/frame_reader.h"
#include "net/codec/random_test_util.h"
#include "net/codec/wire.pb.h"

namespace distdb {
namespace {

constexpr uint64_t kRounds = 2000;

TEST(FrameTest, EveryFrameComesBackAsItWas) {
  TestRandom random(1);
  for (uint64_t round = 0; round < kRounds; ++round) {
    MessageBatch batch;
    const size_t count = 1 + random.Below(20);
    for (size_t i = 0; i < count; ++i) {
      batch.messages.push_back(random.Message());
    }
    const uint64_t nonce = random.Next();
    const std::string cluster_id = random.Bytes(random.Below(40));
    for (const Frame& frame :
         {Frame(batch),
          Frame(Ping{nonce,
                     {.disk_is_full = round % 2 == 0,
                     .disk_hangs = round % 3 == 0,
                     .disk_is_nearly_full = round % 5 == 0,
                     .wall_now = WallTime(static_cast<int64_t>(random.Next())),
                     .release = random.Bytes(random.Below(40)),
                     .memory_max = random.Next(),
                     .memory_used = nonce,
                     .http_url = random.Bytes(random.Below(40)),
                     .founding = static_cast<FoundingState>(round % 4),
                     .delivered = {Seq(0), Seq(nonce)},
                     .uptime = static_cast<Duration>(round),
                     .sync_time = static_cast<Duration>(round / 2)}}),
          Frame(Pong{nonce}),
          Frame(Handshake{.cluster_id = cluster_id,
          .node = NodeId(static_cast<uint32_t>(nonce)),
          .epoch = Epoch(7),
          .nodes = 4,
          .introduction = round % 2 == 0,
          .process = nonce,
          .linked_process = nonce + 1,
          .linked_process_lives = round % 3 == 0}),
          Frame(AddressRecords{{"r", random.Bytes(1 + random.Below(40))}})}) {
      const absl::StatusOr<Frame> back = DecodeFrame(EncodeFrame(frame));
      ASSERT_TRUE(back.ok()) << back.status();
      EXPECT_EQ(*back, frame);
    }
  }
}

TEST(FrameTest, APartHasTheBytesThatProtobufWouldWrite) {
  for (const size_t size : {1, 125, 126, 128, 16'379, 16'384}) {
    for (const bool last : {false, true}) {
      wire::Frame frame;
      frame.mutable_part()->set_bytes(std::string(size, 'p'));
      frame.mutable_part()->set_last(last);
      EXPECT_EQ(EncodeFrame(Part{frame.part().bytes(), last}),
                frame.SerializeAsString());
      EXPECT_TRUE(ViewPart(frame.SerializeAsString()).has_value());
    }
  }
}

TEST(FrameTest, ReadingWithoutACopyAgreesWithDecodingAlsoOnDamagedFrames) {
  TestRandom random(9);
  for (uint64_t round = 0; round < 10 * kRounds; ++round) {
    Message message = random.Message();
    if (CarriesPayload(message.kind))
      message.payload = Payload(random.Bytes(random.Below(3'000)));
    std::string bytes =
        round % 4 == 0 ? EncodeFrame(Part{random.Bytes(1 + random.Below(200)),
                                          round % 8 == 0})
                       : EncodeFrame(MessageBatch{{message}});
    for (uint64_t changes = random.Below(3); changes > 0; --changes)
      bytes[random.Below(std::min<size_t>(bytes.size(), 70))] =
          static_cast<char>(random.Below(64));
    if (round % 7 == 0) bytes.resize(random.Below(bytes.size() + 3));
    const absl::StatusOr<Frame> decoded = DecodeFrame(bytes);
    ASSERT_EQ(TakeFrame(bytes), decoded) << round;
    if (const std::optional<PartView> part = ViewPart(bytes)) {
      ASSERT_EQ(decoded.value(),
                Frame(Part{std::string(part->bytes), part->last}));
    }
  }
}

TEST(FrameTest, MessagesEncodedOneByOneAreABatch) {
  TestRandom random(2);
  MessageBatch batch;
  std::string bytes;
  for (int i = 0; i < 10; ++i) {
    batch.messages.push_back(random.Message());
    AppendMessage(batch.messages.back(), bytes);
  }
  EXPECT_EQ(bytes, EncodeFrame(batch));
}

TEST(FrameTest, AMessageHasTheBytesThatProtobufWouldWrite) {
  TestRandom random(5);
  for (uint64_t round = 0; round < kRounds; ++round) {
    std::string bytes;
    AppendMessage(random.Message(), bytes);
    wire::Frame frame;
    ASSERT_TRUE(frame.ParseFromString(bytes));
    EXPECT_EQ(frame.SerializeAsString(), bytes);
  }
}

TEST(FrameTest, AVoteTakesAtMostHundredBytesWhateverItsNumbersAre) {
  Message vote;
  vote.digest.bytes.fill(0xff);
  for (const MessageKind kind :
       {MessageKind::kEcho, MessageKind::kReady, MessageKind::kDelivered}) {
    vote.kind = kind;
    vote.instance = {Epoch(std::numeric_limits<uint32_t>::max()),
                     NodeId(std::numeric_limits<uint32_t>::max()),
                     Seq(std::numeric_limits<uint64_t>::max())};
    // Alone in its frame, and with what stands before it on the link.
    std::string largest;
    AppendFramed(EncodeFrame(MessageBatch{{vote}}), largest);
    EXPECT_LE(largest.size(), 100u);

    vote.instance = {Epoch(1), NodeId(3), Seq(1'000'000)};
    std::string usual;
    AppendMessage(vote, usual);
    EXPECT_EQ(usual.size(), 46u);
  }
}

TEST(FrameTest, TheLargestPayloadFits) {
  Message send;
  send.kind = MessageKind::kSend;
  send.instance = {Epoch(std::numeric_limits<uint32_t>::max()),
                   NodeId(std::numeric_limits<uint32_t>::max()),
                   Seq(std::numeric_limits<uint64_t>::max())};
  send.payload = Payload(std::string(kFramePayloadBytesMax, 'x'));
  std::string bytes;
  AppendMessage(send, bytes);
  EXPECT_LE(bytes.size(), kFrameBytesMax);
  const absl::StatusOr<Frame> back = DecodeFrame(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(std::get<MessageBatch>(*back).messages.front(), send);
}

std::string Varint(size_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7) {
    bytes.push_back(static_cast<char>(0x80 | (value & 0x7f)));
  }
  bytes.push_back(static_cast<char>(value));
  return bytes;
}

TEST(FrameTest, APayloadThatCouldNotBePassedOnIsRefused) {
  const std::string payload(kFramePayloadBytesMax + 1, 'x');
  const std::string message =
      std::string("\x08\x01\x10\x01\x18\0\x20\x01\x32", 9) +
      Varint(payload.size()) + payload;
  const std::string frame = "\x12" + Varint(message.size()) + message;
  ASSERT_LE(frame.size(), kFrameBytesMax);
  EXPECT_EQ(DecodeFrame(frame).status().message(),
            "SEND with a payload of 20971393 bytes, more than 20971392");
}

TEST(FrameTest, TooManyMessagesAreRefused) {
  MessageBatch batch;
  batch.messages.resize(kBatchMessagesMax);
  std::string bytes = EncodeFrame(batch);
  EXPECT_TRUE(DecodeFrame(bytes).ok());
  AppendMessage(Message(), bytes);
  EXPECT_EQ(DecodeFrame(bytes).status().message(),
            "a frame of more than 16384 messages");
}

// For each of them protobuf takes many times its two bytes.
TEST(FrameTest, ManyFieldsThatNobodyKnowsAreRefused) {
  std::string encoded;
  AppendMessage(Message(), encoded);
  wire::Frame frame;
  ASSERT_TRUE(frame.ParseFromString(encoded));
  const std::string message = frame.messages(0).SerializeAsString();
  const auto with = [&](const std::string& unknown, size_t count) {
    std::string bytes = message;
    for (size_t i = 0; i < count; ++i) bytes += unknown;
    return "\x12" + Varint(bytes.size()) + bytes;
  };
  const std::string number = "\x50\x01";
  const std::string text("\x52\x00", 2);
  const std::string group = "\x53\x54";
  EXPECT_TRUE(DecodeFrame(with(number, 5)).ok()) << "of a release to come";
  EXPECT_TRUE(DecodeFrame(with(text, 5)).ok());
  std::string beside = encoded;
  for (int i = 0; i < 1000; ++i) beside += number;
  for (const std::string& bytes :
       {with(number, 1000), with(text, 1000), with(group, 1), beside}) {
    EXPECT_EQ(DecodeFrame(bytes).status().message(),
              "a frame with more fields than any release sends");
  }
}

TEST(FrameTest, LongListsOfNumbersAreRefusedBeforeTheyAreParsed) {
  wire::Frame ping;
  wire::Frame neighbours;
  for (size_t i = 0; i < kRecordsFrameBytesMax; ++i) {
    ping.mutable_ping()->add_states(0);
    neighbours.mutable_neighbours()->add_links(0);
  }
  for (const wire::Frame& frame : {ping, neighbours}) {
    EXPECT_EQ(DecodeFrame(frame.SerializeAsString()).status().message(),
              "a larger ping or list of neighbours than any release sends");
  }
}

TEST(FrameTest, AsManyAddressRecordsAsThereAreNodesFitAndNoMore) {
  AddressRecords records;
  records.records.assign(kAddressRecordsMax,
                         std::string(kAddressRecordBytesMax, 'r'));
  const std::string bytes = EncodeFrame(records);
  EXPECT_LE(bytes.size(), kRecordsFrameBytesMax);
  const absl::StatusOr<Frame> back = DecodeFrame(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(std::get<AddressRecords>(*back), records);

  records.records.assign(kAddressRecordsMax + 1, "r");
  EXPECT_EQ(DecodeFrame(EncodeFrame(records)).status().message(),
            "a frame of 65 address records, expected 1 to 64");
  records.records.assign(1'000'000, "");
  EXPECT_EQ(DecodeFrame(EncodeFrame(records)).status().message(),
            "a frame of 2000004 bytes of address records: more than 65800");
}

TEST(FrameTest, RandomBytesAreRefusedOrReadButNeverCrash) {
  TestRandom random(3);
  for (uint64_t round = 0; round < 20 * kRounds; ++round) {
    const absl::StatusOr<Frame> frame =
        DecodeFrame(random.Bytes(random.Below(100)));
    if (frame.ok()) {
      EXPECT_TRUE(DecodeFrame(EncodeFrame(*frame)).ok());
    }
  }
}

TEST(FrameTest, DamagedFramesAreRefusedOrReadButNeverCrash) {
  TestRandom random(4);
  size_t refused = 0;
  for (uint64_t round = 0; round < 20 * kRounds; ++round) {
    std::string bytes;
    AppendMessage(random.Message(), bytes);
    bytes[random.Below(bytes.size())] ^=
        static_cast<char>(1 + random.Below(255));
    if (random.Below(4) == 0) bytes.resize(random.Below(bytes.size()));
    const absl::StatusOr<Frame> frame = DecodeFrame(bytes);
    if (!frame.ok()) {
      ++refused;
      continue;
    }
    // What is let through is a frame like any other.
    const absl::StatusOr<Frame> back = DecodeFrame(EncodeFrame(*frame));
    ASSERT_TRUE(back.ok());
    EXPECT_EQ(*back, *frame);
  }
  EXPECT_GT(refused, kRounds);
}

}  // namespace
}  // namespace distdb
