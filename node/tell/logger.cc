#include "node/tell/logger.h"

#include <fcntl.h>
#include <poll.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/types.h"
#include "net/codec/json.h"
#include "net/token_bucket.h"
#include "node/tell/journal.h"

namespace distdb {
namespace {

spdlog::level::level_enum Native(LogLevel level) {
  switch (level) {
    case LogLevel::kError:
      return spdlog::level::err;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kDebug:
      return spdlog::level::debug;
  }
  return spdlog::level::err;
}

// %*: where the line goes to the journal, its level for that.
class JournalFlag : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& line) override {
    const absl::string_view mark = JournalMark(
        message.level == spdlog::level::err    ? JournalLevel::kError
        : message.level == spdlog::level::info ? JournalLevel::kInfo
                                               : JournalLevel::kDebug);
    line.append(mark.data(), mark.data() + mark.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<JournalFlag>();
  }
};

// spdlog adds time and level to what is given as %v.
std::string PatternOf(LogFormat format, NodeId self) {
  if (format == LogFormat::kJson) {
    return "%*{\"time\":\"%Y-%m-%dT%H:%M:%S.%fZ\",\"level\":\"%l\",%v";
  }
  return absl::StrCat("%*%Y-%m-%dT%H:%M:%S.%eZ %l [node ", self.value() + 1,
                      "] %v");
}

// A terminal says that it takes more where it has room for a part of a line, and
// lets wait who then writes all of it. So it is opened anew, to cut that line.
// Others who have it open are not concerned.
void OpenTerminalAnew() {
  if (isatty(STDERR_FILENO) == 0) return;
  const int terminal =
      open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  if (terminal < 0) return;  // It may be another user's.
  dup2(terminal, STDERR_FILENO);
  close(terminal);
}

// Whether a line can be written at once. The reader may have stopped: a
// terminal, a pager, or a service that is stuck.
bool TakesLines() {
  pollfd error{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  return poll(&error, 1, /*timeout=*/0) != 0;
}

// Ends the last line, if it was cut. False: there is no room even for that.
bool EndCutLine() {
  if (std::ferror(stderr) == 0) return true;
  std::clearerr(stderr);
  return std::fputc('\n', stderr) != EOF;
}

}  // namespace

absl::StatusOr<LogLevel> ParseLogLevel(absl::string_view text) {
  if (text == "error") return LogLevel::kError;
  if (text == "info") return LogLevel::kInfo;
  if (text == "debug") return LogLevel::kDebug;
  return absl::InvalidArgumentError(absl::StrCat(
      "--log=", text, " is not a log level; use error, info or debug"));
}

absl::StatusOr<LogFormat> ParseLogFormat(absl::string_view text) {
  if (text == "text") return LogFormat::kText;
  if (text == "json") return LogFormat::kJson;
  return absl::InvalidArgumentError(absl::StrCat(
      "--log_format=", text, " is not a log format; use text or json"));
}

Logger::Limit::Limit() : lines(kLinesAtOnce, kSecond / kLinesPerSecond) {}

Logger::Logger(NodeId self, LogLevel level, LogFormat format, Clock clock)
    : self_(self), level_(level), format_(format), clock_(clock) {
  OpenTerminalAnew();
  lines_ = std::make_unique<spdlog::logger>(
      "distdb", std::make_shared<spdlog::sinks::stderr_sink_st>());
  auto formatter = std::make_unique<spdlog::pattern_formatter>(
      spdlog::pattern_time_type::utc);
  formatter->add_flag<JournalFlag>('*').set_pattern(PatternOf(format, self));
  lines_->set_formatter(std::move(formatter));
  lines_->set_level(spdlog::level::debug);  // Log filters by level_.
  // A node goes on without its log.
  lines_->set_error_handler([](const std::string&) {});
}

Logger::~Logger() = default;

void Logger::Log(LogLevel level, absl::string_view event,
                 absl::string_view text,
                 std::initializer_list<LogField> fields) {
  if (!Tells(level)) return;
  Limit& limit = limits_[event];
  if (!TakesLines() || !EndCutLine() || !limit.lines.Take(clock_())) {
    ++limit.left_out;
    return;
  }
  const uint64_t left_out = std::exchange(limit.left_out, 0);
  std::string line;
  if (format_ == LogFormat::kText) {
    line = absl::StrReplaceAll(text, {{"\n", " "}});
    if (left_out > 0) {
      absl::StrAppend(&line, " (and ", left_out, " more like this suppressed)");
    }
  } else {
    JsonObject json("node", self_.value() + 1, "event", event, "message", text);
    for (const LogField& field : fields) {
      std::visit([&](auto value) { json.Add(field.name, value); }, field.value);
    }
    if (left_out > 0) json.Add("left_out", left_out);
    // spdlog's pattern opens the object, with the time and the level.
    line = json.Finish().substr(1);
  }
  lines_->log(Native(level), spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace distdb
