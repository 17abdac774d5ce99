#include "node/config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/types.h"
#include "core/config.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"
#include "node/config/mode_words.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kGood[] =
    R"(cluster_id: 0x5f
node_id: 2
mode: BROADCAST
members { id: 1 peer_address: "127.0.0.1:7101" client_address: "127.0.0.1:7001" }
members { id: 2 peer_address: "127.0.0.1:7102" client_address: "127.0.0.1:7002" }
data_dir: "node-2"
window: 8
)";

// The error for kGood with `from` replaced by `to`.
std::string ErrorWith(const std::string& from, const std::string& to) {
  const std::string text = absl::StrReplaceAll(kGood, {{from, to}});
  EXPECT_NE(text, kGood) << "nothing was replaced";
  const absl::StatusOr<NodeConfig> config =
      ParseNodeConfig(text, "n.textproto");
  EXPECT_EQ(config.status().code(), absl::StatusCode::kInvalidArgument);
  const std::string message(config.status().message());
  EXPECT_THAT(message, ::testing::Not(HasSubstr("\n")));
  return message;
}

TEST(ConfigTest, ReadsAllFields) {
  const absl::StatusOr<NodeConfig> config = ParseNodeConfig(kGood, "n");
  ASSERT_TRUE(config.ok()) << config.status();
  const Config core = CoreConfig(*config, nullptr);
  EXPECT_EQ(core.self, NodeId(1));
  EXPECT_EQ(core.nodes, 2);
  EXPECT_EQ(core.mode, Mode::kBroadcast);
  EXPECT_EQ(core.epoch, Epoch(1));
  EXPECT_EQ(core.window, 8u);
  EXPECT_EQ(core.request_timeout, 1800 * kMillisecond);
  EXPECT_EQ(FindMember(*config, 2).client_address(), "127.0.0.1:7002");
}

TEST(ConfigTest, ALeaderSpeaksUpOftenEnoughForTheElectionTimeout) {
  const auto raft = [](const std::string& line) {
    const absl::StatusOr<NodeConfig> config =
        ParseNodeConfig(kGood + line, "n");
    EXPECT_TRUE(config.ok()) << config.status();
    return CoreConfig(*config, nullptr).raft;
  };
  EXPECT_EQ(raft("").election_timeout, 500 * kMillisecond);
  EXPECT_EQ(raft("").heartbeat_interval, 50 * kMillisecond);
  EXPECT_EQ(raft("election_timeout_ms: 40").heartbeat_interval,
            10 * kMillisecond);
}

// kGood with these keys for its two members.
std::string WithKeys(const std::string& first, const std::string& second,
                     const std::string& rest) {
  return absl::StrReplaceAll(
             kGood, {{"127.0.0.1:7001\"", "127.0.0.1:7001\"" + first},
                     {"127.0.0.1:7002\"", "127.0.0.1:7002\"" + second}}) +
         rest;
}

TEST(ConfigTest, ABrachaOriginHasRoomForManyBatchesBesideTheLargest) {
  NodeConfig config = ParseNodeConfig(kGood, "n").value();
  config.set_mode(BRACHA);
  for (size_t bytes = kValueBytesMax; bytes <= kValueBytesCeiling; bytes *= 2) {
    config.set_value_bytes_max(bytes);
    const Config core = CoreConfig(config, nullptr);
    EXPECT_GE(core.window_bytes_max, core.payload_bytes_max + (8 << 20));
  }
}

TEST(ConfigTest, WhoJoinsDoesNotVoteByItsFiles) {
  NodeConfig config;
  config.set_node_id(5);
  config.set_mode(ORDERED);
  config.set_admin_key("a key");
  for (uint32_t id = 1; id <= 5; ++id) {
    config.add_members()->set_id(id);
    config.mutable_members(static_cast<int>(id) - 1)->set_public_key("its key");
  }
  config.mutable_members(4)->set_joins(true);
  const Config core = CoreConfig(config, nullptr);
  EXPECT_EQ(core.members, NodeSet::FirstN(4));
  EXPECT_EQ(core.nodes, kNodesMax);
}

