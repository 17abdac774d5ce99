#include "sim/viewer/escape.h"

#include <gtest/gtest.h>

#include <string>

namespace distdb::sim {
namespace {

TEST(EscapeTest, NothingCanEndTheScript) {
  EXPECT_EQ(EscapeForScript("[\"</script><!--\u2028\u2029\"]"),
            "[\"\\u003c/script\\u003e\\u003c!--\\u2028\\u2029\"]");
}

TEST(EscapeTest, TextStaysText) {
  std::string html = "<p>";
  AppendHtmlText("<a href=\"x\">&amp;", html);
  EXPECT_EQ(html, "<p>&lt;a href=&quot;x&quot;&gt;&amp;amp;");
}

}  // namespace
}  // namespace distdb::sim
