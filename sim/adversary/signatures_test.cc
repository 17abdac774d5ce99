#include "sim/adversary/signatures.h"

#include <gtest/gtest.h>

#include <cstddef>

#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

TEST(SignaturesTest, ADeferredSignatureCoversOneTextOfOneSigner) {
  const StandInDigester digester;
  Signatures signatures(&digester);
  const Signature deferred = signatures.Defer(NodeId(1), 0);
  EXPECT_FALSE(signatures.Verify(NodeId(2), "b", deferred));
  EXPECT_TRUE(signatures.Verify(NodeId(1), "a", deferred));
  EXPECT_FALSE(signatures.Verify(NodeId(1), "b", deferred));
  EXPECT_TRUE(signatures.Verify(NodeId(1), "a", deferred));
}

TEST(SignaturesTest, NoChangedByteMakesAnotherSignature) {
  const StandInDigester digester;
  Signatures signatures(&digester);
  for (const Signature& valid :
       {signatures.Sign(NodeId(0), "a"), signatures.Defer(NodeId(1), 7)}) {
    for (size_t i = 0; i < valid.bytes.size(); ++i) {
      Signature changed = valid;
      changed.bytes[i] ^= 1;
      EXPECT_FALSE(signatures.Verify(NodeId(0), "a", changed));
      EXPECT_FALSE(signatures.Verify(NodeId(1), "a", changed));
    }
  }
}

}  // namespace
}  // namespace distdb::sim
