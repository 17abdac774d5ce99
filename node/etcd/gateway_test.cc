#include "node/etcd/gateway.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/client/out_of_memory.h"
#include "core/etcd/apply.h"
#include "node/api/sign_in_pace.h"
#include "node/api/user_source.h"
#include "node/etcd/errors.h"
#include "node/etcd/test_util.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::StartsWith;

constexpr char kPut[] = "{\"key\":\"YQ==\"}";

class EtcdGatewayTest : public ::testing::Test, public EtcdTestNode {
 protected:
  void Reply(absl::Status status) {
    EXPECT_TRUE(service::Service::Owns(asked_.back().client));
    api_->service().OnReply(
        {.request = asked_.back().request, .status = std::move(status)});
  }
  std::string TokenOf(const std::string& user) {
    const HttpId id = Post("/v3/auth/authenticate",
                           R"({"password":"secret","name":")" + user + "\"}");
    const std::string& body = http_.answers[id].body;
    const size_t at = body.find(R"("token":")") + 9;
    return body.substr(at, body.find('"', at) - at);
  }
  void Hangup(HttpId id) {
    gateway_->OnEnd(id);
    api_->Tick();
  }
};

TEST_F(EtcdGatewayTest, AnswersOnceTheNodeHas) {
  has_log_ = false;
  for (const char* root : {"/v3", "/v3beta", "/v3alpha"}) {
    const HttpId id = Post(absl::StrCat(root, "/kv/put"), kPut);
    EXPECT_FALSE(http_.answers.contains(id));
    EXPECT_FALSE(api_->service().IsIdle());
    Reply(absl::OkStatus());
    EXPECT_EQ(CodeOf(id), 200);
    EXPECT_TRUE(api_->service().IsIdle());
  }
  EXPECT_FALSE(gateway_->Takes("/status"));
  EXPECT_EQ(EtcdGateway::AnswerGet("/v3/kv/put")->code, 405);
  EXPECT_EQ(EtcdGateway::AnswerGet("/version")->code, 200);
  EXPECT_FALSE(EtcdGateway::AnswerGet("/status").has_value());
}

TEST_F(EtcdGatewayTest, TellsWhyTheNodeHasRefused) {
  const std::pair<absl::Status, int> refusals[] = {
      {absl::InvalidArgumentError("too large"), 400},
      {absl::ResourceExhaustedError("1 of 3 nodes up"), 503},
      {absl::UnavailableError("the disk is full"), 503},
      {absl::DeadlineExceededError("it may still be done"), 504}};
  for (const auto& [status, code] : refusals) {
    const HttpId id = Post("/v3/kv/put", kPut);
    Reply(status);
    EXPECT_EQ(CodeOf(id), code);
    EXPECT_THAT(http_.answers[id].body,
                HasSubstr(absl::StrCat(
                    "\"message\":\"",
                    code == 504 ? "etcdserver: request timed out: " : "",
                    status.message())));
  }
}

TEST_F(EtcdGatewayTest, EveryErrorHasTheSameCodeAsInGrpc) {
  std::vector<std::pair<absl::Status, int>> errors = {{OutOfMemory(), 8},
                                                      {QuotaExceeded(), 8}};
  for (int code = 1; code <= 16; ++code) {
    errors.emplace_back(absl::Status(static_cast<absl::StatusCode>(code), "x"),
                        code == 4 || code == 8 ? 14 : code);
  }
  for (const auto& [error, code] : errors) {
    const HttpId id = Post("/v3/kv/put", kPut);
    Reply(error);
    EXPECT_THAT(http_.answers[id].body,
                HasSubstr(absl::StrCat("\"code\":", code, ",")));
    EXPECT_EQ(ToEtcdError(error).grpc.raw_code(), code);
  }
  EXPECT_THAT(gateway_->Refusal(503, "full").body, HasSubstr("\"code\":14,"));
}

