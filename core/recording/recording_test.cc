// The format of recordings: what is written is read again, and what is cut off
// or changed is noticed wherever that is.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/value_fields.h"
#include "core/recording/effects_hash.h"
#include "core/recording/recorder.h"
#include "core/recording/recording_reader.h"
#include "core/recording/recording_writer.h"
#include "core/replica.h"
#include "core/store/entry.h"
#include "core/testing/cluster.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

Digest DigestOf(uint8_t byte) {
  Digest digest;
  digest.bytes.fill(byte);
  return digest;
}

// One of each kind, with a value of its own in every field.
std::vector<Event> EveryKindOfEvent() {
  const InstanceId id{Epoch(1), NodeId(2), Seq(3)};
  return {
      Tick{Time(5), WallTime(-6)},
      Receive{
          NodeId(1),
          {.kind = MessageKind::kEcho, .instance = id, .digest = DigestOf(7)}},
      Receive{NodeId(3),
              {.kind = MessageKind::kSend,
               .instance = id,
               .payload = Payload(testing::PutPayload("key", "value"))}},
      Receive{NodeId(1), {.kind = MessageKind::kHello}},
      Request{ClientId(8), RequestId(9),
              Write{{{MutationKind::kPut, "a", "b"},
                     {MutationKind::kDelete, "c", ""}}}},
      Request{ClientId(10), RequestId(11), Get{"d", {NodeId(1), Seq(12)}}},
      Request{ClientId(13), RequestId(14),
              List{"e", "f", 15, {NodeId(2), Seq(16)}}},
      Persisted{Token(17)},
      PersistFailed{Token(18), "full"},
      Loaded{{.token = Token(19),
              .kind = RecordKind::kEcho,
              .instance = id,
              .digest = DigestOf(20),
              .payload = Payload("payload")}},
      LoadFailed{Token(21), "gone"},
      PeerUp{NodeId(1)},
      PeerDown{NodeId(3)},
      RoundTrip{NodeId(1), 22},
      Transit{NodeId(1), true, false},
      PeerClock{NodeId(1), WallTime(23)},
  };
}

std::string Encoded(const Event& event) {
  std::string bytes;
  FieldWriter put(&bytes);
  put(event);
  return bytes;
}

TEST(Fields, EveryKindOfEventIsReadAsItWasWritten) {
  for (const Event& event : EveryKindOfEvent()) {
    const std::string bytes = Encoded(event);
    Event again;
    FieldReader reader(bytes);
    reader(again);
    EXPECT_TRUE(reader.ok());
    EXPECT_EQ(reader.remaining(), 0u);
    EXPECT_EQ(again.index(), event.index());
    EXPECT_EQ(Encoded(again), bytes);
  }
}

// The encoding is one to one: so no field is left out of it.
TEST(Fields, NoTwoEventsHaveTheSameBytes) {
  std::vector<std::string> seen;
  for (const Event& event : EveryKindOfEvent()) {
    seen.push_back(Encoded(event));
  }
  std::sort(seen.begin(), seen.end());
  EXPECT_EQ(std::unique(seen.begin(), seen.end()), seen.end());
}

TEST(Fields, AnEventThatIsCutOffIsNoEvent) {
  for (const Event& event : EveryKindOfEvent()) {
    const std::string bytes = Encoded(event);
    for (size_t size = 0; size < bytes.size(); ++size) {
      Event again;
      FieldReader reader(absl::string_view(bytes).substr(0, size));
      reader(again);
      EXPECT_FALSE(reader.ok()) << size << " of " << bytes.size();
    }
  }
}

TEST(Fields, ACountIsNoPromise) {
  std::string bytes;
  FieldWriter put(&bytes);
  put(uint32_t{0xfffffff0});
  std::vector<uint64_t> values;
  FieldReader reader(bytes);
  reader(values);
  EXPECT_FALSE(reader.ok());
  EXPECT_LE(values.size(), 1u);
}

