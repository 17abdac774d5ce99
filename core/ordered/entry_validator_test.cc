#include "core/ordered/entry_validator.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"
#include "core/ordered/proofs.h"
#include "core/store/batch.h"

namespace distdb::ordered {
namespace {

using EntryValidatorTest = ComponentTest;

TEST_F(EntryValidatorTest, RefusesForgedRepeatedAndRelabelledEntries) {
  const EntryValidator& validator = node_.validator;
  EXPECT_TRUE(validator.IsSigned(Opening(1)));
  EXPECT_FALSE(validator.IsSigned(Opening(1, /*signer=*/1)));
  AcceptEntries(1);
  const auto& sessions = log_.entries().sessions();
  EXPECT_TRUE(validator.CanFollow(Opening(2), sessions));
  EXPECT_FALSE(validator.CanFollow(Opening(1), sessions));
  EXPECT_FALSE(validator.CanFollow(Opening(UINT32_MAX), sessions));
  Entry relabelled = Opening(1);
  relabelled.life = 2;
  EXPECT_FALSE(validator.CanFollow(relabelled, sessions));
}

TEST_F(EntryValidatorTest, NoOpeningPassesForAConfiguration) {
  for (const uint32_t replaces : {0, 1}) {
    for (const bool has_new_disk : {false, true}) {
      // It begins like configuration 1, which changes node 3.
      Entry entry = Opening(1);
      entry.payload =
          Payload(WriteOpening(/*process=*/3, 1, has_new_disk, replaces) +
                  std::string(sizeof(Signature::bytes), 's'));
      entry.life = 0;
      EXPECT_FALSE(node_.validator.CanFollow(entry, log_.entries().sessions()));
    }
  }
}

TEST_F(EntryValidatorTest, RefusesMalformedAndOversizedBatches) {
  Apply(Opening(1));
  const EntryValidator validator(
      node_.config,
      {[](absl::string_view body, size_t) { return body[0] == 'y'; }},
      node_.configuration, node_.proposals);
  const auto can_follow = [&](size_t size, char byte) {
    const Payload payload(std::string(size + sizeof(Signature::bytes), byte));
    return validator.CanFollow({0, 1, {Epoch(1), NodeId(3), Seq(1)}, payload},
                               log_.applied_sessions());
  };
  EXPECT_TRUE(can_follow(node_.config.payload_bytes_max, 'y'));
  EXPECT_FALSE(can_follow(node_.config.payload_bytes_max + 1, 'y'));
  EXPECT_FALSE(can_follow(1, 'n'));
  EXPECT_FALSE(validator.ReviewBatch(NodeId(3), "n").is_permitted);
}

TEST_F(EntryValidatorTest, ABatchWithAccountsNeedsEntryFormat4) {
  Apply(Opening(1));
  BatchBuilder builder;
  builder.Add(Mutation{MutationKind::kDelete, "key"}, Account());
  const Payload payload(builder.Build(Timestamp(1)) +
                        std::string(sizeof(Signature::bytes), 's'));
  for (uint32_t format = kFirstEntryFormat; format <= kEntryFormat4; ++format) {
    Config config = node_.config;
    config.entry_format = format;
    const NodeState node(config, {&IsWellFormedOrderedBatch});
    EXPECT_EQ(
        node.validator.CanFollow({0, 1, {Epoch(1), NodeId(3), Seq(1)}, payload},
                                 log_.applied_sessions()),
        format == kEntryFormat4)
        << format;
    if (format < kEntryFormat3) continue;
    // A leader of protocol 2 orders whatever passes the review.
    EXPECT_EQ(node.validator.ReviewBatch(NodeId(3), BodyOf(payload.bytes()))
                  .is_permitted,
              format == kEntryFormat4);
  }
}

TEST_F(EntryValidatorTest, AGrantNeedsProtocol2AndTheOriginThatItNames) {
  Members next{.number = 1, .voters = NodeSet::FirstN(4)};
  for (const NodeId node : next.voters)
    next.machines[node] = {std::to_string(node.value()), "place"};
  next.grants = {{"app", {NodeSet::Of(NodeId(1)), {"a"}, 1 << 20}}};
  next.changed_grant = "app";
  std::string bytes = WriteMembers(next);
  AppendSignature(
      bytes,
      DigestSigner(&digester_, kOperator).Sign(OperatorsText(Epoch(1), bytes)));
  Entry entry{.instance = {Epoch(1)}, .payload = Payload(bytes)};
  Config config = node_.config;
  config.entry_format = kFirstEntryFormat;
  EXPECT_FALSE(NodeState(config, {}).validator.IsSigned(entry));
  config.entry_format = kEntryFormat3;
  const NodeState upgraded(config, {});
  EXPECT_TRUE(upgraded.validator.IsSigned(entry));
  EXPECT_TRUE(upgraded.configuration.IsNext(entry));
  entry.instance.origin = NodeId(1);
  EXPECT_FALSE(upgraded.configuration.IsNext(entry));
}

}  // namespace
}  // namespace distdb::ordered