TEST_F(EtcdGatewayTest, AStreamThatFailsTellsItsClientToFailOver) {
  store_.BeginHistory(1);
  Post("/v3/watch", R"({"create_request":{"key":"YQ=="}})");
  ASSERT_THAT(http_.said, HasSubstr("created"));
  api_->Finish(/*id=*/1, absl::DeadlineExceededError("no quorum"));
  EXPECT_THAT(http_.said,
              AllOf(HasSubstr("\"code\":14,"), HasSubstr("\"grpc_code\":14,")));
}

TEST_F(EtcdGatewayTest, CountsWhatIsAskedOfKeys) {
  Post("/v3/kv/put", kPut);
  Post("/v3beta/kv/put", "no JSON");
  Post("/v3/watch", "{}");
  Post("/v3/auth/authenticate", "{}");
  EXPECT_THAT(api_->Requests(), ElementsAre(Pair("range", 0), Pair("put", 2),
                                            Pair("deleterange", 0),
                                            Pair("txn", 0), Pair("watch", 1)));
}

TEST_F(EtcdGatewayTest, ARequestWhoseClientHasGoneIsForgotten) {
  const HttpId id = Post("/v3/kv/put", kPut);
  Hangup(id);
  Reply(absl::OkStatus());
  EXPECT_THAT(http_.answers, IsEmpty());
}

TEST_F(EtcdGatewayTest, UsersShowATokenThatTheirPasswordGives) {
  Start({{.name = "reader",
          .password = HashPassword("secret", "salt"),
          .rights = kRightToRead,
          .keys = {}}});
  EXPECT_EQ(CodeOf(Post("/v3/kv/range", kPut)), 401);
  const HttpId guess = Post("/v3/kv/range", kPut, "guess");
  EXPECT_EQ(CodeOf(guess), 401);
  EXPECT_THAT(http_.answers[guess].body,
              HasSubstr("\"etcdserver: invalid auth token\""))
      << "etcd's clients sign in again only at these words";
  EXPECT_EQ(CodeOf(Post("/v3/auth/authenticate",
                        "{\"name\":\"reader\",\"password\":\"wrong\"}")),
            401);
  const std::string token = TokenOf("reader");
  EXPECT_EQ(CodeOf(Post("/v3/kv/put", kPut, token)), 403);
  EXPECT_THAT(asked_, IsEmpty());
  Post("/v3/kv/range", kPut, token);
  Post("/v3/kv/range", kPut, "Bearer " + token);
  EXPECT_EQ(asked_.size(), 2);
}

// Never catches up.
struct StalledUserSource : UserSource {
  bool MayLag() const override { return true; }
  void CatchUp(Duration, std::function<void(absl::Status)>) override {
    ++waiting;
  }
  bool MustConfirm(const User*) const override { return false; }
  absl::Status RefusalOfChange(const absl::Status& wait) const override {
    return wait;
  }
  bool NeedsVerifying(absl::string_view, absl::string_view) const override {
    return false;
  }
  void Verify(std::string, std::string, OnHash) override {}
  void Hash(std::string, OnHash) override {}

  int waiting = 0;
};

TEST_F(EtcdGatewayTest, ATokenAtAnOpenNodeDelaysOnlyWhatNeedsAQuorumAnyway) {
  StalledUserSource source;
  user_source_ = &source;
  Start({{.name = "a", .password = HashPassword("secret", "salt")}});
  const std::string token = TokenOf("a");
  api_->SetUsers({});
  const std::string range = R"({"key":"YQ==","serializable":true})";
  Post("/v3/kv/range", range, token);
  Post("/v3/kv/txn", R"({"success":[{"request_range":)" + range + "}]}", token);
  Post("/v3/maintenance/status", "{}", token);
  Post("/v3/kv/put", kPut);
  EXPECT_EQ(source.waiting, 0);
  Post("/v3/kv/range", kPut, token);
  Post("/v3/kv/put", kPut, token);
  EXPECT_EQ(source.waiting, 2);
}

