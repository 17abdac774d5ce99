#include "core/ordered/echo.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "core/ordered/messages.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

class EchoTest : public ::testing::Test {
 protected:
  static constexpr int kOrigin = 0;

  EchoTest() {
    cluster_.Run(kSecond);
    cluster_.EditSent([this](testing::InFlight& sent) {
      if (sent.to != kOrigin || sent.message.kind != MessageKind::kOrder)
        return;
      if (const std::optional<Message> header = WithoutEcho(sent.message)) {
        sent.message = *header;
        if (damages_) sent.message.payload = Payload(std::string(64, 'x'));
      }
      received_bytes_ += sent.message.payload.size();
    });
  }

  void ExpectAllHave(const std::string& value) {
    cluster_.Run(5 * kSecond);
    for (int node = 0; node < cluster_.nodes(); ++node) {
      EXPECT_EQ(cluster_.Get(node, "k"), value) << node;
      EXPECT_TRUE(cluster_.faults(node).empty());
      EXPECT_EQ(EngineAt(cluster_, node).view(), 1u);
    }
  }

  testing::Cluster cluster_{4, testing::UseOrdered};
  size_t received_bytes_ = 0;
  bool damages_ = false;
};

TEST_F(EchoTest, TheOriginFindsItsWriteAmongItsProposals) {
  for (const size_t size : {300, 1'000, 100'000}) {
    received_bytes_ = 0;
    cluster_.Put(kOrigin, "k", std::string(size, 'v'));
    ExpectAllHave(std::string(size, 'v'));
    EXPECT_EQ(received_bytes_, sizeof(Signature::bytes));
  }
}

TEST_F(EchoTest, AnOriginThatLacksTheProposalFetchesItAndSuspectsNobody) {
  damages_ = true;
  const std::string value(10'000, 'v');
  cluster_.Put(kOrigin, "k", value);
  ExpectAllHave(value);
  EXPECT_GT(received_bytes_, value.size());
}

}  // namespace
}  // namespace distdb::ordered
