// A node whose clients have to say who they are, as `distdb init` makes it for several
// machines; here on this one alone.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "node/demo/port_reservation.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr ChildExit kDone{0, 0};

// The last certificate of a file: the cluster's CA, or else the one with the node's own key.
// Only these have the same bytes each time.
std::string LastOf(const std::string& certificates) {
  const size_t at = certificates.rfind("-----BEGIN CERTIFICATE-----");
  return at == std::string::npos ? "" : certificates.substr(at);
}

class UsersTest : public ::testing::Test {
 protected:
  // For clients, for peers 100 above, and for HTTP 100 above those.
  static std::vector<PortReservation> ReservePorts() {
    while (true) {
      auto clients = PortReservation::Reserve(0);
      if (!clients.ok() || clients->port() > 65'000) continue;
      auto peers = PortReservation::Reserve(clients->port() + 100);
      if (!peers.ok()) continue;
      auto http = PortReservation::Reserve(clients->port() + 200);
      if (!http.ok()) continue;
      std::vector<PortReservation> all;
      all.push_back(*std::move(clients));
      all.push_back(*std::move(peers));
      all.push_back(*std::move(http));
      return all;
    }
  }

  Finished Run(std::vector<std::string> words, const std::string& flag = "") {
    words.push_back(absl::StrCat("--addr=127.0.0.1:", port_));
    if (!flag.empty()) words.push_back(flag);
    if (std::filesystem::exists(cluster_ + "/ca.pem")) words.push_back(trust_);
    return RunDistdb(words);
  }

  // Makes the cluster one whose node signs its own certificates.
  void RemoveCa() {
    const std::string text = ReadFile(config_);
    WriteFile(config_, text.substr(0, text.find("issued_certificate:")));
    WriteFile(cluster_ + "/ca.pem", RunDistdb({"certificate", config_}).out);
  }

  TempDir dir_;
  const std::vector<PortReservation> ports_ = ReservePorts();
  const int port_ = ports_[0].port();
  const std::string cluster_ = dir_.path() + "/cluster";
  const std::string config_ = cluster_ + "/node-1.textproto";
  const std::string trust_ = "--tls_ca=" + cluster_ + "/ca.pem";
  const std::string as_default_ =
      absl::StrCat("--password_file=", cluster_, "/password");
};

TEST_F(UsersTest, OnlyWhoHasAPasswordReadsAndWrites) {
  const Finished init =
      RunDistdb({"init", "--hosts=127.0.0.1",
                 absl::StrCat("--base_port=", port_), "--dir=" + cluster_});
  ASSERT_EQ(init.exit, kDone) << init.err;
  EXPECT_THAT(init.err, AllOf(HasSubstr(as_default_), HasSubstr(trust_)));
  EXPECT_THAT(init.out,
              HasSubstr("'chmod a+r /etc/distdb/node.textproto && systemctl "))
      << "the service's user reads it";
  const Finished user =
      RunDistdb({"user", "reader", "--rights=read", "--keys=app:*"});
  ASSERT_EQ(user.exit, kDone) << user.err;
  std::ofstream(config_, std::ios::app) << user.out;
  const std::string password = user.err.substr(user.err.rfind(' ') + 1);
  // As an editor of Windows saves it.
  std::ofstream(dir_.path() + "/reader")
      << "\xEF\xBB\xBF" << password.substr(0, 32) << "\r\n";

  Program node({DistdbPath(), "serve", "--config=" + config_});
  EXPECT_THAT(Run({"found"}).err, HasSubstr("NOAUTH"));
  ASSERT_EQ(Run({"found"}, as_default_).exit, kDone) << node.Err();
  ASSERT_TRUE(Eventually([&] {
    return Run({"put", "app:name", "alice"}, as_default_).exit == kDone;
  })) << node.Err();
  EXPECT_THAT(node.Err(), Not(HasSubstr("may read and write")));
  const Finished stranger = Run({"get", "app:name"});
  EXPECT_EQ(stranger.exit, (ChildExit{1, 0}));
  EXPECT_THAT(stranger.err,
              AllOf(HasSubstr("NOAUTH"), HasSubstr("--password_file")));

  const std::string as_reader = "--password_file=" + dir_.path() + "/reader";
  const auto read = [&](std::vector<std::string> words) {
    words.push_back("--user=reader");
    return Run(std::move(words), as_reader);
  };
  EXPECT_EQ(read({"get", "app:name"}).out, "alice\n");
  EXPECT_THAT(read({"get", "other"}).err, HasSubstr("NOPERM"));
  EXPECT_THAT(read({"put", "app:name", "bob"}).err, HasSubstr("NOPERM"));
  EXPECT_THAT(read({"backup", dir_.path() + "/backup"}).err,
              HasSubstr("NOPERM"));
  EXPECT_EQ(read({"status"}).exit, kDone);
  EXPECT_THAT(Run({"get", "app:name"}, as_reader).err, HasSubstr("WRONGPASS"))
      << "it is that of another user";

  const std::string address = absl::StrCat("--addr=127.0.0.1:", port_);
  EXPECT_THAT(RunDistdb({"status", address, as_default_}).err,
              HasSubstr("this port requires TLS"));
  // Another node's certificate is not trusted.
  const std::string other = dir_.path() + "/other";
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--client_tls", "--dir=" + other}).exit,
      kDone);
  EXPECT_THAT(RunDistdb({"status", address, as_default_,
                         "--tls_ca=" + other + "/ca.pem"})
                  .err,
              HasSubstr("the node's certificate is not trusted"));
  const Finished printed = RunDistdb({"certificate", config_});
  EXPECT_EQ(LastOf(printed.out), LastOf(ReadFile(cluster_ + "/ca.pem")));
  // As the Debian package's service has them.
  const std::string etc = dir_.path() + "/etc";
  std::filesystem::create_directory(etc);
  std::filesystem::copy_file(config_, etc + "/node.textproto");
  std::filesystem::rename(cluster_ + "/node-1/key.pem", etc + "/key.pem");
  const Finished there = RunDistdb({"certificate", etc + "/node.textproto"});
  EXPECT_EQ(LastOf(there.out), LastOf(printed.out)) << there.err;
  node.Signal(SIGTERM);
  EXPECT_EQ(node.Wait(), kDone);
}

