// Cluster: the nodes of one `distdb init`, each on a machine with its own copy of its files.
//
// As systemd would, it starts each node that is not held down. It reports a correct node that exits
// without a cause.

#ifndef DISTDB_NODE_SIM_CLUSTER_H_
#define DISTDB_NODE_SIM_CLUSTER_H_

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/tls/client_port.h"
#include "node/config/config.pb.h"
#include "node/sim/own_ca.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

// How a client gets in.
struct Access {
  Endpoint redis;
  Endpoint http;
  ClientTls tls;        // Null: none.
  ClientTls http2_tls;  // The same, but it asks for HTTP/2.
  std::string user = "default";
  std::string password;  // Empty: none.
};

struct Node {
  std::string name() const { return "node " + std::to_string(id); }
  std::string data_dir() const { return absl::StrCat(dir, "/node-", id); }
  bool is_up() const { return process != nullptr && process->is_alive(); }

  const int id;
  host::Machine& machine;
  const std::string dir;
  std::string key;  // Its public key.
  Access access;
  Endpoint peer;
  bool votes = false;
  bool serves = false;  // Under grants, only endpoints do.
  bool is_byzantine = false;
  bool is_leaving = false;  // A command may have removed or replaced it.
  bool is_lost = false;   // It stays down, or its disk stays full, to the end.
  int holds = 0;          // It is not started while there are any.
  bool may_fail = false;  // A fault gives its process a cause to exit.
  bool is_told_to_stop = false;
  bool has_had_stuck_disk = false;  // A full or a hung one.
  bool is_corrupted = false;        // If it refuses its log, that is removed.
  bool gets_members_file = true;  // Otherwise it learns of changes from peers.
  host::Process* process = nullptr;
  std::string earlier_output;  // Of its processes before that.
};

// Empty if the file cannot be read.
std::string TextOf(const std::string& path);
// The text of a configuration, with that field set.
std::string WithField(const std::string& config, const std::string& name,
                      const absl::AlphaNum& value);
// The segments and snapshots, oldest first.
std::vector<std::string> LogFilesOf(const Node& node);
// No power failure brings them back.
void RemoveLog(const Node& node);
std::string LastLineOf(const host::Process& process);
// Whether it has exited with the remedy for a corrupted log.
bool AdvisesToMoveLog(const host::Process& process);
// Blocks a thread of the node at one of its next writes or syncs. The node is up.
void Stall(const Node& node, Duration length, Dice& dice);

class Cluster {
 public:
  // All arguments outlive it. `name` is also that of the operator's directory.
  Cluster(const std::string& name, const Plan& plan, host::Host* host,
          Story* story);

  // Runs `init`, starts the nodes, and founds the cluster if that takes a command.
  void Create();
  void ShutDown();

  const std::string& dir() const { return dir_; }
  host::Machine& operator_machine() const { return operator_machine_; }
  std::string ConfigPath(int id) const;
  // What `members` takes as --host; "" on loopback.
  std::string HostOf(const host::Machine& machine) const;
  host::Machine& NewMachine();
  // Copies the node's files from the operator's directory to the machine, unless its key is the
  // same.
  void Deploy(int id, host::Machine& machine, bool votes);
  // With `more` appended.
  void CopyConfig(const Node& node, const std::string& more = "") const;
  void CopyMembersFile() const;
  // Gives the machines of these nodes, which are down, other addresses. Edits the operator's files.
  void ChangeAddresses(const std::vector<Node*>& moved);
  // With the operator's own certificates: a client's whose validity ends after `lifetime`.
  Access IssueAccess(const std::string& name, Duration lifetime);
  void RenewOwnCertificate() { own_ca_->IssueForServers(dir_ + "-tls/server"); }
  // From now on clients and commands sign in as root.
  void UseRoot(const std::string& password);

  // Also those that have left.
  const std::deque<Node>& all() const { return nodes_; }
  // Null if the process is none of them.
  const Node* Find(const host::Process& process) const;
  // The nodes that are neither leaving nor lost, and for which `fits` holds.
  std::vector<Node*> Nodes(
      const std::function<bool(const Node&)>& fits = nullptr);
  // One of them, or null.
  Node* Pick(Dice& dice,
             const std::function<bool(const Node&)>& fits = nullptr);
  // A correct one that serves clients.
  Node& PickServer(Dice& dice);

  // Starts `distdb` on the operator's machine, with credentials, and --dir unless that comes last.
  host::Process& StartCommand(std::vector<std::string> words);
  host::Process& StartLocalCommand(const std::vector<std::string>& words);

 private:
  // Repeats it with a better certificate if it refuses the first.
  const host::Process& RunInit(const std::vector<std::string>& words);
  void Supervise(Node& node);
  Access AccessTo(const NodeConfig& config);
  // `certificate` is the stem of the files of one, or "".
  Access Trusting(const std::string& ca_file, const std::string& certificate);

  const std::string dir_;
  const Plan& plan_;
  host::Host& host_;
  Story& story_;
  host::Machine& operator_machine_;
  std::optional<OwnCa> own_ca_;
  std::deque<Node> nodes_;
  std::map<std::string, Access> credentials_;  // By their folder.
  std::string root_password_;
  int machines_ = 0;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_CLUSTER_H_