TEST(Fields, AVersionFromALiarMayNameANodeThatIsNotThere) {
  std::string bytes;
  FieldWriter put(&bytes);
  put(Version{.origin = NodeId(99)}, NodeId(99));
  FieldReader reader(bytes, /*nodes=*/4);
  Version version;
  reader(version);
  EXPECT_TRUE(reader.ok());
  EXPECT_EQ(version.origin, NodeId(99));
  NodeId member;
  reader(member);
  EXPECT_FALSE(reader.ok());
}

TEST(Fields, ATimeIsOneOfAClockOrNever) {
  constexpr int64_t kYear = 365 * 24 * 3600 * kSecond;
  const auto is_read = [](Time time) {
    std::string bytes;
    FieldWriter put(&bytes);
    put(time);
    FieldReader reader(bytes);
    Time read;
    reader(read);
    return reader.ok() && read == time;
  };
  EXPECT_TRUE(is_read(Time(0)));
  EXPECT_TRUE(is_read(Time(-kSecond)));
  EXPECT_TRUE(is_read(Time(50 * kYear)));
  EXPECT_TRUE(is_read(kNever));
  EXPECT_FALSE(is_read(Time(100 * kYear)));
  EXPECT_FALSE(is_read(Time(-100 * kYear)));
}

TEST(Fields, ANodeNumberBeyondTheLargestClusterIsRefused) {
  NodeId node;
  EXPECT_TRUE(ReadAll(ToPayload(NodeId(kNodesMax - 1)).bytes(), node));
  for (const NodeId beyond : {NodeId(kNodesMax), NodeId(UINT32_MAX)}) {
    EXPECT_FALSE(ReadAll(ToPayload(beyond).bytes(), node));
    EXPECT_FALSE(NodeSet::FirstN(kNodesMax).Contains(beyond));
  }
}

TEST(RecorderSignerTest, OnlyAnswersWithinAStepAreRecorded) {
  const auto record = [](bool verifies_between, bool verifies_within) {
    const testing::TestDigester digester;
    const DigestSigner key(&digester, NodeId(0));
    NotingSigner signer(&key);
    const auto replica =
        Replica::Create({.nodes = 4, .digester = &digester}, {}).value();
    Recorder recorder({.signer = &signer}, *replica);
    while (recorder.current() == nullptr) recorder.Advance(*replica);
    if (verifies_between) signer.Verify(NodeId(1), "text", {});
    recorder.BeforeStep();
    if (verifies_within) signer.Verify(NodeId(1), "text", {});
    EXPECT_TRUE(recorder.OnStep(Tick(), Effects()));
    return recorder.current()->position();
  };
  EXPECT_EQ(record(true, false), record(false, false));
  EXPECT_GT(record(false, true), record(false, false));
}

// A replica that is recorded, stepped by hand.
class Recorded {
 public:
  explicit Recorded(uint64_t bytes = 1 << 20, size_t run_bytes = 64,
                    Mode mode = Mode::kBracha, int nodes = 4) {
    Config config;
    config.mode = mode;
    config.nodes = nodes;
    config.window = 2;                // So that the state is small.
    config.bracha.transfers = false;  // It need not ask whether it is new.
    config.digester = &digester_;
    absl::StatusOr<std::unique_ptr<Replica>> replica =
        Replica::Create(config, {});
    EXPECT_TRUE(replica.ok()) << replica.status();
    replica_ = *std::move(replica);
    recorder_.emplace(
        RecorderOptions{.cluster = 77, .bytes = bytes, .run_bytes = run_bytes},
        *replica_);
    while (recorder_->current() == nullptr) FinishTurn();
  }

  void Step(const Event& event) {
    effects_.Clear();
    replica_->Step(event, effects_);
    EXPECT_TRUE(recorder_->OnStep(event, effects_));
    ++steps_;
  }