TEST_F(UsersTest, ANodeShowsACopyOfACertificateThatItCannotRead) {
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--client_tls", "--http_base_port=0",
                 absl::StrCat("--base_port=", port_), "--dir=" + cluster_})
          .exit,
      kDone);
  RemoveCa();
  std::ofstream(config_, std::ios::app)
      << "client_certificate_file: \"roots/own.pem\"\n";
  std::ofstream(cluster_ + "/roots") << "no folder: it cannot be read";
  const std::string copies = dir_.path() + "/copies";
  std::filesystem::create_directory(copies);
  const std::vector<std::string> serve{DistdbPath(), "serve",
                                       "--config=" + config_,
                                       "--certificate_copies=" + copies};
  const Finished without = RunProgram(serve, "");
  EXPECT_EQ(without.exit, (ChildExit{2, 0}));
  EXPECT_THAT(without.err, AllOf(HasSubstr("/roots/own.pem: Not a directory"),
                                 HasSubstr("/etc/distdb/*.pem")));
  std::ofstream(copies + "/own.pem") << LastOf(ReadFile(cluster_ + "/ca.pem"))
                                     << ReadFile(cluster_ + "/node-1/key.pem");
  Program node(serve);
  EXPECT_TRUE(Eventually([&] {
    return Run({"put", "k", "v"}).exit == kDone;
  })) << node.Err();
}

TEST_F(UsersTest, AFlagMayLetANodeWithoutACaListenElsewhere) {
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--client_tls", "--http_base_port=0",
                 absl::StrCat("--base_port=", port_), "--dir=" + cluster_})
          .exit,
      kDone);
  RemoveCa();
  Program node({DistdbPath(), "serve", "--config=" + config_,
                "--listen_host=127.0.0.2"});
  const std::string there = absl::StrCat("--addr=127.0.0.2:", port_);
  EXPECT_TRUE(Eventually([&] {
    return RunDistdb({"put", "k", "v", there, trust_}).exit == kDone;
  })) << RunDistdb({"put", "k", "v", there, trust_}).err;
}

