#include "node/etcd/guard.h"

#include <gtest/gtest.h>

#include <string>

namespace distdb {
namespace {

bool Passes(const std::string& host, const std::string& origin,
            const std::string& type = "", bool has_users = false) {
  return CheckSite({.path = "",
                    .body = "",
                    .host = host,
                    .origin = origin,
                    .content_type = type,
                    .authorization = ""},
                   has_users)
      .ok();
}

TEST(CheckSiteTest, ProgramsOfThisMachinePass) {
  EXPECT_TRUE(Passes("127.0.0.1:9001", ""));
  EXPECT_TRUE(Passes("localhost:9001", ""));
  EXPECT_TRUE(Passes("[::1]:9001", ""));
  EXPECT_TRUE(Passes("127.0.0.1:9001", "http://127.0.0.1:9001"));
}

TEST(CheckSiteTest, AnotherSitesPageNeedsWhatABrowserAsksLeaveFor) {
  EXPECT_FALSE(Passes("127.0.0.1:9001", "http://a.example", "text/plain"));
  EXPECT_FALSE(Passes("127.0.0.1:9001", "http://127.0.0.1:80"));
  EXPECT_FALSE(Passes("127.0.0.1:9001", "null"));
  EXPECT_TRUE(Passes("127.0.0.1:9001", "http://a.example",
                     "application/json; charset=utf-8"));
}

TEST(CheckSiteTest, ANameThatPointsHereIsNotEnoughWithoutUsers) {
  EXPECT_FALSE(
      Passes("a.example:9001", "http://a.example:9001", "application/json"));
  EXPECT_FALSE(Passes("localhost.a.example", "http://localhost.a.example"));
  EXPECT_TRUE(Passes("a.example:9001", "http://a.example:9001", "",
                     /*has_users=*/true));
}

TEST(CheckSiteTest, ProgramsAndProxiesMayUseANameAndPagesMayNot) {
  for (const std::string host : {"etcd", "a.example:9001"}) {
    EXPECT_TRUE(Passes(host, ""));
    EXPECT_FALSE(Passes(host, "http://a.example:9001", "application/json"));
    EXPECT_FALSE(Passes(host, "null", "application/json"));
  }
}

}  // namespace
}  // namespace distdb
