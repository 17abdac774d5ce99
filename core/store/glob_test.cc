#include "core/store/glob.h"

#include <random>
#include <string>

#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(GlobTest, Matches) {
  struct Case {
    const char* pattern;
    const char* text;
    bool matches;
  };
  for (const Case& c : {
           Case{"", "", true},
           Case{"", "a", false},
           Case{"*", "", true},
           Case{"*", "anything", true},
           Case{"a*", "abc", true},
           Case{"a*", "bac", false},
           Case{"*c", "abc", true},
           Case{"*c", "abcd", false},
           Case{"a*b*c", "a--b--c", true},
           Case{"a*b*c", "a--c--b", false},
           Case{"*aab", "aaaab", true},
           Case{"?", "a", true},
           Case{"?", "", false},
           Case{"a?c", "abc", true},
           Case{"[abc]x", "bx", true},
           Case{"[abc]x", "dx", false},
           Case{"[^abc]x", "dx", true},
           Case{"[^abc]x", "ax", false},
           Case{"[a-c]x", "bx", true},
           Case{"[c-a]x", "bx", true},
           Case{"[a-c]x", "dx", false},
           Case{"[\\]]", "]", true},
           Case{"[abc", "b", true},
           Case{"\\*", "*", true},
           Case{"\\*", "a", false},
           Case{"a\\", "a\\", true},
       }) {
    EXPECT_EQ(MatchesGlob(c.pattern, c.text), c.matches)
        << c.pattern << " and " << c.text;
  }
}

TEST(GlobTest, ManyStarsTakeNoExponentialTime) {
  std::string pattern;
  for (int i = 0; i < 1000; ++i) pattern += "*a";
  pattern += "*b";
  EXPECT_FALSE(MatchesGlob(pattern, std::string(10'000, 'a')));
}

TEST(GlobTest, ALongPatternIsComparedWithALongTextInOnePass) {
  const std::string pattern = "*" + std::string(1000, 'a') + "b";
  const std::string text(64 * 1024, 'a');
  EXPECT_TRUE(MatchesGlob(pattern, text + "b"));
  EXPECT_FALSE(MatchesGlob(pattern, text + "c"));
  // What follows matches as it does alone.
  const std::string costly_pattern = "*" + std::string(100, 'a') + "b";
  const std::string costly_text = std::string(2000, 'a') + "b";
  constexpr absl::string_view kAlphabet = "ab*?[]\\^-";
  std::mt19937 random(2);
  size_t matches = 0;
  for (int i = 0; i < 1000; ++i) {
    std::string end_of_pattern;
    std::string end_of_text;
    for (size_t k = random() % 6; k > 0; --k) {
      end_of_pattern.push_back(kAlphabet[random() % kAlphabet.size()]);
    }
    for (size_t k = random() % 4; k > 0; --k) {
      end_of_text.push_back(kAlphabet[random() % 3]);
    }
    const bool alone = MatchesGlob(end_of_pattern, end_of_text);
    EXPECT_EQ(
        MatchesGlob(costly_pattern + end_of_pattern, costly_text + end_of_text),
        alone)
        << end_of_pattern << " and " << end_of_text;
    matches += alone ? 1 : 0;
  }
  EXPECT_GT(matches, 10u);
}

TEST(GlobTest, ThePrefixIsWhatEveryMatchBeginsWith) {
  EXPECT_EQ(GlobPrefix("user:*"), "user:");
  EXPECT_EQ(GlobPrefix("*"), "");
  EXPECT_EQ(GlobPrefix("a\\*b?c"), "a*b");
  EXPECT_EQ(GlobPrefix("plain"), "plain");
  EXPECT_EQ(GlobPrefix("[ab]c"), "");
  constexpr absl::string_view kAlphabet = "ab*?[]\\^-";
  std::mt19937 random(1);
  size_t matches = 0;
  for (int i = 0; i < 200'000; ++i) {
    std::string pattern;
    std::string text;
    for (size_t k = random() % 6; k > 0; --k) {
      pattern.push_back(kAlphabet[random() % kAlphabet.size()]);
    }
    for (size_t k = random() % 6; k > 0; --k) {
      text.push_back(kAlphabet[random() % 3]);
    }
    if (!MatchesGlob(pattern, text)) continue;
    ++matches;
    EXPECT_EQ(text.rfind(GlobPrefix(pattern), 0), 0u)
        << pattern << " and " << text;
  }
  EXPECT_GT(matches, 1000u);
}

}  // namespace
}  // namespace distdb
