#include "node/command/log_flags.h"

#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/logging/logger.h"
#include "node/logging/narrator.h"

ABSL_FLAG(std::string, log, "info",
          "The level of logging to standard error: error, info or debug.");
ABSL_FLAG(std::string, log_format, "text",
          "The log format: text, or json with one object per line.");
ABSL_FLAG(std::vector<std::string>, log_phases, {},
          "With --log=debug: log only these protocol phases: send, echo, "
          "ready, delivering, delivered, pull, payload, watermark, hello.");

namespace distdb {

absl::StatusOr<NarratorOptions> ReadLogFlags() {
  const absl::StatusOr<LogLevel> level =
      ParseLogLevel(absl::GetFlag(FLAGS_log));
  if (!level.ok()) return level.status();
  const absl::StatusOr<LogFormat> format =
      ParseLogFormat(absl::GetFlag(FLAGS_log_format));
  if (!format.ok()) return format.status();
  absl::StatusOr<LogPhases> phases =
      ParseLogPhases(absl::GetFlag(FLAGS_log_phases));
  if (!phases.ok()) return phases.status();
  if (!phases->empty() && *level != LogLevel::kDebug) {
    return absl::InvalidArgumentError(
        "--log_phases filters the debug log, and needs --log=debug");
  }
  return NarratorOptions{*level, *format, *std::move(phases)};
}

}  // namespace distdb
