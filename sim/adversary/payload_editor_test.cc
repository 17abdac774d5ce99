#include "sim/adversary/payload_editor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/digest_signer.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

TEST(PayloadEditorTest, SignsAgainWithItsOwnKeysOnly) {
  const StandInDigester digester;
  const PayloadEditor editor(&digester, {NodeId(1)});
  Signatures signatures(&digester);
  for (const NodeId signer : {NodeId(0), NodeId(1)}) {
    Signature signature = DigestSigner(&editor, signer).Sign("true");
    std::string payload =
        "head" + std::string(signature.bytes.begin(), signature.bytes.end()) +
        "tail";
    editor.SignAgain(payload, /*context=*/0);
    std::copy_n(payload.begin() + 4, signature.bytes.size(),
                signature.bytes.begin());
    EXPECT_EQ(signatures.Verify(signer, "false", signature),
              signer == NodeId(1));
  }
}

TEST(PayloadEditorTest, ReachesEveryByte) {
  const StandInDigester digester;
  const PayloadEditor editor(&digester, {NodeId(1)});
  const std::string original = "text" + std::string(12, '\0');
  std::vector<bool> was_changed(original.size());
  for (uint64_t seed = 0; seed < 10'000; ++seed) {
    Dice dice(seed);
    std::string payload = original;
    editor.Edit(payload, "", NodeId(1), dice);
    const auto at =
        std::mismatch(payload.begin(), payload.end(), original.begin()).first;
    if (at != payload.end()) was_changed[at - payload.begin()] = true;
  }
  EXPECT_EQ(was_changed, std::vector<bool>(original.size(), true));
}

}  // namespace
}  // namespace distdb::sim