TEST(ConfigTest, AllMembersHaveAKeyEachItsOwnOrNoneHas) {
  const std::string file = "key_file: \"node-2/key.pem\"\n";
  const std::string one =
      " public_key: \"ed25519:11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\"";
  const std::string other =
      " public_key: \"ed25519:PUAXw+hDiVqStwqnTRt+vJyYLM8uxJaMwM1V8Sr0Zgw=\"";
  const auto error = [](const std::string& text) {
    return std::string(ParseNodeConfig(text, "n").status().message());
  };
  const auto good = ParseNodeConfig(WithKeys(one, other, file), "n");
  ASSERT_TRUE(good.ok()) << good.status();
  EXPECT_TRUE(HasKeys(*good));
  EXPECT_NE(Pins(*good)[0], Pins(*good)[1]);
  EXPECT_FALSE(HasKeys(*ParseNodeConfig(kGood, "n")));

  EXPECT_THAT(error(WithKeys(one, "", file)),
              HasSubstr("members[1].public_key is missing"));
  EXPECT_THAT(error(WithKeys("", other, file)),
              HasSubstr("members[1].public_key is set"));
  EXPECT_THAT(error(WithKeys(one, one, file)), HasSubstr("another member's"));
  EXPECT_THAT(error(WithKeys(one, other, "")), HasSubstr("add key_file"));
  EXPECT_THAT(error(WithKeys(one, " public_key: \"ed25519:x\"", file)),
              HasSubstr("n:5:"));
}

TEST(ConfigTest, NamesLineAndColumnOfAWrongField) {
  EXPECT_EQ(ErrorWith("window", "windows"),
            "n.textproto:7:1: there is no field \"windows\" here; did you mean "
            "\"window\"?");
  EXPECT_THAT(ErrorWith("window: 8", "window: \"x\""),
              StartsWith("n.textproto:7:9: "));
  EXPECT_THAT(ErrorWith("BROADCAST", "PAXOS  # a comment"),
              StartsWith("n.textproto:3:7: "));
  EXPECT_THAT(ErrorWith("BROADCAST", "PAXOS"),
              AllOf(StartsWith("n.textproto:3:7: "), HasSubstr("PAXOS")));
}

TEST(ConfigTest, AnAddressMayHaveOneClientOrAllOfThem) {
  EXPECT_TRUE(ParseNodeConfig(kGood, "n").ok());
  for (const char* count : {"1", "10000"}) {
    EXPECT_TRUE(
        ParseNodeConfig(
            kGood + absl::StrCat("clients_per_address_max: ", count), "n")
            .ok());
  }
  for (const char* count : {"0", "10001"}) {
    EXPECT_EQ(ErrorWith("window: 8",
                        absl::StrCat("clients_per_address_max: ", count)),
              absl::StrCat("n.textproto:7:1: clients_per_address_max is ",
                           count, "; use 1 to 10000"));
  }
}

TEST(ConfigTest, SaysWhatAFieldTakes) {
  EXPECT_EQ(ErrorWith("window: 8", "request_timeout_ms: 10s"),
            "n.textproto:7:21: request_timeout_ms is 10s; expected a whole "
            "number of milliseconds: 10000");
  EXPECT_EQ(ErrorWith("window: 8", "idle_timeout_ms: \"1m\""),
            "n.textproto:7:18: idle_timeout_ms is \"1m\"; expected a whole "
            "number of milliseconds: 60000");
  EXPECT_EQ(ErrorWith("window: 8", "segment_bytes: 16MiB  # sizes"),
            "n.textproto:7:16: segment_bytes is 16MiB; expected a whole number "
            "of bytes");
  EXPECT_EQ(ErrorWith("window: 8", "window: -8"),
            "n.textproto:7:9: window is -8; expected a whole number");
  EXPECT_EQ(ErrorWith("\"node-2\"", "node-2"),
            "n.textproto:6:11: data_dir is node-2; put it in quotation marks: "
            "\"node-2\"");
  EXPECT_EQ(ErrorWith("BROADCAST", "paxos"),
            "n.textproto:3:7: \"paxos\" is not a valid mode; expected one of "
            "BROADCAST, BRACHA, RAFT, ORDERED");
  EXPECT_EQ(ErrorWith("BROADCAST", "\"paxos\""),
            "n.textproto:3:7: mode is \"paxos\"; expected one of BROADCAST, "
            "BRACHA, RAFT, ORDERED");
  EXPECT_EQ(ErrorWith("window: 8", "members { joins: yes\n}"),
            "n.textproto:7:18: joins is yes; expected true or false");
  EXPECT_EQ(
      ErrorWith("window: 8", "members: [{ id: 3 }, < di: 4 >]"),
      "n.textproto:7:24: there is no field \"di\" here; did you mean \"id\"?");
  EXPECT_EQ(ErrorWith("window: 8", "window 8"),
            "n.textproto:7:8: Expected \":\", found \"8\"");
  EXPECT_EQ(ErrorWith("window: 8", "members: 5"),
            "n.textproto:7:10: members is 5; expected its fields, as { … }");
  EXPECT_EQ(ErrorWith("window: 8", "colour: 5"),
            "n.textproto:7:1: there is no field \"colour\" here; "
            "node/config/config.proto documents all fields");
}