  // What a node's loop turn does.
  void FinishTurn() {
    if (recorder_->current() != nullptr) {
      Take(*recorder_->current(), recordings_.back());
    }
    const Recorder::Progress progress = recorder_->Advance(*replica_);
    if (recorder_->next() != nullptr) Take(*recorder_->next(), next_);
    if (progress != Recorder::Progress::kTurned) return;
    Take(*recorder_->current(), next_);
    recordings_.push_back(std::move(next_));
    next_.clear();
  }

  const std::vector<std::string>& recordings() {
    Take(*recorder_->current(), recordings_.back());
    return recordings_;
  }
  uint64_t steps() const { return steps_; }
  const Effects& effects() const { return effects_; }
  const Digester& digester() const { return digester_; }
  const Replica& replica() const { return *replica_; }

 private:
  static void Take(RecordingWriter& writer, std::string& file) {
    absl::StrAppend(&file, writer.Bytes());
    writer.Clear();
  }

  testing::TestDigester digester_;
  std::unique_ptr<Replica> replica_;
  std::optional<Recorder> recorder_;
  Effects effects_;
  std::vector<std::string> recordings_;
  std::string next_;
  uint64_t steps_ = 0;
};

struct Replayed {
  absl::Status status;
  uint64_t events_before = 0;
  uint64_t events = 0;
  uint64_t torn_bytes = 0;
  std::optional<uint64_t> differs;  // The first event that does.
  std::string keys;                 // In the store at the end.
};

Replayed Replay(absl::string_view bytes, const Digester& digester) {
  Replayed replayed;
  absl::StatusOr<RecordingReader> reader = RecordingReader::Open(bytes);
  if (!reader.ok()) return {.status = reader.status()};
  absl::StatusOr<std::unique_ptr<Replica>> replica = reader->Start(&digester);
  if (!replica.ok()) return {.status = replica.status()};
  replayed.events_before = reader->events_before();
  EffectsHash hash;
  while (true) {
    absl::StatusOr<std::optional<RecordedEvent>> next = reader->Next();
    if (!next.ok()) {
      replayed.status = next.status();
      break;
    }
    if (!next->has_value()) break;
    Effects effects;
    (*replica)->Step((*next)->event, effects);
    hash.Add(effects);
    ++replayed.events;
    if (hash.Prefix() != (*next)->hash && !replayed.differs.has_value()) {
      replayed.differs = replayed.events;
    }
  }
  replayed.torn_bytes = reader->torn_bytes();
  for (const auto& [key, entry] : (*replica)->store().entries()) {
    absl::StrAppend(&replayed.keys, key, "=", std::string(entry.value), " ");
  }
  return replayed;
}

// A recording with every kind of event, in several frames.
void RecordSomething(Recorded& recorded) {
  for (const Event& event : EveryKindOfEvent()) {
    recorded.Step(event);
    if (recorded.steps() % 3 == 0) recorded.FinishTurn();
  }
}

TEST(Recording, IsReplayedIdentically) {
  Recorded recorded;
  RecordSomething(recorded);
  const Replayed replayed =
      Replay(recorded.recordings()[0], recorded.digester());
  EXPECT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_EQ(replayed.events, recorded.steps());
  EXPECT_EQ(replayed.differs, std::nullopt);
  EXPECT_EQ(replayed.torn_bytes, 0u);
}

TEST(Recording, HoldsAMessageOfAnyOrigin) {
  Recorded recorded;
  recorded.Step(Receive{NodeId(1),
                        {.kind = MessageKind::kEcho,
                         .instance = {Epoch(1), NodeId(UINT32_MAX), Seq(1)}}});
  EXPECT_EQ(Replay(recorded.recordings()[0], recorded.digester()).events, 1u);
}

TEST(Recording, SaysWhoseItIs) {
  Recorded recorded;
  const absl::StatusOr<RecordingReader> reader =
      RecordingReader::Open(recorded.recordings()[0]);
  ASSERT_TRUE(reader.ok()) << reader.status();
  EXPECT_EQ(reader->info().cluster, 77u);
  EXPECT_EQ(reader->info().config.nodes, 4);
}

