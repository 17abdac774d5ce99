#include "sim/adversary/field_mutator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>

#include "core/modes.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"

namespace distdb::sim {
namespace {

TEST(FieldMutatorTest, ReachesTheFieldsOfNestedProofs) {
  Modes();
  MessageField fields = BlankFields(MessageKind::kLeft);
  std::string proof;
  AppendBeginning(proof, ordered::Beginning{.safes = {{NodeId(3), {}}}});
  *fields.Find("statement")->Find("certificate") =
      *FieldsOfMessage({.kind = MessageKind::kBegun, .payload = Payload(proof)})
           .Find("certificate");
  const Message original = MessageOfFields(MessageKind::kLeft, fields);
  std::set<std::string> changed;
  for (uint64_t seed = 0; seed < 2'000; ++seed) {
    Dice dice(seed);
    MessageField lie = fields;
    FieldMutator(4).Mutate(
        lie, {NodeId(1), std::string(sizeof(Signature::bytes), 's')}, dice);
    const std::string change =
        DescribeChanges(original, MessageOfFields(original.kind, lie));
    changed.insert(change.substr(0, change.find(':')));
  }
  EXPECT_THAT(
      changed,
      ::testing::IsSupersetOf(
          {"epoch", "view", "statement.disk", "statement.accepted.locked",
           "statement.committed.digest", "statement.certificate.endorsements",
           "statement.certificate.endorsements[0].node",
           "statement.certificate.endorsements[0].signature", "bytes"}));
}

TEST(FieldMutatorTest, ADigestOfAnotherMessageComesWithItsIndex) {
  Modes();
  const std::string digest(sizeof(Digest::bytes), 'd');
  FieldMutator mutator(4);
  mutator.Remember(Tell(ordered::Accept{.index = 77}, {}, Payload(digest)));
  std::set<uint64_t> indexes;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Dice dice(seed);
    MessageField lie = BlankFields(MessageKind::kSafe);
    mutator.Mutate(lie, {}, dice);
    if (lie.Find("digest")->bytes == digest)
      indexes.insert(lie.Find("index")->number);
  }
  EXPECT_THAT(indexes, ::testing::ElementsAre(77));
}

}  // namespace
}  // namespace distdb::sim
