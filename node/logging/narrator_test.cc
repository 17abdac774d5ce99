#include "node/logging/narrator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/effects.h"
#include "core/etcd/apply.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/store/batch.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr InstanceId kInstance{Epoch(1), NodeId(0), Seq(5)};

Payload BatchOf(int mutations) {
  BatchBuilder batch;
  for (int i = 0; i < mutations; ++i) {
    const bool put = i % 2 == 0;
    batch.Add({put ? MutationKind::kPut : MutationKind::kDelete,
               absl::StrCat("k", i), put ? "v" : ""});
  }
  return Payload(batch.Build(Timestamp(1)));
}

TEST(NarratorTest, TellsWhatIsSentToWhom) {
  Envelope envelope;
  envelope.to = NodeSet::FirstN(4).Without(NodeId(1));
  envelope.message = {.kind = MessageKind::kEcho, .instance = kInstance};
  envelope.message.digest.bytes[0] = 0xab;
  EXPECT_EQ(DescribeEnvelope(envelope),
            "ECHO 1:5 digest=ab00000000000000 to 1,3,4");
  envelope.message = {.kind = MessageKind::kSend, .instance = kInstance};
  envelope.message.payload = Payload("abc");
  EXPECT_EQ(DescribeEnvelope(envelope), "SEND 1:5 bytes=3 to 1,3,4");
  envelope.message = {.kind = MessageKind::kHello};
  EXPECT_EQ(DescribeEnvelope(envelope), "HELLO to 1,3,4");
}

TEST(NarratorTest, TellsTheFirstWritesOfADelivery) {
  Digest digest;
  digest.bytes.fill(0xab);
  EXPECT_EQ(DescribeDelivery({kInstance, digest, BatchOf(2)}),
            "Delivering 1:5 digest=abababababababab: put k0, delete k1");
  // Not every mode has one.
  EXPECT_EQ(DescribeDelivery({kInstance, {}, BatchOf(6)}),
            "Delivering 1:5: put k0, delete k1, put k2, delete k3 and 2 more");
}

TEST(NarratorTest, TellsWhatTransactionsBeginWith) {
  BatchBuilder builder;
  builder.Add(Transaction{
      {}, {{.kind = OperationKind::kIncrement, .key = "n", .number = 1}}});
  builder.Add(Mutation{MutationKind::kPut, "k", "v"});
  const Payload payload(builder.Build(Timestamp(1)));
  EXPECT_EQ(DescribeDelivery({kInstance, {}, payload, /*position=*/7}),
            "Delivering 1:5: put k, transact n");
  EXPECT_EQ(
      DescribeDelivery({kInstance, {}, Payload(EmptyBatch(Timestamp(1))), 7}),
      "Delivering 1:5: clock tick");
}

TEST(NarratorTest, NamesTheKeysOfEtcdWrites) {
  BatchBuilder builder;
  for (const etcd::Request& request :
       {etcd::Request(etcd::Put{"k", "value"}),
        etcd::Request(etcd::DeleteRange{{"a/", "a0"}})}) {
    builder.Add(Transaction{
        {}, {{.kind = OperationKind::kEtcd, .value = etcd::Encode(request)}}});
  }
  const Payload payload(builder.Build(Timestamp(1)));
  EXPECT_EQ(DescribeDelivery({kInstance, {}, payload, /*position=*/7}),
            "Delivering 1:5: put k, delete a/ to a0");
}

TEST(NarratorTest, SaysWhatTheFaultyNodeDid) {
  EXPECT_EQ(DescribeFault(
                {NodeId(3), FaultKind::kConflictingEcho, kInstance, {}, {}}),
            "node 4 is proven faulty: it voted for two conflicting writes");
}

TEST(NarratorTest, ALiarDoesNotFillTheLog) {
  Narrator narrator(NodeId(0), {});
  ::testing::internal::CaptureStderr();
  for (int i = 0; i < 100; ++i) {
    narrator.Proven(
        {NodeId(3), FaultKind::kConflictingEcho, kInstance, {}, {}});
  }
  narrator.Proven({NodeId(3), FaultKind::kForgedSend, kInstance, {}, {}});
  const std::string told = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(told.begin(), told.end(), '\n'), 2) << told;
}

// What is told of an ECHO and of a delivery.
std::string Told(const NarratorOptions& options) {
  Narrator narrator(NodeId(0), options);
  Envelope echo;
  echo.to = NodeSet::Of(NodeId(1));
  echo.message = {.kind = MessageKind::kEcho, .instance = kInstance};
  ::testing::internal::CaptureStderr();
  narrator.Sent(echo);
  narrator.Delivered({kInstance, {}, BatchOf(1)});
  return ::testing::internal::GetCapturedStderr();
}

TEST(NarratorTest, AtLevelDebugEveryPhaseIsToldOrThoseAskedFor) {
  NarratorOptions options;
  EXPECT_EQ(Told(options), "");
  options.level = LogLevel::kDebug;
  EXPECT_THAT(Told(options), AllOf(HasSubstr("debug [node 1] ECHO 1:5"),
                                   HasSubstr("debug [node 1] Delivering 1:5")));
  options.phases = *ParseLogPhases({"echo", "send"});
  EXPECT_THAT(Told(options),
              AllOf(HasSubstr("ECHO"), Not(HasSubstr("Delivering"))));
  options.phases = *ParseLogPhases({"delivering"});
  options.format = LogFormat::kJson;
  EXPECT_THAT(Told(options), AllOf(Not(HasSubstr("ECHO")),
                                   HasSubstr("\"event\":\"delivering\""),
                                   HasSubstr("\"origin\":1,\"seq\":5}\n")));
}

TEST(NarratorTest, PhasesAreNamed) {
  EXPECT_TRUE(ParseLogPhases({}).ok());
  EXPECT_THAT(std::string(ParseLogPhases({"echo", "x"}).status().message()),
              AllOf(HasSubstr("--log_phases=x is not a phase"),
                    HasSubstr("delivering, denied, differs, digests")));
}

}  // namespace
}  // namespace distdb