TEST_F(UsersTest, ARunningNodeReadsItsUsersAgain) {
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--dir=" + cluster_, "--http_base_port=0",
                 absl::StrCat("--base_port=", port_)})
          .exit,
      kDone);
  Program node({DistdbPath(), "serve", "--config=" + config_});
  ASSERT_TRUE(Eventually([&] {
    return Run({"put", "k", "v"}).exit == kDone;
  })) << node.Err();
  const auto drawn = [&](const std::string& name) {
    const Finished user = RunDistdb({"user", name});
    EXPECT_EQ(user.exit, kDone) << user.err;
    const size_t at = user.err.rfind(' ') + 1;
    std::ofstream(dir_.path() + "/" + name) << user.err.substr(at, 32);
    return user.out;
  };
  const std::string other = dir_.path() + "/other";
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--client_tls", "--dir=" + other}).exit,
      kDone);
  EXPECT_THAT(Run({"get", "k"}, "--tls_ca=" + other + "/ca.pem").err,
              HasSubstr("does not use TLS: connect without it"));

  const std::string before = ReadFile(config_);
  const std::string a = drawn("a");
  const auto as = [&](const std::string& name) {
    return Run({"get", "k", "--user=" + name},
               "--password_file=" + dir_.path() + "/" + name);
  };
  std::ofstream(config_) << before << a;
  node.Signal(SIGHUP);
  ASSERT_TRUE(Eventually([&] { return as("a").out == "v\n"; })) << node.Err();
  EXPECT_THAT(Run({"get", "k"}).err, HasSubstr("NOAUTH"));
  // Another one takes its place, and an open connection of the first one ends.
  Program watcher({"/usr/bin/redis-cli", "-p", absl::StrCat(port_), "--user",
                   "a", "--pass", ReadFile(dir_.path() + "/a"),
                   "--no-auth-warning", "SUBSCRIBE", "__keyspace@0__:k"});
  ASSERT_TRUE(Eventually([&] { return !watcher.Out().empty(); }))
      << watcher.Err();
  std::ofstream(config_) << before << drawn("b");
  node.Signal(SIGHUP);
  ASSERT_TRUE(Eventually([&] { return as("b").out == "v\n"; })) << node.Err();
  EXPECT_THAT(as("a").err, HasSubstr("WRONGPASS"));
  EXPECT_TRUE(Eventually([&] {
    return watcher.Err().find("closed") != std::string::npos ||
           watcher.Out().find("closed") != std::string::npos;
  })) << watcher.Out()
      << watcher.Err();
  std::ofstream(config_) << before << "users { name: \"a b\" }\n";
  node.Signal(SIGHUP);
  EXPECT_TRUE(Eventually([&] {
    return node.Err().find("are unchanged") != std::string::npos;
  })) << node.Err();
  EXPECT_EQ(as("b").out, "v\n");

  // Other changes are named, and do not hold back those of users.
  EXPECT_THAT(node.Err(), Not(HasSubstr("does not apply")));
  std::ofstream(config_) << before << a
                         << "memory_max: 4000000000 window: 64\n"
                            "idle_timeout_ms: 6000\n";
  node.Signal(SIGHUP);
  ASSERT_TRUE(Eventually([&] { return as("a").out == "v\n"; })) << node.Err();
  EXPECT_THAT(node.Err(),
              HasSubstr("does not apply the change of idle_timeout_ms, "
                        "memory_max; restart the node"));
}

TEST_F(UsersTest, AnAddressHasAsManyClientsAsTheConfigurationSays) {
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--dir=" + cluster_, "--http_base_port=0",
                 absl::StrCat("--base_port=", port_)})
          .exit,
      kDone);
  std::ofstream(config_, std::ios::app) << "clients_per_address_max: 1\n";
  Program node({DistdbPath(), "serve", "--config=" + config_});
  ASSERT_TRUE(Eventually([&] { return Run({"status"}).exit == kDone; }))
      << node.Err();
  const auto first = StartConnect({"127.0.0.1", static_cast<uint16_t>(port_)});
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_TRUE(Eventually([&] {
    return Run({"status"})
               .err.find(
                   "max number of clients reached for "
                   "127.0.0.1") != std::string::npos;
  }));
  EXPECT_TRUE(Eventually([&] {
    return node.Err().find("refused, the last from 127.0.0.1") !=
           std::string::npos;
  })) << node.Err();
}

TEST_F(UsersTest, ANewUserHasNoPasswordOfAnotherOneUntold) {
  const Finished user = RunProgram({"/usr/bin/env", "DISTDB_PASSWORD=operators",
                                    DistdbPath(), "user", "reports"});
  EXPECT_EQ(user.exit, kDone);
  EXPECT_THAT(user.err, HasSubstr("The password is the one in"));

  // With these the administrator signs in.
  const std::string file = dir_.path() + "/administrators";
  std::ofstream(file) << "administrators";
  for (const std::vector<std::string>& variables :
       std::vector<std::vector<std::string>>{
           {"DISTDB_PASSWORD_FILE=" + file},
           {"DISTDB_USER=admin", "DISTDB_PASSWORD=administrators"}}) {
    std::vector<std::string> words{"/usr/bin/env"};
    words.insert(words.end(), variables.begin(), variables.end());
    words.insert(words.end(), {DistdbPath(), "user", "reports"});
    EXPECT_THAT(RunProgram(words).err, HasSubstr("(shown only once): "))
        << variables[0];
  }
}

