#include "node/redis/admission.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/api/network.h"
#include "node/api/sign_in_pace.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;

constexpr char kApp[] = "10.0.0.1";
constexpr char kOther[] = "10.0.0.2";

TEST(NetworkTest, OneMachineIsOneAddress) {
  EXPECT_EQ(NetworkOf("10.0.0.1"), "10.0.0.1");
  EXPECT_EQ(NetworkOf("::ffff:10.0.0.1"), "10.0.0.1");
  EXPECT_EQ(NetworkOf("2001:db8:1:2:3:4:5:6"), "2001:db8:1:2::/64");
  EXPECT_EQ(NetworkOf("2001:db8:1:2::9"), NetworkOf("2001:db8:1:2:3::"));
  EXPECT_EQ(NetworkOf("::1"), "::1");
  EXPECT_EQ(NetworkOf("fe80::1%eth0"), "fe80::1%eth0");
}

TEST(AdmissionTest, OneAddressLeavesAFifthToOthers) {
  Admission admission({.clients_max = 100});
  for (int i = 0; i < 80; ++i) {
    ASSERT_EQ(admission.Judge(kApp), Vacancy::kWelcome) << i;
    admission.Enter(kApp);
  }
  EXPECT_EQ(admission.Judge(kApp), Vacancy::kAddressIsFull);
  EXPECT_EQ(admission.Judge(kOther), Vacancy::kWelcome);
  admission.Leave(ClientId(1), kApp);
  EXPECT_EQ(admission.Judge(kApp), Vacancy::kWelcome);
}

TEST(AdmissionTest, ThisMachineIsLimitedOnlyWhereThatIsSaid) {
  for (const std::string here : {"127.0.0.1", "::1"}) {
    Admission free({.clients_max = 10});
    Admission limited({.clients_max = 10, .per_address_max = 9});
    for (int i = 0; i < 9; ++i) {
      free.Enter(here);
      limited.Enter(here);
    }
    EXPECT_EQ(free.Judge(here), Vacancy::kWelcome);
    EXPECT_EQ(limited.Judge(here), Vacancy::kAddressIsFull);
    free.Enter(here);
    EXPECT_EQ(free.Judge(here), Vacancy::kFull);
  }
}

TEST(AdmissionTest, ANewcomerGetsTheFirstPlaceOfWhoHasMostStrangers) {
  Admission admission({.clients_max = 6});
  const auto enter = [&](uint64_t id, const std::string& network) {
    admission.Enter(network);
    const Time now(100 + static_cast<int64_t>(id));
    admission.BecomeStranger(ClientId(id), network, now);
  };
  enter(1, kOther);
  EXPECT_EQ(admission.GivesWay(), std::nullopt);
  enter(2, kApp);
  EXPECT_EQ(admission.GivesWay(), ClientId(1)) << "a third of all is too many";
  enter(3, kOther);
  EXPECT_EQ(admission.GivesWay(), ClientId(1));
  enter(4, kApp);
  enter(5, kApp);
  EXPECT_EQ(admission.GivesWay(), ClientId(2));
  EXPECT_THAT(admission.StrangersSince(Time(102)),
              ElementsAre(ClientId(1), ClientId(2)));
  for (const uint64_t id : {2, 4, 5}) admission.BecomeKnown(ClientId(id), kApp);
  EXPECT_EQ(admission.GivesWay(), ClientId(1));
  admission.Leave(ClientId(1), kOther);
  admission.BecomeKnown(ClientId(3), kOther);
  EXPECT_EQ(admission.strangers(), 0u);
  EXPECT_EQ(admission.GivesWay(), std::nullopt);
}

TEST(AdmissionTest, UsersStayAndStrangersMakeRoomWhereAllPlacesAreTaken) {
  Admission admission({.clients_max = 5, .per_address_max = 5});
  for (int i = 0; i < 4; ++i) admission.Enter(kApp);
  admission.Enter(kOther);
  admission.BecomeStranger(ClientId(5), kOther, Time(0));
  EXPECT_EQ(admission.Judge(kApp), Vacancy::kWelcome);
  EXPECT_EQ(admission.GivesWay(), ClientId(5));
  admission.BecomeKnown(ClientId(5), kOther);
  EXPECT_EQ(admission.Judge(kApp), Vacancy::kFull);
}

// The i-th guess of a password.
std::string Guess(int i) { return absl::StrCat("guess-", i); }

TEST(SignInPaceTest, OnlyWhoGuessesWaits) {
  SignInPace pace;
  const Time now(1000 * kSecond);
  const SignInTry next{kApp, "shop", "next"};
  for (int i = 0; i < SignInPace::kWrongAtOnce; ++i) {
    EXPECT_LE(pace.MayTryAt(next), now) << i;
    pace.Failed({kApp, "shop", Guess(i)}, now);
  }
  EXPECT_EQ(pace.MayTryAt(next), now + SignInPace::kWrongPause);
  EXPECT_LE(pace.MayTryAt({kOther, "shop", "next"}), now);
  EXPECT_LE(pace.MayTryAt({kApp, "reports", "next"}), now);
  pace.Failed(next, now + SignInPace::kWrongPause);
  EXPECT_EQ(pace.MayTryAt({kApp, "shop", "another"}),
            now + 2 * SignInPace::kWrongPause);
  EXPECT_LE(pace.MayTryAt({kApp, "shop", "another"}), now + 3600 * kSecond);
}

TEST(SignInPaceTest, AnOldPasswordHoldsUpItselfAlone) {
  SignInPace pace;
  const Time now(1000 * kSecond);
  const SignInTry old{kApp, "shop", "old"};
  for (int i = 0; i < 1000; ++i) pace.Failed(old, now);
  EXPECT_GT(pace.MayTryAt(old), now + 90 * kSecond);
  EXPECT_LE(pace.MayTryAt({kApp, "shop", "new"}), now);
  EXPECT_LE(pace.MayTryAt({kApp, "reports", "old"}), now);
}

TEST(SignInPaceTest, WhoTriesManyUsersWaitsToo) {
  SignInPace pace;
  const Time now(1000 * kSecond);
  int tries = 0;
  while (tries < 10'000 &&
         pace.MayTryAt({kApp, Guess(tries), "common"}) <= now) {
    pace.Failed({kApp, Guess(tries++), "common"}, now);
  }
  EXPECT_EQ(tries, SignInPace::kWrongAtOnce * SignInPace::kUsersShare);
  EXPECT_LE(pace.MayTryAt({kOther, "shop", "next"}), now);
}

TEST(SignInPaceTest, AFloodIsBoundedAndHidesNobody) {
  SignInPace pace;
  const Time now(1000 * kSecond);
  for (int i = 0; i < SignInPace::kWrongAtOnce; ++i) {
    pace.Failed({kApp, "shop", Guess(i)}, now);
  }
  for (size_t i = 0; i < 2 * SignInPace::kKeptMax; ++i) {
    pace.Failed({absl::StrCat("host-", i), "shop", "one"}, now);
  }
  EXPECT_LE(pace.size(), SignInPace::kKeptMax);
  EXPECT_GT(pace.MayTryAt({kApp, "shop", "next"}), now);
}

}  // namespace
}  // namespace distdb
