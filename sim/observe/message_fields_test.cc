#include "sim/observe/message_fields.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "core/ordered/proofs.h"
#include "sim/run/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

// What correct nodes send.
class Collector : public Observer {
 public:
  void OnStep(Time, NodeId, const Event&, const Effects& effects) override {
    for (const auto* envelopes : {&effects.send, &effects.send_after_persist}) {
      for (const Envelope& envelope : *envelopes)
        sent.push_back(envelope.message);
    }
  }

  std::vector<Message> sent;
};

void CollectNames(const MessageField& field,
                  std::set<absl::string_view>& names) {
  if (field.name != kUnknownBytes || !field.bytes.empty())
    names.insert(field.name);
  for (const MessageField& each : field.fields) CollectNames(each, names);
}

TEST(MessageFieldsTest, TheListsExplainEveryByteThatModeOrderedSends) {
  InstallThrowingCheckHandler();
  std::set<absl::string_view> names;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Collector collector;
    RunSeed(seed,
            {.mode = Mode::kOrdered, .nodes = 4, .liars = 0, .changes = true},
            {&collector});
    for (const Message& message : collector.sent) {
      const MessageField fields = FieldsOfMessage(message);
      CollectNames(fields, names);
      ASSERT_FALSE(names.contains(kUnknownBytes))
          << MessageKindName(message.kind) << " "
          << DescribePayloadFields(message);
      const Message again = MessageOfFields(message.kind, fields);
      ASSERT_EQ(again.payload.bytes(), message.payload.bytes());
      ASSERT_EQ(again.digest, message.digest);
      ASSERT_EQ(again.instance, message.instance);
    }
  }
  EXPECT_THAT(names, ::testing::IsSupersetOf(
                         {"statements", "endorsements", "content", "operation",
                          "machines", "reconfigured", "entries"}));
}

Message Certificate() {
  Modes();  // Adds the field lists.
  std::string payload;
  AppendBeginning(payload,
                  ordered::Beginning{
                      .view = 2, .place = {7, {}}, .safes = {{NodeId(3), {}}}});
  return {.kind = MessageKind::kBegun, .payload = Payload(payload)};
}

TEST(MessageFieldsTest, NamesNestedFieldsAndTheirChanges) {
  const Message before = Certificate();
  EXPECT_EQ(DescribePayloadFields(before),
            "certificate={view=2 index=7 digest=000000 endorsements=[{node=3 "
            "signature=000000}]}");
  MessageField fields = FieldsOfMessage(before);
  fields.Find("certificate")
      ->Find("endorsements")
      ->fields[0]
      .Find("node")
      ->number = 1;
  EXPECT_EQ(DescribeChanges(before, MessageOfFields(before.kind, fields)),
            "certificate.endorsements[0].node: 3 → 1");
}

TEST(MessageFieldsTest, ALongerListGetsItsCount) {
  MessageField fields = FieldsOfMessage(Certificate());
  auto& endorsements = fields.Find("certificate")->Find("endorsements")->fields;
  endorsements.push_back(endorsements[0]);
  const Message longer = MessageOfFields(MessageKind::kBegun, fields);
  ByteReader reader(longer.payload.bytes());
  EXPECT_EQ(ordered::ReadBeginning(reader, 4).value().safes.size(), 2u);
}

TEST(MessageFieldsTest, APayloadThatFitsNoListKeepsItsBytes) {
  const Payload whole = Certificate().payload;
  for (const MessageKind kind : AllMessageKinds()) {
    for (size_t size = 0; CarriesPayload(kind) && size <= whole.size();
         ++size) {
      const Message message{
          .kind = kind,
          .payload = Payload(std::string(whole.bytes().substr(0, size)))};
      ASSERT_EQ(MessageOfFields(kind, FieldsOfMessage(message)), message);
    }
  }
}

}  // namespace
}  // namespace distdb::sim
