#include "sim/command/program.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/campaign/tier.h"

namespace distdb::sim {
namespace {

std::string& Program() {
  static std::string program = "sim/sim";
  return program;
}

}  // namespace

void NoteProgram(absl::string_view argv0) {
  if (!argv0.empty()) Program() = std::string(argv0);
}

std::string CommandLine(absl::string_view arguments) {
  // Where Bazel puts either simulator.
  const bool is_built =
      absl::EndsWith(absl::StrCat("/", Program()), "/sim/sim");
  return is_built ? absl::StrCat("./bazelw run ", CurrentTier().target, " -- ",
                                 arguments)
                  : absl::StrCat(Program(), " ", arguments);
}

std::string ProgramName() { return Program().substr(Program().rfind('/') + 1); }

}  // namespace distdb::sim
