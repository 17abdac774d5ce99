// `distdb serve` on a disk that a test has in its hands. For a node with
// --config=DIR/node-1.textproto, no sync ends while DIR/node-1.textproto.syncs_hang exists.

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/strip.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/serve_command.h"

namespace {

std::string config;

void WaitWhile(const char* what) {
  constexpr timespec kMoment{0, 5'000'000};
  const std::string path = config + what;
  while (access(path.c_str(), F_OK) == 0) nanosleep(&kMoment, nullptr);
}

}  // namespace

// In place of the C library's.
extern "C" int fdatasync(int fd) {
  WaitWhile(".syncs_hang");
  return static_cast<int>(syscall(SYS_fdatasync, fd));
}

int main(int argc, char** argv) {
  using distdb::kExitBadUsage;
  const std::vector<std::string> words(argv + 1, argv + argc);
  for (absl::string_view word : words) {
    if (absl::ConsumePrefix(&word, "--config=")) config = std::string(word);
  }
  const std::vector<distdb::Subcommand> subcommands = {
      {"serve", "", "Runs a node.", distdb::ServeFlags(), 0, 0,
       distdb::RunServe, ""}};
  const absl::StatusOr<distdb::CommandLine> line =
      distdb::ParseCommandLine(words, subcommands);
  if (!line.ok() || line->subcommand == nullptr) return kExitBadUsage;
  return line->subcommand->run(line->arguments);
}