TEST(Recording, CutOffAnywhereItIsTornOrHasNoBeginning) {
  Recorded recorded;
  RecordSomething(recorded);
  const std::string& whole = recorded.recordings()[0];
  uint64_t events = 0;
  bool begins = false;
  for (size_t size = 0; size < whole.size(); ++size) {
    const Replayed cut =
        Replay(absl::string_view(whole).substr(0, size), recorded.digester());
    begins = begins || cut.status.ok();
    EXPECT_EQ(cut.status.ok(), begins) << size << ": " << cut.status;
    EXPECT_EQ(cut.differs, std::nullopt) << size;
    EXPECT_GE(cut.events, events) << size;
    events = std::max(events, cut.events);
  }
  EXPECT_TRUE(begins);
  EXPECT_GT(events, 0u);
}

TEST(Recording, ZerosBehindItAreATornTail) {
  Recorded recorded;
  RecordSomething(recorded);
  const std::string whole =
      absl::StrCat(recorded.recordings()[0], std::string(100, '\0'));
  const Replayed replayed = Replay(whole, recorded.digester());
  EXPECT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_EQ(replayed.torn_bytes, 100u);
  EXPECT_EQ(replayed.events, recorded.steps());
}

TEST(Recording, EveryFlippedBitIsNoticed) {
  Recorded recorded;
  RecordSomething(recorded);
  std::string bytes = recorded.recordings()[0];
  for (size_t at = 0; at < bytes.size(); ++at) {
    const int bit = 1 << at % 8;
    bytes[at] = static_cast<char>(bytes[at] ^ bit);
    const Replayed replayed = Replay(bytes, recorded.digester());
    EXPECT_FALSE(replayed.status.ok()) << "bit " << bit << " of byte " << at;
    bytes[at] = static_cast<char>(bytes[at] ^ bit);
  }
}

TEST(Recording, FramesInAnotherOrderAreNoticed) {
  Recorded recorded;
  recorded.FinishTurn();
  const size_t begin = recorded.recordings()[0].size();
  recorded.Step(Tick{Time(1), WallTime(1)});
  recorded.FinishTurn();
  const size_t middle = recorded.recordings()[0].size();
  recorded.Step(Tick{Time(1), WallTime(1)});
  recorded.FinishTurn();
  const std::string& bytes = recorded.recordings()[0];
  // Of equal size, so that each stands where the other did.
  ASSERT_EQ(bytes.size() - middle, middle - begin);
  const std::string swapped =
      absl::StrCat(bytes.substr(0, begin), bytes.substr(middle),
                   bytes.substr(begin, middle - begin));
  const Replayed replayed = Replay(swapped, recorded.digester());
  EXPECT_EQ(replayed.status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(replayed.status.message()),
              HasSubstr(absl::StrCat("at byte ", begin)));
}

TEST(Recording, WhatIsNoneIsRefused) {
  const testing::TestDigester digester;
  for (const char* bytes : {"", "distdb", "some text that is no recording"}) {
    EXPECT_EQ(Replay(bytes, digester).status.code(),
              absl::StatusCode::kInvalidArgument);
  }
  Recorded recorded;
  std::string other = recorded.recordings()[0];
  ++other[8];
  const Replayed replayed = Replay(other, digester);
  EXPECT_EQ(replayed.status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(replayed.status.message()),
              HasSubstr(absl::StrCat("format ", kRecordingFormat + 1)));
}

TEST(Recording, AReplicaThatDoesSomethingElseIsNamedWithItsEvent) {
  Recorded recorded;
  recorded.Step(Tick{Time(1), WallTime(1)});
  recorded.Step(PeerUp{NodeId(1)});
  recorded.Step(Request{ClientId(1), RequestId(1),
                        Write{{{MutationKind::kPut, "key", "value"}}}});
  recorded.Step(Tick{Time(2), WallTime(2)});
  recorded.Step(Persisted{Token(1)});
  // It computes other digests, and so differs as it first echoes.
  class Other : public Digester {
    Digest Compute(const InstanceId&, absl::string_view) const override {
      return DigestOf(1);
    }
  };
  const Replayed replayed = Replay(recorded.recordings()[0], Other());
  EXPECT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_EQ(replayed.differs, 4u);
}