TEST_F(EtcdGatewayTest, WhoTriesPasswordsIsSlowedDown) {
  Start({{.name = "a",
          .password = HashPassword("right", "salt"),
          .rights = kRightToRead,
          .keys = {}}});
  const auto sign_in = [this](const std::string& password) {
    return CodeOf(
        Post("/v3/auth/authenticate",
             absl::StrCat("{\"name\":\"a\",\"password\":\"", password, "\"}")));
  };
  for (int i = 0; i < SignInPace::kWrongAtOnce; ++i) {
    EXPECT_EQ(sign_in("old"), 401);
  }
  EXPECT_EQ(sign_in("old"), 503);
  for (int i = 1; i < SignInPace::kWrongAtOnce; ++i) {
    EXPECT_EQ(sign_in("right"), 200) << "others go on with an old one";
    EXPECT_EQ(sign_in(absl::StrCat("guess-", i)), 401);
  }
  EXPECT_EQ(sign_in("right"), 503);
  EXPECT_EQ(api_->failed_sign_ins(), 2 * SignInPace::kWrongAtOnce - 1);
}

TEST_F(EtcdGatewayTest, NothingCrossesANetworkInTheClear) {
  Start({}, /*is_on_loopback=*/false);
  const HttpId id = Post("/v3/kv/put", kPut);
  EXPECT_EQ(CodeOf(id), 403);
  EXPECT_THAT(http_.answers[id].body, HasSubstr("https://"));
  Post("/v3/kv/put", kPut, "", /*is_encrypted=*/true);
  EXPECT_EQ(asked_.size(), 1u);
}

TEST_F(EtcdGatewayTest, AWatchEndsWhenItWouldMissSomething) {
  store_.BeginHistory(1);
  const HttpId id =
      Post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
  EXPECT_THAT(http_.said, HasSubstr("\"created\":true"));
  EXPECT_TRUE(api_->service().IsIdle());
  store_ = Store();
  api_->service().OnStateTransfer();
  EXPECT_THAT(http_.said,
              HasSubstr("\"cancel_reason\":\"this node fell behind"));
  EXPECT_EQ(http_.ended, std::vector<HttpId>{id});
}

// The first request of all begins the history, which takes a moment.
TEST_F(EtcdGatewayTest, AWatchWhoseClientHasGoneDoesNotBeginWithTheHistory) {
  const std::string watch = "{\"create_request\":{\"key\":\"YQ==\"}}";
  const HttpId gone = Post("/v3/watch", watch);
  const HttpId stays = Post("/v3/watch", watch);
  EXPECT_EQ(http_.said, "");
  Hangup(gone);
  store_.BeginHistory(1);
  const std::vector<Request> asked = asked_;
  ASSERT_EQ(asked.size(), 2u);
  for (const Request& each : asked) {
    distdb::Reply reply;
    reply.client = each.client;
    reply.request = each.request;
    api_->service().OnReply(std::move(reply));
  }
  EXPECT_THAT(http_.said, HasSubstr("\"created\":true"));
  const HttpId alive = Post("/v3/lease/keepalive", "{\"ID\":\"7\"}");
  distdb::Reply done;
  done.client = asked_.back().client;
  done.request = asked_.back().request;
  done.results.push_back(
      {.bytes = etcd::Encode(etcd::Answer{.is = etcd::LeaseAnswer{7, 30}})});
  api_->service().OnReply(std::move(done));
  EXPECT_THAT(http_.answers[alive].body, StartsWith("{\"result\":{"))
      << "it is a stream, as etcd's gateway has it";
  http_.said.clear();
  api_->EndLongCalls("the end");
  EXPECT_EQ(http_.ended, (std::vector<HttpId>{stays}));
  EXPECT_EQ(api_->Requests().back().second, 2u) << "each is counted once";
}

TEST_F(EtcdGatewayTest, AdmissionLearnsAWritesUrgencyDeadlineAndCancellation) {
  store_.BeginHistory(1);
  Post("/v3/lease/keepalive", R"({"ID":"7"})");
  const flow::Sender renewal = last_sender_;
  EXPECT_TRUE(renewal.is_urgent);
  EXPECT_FALSE(renewal.has_deadline);
  const HttpId put = Post(
      {.path = "/v3/kv/put", .body = R"({"key":"YQ=="})", .timeout = "3S"});
  EXPECT_FALSE(last_sender_.is_urgent);
  EXPECT_TRUE(last_sender_.has_deadline);
  EXPECT_EQ(last_sender_.user, "");
  EXPECT_NE(last_sender_.connection, renewal.connection);
  const RequestId request = asked_.back().request;
  gateway_->OnEnd(put);
  api_->Tick();
  EXPECT_EQ(cancelled_, std::vector{request});
}

