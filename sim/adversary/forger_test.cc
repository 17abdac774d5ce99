#include "sim/adversary/forger.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/modes.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

using ordered::Purpose;

// Node 1 is Byzantine.
class ForgerTest : public ::testing::Test {
 protected:
  ForgerTest() { Modes(); }

  Message SealOf(NodeId signer, const ordered::Place& place) const {
    const DigestSigner key(&forger_, signer);
    const ordered::Notary notary{key, forger_, Epoch(1), ordered::Quorums(4)};
    return Tell(ordered::Seal{1, place.index}, {},
                Payload(ordered::WriteSigned(
                    {place, notary.Sign(Purpose::kOrder, 1, place)})));
  }

  bool Seals(const Message& seal, NodeId signer, const ordered::Place& place) {
    const NodeSigner key(&signatures_, NodeId(3));
    const ordered::Notary notary{key, digester_, Epoch(1), ordered::Quorums(4)};
    ByteReader reader(seal.payload.bytes());
    const auto head = ordered::ReadSigned(
        ReadNumbers<ordered::Seal>(seal.digest).index, reader);
    return head.place == place &&
           notary.Verify(signer, Purpose::kOrder, 1, place, head.signature);
  }

  static Message Entry(const char* bytes) {
    return Tell(ordered::Order(), {Epoch(1), NodeId(1), Seq(1)},
                Payload(bytes));
  }

  static ordered::Place HeadOf(const Digester& digester,
                               const std::vector<Message>& entries) {
    Digest digest;
    for (const Message& entry : entries) {
      digest = ordered::Extend(
          digester, digest,
          digester.Compute(entry.instance, entry.payload.bytes()));
    }
    return {entries.size(), digest};
  }

  const StandInDigester digester_{};
  Signatures signatures_{&digester_};
  Forger forger_{&digester_, {NodeId(1)}};
};

TEST_F(ForgerTest, SignsAgainWithItsOwnKeysOnly) {
  for (const NodeId signer : {NodeId(0), NodeId(1)}) {
    MessageField fields = FieldsOfMessage(SealOf(signer, {1, {}}));
    fields.Find("index")->number = 2;
    EXPECT_EQ(
        Seals(forger_.SignAgain(MessageKind::kSeal, fields), signer, {2, {}}),
        signer == NodeId(1));
  }
}

TEST_F(ForgerTest, LaterSealsCoverTheEntryThatAReceiverGot) {
  const Message seal =
      SealOf(NodeId(1), HeadOf(forger_, {Entry("true"), Entry("next")}));
  forger_.NoteLie(NodeId(2), Entry("true"), Entry("false"));
  EXPECT_TRUE(Seals(forger_.Translate(NodeId(2), seal), NodeId(1),
                    HeadOf(digester_, {Entry("false"), Entry("next")})));
  EXPECT_EQ(forger_.Translate(NodeId(2), Entry("true")), Entry("false"));
  EXPECT_EQ(forger_.Translate(NodeId(0), seal), seal);
}

}  // namespace
}  // namespace distdb::sim