// Delivers `count` writes at a node whose peers answer at once.
void Deliver(Recorded& recorded, int count, uint64_t& seq, int& time) {
  for (int i = 0; i < count; ++i) {
    recorded.Step(Tick{Time(++time), WallTime(time)});
    const InstanceId id{Epoch(1), NodeId(1), Seq(++seq)};
    const std::string payload = testing::PutPayload(
        absl::StrCat("key", seq * 7 % 10), absl::StrCat("value", seq));
    const Digest digest = recorded.digester().Compute(id, payload);
    recorded.Step(Receive{NodeId(1), testing::SendOf(id, payload)});
    for (const uint32_t peer : {1u, 2u, 3u}) {
      recorded.Step(Receive{NodeId(peer),
                            testing::VoteOf(MessageKind::kReady, id, digest)});
    }
    // Both votes and the delivery, one after the other.
    recorded.Step(Persisted{Token(3 * seq)});
    recorded.FinishTurn();
  }
}

TEST(Recorder, EachRecordingBeginsAnewAndIsReplayedAlone) {
  Recorded recorded(/*bytes=*/4096, /*run_bytes=*/32);
  uint64_t seq = 0;
  int time = 0;
  Deliver(recorded, 200, seq, time);
  const std::vector<std::string>& recordings = recorded.recordings();
  ASSERT_GT(recordings.size(), 3u);
  uint64_t events = 0;
  std::string keys;
  for (const std::string& recording : recordings) {
    const Replayed replayed = Replay(recording, recorded.digester());
    ASSERT_TRUE(replayed.status.ok()) << replayed.status;
    EXPECT_EQ(replayed.differs, std::nullopt);
    EXPECT_EQ(replayed.events_before, events);
    events += replayed.events;
    keys = replayed.keys;
  }
  EXPECT_EQ(events, recorded.steps());
  std::string expected;
  for (const auto& [key, entry] : recorded.replica().store().entries()) {
    absl::StrAppend(&expected, key, "=", std::string(entry.value), " ");
  }
  EXPECT_EQ(keys, expected);
  EXPECT_THAT(keys, HasSubstr("key9="));
}

// What a node keeps of others may name nodes that are not there.
TEST(Recorder, ARecordingIsReplayedAfterALiarHasNamedANodeThatIsNotThere) {
  Recorded recorded(/*bytes=*/4096, /*run_bytes=*/32);
  recorded.Step(Receive{NodeId(1),
                        {.kind = MessageKind::kEcho,
                         .instance = {Epoch(1), NodeId(99), Seq(1)}}});
  ASSERT_EQ(recorded.effects().faults.size(), 1u);
  uint64_t seq = 0;
  int time = 0;
  Deliver(recorded, 200, seq, time);
  ASSERT_GT(recorded.recordings().size(), 1u);
  const Replayed replayed =
      Replay(recorded.recordings().back(), recorded.digester());
  EXPECT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_EQ(replayed.differs, std::nullopt);
}

