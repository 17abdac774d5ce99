#include "node/demo/tour.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "node/demo/local_cluster.h"
#include "node/demo/shell.h"

namespace distdb {
namespace {

class Tour {
 public:
  explicit Tour(LocalCluster& cluster)
      : cluster_(cluster),
        mode_(RowOf(static_cast<Mode>(cluster.mode()))),
        shell_(&cluster) {}

  bool Run() {
    const int n = cluster_.nodes();
    if (std::ssize(cluster_.Members()) < n) {
      Say("The tour is skipped, because nodes were removed from this cluster.");
      return true;
    }
    if (cluster_.has_endpoints()) return RunWithEndpoints();
    const int reader = std::min(3, n);
    Say("A write at node 1 …");
    Show("put name alice", shell_.PutAt(1, "name", "alice"));
    Say(absl::StrCat("… is read at node ", reader,
                     ", which waits until it has applied the write:"));
    Expect("alice", "get name", shell_.GetAt(reader, "name"));
    if (!MayLoseOne()) {
      int enough = n;
      while (mode_.faults_max(enough) == 0) ++enough;
      Say(absl::StrCat("A cluster of fewer than ", enough,
                       " nodes tolerates no faulty node; the rest of the tour "
                       "needs --nodes=",
                       enough, "."));
      return ok_;
    }
    Say(absl::StrCat("Node ", n, " crashes …"));
    Show(absl::StrCat("kill ", n), shell_.Run(absl::StrCat("kill ", n)));
    Say("… and writes continue:");
    Show("put name bob", shell_.PutAt(1, "name", "bob"));
    Expect("bob", "get name", shell_.GetAt(std::min(reader, n - 1), "name"));
    Say("It restarts …");
    Show(absl::StrCat("restart ", n), shell_.Run(absl::StrCat("restart ", n)));
    Say(absl::StrCat("… and node ", n,
                     " itself has the write that it missed:"));
    Expect("bob", "get name", shell_.GetAt(n, "name"));
    if (mode_.FillsDisks()) {
      Say(absl::StrCat(
          "Its disk is lost. The other nodes have all its data, and node ", n,
          " recovers by state transfer:"));
      Show(absl::StrCat("wipe ", n), shell_.Run(absl::StrCat("wipe ", n)));
      Expect("bob", "get name", shell_.GetAt(n, "name"));
    }
    Show("nodes", shell_.Run("nodes"));
    return ok_;
  }

 private:
  bool RunWithEndpoints() {
    const int endpoint = cluster_.FirstServer();
    Say(absl::StrCat(
        "Node ", endpoint,
        " is an endpoint. It signs this write, and the voters order it:"));
    Show("put name alice", shell_.PutAt(endpoint, "name", "alice"));
    const absl::Status refused = shell_.PutAt(1, "name", "eve").status;
    Say(
        absl::StrCat("Node 1 is a voter, and has no grant to write:\n"
                     "> put name eve\n",
                     refused.message()));
    if (mode_.faults_max(cluster_.voters()) > 0) {
      Say("Node 1 crashes, and the endpoint keeps serving:");
      Show("kill 1", shell_.Run("kill 1"));
    }
    Expect("alice", "get name", shell_.GetAt(endpoint, "name"));
    return ok_;
  }

  // Whether writes go on without one node.
  bool MayLoseOne() const {
    const int n = cluster_.nodes();
    return mode_.IsBestEffort() ? n > 1 : mode_.faults_max(n) > 0;
  }

  void Say(const std::string& what) {
    if (ok_) std::printf("%s\n", what.c_str());
    std::fflush(stdout);
  }

  void Show(const std::string& line, const Shell::Outcome& outcome) {
    if (!ok_) return;  // What failed first is what matters.
    std::printf("> %s\n%s", line.c_str(), outcome.text.c_str());
    std::fflush(stdout);
    if (outcome.status.ok()) return;
    ok_ = false;
    std::fprintf(stderr, "distdb: %s: %s\n", line.c_str(),
                 std::string(outcome.status.message()).c_str());
  }

  void Expect(const std::string& value, const std::string& line,
              const Shell::Outcome& outcome) {
    Show(line, outcome);
    if (!ok_ || outcome.text == value + "\n") return;
    ok_ = false;
    std::fprintf(stderr, "distdb: %s: expected %s\n", line.c_str(),
                 value.c_str());
  }

  LocalCluster& cluster_;
  const ModeRow& mode_;
  Shell shell_;
  bool ok_ = true;
};

}  // namespace

bool RunTour(LocalCluster& cluster) { return Tour(cluster).Run(); }

}  // namespace distdb
