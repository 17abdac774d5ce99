#include "node/logging/logger.h"

#include <spdlog/details/null_mutex.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <deque>
#include <initializer_list>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/codec/json.h"
#include "net/token_bucket.h"
#include "node/logging/background_thread.h"
#include "node/logging/journal.h"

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

// Writes to standard error on a thread, since its reader may have stopped, or its disk may hang.
class ErrorSink : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  ErrorSink() {
    StartBackgroundThread([queue = queue_] { Drain(*queue); });
  }
  ~ErrorSink() override {
    std::unique_lock lock(queue_->mutex);
    queue_->is_closed = true;
    AwaitWritten(lock);
  }

  bool HasRoom() const {
    const std::lock_guard lock(queue_->mutex);
    return queue_->unwritten_bytes < kQueuedBytesMax;
  }

 private:
  static constexpr size_t kQueuedBytesMax = size_t{64} * 1024;
  static constexpr std::chrono::milliseconds kPatience{100};

  struct Queue {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<std::string> lines;
    size_t unwritten_bytes = 0;  // With the line that is being written.
    bool is_closed = false;
  };

  static void Drain(Queue& queue) {
    std::unique_lock lock(queue.mutex);
    for (bool is_cut = false;;) {
      queue.changed.wait(
          lock, [&] { return queue.is_closed || !queue.lines.empty(); });
      if (queue.lines.empty()) return;
      const std::string line = std::move(queue.lines.front());
      queue.lines.pop_front();
      lock.unlock();
      // A full disk may have taken only a part of the last line.
      const std::string text = is_cut ? "\n" + line : line;
      const ssize_t written = write(STDERR_FILENO, text.data(), text.size());
      if (written > 0) is_cut = text[static_cast<size_t>(written) - 1] != '\n';
      lock.lock();
      queue.unwritten_bytes -= line.size();
      queue.changed.notify_all();
    }
  }

  void AwaitWritten(std::unique_lock<std::mutex>& lock) {
    queue_->changed.notify_all();
    queue_->changed.wait_for(lock, kPatience,
                             [this] { return queue_->unwritten_bytes == 0; });
  }

  // The process may end right after a line, so this waits for it, unless the thread is behind.
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    std::unique_lock lock(queue_->mutex);
    queue_->lines.emplace_back(line.data(), line.size());
    queue_->unwritten_bytes += line.size();
    if (queue_->unwritten_bytes == line.size()) AwaitWritten(lock);
  }
  void flush_() override {}

  const std::shared_ptr<Queue> queue_ = std::make_shared<Queue>();
};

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

Logger::Limit::Limit(bool is_about_peer)
    : lines(is_about_peer
                ? TokenBucket(kPeerLinesAtOnce, kPeerLineInterval)
                : TokenBucket(kLinesAtOnce, kSecond / kLinesPerSecond)) {}

Logger::Logger(NodeId self, LogLevel level, LogFormat format, Clock clock)
    : self_(self), level_(level), format_(format), clock_(clock) {
  lines_ =
      std::make_unique<spdlog::logger>("distdb", std::make_shared<ErrorSink>());
  auto formatter = std::make_unique<spdlog::pattern_formatter>(
      spdlog::pattern_time_type::utc);
  formatter->add_flag<JournalFlag>('*').set_pattern(PatternOf(format, self));
  lines_->set_formatter(std::move(formatter));
  lines_->set_level(spdlog::level::debug);  // Log filters by level_.
}

Logger::~Logger() = default;

void Logger::Log(LogLevel level, absl::string_view event,
                 absl::string_view text,
                 std::initializer_list<LogField> fields) {
  if (!Tells(level)) return;
  uint64_t peer = 0;
  for (const LogField& field : fields) {
    if (field.name == "peer") peer = std::get<uint64_t>(field.value);
  }
  Limit& limit = limits_.try_emplace({event, peer}, peer != 0).first->second;
  const auto& sink = static_cast<const ErrorSink&>(*lines_->sinks().front());
  if (!sink.HasRoom() || !limit.lines.Take(clock_())) {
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
