#include "node/command/status_command.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "net/codec/json.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/sign_in.h"
#include "node/command/status_form.h"
#include "node/command/survey.h"

ABSL_DECLARE_FLAG(std::vector<std::string>, addr);
ABSL_DECLARE_FLAG(std::string, dir);
ABSL_DECLARE_FLAG(bool, json);
ABSL_FLAG(bool, watch, false, "Print the output again every second.");
ABSL_FLAG(bool, all, false,
          "Print all fields on a terminal, instead of a summary. Files and "
          "pipes always receive all fields.");

namespace distdb {
namespace {

// The last field of that node's status: an array.
absl::StatusOr<std::string> MembersAsJson(DatabaseClient& client) {
  constexpr absl::string_view kField = R"(,"members":)";
  const absl::StatusOr<std::string> status = client.StatusJson();
  if (!status.ok()) return status;
  if (const size_t at = absl::string_view(*status).find(kField);
      at != std::string::npos) {
    const absl::string_view members = absl::StripSuffix(
        absl::string_view(*status).substr(at + kField.size()), "}\n");
    if (IsJson(members)) return std::string(members);
  }
  return absl::DataLossError("the node's status is malformed");
}

struct StatusReport {
  std::string text;
  bool is_healthy = false;
};

// InvalidArgument for bad usage.
absl::StatusOr<StatusReport> AskForStatus(bool as_json) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  if (dir.empty() || !absl::GetFlag(FLAGS_addr).empty()) {
    absl::StatusOr<DatabaseClient> client = ConnectAsAsked(dir);
    if (!client.ok()) return client.status();
    const absl::StatusOr<std::string> text =
        as_json ? client->StatusJson() : client->Status();
    if (!text.ok()) return text.status();
    return StatusReport{
        *text, !absl::StrContains(
                   *text, as_json ? "\"healthy\":false" : "\nhealthy: no\n")};
  }
  if (absl::Status usage = AccessAsAsked(dir).status(); !usage.ok())
    return usage;
  const absl::StatusOr<Survey> survey = Survey::Take(dir);
  if (!survey.ok()) return survey.status();
  if (!as_json) return StatusReport{survey->Status(), survey->IsHealthy()};
  absl::StatusOr<DatabaseClient> speaker =
      DatabaseClient::Connect(survey->answers.at(survey->Speaker()).access);
  const absl::StatusOr<std::string> members =
      speaker.ok() ? MembersAsJson(*speaker) : speaker.status();
  return StatusReport{survey->StatusAsJson(members.value_or("[]")),
                      survey->IsHealthy()};
}

// What a terminal of so many rows shows without moving the first line away. 0 or less:
// it has not said how many it has.
absl::string_view FirstLines(absl::string_view text, int rows) {
  size_t end = 0;
  for (int row = 0; row < rows && end != absl::string_view::npos; ++row) {
    end = text.find('\n', end + 1);
  }
  return end == 0 ? text : text.substr(0, end);
}

// As --all says, or else as suits people and their tools.
std::string InForm(std::string status) {
  if (isatty(STDOUT_FILENO) != 1) return status;
  if (!absl::GetFlag(FLAGS_all)) {
    status = BriefStatus(status) + "(--all prints all fields)\n";
  } else {
    // The first line may be out of sight.
    status += status.substr(0, status.find('\n') + 1);
  }
  // Each takes the place of the last.
  winsize size{};
  if (!absl::GetFlag(FLAGS_watch) ||
      ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
    return status;
  return absl::StrCat("\033[H\033[2J", FirstLines(status, size.ws_row - 1));
}

int PrintStatus() {
  const bool as_json = absl::GetFlag(FLAGS_json);
  const absl::StatusOr<StatusReport> status = AskForStatus(as_json);
  if (!status.ok()) return FailToConnect(status.status());
  std::fputs((as_json ? status->text : InForm(status->text)).c_str(), stdout);
  return status->is_healthy ? kExitDone : kExitFailed;
}

}  // namespace

std::vector<absl::string_view> NodesFlags() {
  return WithConnectFlags({"dir", "json"});
}
std::vector<absl::string_view> StatusFlags() {
  return WithConnectFlags({"dir", "all", "json", "watch"});
}

int RunNodes(const std::vector<std::string>& /*arguments*/) {
  absl::StatusOr<DatabaseClient> client =
      ConnectAsAsked(ResolvePath(absl::GetFlag(FLAGS_dir)));
  if (!client.ok()) return FailToConnect(client.status());
  const bool as_json = absl::GetFlag(FLAGS_json);
  const absl::StatusOr<std::string> text =
      as_json ? MembersAsJson(*client) : client->Nodes();
  if (!text.ok()) return Fail(kExitFailed, text.status());
  std::printf("%s%s", text->c_str(), as_json ? "\n" : "");
  return kExitDone;
}

int RunStatus(const std::vector<std::string>& /*arguments*/) {
  int code = PrintStatus();
  while (absl::GetFlag(FLAGS_watch) && code != kExitBadUsage &&
         std::fflush(stdout) == 0) {
    absl::SleepFor(absl::Seconds(1));
    if (isatty(STDOUT_FILENO) != 1 && !absl::GetFlag(FLAGS_json)) std::puts("");
    code = PrintStatus();
  }
  return code;
}

}  // namespace distdb
