// A cluster in mode raft beside a server of Redis: both are sent the same
// commands, drawn from a seed, and must give the same answers.
//
//   --test_env=DISTDB_ROUNDS=2000   so many pipelines; as a rule 150
//   --test_env=DISTDB_SEED=7        with other draws

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "net/socket.h"
#include "node/command/child_process.h"
#include "node/demo/local_cluster.h"
#include "node/demo/port_reservation.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

constexpr char kRedis[] = "/usr/bin/redis-server";

using Words = std::vector<std::string>;

int FromEnvironment(const char* name, int otherwise) {
  const char* text = std::getenv(name);
  int value = 0;
  if (text == nullptr) return otherwise;
  EXPECT_TRUE(absl::SimpleAtoi(text, &value)) << name << "=" << text;
  return value;
}

// What a word of a pattern may become; other words stay.
constexpr struct {
  absl::string_view word;
  absl::string_view choices;
} kChoices[] = {
    {"key", "a b c d e"},
    {"value", "0 1 -7 10 3.5 1e3 x hello 9223372036854775807 007 +1 -0 ''"},
    {"number",
     "1 2 -3 0 100 9223372036854775807 -9223372036854775808 x 1.5 ''"},
    {"decimal", "0.1 1 -2.5 3.0e2 1e-3 x 100000 ''"},
    // Keys of their own, as their values may differ a little.
    {"sum", "f g"},
    {"offset", "0 1 3 7 -1 -2 -100 100 x"},
    {"zero", "0 -1 x"},
};

// Times are far away or long past, so that both see the same.
constexpr absl::string_view kPatterns[] = {
    "GET key",
    "GET key",
    "MGET key key key",
    "SET key value",
    "SET key value",
    "SET key value NX",
    "SET key value XX GET",
    "SET key value NX GET",
    "SET key value EX seconds",
    "SET key value PX milliseconds KEEPTTL",
    "SET key value KEEPTTL",
    "SET key value KEEPTTL GET",
    "SET key value EXAT past",
    "SET key value PXAT future XX",
    "SET key value EX zero",
    "SETNX key value",
    "MSET key value key value",
    "MSETNX key value key value",
    "MSETNX key value key",
    "SETEX key seconds value",
    "SETEX key zero value",
    "PSETEX key milliseconds value",
    "GETSET key value",
    "GETDEL key",
    "GETEX key",
    "GETEX key EX seconds",
    "GETEX key PXAT past",
    "GETEX key PERSIST",
    "GETEX key EX seconds PERSIST",
    "INCR key",
    "INCR key",
    "DECR key",
    "INCRBY key number",
    "DECRBY key number",
    "INCRBYFLOAT sum decimal",
    "INCRBYFLOAT sum decimal",
    "SET sum decimal",
    "RENAMENX sum sum",
    "DEL sum",
    "INCRBYFLOAT key x",
    "APPEND key value",
    "SETRANGE key offset value",
    "GETRANGE key offset offset",
    "STRLEN key",
    "EXISTS key key",
    "DEL key key",
    "UNLINK key",
    "TOUCH key key",
    "TYPE key",
    "EXPIRE key seconds",
    "EXPIRE key seconds NX",
    "EXPIRE key seconds XX",
    "EXPIRE key seconds GT",
    "EXPIRE key seconds LT",
    "EXPIRE key seconds XX LT",
    "EXPIRE key seconds XX GT",
    "EXPIRE key seconds NX LT",
    "EXPIRE key seconds GT LT",
    "EXPIRE key seconds what",
    "EXPIRE key zero",
    "EXPIRE key number",
    "PEXPIRE key milliseconds",
    "PEXPIREAT key future",
    "EXPIREAT key past",
    "TTL key",
    "PTTL key",
    "EXPIRETIME key",
    "PEXPIRETIME key",
    "PERSIST key",
    "RENAME key key",
    "RENAMENX key key",
    "FLUSHALL",
    "FLUSHDB ASYNC",
    "EVAL return{redis.call('get',KEYS[1]),redis.pcall('incr',KEYS[1])} 1 key",
    ("EVAL return{redis.call('set',KEYS[1],ARGV[1],'NX'),"
     "redis.call('get',KEYS[1])} 1 key value"),
    ("EVAL redis.call('append',KEYS[1],'1')"
     "return{redis.call('incr',KEYS[1])} 1 key"),
    ("EVAL return{redis.call('rename',KEYS[1],KEYS[2]),"
     "redis.call('del',KEYS[1])} 2 key key"),
    "EVAL return{redis.call('mget',KEYS[1],KEYS[2],KEYS[1])} 2 key key",
    "EVAL return{redis.call('setrange',KEYS[1],ARGV[1],'x')} 1 key offset",
    ("EVAL return{redis.call('getset',KEYS[1],ARGV[1]),"
     "redis.call('persist',KEYS[1])} 1 key value"),
    "EVAL return{redis.call('nosuch')} 0",
    "EVAL return{redis.call('get')} 0",
    "EVAL return(redis.call('get',KEYS[1])or('none')) 1 key",
    "EVAL return{1} 2 key",
    "EVAL return{1} x key",
    "EVALSHA value 0",
    "SCRIPT EXISTS value",
    "INCR",
    "SET key",
    "EXPIRE key",
    "PING",
    "ECHO value",
    "ROLE",
    "ACL WHOAMI",
};

