#include "core/service/service.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/service/permissions.h"
#include "core/service/test_util.h"

namespace distdb::service {
namespace {

class ServiceTest : public ::testing::Test, public TestNode {
 protected:
  ServiceTest() { Do(etcd::Begin()); }

  // The replica answers nothing meanwhile.
  void Stall(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_ = now_ + kSecond;
      service_.Tick();
    }
  }
};

TEST_F(ServiceTest, EachCallIsPermittedToTheRightUsers) {
  const User users[] = {{.name = "R", .rights = kRightToRead},
                        {.name = "W", .rights = kRightToWrite},
                        {.name = "O", .keys = {"a*"}},
                        {.name = "S", .keys = {"b*"}},
                        {.name = "A"}};
  const etcd::KeyRange a{"a", ""};
  const etcd::Put put{"a", "v"};
  // Reader, writer, the owner of "a", a stranger, and one who may do all.
  const std::pair<Request, std::string> table[] = {
      {Read{{a}}, "ROA"},
      {Read{{{"a", "b"}}}, "ROA"},
      {Read{{{"a", "c"}}}, "RA"},
      {put, "WOA"},
      {etcd::Put{.key = "a", .prev_kv = true}, "OA"},
      {etcd::Put{.key = "b", .lease = 7}, "WA"},
      {etcd::DeleteRange{a}, "WOA"},
      {etcd::DeleteRange{a, true}, "OA"},
      {Transact{{.compares = {{a}}}}, "ROA"},
      {Transact{{.failure = {{etcd::Txn{.failure = {{put}}}}}}}, "WOA"},
      {Transact{{.failure = {{etcd::Put{.key = "b", .lease = 7}}}}}, "WA"},
      {etcd::Compact{1}, "WA"},
      {etcd::LeaseGrant{0, 10}, "RWOSA"},
      {etcd::LeaseRevoke{7}, "WOA"},
      {etcd::LeaseKeepAlive{7}, "WOA"},
      {TimeToLive{7}, "RWOSA"},
      {TimeToLive{7, true}, "ROA"},
      {ListLeases(), "RWOSA"},
      {HashKv(), "RA"},
      {Acquire{"a", 7}, "OA"},
      {Acquire{"b", 7}, "A"},
      {Proclaim{"a", 1}, "OA"},
      {FindOwner{"a"}, "ROA"},
  };
  for (const auto& row : table) {
    std::string permitted;
    for (const User& user : users) {
      Do(etcd::LeaseRevoke{7});
      Do(etcd::LeaseGrant{7, 60});
      Do(etcd::Put{"a", "v", 7});
      if (errors_[Ask(row.first, &user)] != PermissionDenied())
        permitted += user.name;
    }
    EXPECT_EQ(permitted, row.second) << "row " << &row - table;
  }
}

TEST_F(ServiceTest, HonoursTheClientsDeadlineUnlessTheOperatorHasSetOne) {
  const auto timeout = [](Service& service, Duration deadline,
                          Request request) {
    service.Handle(1, {.timeout = deadline}, std::move(request));
    return service.TakeCommands().at(0).timeout;
  };
  EXPECT_EQ(timeout(service_, 30 * kSecond, etcd::Put{"a"}), 30 * kSecond);
  EXPECT_EQ(timeout(service_, 0, Read{{{"a"}}}), Context::kDefaultTimeout);
  EXPECT_EQ(timeout(service_, 0, etcd::LeaseKeepAlive{7}), kRequestTimeoutMax);
  Service fixed({.honours_deadlines = false}, this);
  EXPECT_EQ(timeout(fixed, 30 * kSecond, etcd::Put{"a"}), 0);
}

TEST_F(ServiceTest, StreamsOutlastAnElectionButNotAnOutage) {
  service_.RequireLeader(1, /*throughout=*/true);
  service_.RequireLeader(2, /*throughout=*/false);
  service_.Handle(2, {.timeout = 60 * kSecond}, etcd::Put{"a"});
  has_leader_ = false;
  Stall(2);
  EXPECT_TRUE(errors_.empty());
  Stall(5);
  EXPECT_EQ(errors_[1], NoLeader());
  EXPECT_TRUE(absl::IsDeadlineExceeded(errors_[2])) << "it may still commit";
  service_.RequireLeader(3, /*throughout=*/false);
  EXPECT_EQ(errors_[3], NoLeader());
}

TEST_F(ServiceTest, AFailedProbeCountsAsNoLeaderUntilOneSucceeds) {
  service_.RequireLeader(1, /*throughout=*/true);
  Stall(1);
  service_.OnReply({.request = service_.TakeCommands().at(0).request,
                    .status = absl::DeadlineExceededError("")});
  Stall(3);
  EXPECT_EQ(errors_[1], NoLeader());
  EXPECT_TRUE(service_.LacksLeader());
  Pass();
  EXPECT_FALSE(service_.LacksLeader());
}

TEST_F(ServiceTest, ATransactionCannotMultiplyTheStore) {
  Do(etcd::Put{"a", std::string(1'000'000, 'x')});
  etcd::Txn txn;
  txn.success.assign(10, {etcd::Range{{"a"}}});
  EXPECT_TRUE(errors_[Ask(Transact{txn})].ok());
  txn.success.assign(100, {etcd::Range{{"a"}}});
  EXPECT_TRUE(absl::IsInvalidArgument(errors_[Ask(Transact{txn})]));
  // One that writes cannot be refused in the log. It holds only what its client is taking.
  txn.success.push_back({etcd::Put{"b"}});
  service_.Handle(++last_stream_, {}, Transact{txn});
  Commit(service_.TakeCommands().at(0));
  while (responses_[last_stream_].empty()) service_.Tick();
  EXPECT_GE(
      std::get<RangePart>(responses_[last_stream_][0].is).outline->bytes.size(),
      98u);
}

TEST_F(ServiceTest, AnEndedStreamNamesItsUnansweredCommands) {
  service_.Handle(1, {}, etcd::Put{"a"});
  service_.Handle(2, {}, etcd::Put{"b"});
  const std::vector<distdb::Request> commands = service_.TakeCommands();
  EXPECT_EQ(service_.StreamOf(commands.at(1).request), 2u);
  Commit(commands[0]);
  EXPECT_TRUE(service_.End(1).empty());
  EXPECT_EQ(service_.End(2),
            (Steps::CommandIds{{commands[1].client, commands[1].request}}));
}

TEST_F(ServiceTest, ARevokeCannotDeleteAKeyThatIsAttachedConcurrently) {
  const User reader{.rights = kRightToRead};
  Do(etcd::LeaseGrant{7, 60});
  service_.Handle(1, {&reader}, etcd::LeaseRevoke{7});
  const distdb::Request revoke = service_.TakeCommands().at(0);
  ASSERT_TRUE(std::holds_alternative<Transaction>(revoke.command));
  Do(etcd::Put{"lock", "", 7});
  Commit(revoke);
  EXPECT_EQ(errors_[1], PermissionDenied());
}

TEST_F(ServiceTest, AReadIsJudgedByTheUsersAfterItsBarrier) {
  using enum AuthChange::Kind;
  const auto read_across = [&](const etcd::Account& account,
                               const AuthChange& change) {
    service_.Handle(++last_stream_, {.account = account}, Read{{{"a", ""}}});
    Do(etcd::ChangeAuth{{change}});
    Pass();
    EXPECT_EQ(responses_[last_stream_].size(),
              errors_[last_stream_].ok() ? 1 : 0);
    return errors_[last_stream_];
  };
  Do(etcd::ChangeAuth{{{kAddUser, "root", "", "old"},
                       {kGrantRole, "root", "root"},
                       {kAddUser, "ann"}}});
  const etcd::Account certificate{.name = "root", .only_if_enabled = true};
  EXPECT_EQ(read_across(certificate, {kEnable}), absl::OkStatus());
  EXPECT_EQ(read_across({"root", etcd::PasswordId("old"), true},
                        {kChangePassword, "root", "", "new"}),
            InvalidToken());
  EXPECT_EQ(read_across({"ann", 0, true}, {kDisable}), absl::OkStatus());
  EXPECT_EQ(read_across({"ann", 0, true}, {kEnable}), PermissionDenied());
}

TEST_F(ServiceTest, AReadThatHasWaitedForMemoryIsCheckedAgain) {
  using enum AuthChange::Kind;
  Do(etcd::Put{"a", std::string(2 * kSmallBytes, 'v')});
  Do(etcd::ChangeAuth{
      {{kAddUser, "root", "", "old"}, {kGrantRole, "root", "root"}}});
  const etcd::Range range{{"a"}};
  for (const bool restores : {true, false}) {
    has_room_ = false;
    const StreamId streams[] = {Ask(Read{range}),
                                Ask(Transact{{.success = {{range}}}})};
    ASSERT_TRUE(service_.AwaitsRoom());
    store_.SetRestoreState({.id = 1, .is_running = restores});
    if (!restores) Do(etcd::ChangeAuth{{{kEnable}}});
    has_room_ = true;
    Pass();
    for (const StreamId stream : streams) {
      EXPECT_FALSE(errors_[stream].ok());
      EXPECT_TRUE(responses_[stream].empty());
    }
    store_.SetRestoreState({});
  }
}

TEST_F(ServiceTest, OnlyANewAndEmptyClusterStartsAtRevisionOne) {
  const auto first_put = [this](uint32_t format, bool is_empty) {
    store_ = Store();
    position_ = 100;
    first_format_ = format;
    if (!is_empty) store_.Put("old", NextVersion(), "");
    return responses_[Ask(etcd::Put{"a"})].at(0).revision;
  };
  EXPECT_EQ(first_put(kEntryFormat2, /*is_empty=*/true), 2u);
  EXPECT_GT(first_put(kEntryFormat2, /*is_empty=*/false), 100u);
  EXPECT_GT(first_put(kFirstEntryFormat, /*is_empty=*/true), 100u);
}

TEST_F(ServiceTest, AReadOfAReadOnlyClusterBeginsNoHistory) {
  format_ = kFirstEntryFormat;
  store_ = Store();
  store_.Put("old", NextVersion(), "v");
  const StreamId stream = Ask(Read{{.keys = {"old"}}});
  EXPECT_EQ(std::get<etcd::RangeAnswer>(responses_[stream].at(0).is).count, 1);
  EXPECT_FALSE(HasHistory());
}

TEST_F(ServiceTest, ASerializableReadNeedsNoLeaderBeforeTheHistoryBegins) {
  store_ = Store();
  store_.Put("a", NextVersion(), "by Redis");
  has_leader_ = false;
  const Response response =
      responses_[Ask(Read{{{"a"}}, /*serializable=*/true})].at(0);
  EXPECT_EQ(std::get<etcd::RangeAnswer>(response.is).kvs.at(0).value,
            "by Redis");
  EXPECT_EQ(store_.history(), nullptr);
}

TEST_F(ServiceTest, AllOtherReadsNeedTheHistory) {
  enum { kLinearizable, kBegun, kLeader, kNoData, kEmpty, kFiltered, kCases };
  for (int is = 0; is < kCases; ++is) {
    store_ = Store();
    if (is != kEmpty) store_.Put("a", NextVersion(), "by Redis");
    if (is == kBegun) Do(etcd::Begin());
    has_leader_ = is == kLeader;
    has_data_ = is != kNoData;
    const Read read{{.keys = {"a"}, .min_mod_revision = is == kFiltered},
                    is != kLinearizable};
    EXPECT_EQ(responses_[Ask(read)].size(), 1u) << is;
    EXPECT_NE(store_.history(), nullptr) << is;
  }
}

TEST_F(ServiceTest, TheOperatorMayRepeatOnlyACompactionForMemory) {
  Do(etcd::Put{"a"});
  const auto deleted =
      static_cast<int64_t>(Do(etcd::DeleteRange{{"a"}}).revision);
  EXPECT_TRUE(errors_[Ask(etcd::Compact{deleted})].ok());
  EXPECT_FALSE(errors_[Ask(etcd::Compact{deleted})].ok());
  Do(etcd::Restore{.revision = static_cast<Revision>(deleted + 1)});
  EXPECT_EQ(responses_[Ask(etcd::Compact{deleted})].size(), 1u);
  EXPECT_EQ(responses_[Ask(etcd::Compact{deleted + 1})].size(), 1u);
  EXPECT_FALSE(errors_[Ask(etcd::Compact{deleted - 1})].ok());
}

TEST_F(ServiceTest, ProbesOneAtATimeWhileAClientWaitsAndALeaderIsKnown) {
  const auto probes = [this] {
    Stall(2);
    return service_.TakeCommands().size();
  };
  EXPECT_EQ(probes(), 0u);
  service_.KeepProbing();
  has_log_ = false;
  EXPECT_EQ(probes(), 0u);
  has_leader_ = false;
  EXPECT_FALSE(service_.LacksLeader()) << "a mode without a log needs none";
  has_log_ = true;
  EXPECT_EQ(probes(), 0u);
  has_leader_ = true;
  EXPECT_EQ(probes(), 1u);
}

TEST_F(ServiceTest, RefusesTransactionsThatWriteAKeyTwiceOrAreTooLong) {
  using Branch = std::vector<etcd::Operation>;
  const auto nest = [](const Branch& success, const Branch& failure = {}) {
    return etcd::Operation{etcd::Txn{{}, success, failure}};
  };
  const etcd::Operation put{etcd::Put{"a"}};
  const etcd::Operation remove{etcd::DeleteRange{{"a", "b"}}};
  const Branch most(127, {etcd::Range{{"a"}}});
  const Branch all(128, most[0]);
  const std::pair<Branch, bool> table[] = {
      {{nest({put}, {put})}, true},
      {{nest({put, put})}, false},
      {{nest({}, {put, put})}, false},
      {{nest({put}), nest({put})}, false},
      {{remove, nest({put})}, false},
      {{remove, nest({}, {put})}, false},
      {{nest({put}), nest({remove})}, false},
      {all, true},
      {{nest(most, most)}, true},
      {{nest(all)}, false},
      {{nest({}, {nest(most)})}, false},
  };
  for (const auto& row : table) {
    EXPECT_EQ(
        errors_[Ask(Transact{{.success = row.first}})].code(),
        row.second ? absl::StatusCode::kOk : absl::StatusCode::kInvalidArgument)
        << "row " << &row - table;
  }
}

TEST_F(ServiceTest, RefusesARequestThatIsTooLarge) {
  const etcd::Put put{"a", std::string(Options().request_bytes_max, 'x')};
  EXPECT_EQ(errors_[Ask(put)].message(), "etcdserver: request is too large");
}

TEST_F(ServiceTest, AMalformedResultIsAnInternalError) {
  for (const size_t results : {0, 1}) {
    service_.Handle(++last_stream_, {}, etcd::Put{"a"});
    service_.OnReply({.request = service_.TakeCommands().at(0).request,
                      .results = std::vector<Result>(results)});
    EXPECT_TRUE(absl::IsInternal(errors_[last_stream_]));
  }
}

TEST_F(ServiceTest, TimeToLiveHidesAKeyThatIsAttachedDuringItsBarrier) {
  const User user{.keys = {"a*"}};
  Do(etcd::LeaseGrant{7, 60});
  service_.Handle(1, {&user}, TimeToLive{7, /*keys=*/true});
  Do(etcd::Put{"secret", "", 7});
  Pass();
  EXPECT_EQ(errors_[1], PermissionDenied());
}

TEST_F(ServiceTest, AUserMayReadOnlyItsOwnAccountAndRoles) {
  using enum AuthChange::Kind;
  using enum ReadAuth::What;
  Do(etcd::ChangeAuth{{{kAddUser, "root"},
                       {kGrantRole, "root", "root"},
                       {kAddUser, "ann"},
                       {kAddRole, "", "own"},
                       {kGrantRole, "ann", "own"}}});
  EXPECT_EQ(errors_[Ask(ReadAuth{kUser, "bob"})], NoSuchUser());
  Do(etcd::ChangeAuth{{{kEnable}}});
  const User namesake{.name = "ann", .rights = kRightToRead};
  // Ann, a user of a configuration file with her name, and a client without credentials.
  const std::pair<Request, std::string> table[] = {
      {ReadAuth{kStatus}, "AFN"},    {CancelWatch(), "AFN"},
      {RequestProgress(), "AFN"},    {ReadAuth{kUser, "ann"}, "A"},
      {ReadAuth{kUser, "root"}, ""}, {ReadAuth{kRole, "own"}, "A"},
      {ReadAuth{kRole, "root"}, ""}, {ReadAuth{kRoles, "own"}, ""},
  };
  for (const auto& row : table) {
    std::string permitted;
    if (Authorize({"ann"}, row.first, status()).ok()) permitted += "A";
    if (Permits(&namesake, row.first, status())) permitted += "F";
    if (Authorize({}, row.first, status()).ok()) permitted += "N";
    EXPECT_EQ(permitted, row.second) << "row " << &row - table;
  }
}

TEST_F(ServiceTest, UsersAreNotReplicatedUnderGrantsOrWithoutALog) {
  for (const bool has_grants : {true, false}) {
    has_log_ = has_grants_ = has_grants;
    EXPECT_TRUE(absl::IsUnimplemented(errors_[Ask(ReadAuth())]));
    service_.Handle(++last_stream_, {.account = {"root"}}, etcd::Put{"a"});
    EXPECT_EQ(errors_[last_stream_], PermissionDenied());
  }
}

}  // namespace
}  // namespace distdb::service
