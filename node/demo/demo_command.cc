#include "node/demo/demo_command.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/log_flags.h"
#include "node/config/config.pb.h"
#include "node/demo/interrupt_guard.h"
#include "node/demo/line_reader.h"
#include "node/demo/local_cluster.h"
#include "node/demo/shell.h"
#include "node/demo/tour.h"
#include "node/logging/narrator.h"

namespace distdb {
namespace {

// What `distdb serve` would take from the environment although it can be of one node
// alone, or is in the files of this cluster.
constexpr const char* kOfOneNode[] = {"DISTDB_CERTIFICATE_COPIES",
                                      "DISTDB_DATA_DIR",
                                      "DISTDB_DISCOVER",
                                      "DISTDB_JOIN",
                                      "DISTDB_KEY_FILE",
                                      "DISTDB_LISTEN_HOST",
                                      "DISTDB_MODE",
                                      "DISTDB_RECORD"};

// For people: standard output is for results.
void Notice(const std::string& what) {
  std::fprintf(stderr, "%s\n", what.c_str());
}

void Introduce(const LocalCluster& cluster) {
  for (const int id : cluster.Members()) {
    const Endpoint& endpoint = cluster.endpoint(id);
    const std::string& http = cluster.http_address(id);
    const bool serves = cluster.Serves(id);
    Notice(absl::StrCat("  node ", id, "  ", ToString(endpoint),
                        serves ? absl::StrCat("  redis-cli -p ", endpoint.port)
                               : "  votes only",
                        http.empty()
                            ? ""
                            : absl::StrCat(serves ? "  etcd, " : "  ",
                                           "dashboard http://", http, "/")));
  }
}

// A bar on a terminal; `100` ends the line.
void ShowFilling(int id, int percent) {
  constexpr int kWidth = 25;
  std::string bar;
  for (int i = 0; i < kWidth; ++i) {
    bar += i * 100 < percent * kWidth ? "█" : "░";
  }
  std::fprintf(stderr, "\rnode %d is catching up  %s %3d%%%s", id, bar.c_str(),
               percent, percent < 100 ? "" : "\n");
}

// Reads commands from standard input until its end or `quit`.
class Session {
 public:
  explicit Session(LocalCluster* cluster) : shell_(cluster) {}

  bool terminal() const { return lines_.is_terminal(); }
  // Whether there was any command.
  bool used() const { return used_; }
  int exit_code() const { return terminal() ? kExitDone : exit_code_; }

  void Run() {
    int number = 0;
    while (const std::optional<std::string> line = lines_.Next()) {
      ++number;
      if (absl::StripAsciiWhitespace(*line).empty()) continue;
      used_ = true;
      const Shell::Outcome outcome = shell_.Run(*line);
      std::fputs(outcome.text.c_str(), stdout);
      std::fflush(stdout);
      if (!outcome.status.ok()) Report(number, outcome.status);
      // Without a reader there is nothing to go on for; main says so.
      if (outcome.quit || std::ferror(stdout) != 0) return;
    }
  }

 private:
  void Report(int number, const absl::Status& status) {
    // A person has seen the (nil).
    if (terminal() && absl::IsNotFound(status)) return;
    const int code =
        absl::IsInvalidArgument(status) ? kExitBadUsage : kExitFailed;
    exit_code_ = std::max(exit_code_, code);
    Fail(code, terminal()
                   ? std::string(status.message())
                   : absl::StrCat("line ", number, ": ", status.message()));
  }

  Shell shell_;
  LineReader lines_{"distdb> "};
  bool used_ = false;
  int exit_code_ = kExitDone;
};

// Whether flags ask for another cluster than the one that is there.
bool AsksForAnother(const LocalCluster& cluster) {
  const absl::StatusOr<ReplicationMode> mode = ReadModeFlag(cluster.mode());
  return cluster.existing() &&
         ((mode.ok() && *mode != cluster.mode()) ||
          absl::GetFlag(FLAGS_nodes).value_or(cluster.voters()) !=
              cluster.voters());
}

int RunCluster(LocalCluster& cluster) {
  Notice(absl::StrCat(
      cluster.existing() ? "Restarting the " : "Starting ",
      cluster.Members().size(), " nodes (",
      absl::AsciiStrToLower(ReplicationMode_Name(cluster.mode())),
      cluster.existing() ? ") that are in " : ") with their files in ",
      cluster.dir(), " …"));
  if (!cluster.existing()) Notice(DescribeMode(cluster.mode()));
  if (AsksForAnother(cluster)) {
    Notice(
        "The existing cluster is unchanged: --mode and --nodes are for a new "
        "cluster, in another --dir.");
  }
  absl::Status started = cluster.StartAll();
  if (!started.ok()) return Fail(kExitFailed, started);
  Introduce(cluster);
  Session session(&cluster);
  if (session.terminal())
    Notice("All nodes are connected. `help` lists commands.");
  session.Run();
  if (session.used() || session.terminal()) return session.exit_code();
  return RunTour(cluster) ? kExitDone : kExitFailed;
}

}  // namespace

int RunDemo(const std::vector<std::string>&) {
  const absl::StatusOr<ClusterFlags> flags = ReadClusterFlags();
  if (!flags.ok()) return Fail(kExitBadUsage, flags.status());
  LocalClusterOptions options;
  options.log = absl::GetFlag(FLAGS_log);
  const absl::StatusOr<NarratorOptions> log = ReadLogFlags();
  if (!log.ok()) return Fail(kExitBadUsage, log.status());
  options.insecure = absl::GetFlag(FLAGS_insecure);
  if (options.insecure && flags->mode != BRACHA && flags->mode != BROADCAST)
    return Fail(kExitBadUsage,
                "--insecure needs --mode=bracha or --mode=broadcast; the other "
                "modes need the keys of the nodes");
  if (!flags->endpoint_hosts.empty())
    return Fail(
        kExitBadUsage,
        "--endpoints must be a count for this command, as in --endpoints=1");
  options.nodes = flags->nodes;
  options.endpoints = flags->endpoints;
  options.mode = flags->mode;
  options.base_port = flags->base_port;
  options.http = true;
  options.value_bytes_max = flags->value_bytes_max;
  options.memory_max = flags->memory_max;
  options.dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  // Who stops reading what this prints must not end it before it has cleaned
  // up.
  signal(SIGPIPE, SIG_IGN);
  for (const char* const variable : kOfOneNode) unsetenv(variable);
  InterruptGuard guard;
  const absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
      LocalCluster::Create(options);
  if (!cluster.ok()) return Fail(kExitBadUsage, cluster.status());
  if (isatty(STDERR_FILENO) == 1) (*cluster)->WatchFilling(&ShowFilling);
  guard.Watch([&] {
    LineReader::LeaveTerminal();
    (*cluster)->Abandon();
  });
  const int code = RunCluster(**cluster);
  guard.Rest();
  return code;
}

}  // namespace distdb
