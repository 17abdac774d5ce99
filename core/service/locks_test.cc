#include "core/service/locks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/service/test_util.h"

namespace distdb::service {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class LocksTest : public ::testing::Test, public TestNode {
 protected:
  LocksTest() {
    for (const int64_t lease : {10, 11, 12}) Ask(etcd::LeaseGrant{lease, 60});
  }
  std::vector<std::string> Owners(StreamId stream) {
    std::vector<std::string> owners;
    for (const Response& response : responses_[stream]) {
      const etcd::KeyValue& kv = std::get<Owner>(response.is).kv;
      owners.push_back(kv.key + kv.value);
    }
    return owners;
  }
};

TEST_F(LocksTest, PassesInTheOrderOfArrival) {
  const StreamId first = Ask(Acquire{"l", 12});
  const StreamId second = Ask(Acquire{"l", 11});
  const StreamId third = Ask(Acquire{"l", 10});
  EXPECT_THAT(Owners(first), ElementsAre("l/c"));
  service_.End(first);
  Pass();
  EXPECT_THAT(Owners(second), IsEmpty());
  Ask(etcd::DeleteRange{{"l/c", ""}});
  EXPECT_THAT(Owners(second), ElementsAre("l/b"));
  EXPECT_THAT(Owners(third), IsEmpty());
  Ask(etcd::LeaseRevoke{11});
  EXPECT_THAT(Owners(third), ElementsAre("l/a"));
}

TEST_F(LocksTest, NoStreamHearsOfAWriteAfterTheNodeHasLostItsGrant) {
  Ask(Acquire{"l", 10});
  const StreamId waiter = Ask(Acquire{"l", 11});
  const StreamId observer = Ask(FindOwner{.name = "l", .observes = true});
  const StreamId watch = Ask(CreateWatch{{"l", "m"}});
  responses_.clear();
  serves_data_ = false;
  Do(etcd::DeleteRange{{"l/a", ""}});
  service_.OnDelivered({.position = position_});
  Pass();
  for (const StreamId stream : {waiter, observer}) {
    EXPECT_THAT(responses_[stream], IsEmpty());
    EXPECT_TRUE(absl::IsPermissionDenied(errors_[stream]));
  }
  ASSERT_EQ(responses_[watch].size(), 1u);
  EXPECT_TRUE(std::get<WatchUpdate>(responses_[watch][0].is).canceled);
}

TEST_F(LocksTest, AWaiterThatGivesUpOrExpiresNeverOwnsIt) {
  Ask(Acquire{"l", 10});
  service_.End(Ask(Acquire{"l", 11}));
  const StreamId expired = Ask(Acquire{"l", 12});
  const StreamId without_lease = Ask(Acquire{"l"});
  Ask(etcd::LeaseRevoke{12});
  Ask(etcd::LeaseRevoke{10});
  EXPECT_EQ(errors_[expired].message(), "mutex: session is expired");
  EXPECT_EQ(Owners(without_lease).size(), 1u);
}

TEST_F(LocksTest, ALateWithdrawalDoesNotReleaseTheLockOfARetry) {
  Ask(Acquire{"l", 10});
  service_.End(Ask(Acquire{"l", 11}));
  const std::vector<distdb::Request> late = service_.TakeCommands();
  const StreamId retry = Ask(Acquire{"l", 11});
  Ask(etcd::LeaseRevoke{10});
  EXPECT_THAT(Owners(retry), ElementsAre("l/b"));
  Commit(late.at(0));
  EXPECT_THAT(Owners(Ask(Acquire{"l", 12})), IsEmpty());
}

TEST_F(LocksTest, ANodeThatDiscardsItsStateEndsEachCallAndServesAgain) {
  Ask(Acquire{"l", 10});
  const StreamId waiter = Ask(Acquire{"l", 11});
  const StreamId watch = Ask(CreateWatch{.keys = {"k", ""}});
  constexpr StreamId kRead = 1'000;
  service_.Handle(kRead, {}, Read{.range = {.keys = {"k", ""}}});
  const std::vector<distdb::Request> barrier = service_.TakeCommands();
  store_ = Store();
  service_.OnStateTransfer();
  Commit(barrier.at(0));
  EXPECT_TRUE(absl::IsDeadlineExceeded(errors_[waiter]));
  EXPECT_TRUE(absl::IsDeadlineExceeded(errors_[kRead]));
  EXPECT_TRUE(std::get<WatchUpdate>(responses_[watch].back().is).canceled);
  Ask(etcd::LeaseGrant{12, 60});
  EXPECT_THAT(Owners(Ask(Acquire{"l", 12})), ElementsAre("l/c"));
}

TEST_F(LocksTest, ANameMayBeThePrefixOfMuchData) {
  Ask(Acquire{"data", 10});
  for (int i = 0; i < 110'000; ++i)
    store_.Put("data/" + std::to_string(i), NextVersion(), "");
  const StreamId observer = Ask(FindOwner{"data", /*observes=*/true});
  EXPECT_THAT(Owners(Ask(FindOwner{"data"})), ElementsAre("data/a"));
  EXPECT_THAT(Owners(Ask(Acquire{"data", 10})), ElementsAre("data/a"));
  const StreamId waiter = Ask(Acquire{"data", 11});
  Ask(etcd::LeaseRevoke{10});
  EXPECT_THAT(Owners(waiter), IsEmpty());
  Ask(etcd::DeleteRange{{"data/0", "data/:"}});
  EXPECT_THAT(Owners(waiter), ElementsAre("data/b"));
  EXPECT_THAT(Owners(observer),
              ElementsAre("data/a", "data/a", "data/0", "data/b"));
}

class LongSearchTest : public LocksTest {
 protected:
  LongSearchTest() {
    for (int i = 0; i < 30'000; ++i)
      store_.Put("e/" + std::to_string(i), NextVersion(), "");
    observer_ = Begin(FindOwner{"e", /*observes=*/true});
    service_.Tick();
    EXPECT_THAT(Owners(observer_), IsEmpty()) << "a search takes slices";
  }
  // As Ask, but the search does not go on.
  StreamId Begin(Request request) {
    service_.Handle(++last_stream_, {}, std::move(request));
    for (const auto& command : service_.TakeCommands()) Commit(command);
    return last_stream_;
  }

  StreamId observer_ = 0;
};

TEST_F(LongSearchTest, ALaterCallIsNotAnsweredFromAnEarlierRevision) {
  Begin(etcd::DeleteRange{{"e/", "e0"}});
  const StreamId first = Begin(Acquire{"e", 10});
  const StreamId second = Begin(Acquire{"e", 11});
  const StreamId leader = Begin(FindOwner{"e"});
  Begin(etcd::Compact{static_cast<int64_t>(service_.revision())});
  while (store_.IsFreeing()) store_.FreeCleared();
  Pass();
  EXPECT_THAT(Owners(observer_), ElementsAre("e/0", "e/a"));
  EXPECT_THAT(Owners(first), ElementsAre("e/a"));
  EXPECT_THAT(Owners(second), IsEmpty());
  EXPECT_THAT(Owners(leader), ElementsAre("e/a"));
}

TEST_F(LongSearchTest, ItBeginsAgainAfterFlushAll) {
  store_.Clear(NextVersion());
  Ask(etcd::Put{"e/new"});
  EXPECT_THAT(Owners(observer_), ElementsAre("e/new"));
}

TEST_F(LocksTest, AnObserverSeesEachLeaderAndEachValue) {
  EXPECT_EQ(errors_[Ask(FindOwner{"e"})].message(), "election: no leader");
  const StreamId observer = Ask(FindOwner{"e", /*observes=*/true});
  Ask(Acquire{"e", 10, "=1"});
  const auto created = static_cast<int64_t>(service_.revision());
  Ask(Acquire{"e", 11, "=3"});
  Ask(Proclaim{"e/a", created, 10, "=2"});
  Ask(Proclaim{"e/a", created, 10});
  EXPECT_EQ(errors_[Ask(Proclaim{"e/a", created, 10, "=4"})].message(),
            "election: not leader");
  EXPECT_THAT(Owners(observer), ElementsAre("e/a=1", "e/a=2", "e/b=3"));
  EXPECT_THAT(Owners(Ask(FindOwner{"e"})), ElementsAre("e/b=3"));
}

// A pass over the queue for each revision would take minutes.
TEST_F(LocksTest, AnObserverOfALongQueueSeesEachLeaderOfOneStep) {
  const auto key = [](int i) { return "e/" + std::to_string(i); };
  for (int i = 0; i < 50'000; ++i) store_.Put(key(i), NextVersion(), "");
  const StreamId observer = Ask(FindOwner{"e", /*observes=*/true});
  std::vector<std::string> expected{key(0)};
  for (int i = 0; i < 10'000; i += 2) {
    Do(etcd::Put{key(i), "=new"});
    Do(etcd::DeleteRange{{key(i + 1), ""}});
    Do(etcd::Put{key(i + 1), "=again"});
    Do(etcd::DeleteRange{{key(i), ""}});
    expected.insert(expected.end(), {key(i) + "=new", key(i + 2)});
  }
  Ask(etcd::Put{"other"});
  EXPECT_TRUE(Owners(observer) == expected);
}

TEST_F(LocksTest, AWaiterLeavesThoughItsPutIsLateAndItsWithdrawalFails) {
  service_.Handle(100, {}, Acquire{"l", 10});
  service_.End(100);
  Commit(service_.TakeCommands().at(0));
  service_.OnReply({.request = service_.TakeCommands().at(0).request,
                    .status = absl::UnavailableError("no quorum")});
  EXPECT_THAT(Owners(Ask(Acquire{"l", 11})), ElementsAre("l/b"));
}

TEST_F(LocksTest, ALatePutDoesNotReleaseTheLockOfARetry) {
  service_.Handle(100, {}, Acquire{"l", 10});
  service_.End(100);
  const std::vector<distdb::Request> late = service_.TakeCommands();
  EXPECT_THAT(Owners(Ask(Acquire{"l", 10})), ElementsAre("l/a"));
  Commit(late.at(0));
  EXPECT_THAT(Owners(Ask(Acquire{"l", 11})), IsEmpty());
}

TEST_F(LocksTest, AWaiterWhoseKeyWasRecreatedDoesNotPassTheQueue) {
  Ask(Acquire{"l", 10});
  const StreamId recreated = Ask(Acquire{"l", 11});
  const StreamId next = Ask(Acquire{"l", 12});
  Ask(etcd::DeleteRange{{"l/b", ""}});
  Ask(etcd::Put{"l/b", "", 11});
  Ask(etcd::LeaseRevoke{10});
  EXPECT_EQ(errors_[recreated].message(), "mutex: session is expired");
  EXPECT_THAT(Owners(next), ElementsAre("l/c"));
}

TEST_F(LocksTest, TheLastWaiterOwnsItOnceThoughOneStepHasSeveralChanges) {
  Ask(Acquire{"l", 10});
  const StreamId waiter = Ask(Acquire{"l", 11});
  Do(etcd::LeaseRevoke{10});
  Ask(etcd::Put{"l/c", "", 12});
  EXPECT_THAT(Owners(waiter), ElementsAre("l/b"));
}

TEST_F(LocksTest, AWaiterIsPermittedWhileItsUserMayWriteTheQueue) {
  Ask(Acquire{"l", 10});
  const StreamId waiter = Ask(Acquire{"l", 11});
  EXPECT_TRUE(service_.IsStillPermitted(waiter, {.keys = {"l*"}}));
  EXPECT_FALSE(service_.IsStillPermitted(waiter, {.rights = kRightToRead}));
}

}  // namespace
}  // namespace distdb::service
