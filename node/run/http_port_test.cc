#include "node/run/http_port.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "net/socket.h"
#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using HttpPortTest = NodeComponentTest;

TEST_F(HttpPortTest, NamesTheSettingOfATakenPortAndOpensAFreeOne) {
  UniqueFd taken = Listen({"127.0.0.1", 0}).value();
  const std::string address = ToString(LocalEndpoint(taken).value());
  config_.set_http_address(address);
  HttpPort port({config_, *loop_, narrator_, local_, members_, users_, backend_,
                 reporter_, *redis_, descriptors_});
  EXPECT_THAT(port.Open(nullptr, UniqueFd()).ToString(),
              ::testing::HasSubstr("http_address: "));
  taken = UniqueFd();
  ASSERT_TRUE(port.Open(nullptr, UniqueFd()).ok());
  EXPECT_EQ(port.url(), "http://" + address);
  EXPECT_TRUE(port.IsIdle());
}

}  // namespace
}  // namespace distdb
