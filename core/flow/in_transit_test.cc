#include "core/flow/in_transit.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "core/protocol/message.h"

namespace distdb::flow {
namespace {

// Such messages differ only beyond the bytes that are hashed.
Message ProposalEndingIn(size_t number) {
  return {.kind = MessageKind::kPropose,
          .payload = Payload(std::string(100, 'v') + std::to_string(number))};
}

TEST(InTransitTest, HoldsEachMessageUntilItsLastByteHasArrived) {
  constexpr size_t kMessages = 5;
  constexpr size_t kBytes = 10;
  InTransit link;
  for (size_t i = 0; i < kMessages; ++i) link.Add(ProposalEndingIn(i), kBytes);
  for (size_t arrived = 0; arrived <= kMessages * kBytes; ++arrived) {
    link.KeepLast(kMessages * kBytes - arrived);
    for (size_t i = 0; i < kMessages; ++i)
      EXPECT_EQ(link.Contains(ProposalEndingIn(i)), arrived < (i + 1) * kBytes);
    EXPECT_FALSE(link.Contains(ProposalEndingIn(kMessages)));
  }
}

}  // namespace
}  // namespace distdb::flow