TEST_F(EtcdGatewayTest, NobodyHearsThatALeaseIsOverBeforeItHasEnded) {
  store_.BeginHistory(1);
  store_.leases()->Grant(7, /*ttl=*/30, /*ends_at=*/0);
  const auto reply_with = [&](int64_t ttl) {
    distdb::Reply reply;
    reply.client = asked_.back().client;
    reply.request = asked_.back().request;
    reply.results.push_back(
        {.bytes = etcd::Encode(etcd::Answer{.is = etcd::LeaseAnswer{7, ttl}})});
    api_->service().OnReply(std::move(reply));
  };
  const auto keep_alive_in_vain = [&] {
    const HttpId id = Post("/v3/lease/keepalive", "{\"ID\":\"7\"}");
    asked_ = {asked_.back()};
    reply_with(0);
    api_->Tick();
    EXPECT_EQ(asked_.size(), 1u) << "it pauses before the next attempt";
    now_ = now_ + 100 * kMillisecond;
    api_->Tick();
    EXPECT_FALSE(http_.answers.contains(id));
    return id;
  };
  Hangup(keep_alive_in_vain());
  reply_with(0);
  now_ = now_ + 100 * kMillisecond;
  api_->Tick();
  EXPECT_EQ(asked_.size(), 2u) << "its client has gone";

  const HttpId extended = keep_alive_in_vain();
  api_->Tick();
  ASSERT_EQ(asked_.size(), 2u);
  reply_with(30);
  EXPECT_THAT(http_.answers[extended].body, HasSubstr("\"TTL\":\"30\""));

  const HttpId ended = keep_alive_in_vain();
  api_->Tick();
  store_.leases()->Remove(7);
  reply_with(0);
  EXPECT_EQ(CodeOf(ended), 200);
  EXPECT_THAT(http_.answers[ended].body, ::testing::Not(HasSubstr("TTL")));
}

TEST_F(EtcdGatewayTest, AWatchEndsOnlyWhereTheUsersChange) {
  store_.BeginHistory(1);
  const HttpId id =
      Post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
  api_->SetUsers(Users());
  EXPECT_THAT(http_.ended, IsEmpty());
  const User user{.name = "a", .password = "", .keys = {}};
  api_->SetUsers(Users(std::vector<User>{user}));
  EXPECT_EQ(http_.ended, (std::vector<HttpId>{id}));
}

constexpr char kWatch[] = R"({"create_request":{"key":"YQ=="}})";

class EtcdLongCallsTest : public EtcdGatewayTest {
 protected:
  EtcdLongCallsTest() {
    Start({ann_});
    token_ = TokenOf("ann");
  }

  void Apply() { api_->SetUsers(Users(std::vector<User>{ann_})); }
  bool HasEnded(HttpId id) const {
    return http_.answers.contains(id) || absl::c_count(http_.ended, id) > 0;
  }

  User ann_{.name = "ann",
            .password = HashPassword("secret", "salt"),
            .keys = {"a*", "b*"}};
  std::string token_;
};

TEST_F(EtcdLongCallsTest, EndOnlyWhenTheirOwnPermissionIsLost) {
  store_.BeginHistory(1);
  constexpr char kName[] = R"({"name":"YQ==","lease":7})";
  const HttpId writers[] = {Post("/v3/lock/lock", kName, token_),
                            Post("/v3/election/campaign", kName, token_)};
  const HttpId readers[] = {
      Post("/v3/watch", kWatch, token_),
      Post("/v3/election/observe", R"({"name":"YQ=="})", token_)};
  const auto expect_ended = [&](bool of_writers, bool of_readers) {
    Apply();
    for (const HttpId id : writers) EXPECT_EQ(HasEnded(id), of_writers);
    for (const HttpId id : readers) EXPECT_EQ(HasEnded(id), of_readers);
  };
  ann_.keys = {"a*", "b*", "c*"};
  expect_ended(false, false);
  ann_.keys = {"a*"};
  expect_ended(false, false);
  ann_.rights = kRightToRead;
  expect_ended(true, false);
  ann_.keys = {"b*"};
  expect_ended(true, true);
}

