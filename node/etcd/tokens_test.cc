#include "node/etcd/tokens.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"

namespace distdb {
namespace {

constexpr WallTime kNow(1'000'000 * kSecond);

// The parameter says whether nodes have keys.
class TokensTest : public ::testing::TestWithParam<bool> {
 protected:
  Tokens NewNode(uint64_t member, uint64_t cluster = 7) {
    if (!GetParam()) return Tokens(cluster, member, {});
    const PrivateKey key = PrivateKey::Generate().value();
    members_[member] = key.public_key();
    return Tokens(cluster, member,
                  {[key](absl::string_view text) { return key.Sign(text); },
                   [this](uint64_t id) { return members_[id]; }});
  }

  std::map<uint64_t, std::optional<PublicKey>> members_;
  const Users users_{
      {{.name = "a", .password = "1"}, {.name = "b", .password = "1"}}};
  const User* const user_ = &users_.all()[1];
  const std::string token_ = NewNode(1).Issue(*user_, kNow);
  Tokens other_ = NewNode(2);
};
INSTANTIATE_TEST_SUITE_P(Keys, TokensTest, ::testing::Bool());

TEST_P(TokensTest, LastsFromItsIssueOrFromItsLastUseAtThatNode) {
  EXPECT_EQ(other_.Use(token_, users_, kNow + kTokenLife), user_);
  EXPECT_EQ(other_.Use(token_, users_, kNow + 2 * kTokenLife), user_);
  for (int again = 0; again < 2; ++again) {
    EXPECT_EQ(other_.Use(token_, users_, kNow + 3 * kTokenLife + 1), nullptr);
  }
  EXPECT_EQ(NewNode(3).Use(token_, users_, kNow + kTokenLife + 1), nullptr);
  EXPECT_EQ(NewNode(3).Use(token_, users_, kNow - kTokenLife - 1), nullptr);
}

TEST_P(TokensTest, FollowsThePermissionsAndEndsWithThePassword) {
  ASSERT_EQ(other_.Use(token_, users_, kNow), user_);
  const Users demoted(
      std::vector<User>{{.name = "b", .password = "1", .rights = 0}});
  EXPECT_EQ(other_.Use(token_, demoted, kNow), demoted.all().data());
  const Users changed(std::vector<User>{{.name = "b", .password = "2"}});
  EXPECT_EQ(other_.Use(token_, changed, kNow), nullptr);
  EXPECT_EQ(NewNode(3).Use(token_, changed, kNow), nullptr);
}

TEST_P(TokensTest, IsRefusedByAnotherClusterOrAfterAnyChange) {
  EXPECT_EQ(NewNode(3, /*cluster=*/8).Use(token_, users_, kNow), nullptr);
  std::string bytes;
  ASSERT_TRUE(absl::WebSafeBase64Unescape(token_, &bytes));
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string flipped = bytes;
    flipped[i] ^= 1;
    for (const std::string& forged : {flipped, bytes.substr(0, i)}) {
      EXPECT_EQ(other_.Use(absl::WebSafeBase64Escape(forged), users_, kNow),
                nullptr)
          << i;
    }
  }
}

class SignedTokensTest : public TokensTest {};
INSTANTIATE_TEST_SUITE_P(Keys, SignedTokensTest, ::testing::Values(true));

TEST_P(SignedTokensTest, EndsWhenItsIssuerIsRemovedOrReplaced) {
  ASSERT_EQ(other_.Use(token_, users_, kNow), user_);
  members_.erase(1);
  EXPECT_EQ(other_.Use(token_, users_, kNow), nullptr);
  NewNode(1);
  EXPECT_EQ(other_.Use(token_, users_, kNow), nullptr);
}

TEST_P(SignedTokensTest, ThePasswordHashAloneForgesNone) {
  for (const uint64_t issuer : {1, 9}) {
    EXPECT_EQ(
        other_.Use(Tokens(7, issuer, {}).Issue(*user_, kNow), users_, kNow),
        nullptr);
  }
}

TEST(TokenCacheTest, ForgetsTheLeastRecentlyUsedTokenOfTheSameUser) {
  const Users users(std::vector<User>{{.name = "a", .password = "1"},
                                      {.name = "b", .password = "2"}});
  Tokens tokens(7, 1, {});
  const std::string other = tokens.Issue(users.all()[1], kNow);
  ASSERT_NE(tokens.Use(other, users, kNow + kTokenLife), nullptr);
  const auto use = [&](Duration issued, Duration now) {
    return tokens.Use(tokens.Issue(users.all()[0], kNow + issued), users,
                      kNow + now) != nullptr;
  };
  for (Duration i = 0; i <= Duration{kTokensMax}; ++i)
    ASSERT_TRUE(use(i, kTokenLife + i));
  EXPECT_FALSE(use(0, 2 * kTokenLife));
  EXPECT_TRUE(use(1, 2 * kTokenLife));
  EXPECT_NE(tokens.Use(other, users, kNow + 2 * kTokenLife), nullptr);
}

}  // namespace
}  // namespace distdb
