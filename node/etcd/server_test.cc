#include "node/etcd/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/etcd/apply.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "net/resp/sign_in_pace.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::StartsWith;

class FakeHttp : public HttpServer {
 public:
  void SetTls(ClientTls /*tls*/) override {}
  void Answer(HttpId id, HttpAnswer answer) override {
    answers[id] = std::move(answer);
  }
  void Say(HttpId /*id*/, absl::string_view line) override {
    absl::StrAppend(&said, line);
  }
  void End(HttpId id) override { ended.push_back(id); }
  size_t Unread(HttpId /*id*/) const override { return said.size(); }
  size_t UnsentBytes() const override {
    size_t bytes = 0;
    for (const auto& [id, answer] : answers) bytes += answer.body.size();
    return bytes;
  }
  void Flush() override {}
  bool IsIdle() const override { return true; }

  std::map<HttpId, HttpAnswer> answers;
  std::string said;
  std::vector<HttpId> ended;
};

class FakeNode : public Backend {
 public:
  void Execute(ClientId client, RequestId request, Command command) override {
    asked.push_back({client, request, std::move(command)});
  }
  bool MayTransact() const override { return true; }
  bool MayKeepHistory() const override { return keeps_history; }
  uint64_t MemoryMax() const override { return 400'000; }
  size_t KeyCount() const override { return 0; }
  std::string Info(const std::string& /*sections*/) const override {
    return "";
  }
  std::string Nodes() const override { return ""; }
  std::string Status() const override { return ""; }
  std::string StatusJson() const override { return ""; }
  absl::StatusOr<BackupPage> Backup(uint64_t /*session*/,
                                    bool /*with_history*/) override {
    return absl::UnimplementedError("");
  }

  struct Asked {
    ClientId client;
    RequestId request;
    Command command;
  };
  std::vector<Asked> asked;
  bool keeps_history = false;
};

constexpr char kPut[] = "{\"key\":\"YQ==\"}";

class EtcdServerTest : public ::testing::Test {
 protected:
  EtcdServerTest() : loop_(EventLoop::Create().value()) { Start({}); }

  void Start(std::vector<User> users, bool is_on_loopback = true) {
    server_ = std::make_unique<EtcdServer>(
        EtcdServerOptions{.backend = &node_,
                          .users = Users(std::move(users)),
                          .is_on_loopback = is_on_loopback,
                          .term = [] { return uint64_t{1}; },
                          .has_data = [this] { return has_data_; }},
        loop_.get());
    server_->SetReplies(&http_, nullptr);
    server_->SetStore(&store_);
  }

  // The id of the request.
  HttpId Post(const std::string& path, const std::string& body,
              const std::string& token = "", bool is_encrypted = false) {
    server_->OnPost(++last_, {.path = path,
                              .body = body,
                              .is_encrypted = is_encrypted,
                              .host = "127.0.0.1",
                              .origin = "",
                              .content_type = "",
                              .authorization = token});
    return last_;
  }
  int CodeOf(HttpId id) { return http_.answers[id].code; }

  void Reply(absl::Status status) {
    distdb::Reply reply;
    reply.client = node_.asked.back().client;
    reply.request = node_.asked.back().request;
    reply.status = std::move(status);
    EXPECT_TRUE(EtcdServer::IsFor(reply.client));
    server_->OnReply(std::move(reply));
  }

  std::unique_ptr<EventLoop> loop_;
  FakeNode node_;
  Store store_;
  FakeHttp http_;
  std::unique_ptr<EtcdServer> server_;
  HttpId last_ = 0;
  bool has_data_ = true;
};

TEST_F(EtcdServerTest, AnswersOnceTheNodeHas) {
  for (const char* root : {"/v3", "/v3beta", "/v3alpha"}) {
    const HttpId id = Post(absl::StrCat(root, "/kv/put"), kPut);
    EXPECT_FALSE(http_.answers.contains(id));
    EXPECT_FALSE(server_->IsIdle());
    Reply(absl::OkStatus());
    EXPECT_EQ(CodeOf(id), 200);
    EXPECT_TRUE(server_->IsIdle());
  }
  EXPECT_FALSE(server_->Takes("/status"));
  EXPECT_EQ(EtcdServer::AnswerGet("/v3/kv/put")->code, 405);
  EXPECT_EQ(EtcdServer::AnswerGet("/version")->code, 200);
  EXPECT_FALSE(EtcdServer::AnswerGet("/status").has_value());
}

TEST_F(EtcdServerTest, TellsWhyTheNodeHasRefused) {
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
                HasSubstr(absl::StrCat("\"message\":\"", status.message())));
  }
}