TEST_F(EtcdLongCallsTest, AWatchThatWaitsForTheHistoryIsCheckedToo) {
  const HttpId watch = Post("/v3/watch", kWatch, token_);
  ann_.keys = {"a*"};
  Apply();
  EXPECT_FALSE(HasEnded(watch));
  ann_.keys = {"b*"};
  Apply();
  EXPECT_TRUE(HasEnded(watch));
}

TEST_F(EtcdLongCallsTest, ANewPasswordEndsOnlyThoseThatHaveUsedTheOldOne) {
  store_.BeginHistory(1);
  const HttpId by_token = Post("/v3/watch", kWatch, token_);
  const HttpId by_certificate =
      Post({.path = "/v3/watch", .body = kWatch, .client = "ann"});
  ann_.password = HashPassword("another", "salt");
  Apply();
  EXPECT_TRUE(HasEnded(by_token));
  EXPECT_FALSE(HasEnded(by_certificate));
  ann_.name = "bob";
  Apply();
  EXPECT_TRUE(HasEnded(by_certificate));
}

TEST_F(EtcdGatewayTest, ALoadingNodeDoesNotAssumeThatThereIsNoHistory) {
  is_loading_ = true;
  has_data_ = false;
  EXPECT_EQ(CodeOf(Post("/v3/kv/range", kPut)), 503);
  EXPECT_EQ(CodeOf(Post("/v3/kv/put", kPut)), 503);
  const HttpId grant = Post({.path = "/v3/lease/grant", .timeout = "300m"});
  while (!http_.answers.contains(grant)) loop_->RunOnce(kSecond);
  EXPECT_EQ(CodeOf(grant), 503);
  EXPECT_EQ(CodeOf(Post("/v3/watch", kWatch)), 503);
  EXPECT_THAT(asked_, IsEmpty());
}