TEST_F(UsersTest, WhileAPasswordChangesBothAreGood) {
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--dir=" + cluster_, "--http_base_port=0",
                 absl::StrCat("--base_port=", port_)})
          .exit,
      kDone);
  const std::string open = ReadFile(config_);
  const auto password_into = [&](const std::string& file,
                                 const Finished& user) {
    EXPECT_EQ(user.exit, kDone) << user.err;
    std::ofstream(dir_.path() + "/" + file)
        << user.err.substr(user.err.rfind(' ') + 1, 32);
    return user.out;
  };
  const std::string before =
      password_into("old", RunDistdb({"user", "a", "--keys=k*"}));
  std::ofstream(config_) << open << before;
  const std::string both =
      password_into("new", RunDistdb({"user", "a", "--change=" + config_}));
  EXPECT_THAT(both, HasSubstr("keys: \"k*\""));
  std::ofstream(config_) << open << both;
  Program node({DistdbPath(), "serve", "--config=" + config_});
  const auto get_with = [&](const std::string& file) {
    return Run({"get", "k", "--user=a"},
               absl::StrCat("--password_file=", dir_.path(), "/", file));
  };
  ASSERT_TRUE(Eventually([&] { return get_with("new").out == "(nil)\n"; }))
      << node.Err();
  EXPECT_EQ(get_with("old").out, "(nil)\n");

  const size_t line = both.find("  earlier_password");
  ASSERT_NE(line, std::string::npos);
  std::ofstream(config_) << open << both.substr(0, line)
                         << both.substr(both.find('\n', line) + 1);
  node.Signal(SIGHUP);
  EXPECT_TRUE(Eventually([&] {
    return get_with("old").err.find("WRONGPASS") != std::string::npos;
  })) << node.Err();
  EXPECT_EQ(get_with("new").out, "(nil)\n");
  EXPECT_THAT(RunDistdb({"user", "b", "--change=" + config_}).err,
              HasSubstr("has no user b"));
}

TEST_F(UsersTest, AStarBesideOtherPatternsStandsForAllKeys) {
  EXPECT_THAT(RunDistdb({"user", "a", "--keys=a:*,b:*"}).out,
              AllOf(HasSubstr("keys: \"a:*\""), HasSubstr("keys: \"b:*\"")));
  const Finished all = RunDistdb({"user", "a", "--keys=a:*, *"});
  EXPECT_EQ(all.exit, kDone) << all.err;
  EXPECT_THAT(all.out, Not(HasSubstr("keys")));
}

TEST_F(UsersTest, WhatIsWrongWithAUserIsSaid) {
  EXPECT_THAT(RunDistdb({"user", "a b"}).err, HasSubstr("without spaces"));
  EXPECT_THAT(RunDistdb({"user", "a", "--rights=rule"}).err,
              HasSubstr("use read, write, backup"));
  EXPECT_THAT(RunDistdb({"user", "a", "--rights="}).err,
              HasSubstr("use for example --rights=read,write"))
      << "as of a shell's variable that is not set";
  EXPECT_THAT(RunDistdb({"user", "a", "--keys=" + std::string(2000, 'k')}).err,
              HasSubstr("use at most 1024 bytes"));
  EXPECT_THAT(Run({"get", "k"}, "--user=a").err,
              HasSubstr("--user needs a password"));
  EXPECT_THAT(Run({"get", "k"}, "--password_file=/none").err,
              HasSubstr("/none: No such file"));
  ASSERT_EQ(RunDistdb({"init", "--nodes=1", "--dir=" + cluster_}).exit, kDone);
  std::ofstream(config_, std::ios::app)
      << "users { name: \"a\" password: \"secret\" }\n";
  const Finished serve = RunDistdb({"serve", "--config=" + config_});
  EXPECT_EQ(serve.exit, (ChildExit{2, 0}));
  EXPECT_THAT(serve.err, AllOf(HasSubstr("password of user a"),
                               HasSubstr("`distdb user a`")));
}

}  // namespace
}  // namespace distdb
