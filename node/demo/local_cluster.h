// LocalCluster: a cluster of real `distdb serve` processes on this machine.
//
// The processes are this program again and end with it, however it ends. What
// they tell goes to DIR/node-N.log.
//
// Every wait is for a condition, asked again and again, with a deadline.
//
// Not thread-safe, except Abandon.

#ifndef DISTDB_NODE_DEMO_LOCAL_CLUSTER_H_
#define DISTDB_NODE_DEMO_LOCAL_CLUSTER_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/client/command.h"
#include "net/socket.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/command/node_lines.h"
#include "node/config/cluster_files.h"
#include "node/config/config.pb.h"
#include "node/demo/port_reservation.h"

namespace distdb {

struct LocalClusterOptions {
  int nodes = 4;
  int endpoints = 0;  // Beside these, in mode ordered.
  ReplicationMode mode = BRACHA;
  uint16_t base_port = 0;  // 0: ports that the system chooses.
  bool http = false;       // Each node answers HTTP, too.
  uint64_t value_bytes_max = kValueBytesMax;
  std::optional<uint64_t> memory_max;
  // Empty: a temporary one, removed at the end. Where there is a cluster
  // already, that one is started, and what is above is not used.
  std::string dir;
  std::string log = "info";  // What each node tells: `serve --log`.
  bool insecure = false;     // Links in the clear: `serve --insecure`.
  std::string program;       // The binary; empty: the one that runs now.
};

class LocalCluster {
 public:
  // Reserves the ports and writes the files. AlreadyExists when a port is in
  // use, with --base_port as the mend.
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Create(
      const LocalClusterOptions& options);
  // Ends all processes, and removes a temporary directory.
  ~LocalCluster();

  // The highest number. Removed nodes leave gaps.
  int nodes() const { return static_cast<int>(endpoints_.size()); }
  std::vector<int> Members() const;
  int voters() const {
    return static_cast<int>(Members().size() - endpoint_ids_.size());
  }
  bool has_endpoints() const { return !endpoint_ids_.empty(); }
  // Whether it serves clients: only the endpoints do, if there are any.
  bool Serves(int id) const {
    return !has_endpoints() || endpoint_ids_.contains(id);
  }
  int FirstServer() const {
    return has_endpoints() ? *endpoint_ids_.begin() : Members().front();
  }
  ReplicationMode mode() const { return mode_; }
  const std::string& dir() const { return dir_; }
  // The directory had a cluster, and that is this one.
  bool existing() const { return existing_; }
  // Where clients reach node `id`. Ids count from 1, here and below.
  const Endpoint& endpoint(int id) const { return endpoints_[id - 1]; }
  // Where it answers HTTP; "" where it does not.
  const std::string& http_address(int id) const {
    return http_addresses_[id - 1];
  }

  std::string LogFile(int id) const;
  bool logs_debug() const { return log_ == "debug"; }

  bool IsRunning(int id);
  // Of one that was started and not killed; it may have ended. Else 0.
  pid_t Pid(int id);
  // The running ones, ascending.
  std::vector<int> Running();
  // Those of them that serve clients.
  std::vector<int> Serving();

  // For tests: from its next start on, node `id` is another program.
  void UseProgram(int id, std::string program) {
    others_[id] = std::move(program);
  }

  // Starts all, or one, and returns when the running nodes are connected to
  // each other and those started have what the others have delivered.
  absl::Status StartAll();
  absl::Status Start(int id);
  // Does not wait.
  absl::Status Launch(int id);

  // Is told what a node has got so far, in percent, while Start waits for it to get
  // its data from the others.
  void WatchFilling(std::function<void(int id, int percent)> watcher) {
    watcher_ = std::move(watcher);
  }

  // OK, or why node `id` could not get its data from the others if it lost it.
  absl::Status CanSpareDisk(int id);
  // Removes the data of a node that does not run, as if its disk were new.
  absl::Status LoseDisk(int id);

  // Ends a node like a crash does (SIGKILL), and returns when the others have
  // noticed.
  absl::Status Kill(int id);

  // These run `distdb members`, and return lines for the user.
  absl::StatusOr<std::string> AddNode();
  absl::StatusOr<std::string> RemoveNode(int id);

  // Nothing happens when it is not running.
  void Signal(int id, int signal);

  absl::StatusOr<DatabaseClient> Connect(int id);

  // What the destructor does, for a process that is about to end, whatever its
  // other threads are doing: one that uses the cluster now or later waits for
  // ever, so that it neither starts a node again nor tells an error that is
  // none. Nor may the destructor run afterwards.
  void Abandon();

 private:
  LocalCluster(std::string dir, bool temporary,
               const LocalClusterOptions& options);

  // Requires children_mutex_.
  void EndAll();
  absl::Status PlanNew(const LocalClusterOptions& options);
  absl::Status UseExisting();
  // Reserves the ports of an existing node.
  absl::Status UseNode(int id, const NodeConfig& config);
  void NoteNode(int id, const NodeConfig& config);
  // Drafts the files of a new node, with ports that are reserved.
  absl::Status PlanNode(int id);
  void Resize(size_t nodes);
  void Forget(int id);
  absl::Status CheckMayChange() const;
  // Runs `distdb members`, and starts the `added` node, unless that is 0, once the command asks.
  // Returns the lines that describe the new configuration.
  absl::StatusOr<std::string> ChangeMembers(std::vector<std::string> words,
                                            int added);
  absl::Status CheckLaunched(int id);
  // Waits until `holds` says true, or fails with `what` in the error.
  absl::Status WaitUntil(const std::string& what,
                         const std::function<bool()>& holds);
  // Whether that node has applied the first grant.
  bool KnowsGrant(int id);
  // Whether each running node sees exactly the running nodes up.
  bool SeeEachOther();
  // What node `id` says of itself, if it does.
  std::optional<NodeLine> LineOf(int id);
  absl::Status WaitUntilCaughtUp(int id);
  // Whether some running node says that node `id` lacks data.
  bool IsSaidToLackData(int id);

  std::string dir_;
  bool temporary_;
  bool existing_ = false;
  std::set<int> endpoint_ids_;
  std::string program_;
  std::map<int, std::string> others_;
  std::string log_;
  bool insecure_;
  ReplicationMode mode_ = BRACHA;
  std::vector<Endpoint> endpoints_;
  std::vector<std::string> http_addresses_;
  std::vector<PortReservation> reservations_;
  std::mutex children_mutex_;
  std::vector<std::optional<ChildProcess>> children_;
  std::function<void(int, int)> watcher_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_DEMO_LOCAL_CLUSTER_H_