std::string Show(const RespValue& value) {
  switch (value.type) {
    case RespType::kSimple:
      return "+" + value.text;
    case RespType::kError:
      return "-" + value.text;
    case RespType::kInteger:
      return absl::StrCat(value.integer);
    case RespType::kBulk:
      return absl::StrCat("'", absl::CEscape(value.text), "'");
    case RespType::kNil:
      return "nil";
    case RespType::kArray:
      break;
  }
  std::vector<std::string> elements;
  for (const RespValue& each : value.elements) elements.push_back(Show(each));
  return absl::StrCat("[", absl::StrJoin(elements, ", "), "]");
}

// Redis adds the nearest binary numbers, and distdb decimal ones.
bool AreNearlyOneNumber(const std::string& a, const std::string& b) {
  double x = 0;
  double y = 0;
  return (absl::StrContains(a, '.') || absl::StrContains(b, '.')) &&
         absl::SimpleAtod(a, &x) && absl::SimpleAtod(b, &y) &&
         std::abs(x - y) < 1e-9;
}

// Equal, but for such numbers, and with `of_time` for what has passed of a
// lifetime between the two answers.
bool Agree(const RespValue& a, const RespValue& b, bool of_time) {
  if (a.type != b.type || a.elements.size() != b.elements.size()) return false;
  for (size_t i = 0; i < a.elements.size(); ++i) {
    if (!Agree(a.elements[i], b.elements[i], of_time)) return false;
  }
  if (a.text != b.text && !AreNearlyOneNumber(a.text, b.text)) return false;
  constexpr int64_t kLifetimesMin = 100;
  constexpr int64_t kPassedMax = 60'000;
  return a.integer == b.integer ||
         (of_time && std::min(a.integer, b.integer) > kLifetimesMin &&
          std::abs(a.integer - b.integer) < kPassedMax);
}

class AsRedisTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(access(kRedis, X_OK), 0) << "install redis-server";
    LocalClusterOptions options;
    options.nodes = 3;
    options.mode = RAFT;
    options.dir = dir_.path() + "/cluster";
    options.program = DistdbPath();
    absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
        LocalCluster::Create(options);
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_ = *std::move(cluster);
    const absl::Status started = cluster_->StartAll();
    ASSERT_TRUE(started.ok()) << started;

    absl::StatusOr<PortReservation> port = PortReservation::Reserve(0);
    ASSERT_TRUE(port.ok()) << port.status();
    port_.emplace(*std::move(port));
    redis_.emplace(Words{kRedis, "--bind", "127.0.0.1", "--port",
                         absl::StrCat(port_->port()), "--save", "",
                         "--appendonly", "no", "--dir", dir_.path()});
    ASSERT_TRUE(Eventually([&] {
      return RespClient::Connect({"127.0.0.1", port_->port()}, kSecond).ok();
    })) << redis_->Out();
  }

  RespClient ConnectToRedis() {
    return *RespClient::Connect({"127.0.0.1", port_->port()}, kTestPatience);
  }
  RespClient ConnectToNode(int id) {
    return *RespClient::Connect(cluster_->endpoint(id), kTestPatience);
  }

  size_t Below(size_t end) { return random_() % end; }

  std::string Choose(absl::string_view word) {
    for (const auto& [name, choices] : kChoices) {
      if (word != name) continue;
      const Words all = absl::StrSplit(choices, ' ');
      const std::string& chosen = all[Below(all.size())];
      return chosen == "''" ? "" : chosen;
    }
    const int64_t now = std::time(nullptr);
    const auto far = static_cast<int64_t>(1'000 + Below(1'000'000));
    if (word == "seconds") return absl::StrCat(far);
    if (word == "milliseconds") return absl::StrCat(far * 1000);
    if (word == "past") return absl::StrCat(1 + Below(1000));
    if (word == "future") return absl::StrCat((now + far) * 1000);
    return std::string(word);
  }

  Words DrawCommand() {
    Words words;
    const absl::string_view pattern = kPatterns[Below(std::size(kPatterns))];
    for (const absl::string_view word : absl::StrSplit(pattern, ' ')) {
      words.push_back(Choose(word));
    }
    return words;
  }

  // Single commands, and now and then a transaction.
  std::vector<Words> DrawPipeline() {
    std::vector<Words> pipeline;
    for (size_t i = 1 + Below(12); i > 0; --i) {
      if (Below(6) > 0) {
        pipeline.push_back(DrawCommand());
        continue;
      }
      if (Below(3) == 0) {
        pipeline.push_back({"WATCH", Choose("key"), Choose("key")});
        pipeline.push_back(DrawCommand());
        if (Below(8) == 0) pipeline.push_back({"UNWATCH"});
      }
      pipeline.push_back({"MULTI"});
      // distdb refuses a script beside FLUSHALL.
      bool has_script = false;
      for (size_t j = Below(6); j > 0; --j) {
        Words command = DrawCommand();
        has_script |= absl::StartsWith(command[0], "EVAL");
        if (absl::StartsWith(command[0], "FLUSH")) continue;
        pipeline.push_back(std::move(command));
      }
      if (!has_script && Below(4) == 0) pipeline.push_back({"FLUSHALL"});
      pipeline.push_back({Below(8) == 0 ? "DISCARD" : "EXEC"});
    }
    return pipeline;
  }

  TempDir dir_;
  std::unique_ptr<LocalCluster> cluster_;
  std::optional<PortReservation> port_;
  std::optional<Program> redis_;
  std::mt19937 random_{
      static_cast<unsigned>(FromEnvironment("DISTDB_SEED", 1))};
};

TEST_F(AsRedisTest, DrawnCommandsHaveTheSameAnswers) {
  RespClient redis = ConnectToRedis();
  std::vector<RespClient> nodes;
  for (int id = 1; id <= 3; ++id) nodes.push_back(ConnectToNode(id));
  std::vector<std::string> told;
  const int rounds = FromEnvironment("DISTDB_ROUNDS", 150);
  for (int round = 0; round < rounds; ++round) {
    const std::vector<Words> pipeline = DrawPipeline();
    const auto expected = redis.CallAll(pipeline, kTestPatience);
    const auto answers =
        nodes[Below(nodes.size())].CallAll(pipeline, kTestPatience);
    ASSERT_TRUE(expected.ok()) << expected.status();
    ASSERT_TRUE(answers.ok()) << answers.status();
    bool of_time = false;
    for (size_t i = 0; i < pipeline.size(); ++i) {
      const std::string& name = pipeline[i][0];
      if (name == "MULTI") of_time = false;
      of_time |= absl::StrContains(name, "TTL") || absl::EndsWith(name, "TIME");
      told.push_back(absl::StrCat(absl::StrJoin(pipeline[i], " "), "  → ",
                                  Show((*expected)[i])));
      ASSERT_TRUE(Agree((*expected)[i], (*answers)[i], of_time))
          << "round " << round << ", Redis:\n"
          << absl::StrJoin(
                 told.end() - std::min<ptrdiff_t>(
                                  30, static_cast<ptrdiff_t>(told.size())),
                 told.end(), "\n")
          << "\ndistdb:\n"
          << Show((*answers)[i]);
      if (name != "MULTI" && (*answers)[i].text != "QUEUED") of_time = false;
    }
  }
}

}  // namespace
}  // namespace distdb