TEST_F(EtcdGatewayTest, AJsonWatchCatchesUpAsFastAsItsClientReads) {
  store_.BeginHistory(1);
  constexpr int kEvents = 30;
  for (int i = 0; i < kEvents; ++i) {
    store_.BeginWrite();
    store_.Put(absl::StrCat("a", i), {.timestamp = Timestamp(2 + i)},
               std::string(300'000, 'x'));
  }
  Post("/v3/watch", R"({"create_request":{"key":"YQ==","range_end":"Yg==",)"
                    R"("start_revision":1}})");
  int events = 0;
  while (events < kEvents) {
    now_ = now_ + kSecond;
    for (int i = 0; i < 10; ++i) api_->Tick();
    ASSERT_LT(http_.said.size(), 3 * service::Watches::kBytesMax);
    events += absl::StrReplaceAll({{"mod_revision", ""}}, &http_.said);
    http_.said.clear();
  }
  EXPECT_EQ(events, kEvents);
}

TEST_F(EtcdGatewayTest, ASnapshotNeedsTheBackupPermissionForAllKeys) {
  Start({{.name = "all", .rights = kRightToBackUp},
         {.name = "some", .rights = kRightToBackUp, .keys = {"a*"}},
         {.name = "writer"}});
  Post({.path = "/v3/maintenance/snapshot", .client = "all"});
  Reply(absl::OkStatus());
  api_->Tick();
  EXPECT_THAT(http_.said, HasSubstr("blob"));
  for (const char* name : {"some", "writer"}) {
    EXPECT_EQ(
        CodeOf(Post({.path = "/v3/maintenance/snapshot", .client = name})),
        403);
  }
}

TEST_F(EtcdGatewayTest, ASnapshotFailsForGoodIfItsReadBarrierDoes) {
  const HttpId id = Post("/v3/maintenance/snapshot", "{}");
  ASSERT_EQ(asked_.size(), 1u);
  EXPECT_FALSE(std::get<Get>(asked_[0].command).stale);
  Reply(absl::DeadlineExceededError("no quorum"));
  EXPECT_EQ(CodeOf(id), 400) << "etcdctl would retry a 503 for ever";
  EXPECT_EQ(http_.said, "");
}

TEST_F(EtcdGatewayTest, LargeReadsWaitInOrderUntilEarlierAnswersAreSent) {
  using ::testing::Key;
  store_.BeginHistory(1);
  store_.Put("a", {.timestamp = Timestamp(2)}, std::string(200'000, 'x'));
  const auto read = [&](const std::string& path, const std::string& body) {
    const HttpId id = Post(path, body);
    Reply(absl::OkStatus());
    return id;
  };
  const HttpId first = read("/v3/kv/range", kPut);
  const HttpId gone = read("/v3/kv/range", kPut);
  const HttpId txn =
      read("/v3/kv/txn", R"({"success":[{"request_range":{"key":"YQ=="}}]})");
  const HttpId small = read("/v3/kv/range", R"({"key":"Yg=="})");
  api_->Tick();
  EXPECT_THAT(http_.answers, ElementsAre(Key(first), Key(small)));
  Hangup(gone);
  http_.answers.clear();
  const HttpId last = read("/v3/kv/range", kPut);
  for (const HttpId next : {txn, last}) {
    api_->Tick();
    ASSERT_THAT(http_.answers, ElementsAre(Key(next)));
    EXPECT_GT(http_.answers[next].body.size(), 200'000u);
    http_.answers.clear();
  }
  EXPECT_TRUE(api_->service().IsIdle());
}

TEST_F(EtcdGatewayTest, ARangeThatFailsHalfwayDoesNotEndLikeAWholeOne) {
  store_.BeginHistory(1);
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g", "h"})
    store_.Put(key, {.timestamp = Timestamp(2)}, std::string(500'000, 'x'));
  const HttpId id =
      Post("/v3/kv/range", R"({"key":"YQ==","range_end":"eg=="})");
  Reply(absl::OkStatus());
  while (http_.said.empty()) api_->Tick();
  store_ = Store();
  http_.said.clear();
  while (!api_->service().IsIdle()) api_->Tick();
  EXPECT_THAT(http_.aborted, ElementsAre(id));
  EXPECT_TRUE(http_.ended.empty());
}

TEST_F(EtcdGatewayTest, AChangeOfMembersThatTimesOutMayStillTakeEffect) {
  status_.members = {{.id = 2}, {.id = 3, .is_learner = true}};
  EXPECT_EQ(CodeOf(Post("/v3/cluster/member/remove", R"({"ID":3})")), 504);
  EXPECT_EQ(CodeOf(Post("/v3/cluster/member/promote", R"({"ID":3})")), 504);
  EXPECT_EQ(CodeOf(Post("/v3/cluster/member/remove", R"({"ID":4})")), 404);
}

TEST_F(EtcdGatewayTest, AFullMemberShowsInAlarmsAndStatusUntilItIsDisarmed) {
  status_.full_member = 3;
  const auto body = [this](const std::string& method, const std::string& json) {
    return http_.answers[Post("/v3/maintenance/" + method, json)].body;
  };
  EXPECT_THAT(body("alarm", ""),
              HasSubstr(R"("memberID":"3","alarm":"NOSPACE")"));
  EXPECT_THAT(body("status", ""), HasSubstr("memberID:3 alarm:NOSPACE"));
  EXPECT_THAT(body("alarm", R"({"action":"DEACTIVATE"})"),
              HasSubstr("NOSPACE"));
  EXPECT_THAT(body("alarm", ""), ::testing::Not(HasSubstr("NOSPACE")));
}

TEST_F(EtcdGatewayTest, PassesOnTheClientsDeadline) {
  Post({.path = "/v3/kv/put", .body = kPut, .timeout = "1500m"});
  EXPECT_EQ(asked_.back().timeout, 1500 * kMillisecond);
}

}  // namespace
}  // namespace distdb
