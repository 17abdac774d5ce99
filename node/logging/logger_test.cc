#include "node/logging/logger.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"

namespace distdb {
namespace {

using ::testing::ContainsRegex;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;

Time now;
Time Now() { return now; }

std::string Told(const std::function<void()>& tell) {
  ::testing::internal::CaptureStderr();
  tell();
  return ::testing::internal::GetCapturedStderr();
}

TEST(LoggerTest, TextIsALineForPeople) {
  Logger logger(NodeId(1), LogLevel::kInfo, LogFormat::kText, &Now);
  EXPECT_THAT(
      Told([&] {
        logger.Log(LogLevel::kInfo, "peer_up", "node 3\nis up", {{"peer", 3u}});
      }),
      MatchesRegex("[0-9]+-[0-9]+-[0-9]+T[0-9]+:[0-9]+:[0-9]+"
                   "\\.[0-9]+Z info \\[node 2\\] node 3 is up\n"));
}

TEST(LoggerTest, JsonIsAnObjectOnALine) {
  Logger logger(NodeId(1), LogLevel::kDebug, LogFormat::kJson, &Now);
  const std::string line = Told([&] {
    logger.Log(LogLevel::kError, "link", "\"wrong\"\n{}%v",
               {{"peer", 3u}, {"problem", "key"}});
  });
  EXPECT_THAT(line,
              MatchesRegex("\\{\"time\":\"[-0-9]+T[:0-9]+\\.[0-9]+Z\",.*\n"));
  EXPECT_THAT(
      line,
      EndsWith("\"level\":\"error\",\"node\":2,\"event\":\"link\",\"message\":"
               "\"\\\"wrong\\\"\\n{}%v\",\"peer\":3,\"problem\":\"key\"}\n"));
}

TEST(LoggerTest, TellsItsLevelAndThoseAbove) {
  for (const LogLevel level :
       {LogLevel::kError, LogLevel::kInfo, LogLevel::kDebug}) {
    Logger logger(NodeId(0), level, LogFormat::kText, &Now);
    const std::string told = Told([&] {
      logger.Log(LogLevel::kError, "e", "an error");
      logger.Log(LogLevel::kInfo, "i", "a notice");
      logger.Log(LogLevel::kDebug, "d", "a detail");
    });
    EXPECT_EQ(std::count(told.begin(), told.end(), '\n'),
              1 + static_cast<int>(level));
  }
}

TEST(LoggerTest, AnEventThatComesTooOftenIsCounted) {
  Logger logger(NodeId(0), LogLevel::kInfo, LogFormat::kText, &Now);
  now = Time(kSecond);
  const std::string told = Told([&] {
    for (int i = 0; i < kLinesAtOnce + 7; ++i) {
      logger.Log(LogLevel::kInfo, "often", "again");
    }
    logger.Log(LogLevel::kInfo, "rare", "another");
  });
  EXPECT_EQ(std::count(told.begin(), told.end(), '\n'), kLinesAtOnce + 1);
  EXPECT_THAT(told, HasSubstr("another\n"));
  now = Time(2 * kSecond);
  EXPECT_THAT(Told([&] { logger.Log(LogLevel::kInfo, "often", "again"); }),
              EndsWith("again (and 7 more like this suppressed)\n"));
}

TEST(LoggerTest, APeerCausesFewLinesAndSuppressesNoneAboutAnother) {
  Logger logger(NodeId(0), LogLevel::kInfo, LogFormat::kText, &Now);
  const std::string told = Told([&] {
    for (now = Time(0); now < Time(kPeerLineInterval); now = now + kSecond / 9)
      logger.Log(LogLevel::kInfo, "clock", "node 3", {{"peer", 3u}});
    logger.Log(LogLevel::kInfo, "clock", "node 4", {{"peer", 4u}});
  });
  EXPECT_EQ(std::count(told.begin(), told.end(), '\n'), kPeerLinesAtOnce + 1);
  EXPECT_THAT(told, EndsWith("node 4\n"));
}

// Logs far more than `writer` takes, and then reads until a later line arrives.
void ExpectNoWaitFor(int reader, int writer) {
  const int before = dup(STDERR_FILENO);
  ASSERT_EQ(dup2(writer, STDERR_FILENO), STDERR_FILENO);
  std::string told;
  {
    Logger logger(NodeId(0), LogLevel::kInfo, LogFormat::kText, &Now);
    for (int i = 0; i < kLinesAtOnce; ++i)
      logger.Log(LogLevel::kInfo, "often", std::string(1000, 'x'));
    for (bool is_logged = false; !absl::StrContains(told, "last");) {
      char bytes[4096];
      const ssize_t got = read(reader, bytes, sizeof(bytes));
      if (got <= 0) break;
      told.append(bytes, static_cast<size_t>(got));
      if (is_logged) continue;
      is_logged = absl::StrContains(told, "suppressed");
      logger.Log(LogLevel::kInfo, "often", is_logged ? "last" : "again");
    }
  }
  dup2(before, STDERR_FILENO);
  EXPECT_THAT(told, ContainsRegex("again \\(and [0-9]{3} more like this"));
  EXPECT_THAT(told, Not(ContainsRegex("x[0-9]"))) << "each has its own line";
  for (const int fd : {before, reader, writer}) close(fd);
}

TEST(LoggerTest, GoesOnWhileAPipeIsNotRead) {
  int ends[2];
  ASSERT_EQ(pipe2(ends, O_CLOEXEC), 0);
  ExpectNoWaitFor(ends[0], ends[1]);
}

TEST(LoggerTest, GoesOnWhileATerminalIsNotRead) {
  const int reader = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  ASSERT_EQ(grantpt(reader), 0);
  ASSERT_EQ(unlockpt(reader), 0);
  ExpectNoWaitFor(reader, open(ptsname(reader), O_RDWR | O_NOCTTY | O_CLOEXEC));
}

// As on a frozen file system, `poll` gives no warning of a write that blocks.
TEST(LoggerTest, GoesOnWhileAWriteBlocksThatSeemedPossible) {
  int ends[2];
  ASSERT_EQ(pipe2(ends, O_CLOEXEC), 0);
  const auto pipe_bytes = static_cast<size_t>(fcntl(ends[1], F_GETPIPE_SZ));
  const int before = dup(STDERR_FILENO);
  ASSERT_EQ(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
  Logger logger(NodeId(0), LogLevel::kInfo, LogFormat::kText, &Now);
  logger.Log(LogLevel::kInfo, "long", std::string(2 * pipe_bytes, 'x'));
  std::string told;
  for (char byte = 0; byte != '\n' && read(ends[0], &byte, 1) == 1;)
    told += byte;
  dup2(before, STDERR_FILENO);
  EXPECT_THAT(told, EndsWith(std::string(2 * pipe_bytes, 'x') + "\n"));
  for (const int fd : {before, ends[0], ends[1]}) close(fd);
}

TEST(LoggerTest, TheJournalHearsTheLevel) {
  for (const LogFormat format : {LogFormat::kText, LogFormat::kJson}) {
    Logger logger(NodeId(0), LogLevel::kInfo, format, &Now);
    const std::string told = Told([&] {
      struct stat error {};
      ASSERT_EQ(fstat(STDERR_FILENO, &error), 0);
      setenv("JOURNAL_STREAM",
             absl::StrCat(error.st_dev, ":", error.st_ino).c_str(), 1);
      logger.Log(LogLevel::kError, "disk", "full");
      logger.Log(LogLevel::kInfo, "disk", "has room");
      // Of another file.
      setenv("JOURNAL_STREAM", "1:2", 1);
      logger.Log(LogLevel::kError, "disk", "full");
      unsetenv("JOURNAL_STREAM");
    });
    const std::string begin = format == LogFormat::kText ? "[12]" : "\\{";
    EXPECT_THAT(told, ContainsRegex(absl::StrCat("^<3>", begin, ".*\n<6>",
                                                 begin, ".*\n", begin)));
  }
}

TEST(LoggerTest, LevelsAndFormatsAreNamed) {
  EXPECT_EQ(*ParseLogLevel("debug"), LogLevel::kDebug);
  EXPECT_THAT(std::string(ParseLogLevel("loud").status().message()),
              HasSubstr("use error, info or debug"));
  EXPECT_EQ(*ParseLogFormat("json"), LogFormat::kJson);
  EXPECT_THAT(std::string(ParseLogFormat("xml").status().message()),
              HasSubstr("use text or json"));
}

}  // namespace
}  // namespace distdb
