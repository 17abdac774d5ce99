#include "core/ordered/equivocation.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using EquivocationTest = ComponentTest;

TEST_F(EquivocationTest, OnlyTwoSignedLogsOfOneViewThatConflictAreAProof) {
  const auto proof = [&](uint32_t first_of_other, View view_of_other,
                         int signer) {
    const Place shorter = After({}, Opening(1));
    const Place rival = After({}, Opening(first_of_other));
    const Entry next = Opening(9);
    return Equivocation{
        NodeId(1),
        1,
        {shorter, NotaryOf(1).Sign(Purpose::kOrder, 1, shorter)},
        rival.digest,
        {digester_.Compute(next.instance, next.payload.bytes())},
        NotaryOf(signer).Sign(Purpose::kOrder, view_of_other,
                              After(rival, next))};
  };
  const Notary notary = node_.notary();
  EXPECT_TRUE(proof(2, 1, 1).IsProven(notary));
  EXPECT_FALSE(proof(2, 5, 1).IsProven(notary));
  EXPECT_FALSE(proof(2, 1, 2).IsProven(notary));
  Equivocation forged = proof(2, 1, 1);
  forged.shorter.signature = {};
  EXPECT_FALSE(forged.IsProven(notary));
  Equivocation extension = proof(1, 1, 1);
  EXPECT_FALSE(extension.IsProven(notary));
  extension.rival = After(extension.shorter.place, Opening(9)).digest;
  extension.contents.clear();
  EXPECT_FALSE(extension.IsProven(notary));
}

}  // namespace
}  // namespace distdb::ordered