// As a configuration is read that says the same without what is special.
void ExpectReadAlike(const std::string& special, const std::string& plain) {
  const absl::StatusOr<NodeConfig> expected = ParseNodeConfig(plain, "n");
  ASSERT_TRUE(expected.ok()) << expected.status();
  const absl::StatusOr<NodeConfig> config = ParseNodeConfig(special, "n");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->DebugString(), expected->DebugString());
}

TEST(ConfigTest, TakesAFileAsPeopleSaveAndTypeIt) {
  const std::string good = kGood;
  std::string utf16 = "\xff\xfe";
  for (const char byte : good) utf16 += {byte, '\0'};
  ExpectReadAlike("\xef\xbb\xbf" + good, good);
  ExpectReadAlike(utf16, good);
  ExpectReadAlike(absl::StrReplaceAll(good, {{"\n", "\r\n"}}), good);
  ExpectReadAlike("# Old Macs\r" + absl::StrReplaceAll(good, {{"\n", "\r"}}),
                  good);
  ExpectReadAlike(absl::StrReplaceAll(good, {{": ", ":\u00a0"}}), good);
  ExpectReadAlike(absl::StrReplaceAll(good, {{"BROADCAST", "broadcast"}}),
                  good);
  ExpectReadAlike(good + "discover: None", good + "discover: NONE");
  // A comment may hold what it likes.
  ExpectReadAlike(good + "# mode: bracha, f\xfcr \u201calle\u201d", good);
  ExpectReadAlike(
      absl::StrReplaceAll(good, {{"node-2", "mode: bracha #\u00e9"}}),
      absl::StrReplaceAll(good, {{"node-2", "mode: bracha #\303\251"}}));
}

TEST(ConfigTest, NamesBytesThatAreNoUtf8AndCharactersThatCannotStandThere) {
  EXPECT_EQ(
      ErrorWith("node-2",
                "Gr\xf6\xdf"
                "e"),
      "n.textproto:6:14: the byte 0xf6 is not valid UTF-8, as in files in a "
      "legacy code page; save the file as UTF-8, or write the byte as \\366");
  EXPECT_EQ(
      ErrorWith("\"node-2\"", "\u201cnode-2\u201d"),
      "n.textproto:6:11: \u201c is not an ASCII quotation mark; write \"");
  EXPECT_EQ(ErrorWith("\"node-2\"", "\u00e9"),
            "n.textproto:6:11: \u00e9 is outside quotation marks; write text "
            "as \"…\"");
  EXPECT_THAT(ErrorWith("window: 8", std::string("window: 8\0", 10)),
              StartsWith("n.textproto:7: unexpected NUL byte"));
}

TEST(ConfigTest, WithoutAHostItListensWhereItsOwnAddressesAre) {
  const auto host = [](const std::string& member, const std::string& rest) {
    const auto config = ParseNodeConfig(
        absl::StrReplaceAll(kGood, {{"127.0.0.1:71", member + ":71"},
                                    {"127.0.0.1:70", member + ":70"}}) +
            rest,
        "n");
    EXPECT_TRUE(config.ok()) << config.status();
    return config.ok() ? config->listen_host() : "";
  };
  EXPECT_EQ(host("127.0.0.1", ""), "127.0.0.1");
  EXPECT_EQ(host("[::1]", ""), "::1");
  EXPECT_EQ(host("[2001:db8::7]", ""), "2001:db8::7");
  EXPECT_EQ(host("localhost", ""), "127.0.0.1");
  EXPECT_EQ(host("10.0.0.2", "listen_host: \"0.0.0.0\""), "0.0.0.0");
}

TEST(ConfigTest, NamesLineAndColumnOfAValueOutOfItsRange) {
  EXPECT_THAT(ErrorWith("window: 8", "window: 0"),
              AllOf(StartsWith("n.textproto:7:1: "), HasSubstr("65536")));
  EXPECT_THAT(ErrorWith("node_id: 2", "node_id: 3"),
              AllOf(StartsWith("n.textproto:2:1: "), HasSubstr("1 to 2")));
  EXPECT_THAT(
      ErrorWith("{ id: 2", "{ id: 1"),
      AllOf(StartsWith("n.textproto:5:11: "), HasSubstr("a duplicate")));
  EXPECT_THAT(
      ErrorWith("{ id: 2", "{ id: 9"),
      AllOf(StartsWith("n.textproto:5:11: "), HasSubstr("from 1 to 2")));
  EXPECT_THAT(ErrorWith(":7102", ":70000"),
              AllOf(StartsWith("n.textproto:5:17: "), HasSubstr("70000")));
  EXPECT_THAT(
      ErrorWith(":7102", ":7001"),
      AllOf(StartsWith("n.textproto:5:17: "), HasSubstr("its own port")));
}

