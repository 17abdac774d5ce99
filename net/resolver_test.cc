#include "net/resolver.h"

#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "net/event_loop.h"
#include "net/socket.h"

namespace distdb {
namespace {

class ResolverTest : public testing::Test {
 protected:
  ResolverTest() : loop_(EventLoop::Create().value()) {}

  // One turn of the loop, which ends when something was posted.
  void Run() { loop_->RunOnce(20 * kSecond); }

  std::unique_ptr<EventLoop> loop_;
};

TEST_F(ResolverTest, ANameWithoutAnAnswerHoldsUpNoOtherAndNotTheLoop) {
  std::promise<void> end;
  const std::shared_future<void> ended = end.get_future().share();
  Resolver resolver(loop_.get(), [ended](const std::string& host) {
    if (host == "slow") ended.wait();
    return Resolver::Addresses(std::vector<std::string>{"address of " + host});
  });
  std::vector<std::string> told;
  const auto tell = [&](const Resolver::Addresses& answer) {
    told.push_back(answer->front());
  };
  resolver.LookUp("slow", tell);
  resolver.LookUp("slow", tell);
  resolver.LookUp("quick", tell);
  EXPECT_TRUE(told.empty()) << "not before the next turn";
  Run();
  EXPECT_EQ(told, std::vector<std::string>{"address of quick"});
  end.set_value();
  Run();
  EXPECT_EQ(told.size(), 3u);
}

TEST_F(ResolverTest, ItsEndWaitsForNobodyAndNobodyIsTold) {
  std::promise<void> end;
  std::promise<void> asked;
  const std::shared_future<void> ended = end.get_future().share();
  {
    Resolver resolver(loop_.get(), [&asked, ended](const std::string&) {
      asked.set_value();
      ended.wait();
      return Resolver::Addresses(absl::UnavailableError("late"));
    });
    resolver.LookUp("slow", [](const auto&) { ADD_FAILURE(); });
    asked.get_future().wait();
  }
  end.set_value();
  loop_->RunOnce(0);
}

TEST_F(ResolverTest, TooManyNamesAtOnceAreRefused) {
  std::promise<void> end;
  const std::shared_future<void> ended = end.get_future().share();
  Resolver resolver(loop_.get(), [ended](const std::string&) {
    ended.wait();
    return Resolver::Addresses(std::vector<std::string>{"127.0.0.1"});
  });
  absl::Status last;
  for (size_t i = 0; i <= kLookupsMax; ++i) {
    resolver.LookUp(std::to_string(i), [&](const Resolver::Addresses& answer) {
      last.Update(answer.status());
    });
  }
  Run();
  EXPECT_TRUE(absl::IsResourceExhausted(last)) << last;
  end.set_value();
}

TEST(LookUpHostTest, SaysTheAddressesOrWhyThereAreNone) {
  EXPECT_EQ(LookUpHost("localhost").value(),
            std::vector<std::string>{"127.0.0.1"});
  EXPECT_EQ(LookUpHost("::1").value(), std::vector<std::string>{"::1"});
  // Too long for a name: no server is asked.
  EXPECT_TRUE(absl::IsUnavailable(LookUpHost(std::string(300, 'x')).status()));
}

}  // namespace
}  // namespace distdb
