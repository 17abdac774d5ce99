#include "core/ordered/reconfiguration.h"

#include <gtest/gtest.h>

#include "core/digest.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {
namespace {

using ReconfigurationTest = ComponentTest;

TEST_F(ReconfigurationTest, TwoVotersProveWhereTheConfigurationEnds) {
  const Place end{5, Digest()};
  const auto endorse = [&](int from, int signer) {
    reconfiguration_.HandleEndorsement(
        NodeId(from),
        {end, NotaryOf(signer).Sign(Purpose::kSafe, FirstViewOf(1), end)},
        effects_);
    return reconfiguration_.IsFetchingEnd();
  };
  EXPECT_FALSE(endorse(1, 1));
  EXPECT_FALSE(endorse(2, 1));
  EXPECT_TRUE(endorse(3, 3));
  EXPECT_FALSE(
      reconfiguration_.MaybeSwitch());  // The entry is not applied yet.
}

}  // namespace
}  // namespace distdb::ordered