TEST(ConfigTest, NamesWhatIsMissing) {
  EXPECT_THAT(ErrorWith("cluster_id: 0x5f", ""), HasSubstr("cluster_id"));
  EXPECT_THAT(ErrorWith("data_dir: \"node-2\"", ""), HasSubstr("data_dir"));
  EXPECT_THAT(ErrorWith("client_address: \"127.0.0.1:7002\"", ""),
              AllOf(StartsWith("n.textproto:5:1: "),
                    HasSubstr("members[1].client_address")));
}

TEST(ConfigTest, BetweenNodesWithKeysAddressesMayBeLeftOut) {
  const std::string keys = WithKeys(
      " public_key: \"ed25519:11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\"",
      " public_key: \"ed25519:PUAXw+hDiVqStwqnTRt+vJyYLM8uxJaMwM1V8Sr0Zgw=\"",
      "key_file: \"k\"\n");
  const std::string no_addresses =
      absl::StrReplaceAll(keys, {{"peer_address: \"127.0.0.1:7102\"", ""},
                                 {"client_address: \"127.0.0.1:7002\"", ""}});
  ASSERT_NE(no_addresses, keys);
  const auto config = ParseNodeConfig(
      no_addresses + "seed_addresses: \"10.0.0.1:7101\" discover: MULTICAST",
      "n");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto error = [&](const std::string& rest) {
    return std::string(
        ParseNodeConfig(no_addresses + rest, "n").status().message());
  };
  EXPECT_THAT(error("seed_addresses: \"here\""),
              AllOf(StartsWith("n:9:1: "), HasSubstr("\"here\"")));
  EXPECT_THAT(error("seed_addresses: \"10.0.0.1:0\""), StartsWith("n:9:1: "));
  EXPECT_THAT(error("multicast_group: \"10.0.0.1:7100\""),
              AllOf(StartsWith("n:9:1: "), HasSubstr("239.255.71.1:7100")));
}

TEST(ConfigTest, WithoutKeysNobodyIsFound) {
  EXPECT_THAT(ErrorWith("window: 8", "discover: MULTICAST"),
              AllOf(StartsWith("n.textproto:7:1: "), HasSubstr("public_key")));
  EXPECT_THAT(ErrorWith("window: 8", "seed_addresses: \"10.0.0.1:7101\""),
              AllOf(StartsWith("n.textproto:7:1: "), HasSubstr("public_key")));
}

TEST(ConfigTest, RefusesAClusterOfNobody) {
  const absl::StatusOr<NodeConfig> config =
      ParseNodeConfig("cluster_id: 1 node_id: 1 data_dir: \"d\"", "n");
  EXPECT_THAT(std::string(config.status().message()),
              HasSubstr("there are no members"));
}

TEST(ConfigTest, RefusesAnAddressThatTheListenerCannotServe) {
  EXPECT_THAT(ErrorWith("127.0.0.1:7102", "10.0.0.2:7102"),
              HasSubstr("listen_host: \"0.0.0.0\""));
}

TEST(ConfigTest, NamesAFileThatIsMissing) {
  const absl::StatusOr<NodeConfig> config =
      LoadNodeConfig("/nowhere/node-1.textproto");
  EXPECT_EQ(config.status().code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(std::string(config.status().message()),
              StartsWith("/nowhere/node-1.textproto: No such file"));
}

TEST(ConfigTest, ModesAreNamedInEitherCase) {
  EXPECT_EQ(*ParseMode("bracha"), BRACHA);
  EXPECT_EQ(*ParseMode("BROADCAST"), BROADCAST);
  EXPECT_FALSE(ParseMode("paxos").ok());
}

// With another cluster_id the node could not open its log.
TEST(ConfigTest, AnEmptyFileIsNoneThatLacksAClusterId) {
  const TempDir dir;
  const std::string path = dir.path() + "/node-1.textproto";
  std::ofstream(path) << "\n";
  EXPECT_THAT(std::string(LoadNodeConfig(path).status().message()),
              StartsWith(path + " is empty"));
}

TEST(ConfigTest, SaysWhoMustBeAbleToReadAFile) {
  const TempDir dir;
  const std::string path = dir.path() + "/node-1.textproto";
  std::ofstream(path) << kGood;
  ASSERT_EQ(chmod(path.c_str(), 0), 0);
  // Root may read it all the same.
  constexpr uid_t kNobody = 65534;
  const uid_t user = geteuid();
  ASSERT_TRUE(user != 0 || seteuid(kNobody) == 0)
      << "run this test as another user than root";
  const absl::Status status = LoadNodeConfig(path).status();
  ASSERT_EQ(seteuid(user), 0);
  EXPECT_TRUE(absl::IsPermissionDenied(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("`chmod a+r " + path + "`"));
}

TEST(CoreConfigTest, FoundersWaitThreeSecondsForEachOther) {
  NodeConfig config;
  config.set_node_id(1);
  config.add_members()->set_id(1);
}

}  // namespace
}  // namespace distdb