// While the starting state is written, transactions go on, keys expire, and at
// times all are removed.
TEST(Recorder, EachRecordingOfTransactionsIsReplayedAlone) {
  Recorded recorded(/*bytes=*/4096, /*run_bytes=*/32, Mode::kRaft, /*nodes=*/1);
  const auto key = [](int i) { return absl::StrCat("key", i % 20); };
  size_t answered = 0;
  // With a disk that is fast.
  const auto step = [&](const Event& event) {
    recorded.Step(event);
    answered += recorded.effects().replies.size();
    while (!recorded.effects().persist.empty()) {
      recorded.Step(Persisted{recorded.effects().persist.back().token});
      answered += recorded.effects().replies.size();
    }
  };
  for (int i = 0; i < 2'000; ++i) {
    const Time now(i * kMillisecond);
    step(Tick{now, WallTime(now.value())});
    Transaction transaction;
    if (i % 500 == 499) {
      transaction.operations.push_back({.kind = OperationKind::kFlush});
    }
    transaction.operations.push_back(
        {.kind = OperationKind::kIncrement, .key = key(7 * i), .number = 1});
    transaction.operations.push_back(
        {.kind = OperationKind::kExpire,
         .key = key(i),
         .expiry = {Expiry::Kind::kIn, 1 + i % 50}});
    transaction.operations.push_back({.kind = OperationKind::kRename,
                                      .key = key(3 * i),
                                      .value = key(11 * i)});
    step(Request{ClientId(1), RequestId(1), std::move(transaction)});
    step(Tick{now, WallTime(now.value())});
    recorded.FinishTurn();
  }
  EXPECT_GT(answered, 1'000u);
  ASSERT_GT(recorded.recordings().size(), 5u);
  for (const std::string& recording : recorded.recordings()) {
    const Replayed replayed = Replay(recording, recorded.digester());
    ASSERT_TRUE(replayed.status.ok()) << replayed.status;
    EXPECT_EQ(replayed.differs, std::nullopt);
  }
}

// While the starting state is written, values end, and later become deleted ones.
TEST(Recorder, EachRecordingOfKeysThatExpireIsReplayedAlone) {
  Recorded recorded(/*bytes=*/4096, /*run_bytes=*/32, Mode::kBracha,
                    /*nodes=*/1);
  for (int i = 0; i < 2'000; ++i) {
    // So that a key is written again only after it has become a deleted one.
    const Time now(i * 500 * kMillisecond);
    recorded.Step(Tick{now, WallTime(now.value())});
    Write write;
    write.mutations.push_back({MutationKind::kPut,
                               absl::StrCat("key", i % 20),
                               absl::StrCat(i),
                               {Expiry::Kind::kIn, 1 + 37 * i % 3'000}});
    if (i % 40 > 20) recorded.Step(Request{ClientId(1), RequestId(1), write});
    recorded.Step(Tick{now, WallTime(now.value())});
    while (!recorded.effects().persist.empty()) {
      recorded.Step(Persisted{recorded.effects().persist.back().token});
    }
    recorded.FinishTurn();
  }
  ASSERT_GT(recorded.recordings().size(), 5u);
  for (const std::string& recording : recorded.recordings()) {
    const Replayed replayed = Replay(recording, recorded.digester());
    ASSERT_TRUE(replayed.status.ok()) << replayed.status;
    EXPECT_EQ(replayed.differs, std::nullopt);
  }
}

// Where a node is alone, nothing is left of a delete.
TEST(Recorder, EachRecordingOfDeletesIsReplayedAlone) {
  Recorded recorded(/*bytes=*/4096, /*run_bytes=*/32, Mode::kBracha,
                    /*nodes=*/1);
  for (int i = 0; i < 1'000; ++i) {
    const Time now(i * kMillisecond);
    recorded.Step(Tick{now, WallTime(now.value())});
    recorded.Step(Request{
        ClientId(1), RequestId(1),
        Write{{{MutationKind::kPut, absl::StrCat("key", i % 20), "v"},
               {MutationKind::kDelete, absl::StrCat("key", 7 * i % 20), ""}}}});
    recorded.Step(Tick{now, WallTime(now.value())});
    while (!recorded.effects().persist.empty()) {
      recorded.Step(Persisted{recorded.effects().persist.back().token});
    }
    recorded.FinishTurn();
  }
  ASSERT_GT(recorded.recordings().size(), 5u);
  for (const std::string& recording : recorded.recordings()) {
    const Replayed replayed = Replay(recording, recorded.digester());
    ASSERT_TRUE(replayed.status.ok()) << replayed.status;
    EXPECT_EQ(replayed.differs, std::nullopt);
  }
}

// While the starting state is written, all of them but the newest.
TEST(Recorder, ARecordingHasNoDeletedKeysThatWereForgotten) {
  testing::Cluster cluster(
      4, [](Config& config) { config.bracha.forget_interval = 10 * kSecond; });
  for (int i = 0; i < 10; ++i) cluster.Put(0, absl::StrCat("key", i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 10; ++i) {
    cluster.Tick(0);
    cluster.Step(
        0,
        Request{ClientId(1), RequestId(1),
                Write{{{MutationKind::kDelete, absl::StrCat("key", i), ""}}}});
  }
  cluster.Run(kSecond);
  const Replica& replica = cluster.replica(0);
  ASSERT_EQ(replica.store().entries().size(), 10u);
  Recorder recorder({.run_bytes = 1}, replica);
  for (int i = 0; i < 5; ++i) recorder.Advance(replica);
  cluster.Run(60 * kSecond);
  ASSERT_EQ(replica.store().entries().size(), 1u);
  while (recorder.current() == nullptr) recorder.Advance(replica);
  const Replayed replayed =
      Replay(recorder.current()->Bytes(), testing::TestDigester());
  ASSERT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_EQ(replayed.keys, "key9= ");
}

// Much that expires at once is taken away in parts, and a node may start in between.
TEST(Recorder, ARecordingBeginsBeforeAllThatHasExpiredIsTakenAway) {
  constexpr size_t kKeys = 3'000;
  Recorded recorded(/*bytes=*/1 << 20, /*run_bytes=*/64, Mode::kRaft,
                    /*nodes=*/1);
  const auto& store = recorded.replica().store();
  std::optional<Recorder> late;
  const auto record = [&](const Event& event) {
    recorded.Step(event);
    if (!late.has_value()) return;
    EXPECT_TRUE(late->OnStep(event, recorded.effects()));
  };
  // With a disk that is fast.
  const auto step = [&](const Event& event) {
    record(event);
    while (!recorded.effects().persist.empty()) {
      record(Persisted{recorded.effects().persist.back().token});
    }
  };
  Time now;
  const auto tick = [&] {
    now = now + kMillisecond;
    step(Tick{now, WallTime(now.value())});
  };
  // It leads by then.
  while (now < Time(2 * kSecond)) tick();
  Transaction transaction;
  for (size_t i = 0; i < kKeys; ++i) {
    transaction.operations.push_back({.kind = OperationKind::kSet,
                                      .key = absl::StrCat("key", i),
                                      .value = "value",
                                      .expiry = {Expiry::Kind::kIn, 10}});
  }
  step(Request{ClientId(1), RequestId(1), std::move(transaction)});
  tick();
  ASSERT_EQ(store.entries().size(), kKeys);
  while (store.entries().size() == kKeys && now < Time(3 * kSecond)) tick();
  ASSERT_LT(store.entries().size(), kKeys);
  ASSERT_GT(store.entries().size(), 0u);

  late.emplace(RecorderOptions(), recorded.replica());
  for (int i = 0; i < 100 && late->current() == nullptr; ++i) {
    late->Advance(recorded.replica());
  }
  ASSERT_NE(late->current(), nullptr);
  while (!store.entries().empty() && now < Time(4 * kSecond)) tick();
  EXPECT_EQ(store.entries().size(), 0u);
  const Replayed replayed =
      Replay(late->current()->Bytes(), recorded.digester());
  ASSERT_TRUE(replayed.status.ok()) << replayed.status;
  EXPECT_GT(replayed.events, 0u);
  EXPECT_EQ(replayed.differs, std::nullopt);
  EXPECT_EQ(replayed.keys, "");
}

TEST(Recorder, ARecordingThatHasNotBegunIsNoRecording) {
  Recorded recorded;
  std::string bytes = recorded.recordings()[0];
  bytes.resize(bytes.size() - 1);
  const Replayed replayed = Replay(bytes, recorded.digester());
  EXPECT_THAT(std::string(replayed.status.message()),
              HasSubstr("before its initial state is complete"));
}

}  // namespace
}  // namespace distdb
