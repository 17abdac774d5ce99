#include "net/peer/outbox.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "gtest/gtest.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"

namespace distdb {
namespace {

Message Numbered(uint64_t seq, size_t payload_bytes) {
  Message message;
  message.kind = payload_bytes == 0 ? MessageKind::kEcho : MessageKind::kSend;
  message.instance = {Epoch(1), NodeId(0), Seq(seq)};
  if (payload_bytes > 0) {
    message.payload = Payload(std::string(payload_bytes, 'p'));
  }
  return message;
}

void Add(uint64_t seq, size_t payload_bytes, Outbox& outbox) {
  std::string encoded;
  const Message message = Numbered(seq, payload_bytes);
  AppendMessageHead(message, encoded);
  outbox.Add(encoded, message.payload, payload_bytes > 0);
}

// What the other side reads of all that is in the outbox, if it gets `step` bytes at a
// time: the messages, by their numbers, as they become whole.
std::vector<uint64_t> ReadAll(Outbox& outbox, size_t step) {
  std::vector<uint64_t> seqs;
  FrameReader reader;
  std::string parts;
  for (outbox.Fill(step); !outbox.line().empty(); outbox.Fill(step)) {
    reader.Append(outbox.line());
    outbox.Consume(outbox.line().size());
    for (auto next = reader.Next(); next.ok() && next->has_value();
         next = reader.Next()) {
      absl::StatusOr<Frame> frame = DecodeFrame(**next);
      EXPECT_TRUE(frame.ok()) << frame.status();
      if (const auto* part = std::get_if<Part>(&*frame)) {
        parts += part->bytes;
        if (!part->last) continue;
        frame = DecodeFrame(std::exchange(parts, {}));
        EXPECT_TRUE(frame.ok()) << frame.status();
      }
      const auto* batch = std::get_if<MessageBatch>(&*frame);
      if (batch == nullptr) continue;
      for (const Message& message : batch->messages) {
        seqs.push_back(message.instance.seq.value());
      }
    }
  }
  return seqs;
}

TEST(OutboxTest, WhatIsShortOvertakesWhatIsLong) {
  Outbox outbox;
  Add(1, 1'000'000, outbox);
  Add(2, 100, outbox);
  Add(3, 0, outbox);
  EXPECT_EQ(ReadAll(outbox, 1), (std::vector<uint64_t>{3, 1, 2}));
  EXPECT_EQ(outbox.size(), 0u);
}

TEST(OutboxTest, WhatIsShortLeavesBetweenTwoParts) {
  Outbox outbox;
  Add(1, 1'000'000, outbox);
  outbox.Fill(1);
  EXPECT_LT(outbox.line().size(), 20'000u) << "no more than a part";
  outbox.Consume(outbox.line().size());
  Add(2, 0, outbox);
  outbox.Fill(0);
  EXPECT_LT(outbox.line().size(), 100u);
}

TEST(OutboxTest, WhatIsSmallLeavesInOneFrameAndInOrder) {
  Outbox outbox;
  for (uint64_t seq = 1; seq <= 10; ++seq) Add(seq, seq % 2 * 100, outbox);
  outbox.Fill(0);
  EXPECT_EQ(outbox.waiting_bytes(), 0u);
  EXPECT_EQ(ReadAll(outbox, 0),
            (std::vector<uint64_t>{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}));
}

TEST(OutboxTest, ManySmallPayloadsWaitToo) {
  Outbox outbox;
  std::vector<uint64_t> sent;
  for (uint64_t seq = 1; seq <= 1000; ++seq) {
    Add(seq, 1000, outbox);
    sent.push_back(seq);
  }
  EXPECT_LT(outbox.short_bytes(), 20'000u);
  EXPECT_EQ(ReadAll(outbox, 100'000), sent);
}

TEST(OutboxTest, ItIsKnownWhereTheLastPayloadEnds) {
  Outbox outbox;
  Add(1, 0, outbox);
  outbox.Fill(0);
  EXPECT_EQ(outbox.payload_end(), 0u);
  Add(2, 10, outbox);
  outbox.Fill(0);
  const uint64_t end = outbox.payload_end();
  EXPECT_EQ(end, outbox.line().size());
  Add(3, 0, outbox);
  outbox.Fill(0);
  EXPECT_EQ(outbox.payload_end(), end);
  outbox.Consume(end);
  EXPECT_EQ(outbox.written(), end);
}

}  // namespace
}  // namespace distdb