TEST_F(EtcdServerTest, CountsWhatIsAskedOfKeys) {
  Post("/v3/kv/put", kPut);
  Post("/v3beta/kv/put", "no JSON");
  Post("/v3/watch", "{}");
  Post("/v3/auth/authenticate", "{}");
  EXPECT_THAT(
      server_->Requests(),
      ElementsAre(Pair("range", 0), Pair("put", 2), Pair("deleterange", 0),
                  Pair("txn", 0), Pair("watch", 1)));
}

TEST_F(EtcdServerTest, ARequestWhoseClientHasGoneIsForgotten) {
  const HttpId id = Post("/v3/kv/put", kPut);
  server_->OnEnd(id);
  Reply(absl::OkStatus());
  EXPECT_THAT(http_.answers, IsEmpty());
}

TEST_F(EtcdServerTest, UsersShowATokenThatTheirPasswordGives) {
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
  const HttpId id = Post("/v3/auth/authenticate",
                         "{\"name\":\"reader\",\"password\":\"secret\"}");
  const std::string& body = http_.answers[id].body;
  const size_t at = body.find("\"token\":\"") + 9;
  const std::string token = body.substr(at, body.find('"', at) - at);
  EXPECT_EQ(CodeOf(Post("/v3/kv/put", kPut, token)), 403);
  EXPECT_THAT(node_.asked, IsEmpty());
  Post("/v3/kv/range", kPut, token);
  Post("/v3/kv/range", kPut, "Bearer " + token);
  EXPECT_EQ(node_.asked.size(), 2);
}

TEST_F(EtcdServerTest, WhoTriesPasswordsIsSlowedDown) {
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
  EXPECT_EQ(server_->failed_sign_ins(), 2 * SignInPace::kWrongAtOnce - 1);
}

TEST_F(EtcdServerTest, NothingCrossesANetworkInTheClear) {
  Start({}, /*is_on_loopback=*/false);
  const HttpId id = Post("/v3/kv/put", kPut);
  EXPECT_EQ(CodeOf(id), 403);
  EXPECT_THAT(http_.answers[id].body, HasSubstr("https://"));
  Post("/v3/kv/put", kPut, "", /*is_encrypted=*/true);
  EXPECT_EQ(node_.asked.size(), 1u);
}

TEST_F(EtcdServerTest, AWatchEndsWhenItWouldMissSomething) {
  const HttpId id =
      Post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
  EXPECT_THAT(http_.said, HasSubstr("\"created\":true"));
  EXPECT_TRUE(server_->WantsKeys());
  EXPECT_TRUE(server_->IsIdle());
  server_->OnRestored();
  EXPECT_THAT(http_.said, HasSubstr("\"cancel_reason\":\"this node was far"));
  EXPECT_EQ(http_.ended, std::vector<HttpId>{id});
  EXPECT_FALSE(server_->WantsKeys());
}

// Who was cut off goes on with the revision behind the last one that it has heard.
TEST_F(EtcdServerTest, AnExpiredKeyIsToldWithTheRevisionOfTheWriteThatDidIt) {
  const std::string key = "\"key\":\"YQ==\"";
  Post("/v3/watch", "{\"create_request\":{" + key + "}}");
  server_->OnDelivered({.position = 6}, {});
  http_.said.clear();
  server_->OnExpired({"a"});
  EXPECT_EQ(http_.said, "");
  server_->OnDelivered({.position = 7}, {});
  EXPECT_THAT(http_.said, AllOf(HasSubstr("\"revision\":\"7\""),
                                HasSubstr("\"type\":\"DELETE\"")));
  http_.said.clear();
  server_->OnDelivered({.position = 8}, {});
  EXPECT_EQ(http_.said, "") << "once";
  Post("/v3/watch",
       "{\"create_request\":{" + key + ",\"start_revision\":\"9\"}}");
  EXPECT_THAT(http_.said, HasSubstr("\"created\":true"));
}

