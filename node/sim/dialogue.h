// Dialogue: runs a script of requests and expected replies (dialogue_scripts.h) against one node.

#ifndef DISTDB_NODE_SIM_DIALOGUE_H_
#define DISTDB_NODE_SIM_DIALOGUE_H_

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "net/stream.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// In `pattern`, ~ stands for any text. So does <name>, which also sets the variable @name.
bool MatchPattern(absl::string_view pattern, absl::string_view text,
                  std::map<std::string, std::string>& variables);

class Dialogue {
 public:
  // By name, with the @.
  using Variables = std::map<std::string, std::string>;

  // `node` and `cluster` outlive it. It adds the variables that describe the node.
  Dialogue(const Node& node, Transport transport, Variables variables,
           Cluster* cluster, Story* story);
  ~Dialogue();

  // An error shows the last requests, the first wrong reply, and the expected one.
  absl::Status Run(absl::string_view script);

 private:
  // These return the reply. A reply of raw bytes ends once it matches `expected`.
  std::string Ask(const std::string& channel, const std::string& request,
                  const std::string& expected);
  std::string AskRedis(const std::string& channel, const std::string& request,
                       const std::string& expected);
  std::string AskHttp(const std::string& request, const std::string& expected);
  std::string AskEtcd(const std::string& channel, const std::string& request);
  std::string AskProgram(const std::string& request, bool is_local);
  std::string AskOutput(bool stops);
  std::string Exchange(Stream& stream, absl::string_view bytes,
                       const std::string& expected);

  Access AccessOf(const std::string& channel) const;

  const Node& node_;
  Access access_ = node_.access;
  host::Process* server_ = nullptr;  // That the script has started.
  const Transport transport_;
  Variables variables_;
  Cluster& cluster_;
  host::Host& host_ = *host::Host::Current();
  // By channel.
  std::map<std::string, std::unique_ptr<Stream>> redis_;
  std::map<std::string, EtcdConnection> etcd_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_DIALOGUE_H_
