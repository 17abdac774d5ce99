#include "node/redis/script/shebang.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/redis/script/lua.h"

namespace distdb {
namespace {

TEST(ShebangTest, IsReadAsRedisReadsIt) {
  EXPECT_EQ(CompileError("#!lua\r\nreturn 1"), "");
  EXPECT_TRUE(
      ReadShebang("#!lua flags=allow-stale,no-writes\nreturn 1").no_writes);
  EXPECT_FALSE(ReadShebang("#!lua flags=\nreturn 'no-writes'").no_writes);
  EXPECT_THAT(CompileError("#!lua\nreturn return"),
              ::testing::HasSubstr("user_script:2:"));
  EXPECT_EQ(CompileError("#!lua"), "ERR Invalid script shebang");
  EXPECT_EQ(CompileError("#!js\n"),
            "ERR Unexpected engine in script shebang: #!js");
  EXPECT_EQ(CompileError("#!lua name=a\n"),
            "ERR Unknown lua shebang option: name=a");
  EXPECT_EQ(CompileError("#!lua flags=a\n"),
            "ERR Unexpected flag in script shebang: a");
}

}  // namespace
}  // namespace distdb