// The first request of all begins the history, which takes a moment.
TEST_F(EtcdServerTest, AWatchWhoseClientHasGoneDoesNotBeginWithTheHistory) {
  node_.keeps_history = true;
  server_ = std::make_unique<EtcdServer>(
      EtcdServerOptions{
          .backend = &node_, .is_on_loopback = true, .term = [] { return 1; }},
      loop_.get());
  server_->SetReplies(&http_, nullptr);
  server_->SetStore(&store_);
  const std::string watch = "{\"create_request\":{\"key\":\"YQ==\"}}";
  const HttpId gone = Post("/v3/watch", watch);
  const HttpId stays = Post("/v3/watch", watch);
  EXPECT_EQ(http_.said, "");
  server_->OnEnd(gone);
  store_.BeginHistory(1);
  const std::vector<FakeNode::Asked> asked = node_.asked;
  ASSERT_EQ(asked.size(), 2u);
  for (const FakeNode::Asked& each : asked) {
    distdb::Reply reply;
    reply.client = each.client;
    reply.request = each.request;
    server_->OnReply(std::move(reply));
  }
  EXPECT_THAT(http_.said, HasSubstr("\"created\":true"));
  const HttpId alive = Post("/v3/lease/keepalive", "{\"ID\":\"7\"}");
  distdb::Reply done;
  done.client = node_.asked.back().client;
  done.request = node_.asked.back().request;
  done.results.push_back(
      {.bytes = etcd::Encode(etcd::Answer{.is = etcd::LeaseAnswer{7, 30}})});
  server_->OnReply(std::move(done));
  EXPECT_THAT(http_.answers[alive].body, StartsWith("{\"result\":{"))
      << "it is a stream, as etcd's gateway has it";
  http_.said.clear();
  server_->EndWatches("the end");
  EXPECT_EQ(http_.ended, (std::vector<HttpId>{stays}));
  EXPECT_EQ(server_->Requests().back().second, 2u) << "each is counted once";
}

TEST_F(EtcdServerTest, NobodyHearsThatALeaseIsOverBeforeItHasEnded) {
  node_.keeps_history = true;
  store_.BeginHistory(1);
  store_.leases()->Grant(7, /*ttl=*/30, /*ends_at=*/0);
  const auto reply_with = [&](int64_t ttl) {
    distdb::Reply reply;
    reply.client = node_.asked.back().client;
    reply.request = node_.asked.back().request;
    reply.results.push_back(
        {.bytes = etcd::Encode(etcd::Answer{.is = etcd::LeaseAnswer{7, ttl}})});
    server_->OnReply(std::move(reply));
  };
  const auto keep_alive_in_vain = [&] {
    const HttpId id = Post("/v3/lease/keepalive", "{\"ID\":\"7\"}");
    node_.asked = {node_.asked.back()};
    reply_with(0);
    EXPECT_FALSE(http_.answers.contains(id));
    return id;
  };
  server_->OnEnd(keep_alive_in_vain());
  loop_->RunOnce(0);
  EXPECT_EQ(node_.asked.size(), 1u) << "its client has gone";

  const HttpId extended = keep_alive_in_vain();
  loop_->RunOnce(0);
  ASSERT_EQ(node_.asked.size(), 2u);
  reply_with(30);
  EXPECT_THAT(http_.answers[extended].body, HasSubstr("\"TTL\":\"30\""));

  const HttpId ended = keep_alive_in_vain();
  loop_->RunOnce(0);
  store_.leases()->Remove(7);
  reply_with(0);
  EXPECT_EQ(CodeOf(ended), 200);
  EXPECT_THAT(http_.answers[ended].body, ::testing::Not(HasSubstr("TTL")));
}

TEST_F(EtcdServerTest, AWatchEndsOnlyWhereTheUsersChange) {
  const HttpId id =
      Post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
  server_->SetUsers(Users());
  EXPECT_THAT(http_.ended, IsEmpty());
  const User user{.name = "a", .password = "", .keys = {}};
  server_->SetUsers(Users(std::vector<User>{user}));
  EXPECT_EQ(http_.ended, (std::vector<HttpId>{id}));
}

constexpr char kWatch[] = R"({"create_request":{"key":"YQ=="}})";

TEST_F(EtcdServerTest, AnEmptyNodeDoesNotAssumeThatThereIsNoHistory) {
  has_data_ = false;
  EXPECT_EQ(CodeOf(Post("/v3/kv/range", kPut)), 503);
  EXPECT_EQ(CodeOf(Post("/v3/kv/put", kPut)), 503);
  EXPECT_EQ(CodeOf(Post("/v3/lease/grant", "{}")), 503);
  EXPECT_EQ(CodeOf(Post("/v3/watch", kWatch)), 503);
  EXPECT_THAT(node_.asked, IsEmpty());
}

TEST_F(EtcdServerTest, NoLogIndexIsReportedAsARevisionOnceThereIsAHistory) {
  const HttpId watch = Post("/v3/watch", kWatch);
  const HttpId read = Post("/v3/kv/range", kPut);
  const HttpId write = Post("/v3/kv/put", kPut);
  store_.BeginHistory(1);
  server_->OnDelivered({.position = 7}, {"a"});
  for (; !node_.asked.empty(); node_.asked.pop_back()) Reply(absl::OkStatus());
  EXPECT_EQ(CodeOf(read), 503);
  EXPECT_EQ(CodeOf(write), 504);
  EXPECT_THAT(http_.ended, ElementsAre(watch));
  EXPECT_THAT(http_.said, ::testing::Not(HasSubstr("events")));
}

TEST_F(EtcdServerTest, AJsonWatchCatchesUpAsFastAsItsClientReads) {
  node_.keeps_history = true;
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
    loop_->RunOnce(kSecond);
    for (int i = 0; i < 10; ++i) loop_->RunOnce(0);
    ASSERT_LT(http_.said.size(), 3 * HistoryWatches::kBytesMax);
    events += absl::StrReplaceAll({{"mod_revision", ""}}, &http_.said);
    http_.said.clear();
  }
  EXPECT_EQ(events, kEvents);
}

TEST_F(EtcdServerTest, ALaggingNodeCatchesUpBeforeItPermitsARevoke) {
  const User reader{.name = "reader", .rights = kRightToRead};
  Start({reader});
  node_.keeps_history = true;
  store_.BeginHistory(1);
  server_->OnPost(1, {.path = "/v3/lease/revoke",
                      .body = R"({"ID":7})",
                      .client = "reader",
                      .host = "127.0.0.1"});
  ASSERT_EQ(node_.asked.size(), 1u);
  EXPECT_FALSE(std::get<Get>(node_.asked[0].command).stale);
  store_.leases()->Grant(7, /*ttl=*/30, /*ends_at=*/30'000);
  store_.Put("lock", {.timestamp = Timestamp(2)}, "", kNoExpiry, 7);
  Reply(absl::OkStatus());
  loop_->RunOnce(0);
  EXPECT_EQ(CodeOf(1), 403);
  EXPECT_EQ(node_.asked.size(), 1u);
}

TEST_F(EtcdServerTest, ASnapshotNeedsTheBackupPermissionForAllKeys) {
  Start({{.name = "all", .rights = kRightToBackUp},
         {.name = "some", .rights = kRightToBackUp, .keys = {"a*"}},
         {.name = "writer"}});
  EXPECT_TRUE(server_->TakeSnapshot({.client = "all"}).ok());
  for (const char* name : {"some", "writer"}) {
    EXPECT_TRUE(absl::IsPermissionDenied(
        server_->TakeSnapshot({.client = name}).status()))
        << name;
  }
}

TEST_F(EtcdServerTest, LargeReadsWaitInOrderUntilEarlierAnswersAreSent) {
  using ::testing::Key;
  node_.keeps_history = true;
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
  server_->ServeWaitingReads();
  EXPECT_THAT(http_.answers, ElementsAre(Key(first), Key(small)));
  server_->OnEnd(gone);
  http_.answers.clear();
  const HttpId last = read("/v3/kv/range", kPut);
  for (const HttpId next : {txn, last}) {
    server_->ServeWaitingReads();
    ASSERT_THAT(http_.answers, ElementsAre(Key(next)));
    EXPECT_GT(http_.answers[next].body.size(), 200'000u);
    http_.answers.clear();
  }
  EXPECT_TRUE(server_->IsIdle());
}

}  // namespace
}  // namespace distdb
