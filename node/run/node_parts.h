// NodeParts: the long-lived objects of a running node, which its classes share.
//
// They are created in this order while the node starts, and each may use those
// before it. Clients are answered before the log is read: see IsLoading.

#ifndef DISTDB_NODE_RUN_NODE_PARTS_H_
#define DISTDB_NODE_RUN_NODE_PARTS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log/recovered_payloads.h"
#include "core/message.h"
#include "core/node_set.h"
#include "core/recording/signer_answers.h"
#include "core/replica.h"
#include "core/store/arrivals.h"
#include "core/types.h"
#include "net/codec/sha256.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/tls/client_port.h"
#include "net/tls/context.h"
#include "net/tls/key_signer.h"
#include "node/api/users.h"
#include "node/config/client_tls.h"
#include "node/config/config.h"
#include "node/log/sync_thread.h"
#include "node/members/finder.h"
#include "node/run/disk_watch.h"
#include "node/run/driver.h"
#include "node/run/file_recorder.h"
#include "node/run/log_care.h"
#include "node/run/long_start.h"
#include "node/run/memory_care.h"
#include "node/run/observer_mail.h"
#include "node/run/ports.h"
#include "node/run/quorum_gate.h"
#include "node/run/read_probe.h"
#include "node/run/user_directory.h"
#include "node/run/vote_pacer.h"
#include "node/status/cluster_stats.h"
#include "node/status/iteration_times.h"
#include "node/tell/narrator.h"

namespace distdb {

struct NodeParts;

struct NodeOptions {
  // Has passed its checks.
  NodeConfig config;
  // The path of members.current (node/members/members_file.h), which may be missing.
  std::string confirmed_members;
  NarratorOptions log;
  // What secures the links; null: in the clear.
  std::shared_ptr<const TlsContext> keys;
  // What secures the client port; null: in the clear.
  ClientTls client_tls;
  ClientTlsSource client_tls_source;
  // Loads both again, and the users of the client port. Null: they stay.
  struct Credentials {
    std::shared_ptr<const TlsContext> keys;
    ClientTlsSource client_tls_source;
    Users users;
    // Other fields of the configuration that have changed since the start.
    std::vector<std::string> unapplied;
  };
  std::function<absl::StatusOr<Credentials>()> load_again;
  // For tests: what it says to a peer in place of this message.
  std::function<Message(NodeId to, const Message&)> lie;
  // For tests: runs in each iteration of the event loop.
  std::function<void(NodeParts&)> each_turn;
};

struct NodeParts {
  explicit NodeParts(NodeOptions given)
      : options(std::move(given)), narrator(self(), options.log) {}
  NodeParts(const NodeParts&) = delete;
  NodeParts& operator=(const NodeParts&) = delete;

  NodeId self() const { return NodeId(config.node_id() - 1); }
  // While it is true, `driver` and all later pointers are null.
  bool IsLoading() const { return driver == nullptr; }
  const Replica& replica() const { return driver->replica(); }

  NodeOptions options;
  const NodeConfig& config = options.config;
  Narrator narrator;
  const Time started = EventLoop::ReadClock();
  std::optional<Time> drains_since;  // Set once it was told to stop.
  OwnAddresses own;
  Sha256Digester digester;
  std::unique_ptr<KeySigner> signer;  // Null if the members have no keys.
  std::unique_ptr<NotingSigner> noting_signer;  // The replica uses this one.
  std::unique_ptr<EventLoop> loop;
  std::unique_ptr<UserDirectory> users;
  std::unique_ptr<FileRecorder> recorder;  // Null unless it records.
  Arrivals arrivals;
  LoadProgress progress;
  IterationTimes iterations;
  ClusterStats cluster_stats;
  RecoveredPayloads payloads;
  std::unique_ptr<Driver> driver;
  std::unique_ptr<SyncThread> sync;
  std::unique_ptr<LogCare> care;
  std::unique_ptr<DiskWatch> disk;
  std::unique_ptr<MemoryCare> memory;
  std::unique_ptr<PeerLinks> links;
  std::unique_ptr<QuorumGate> quorum;
  std::unique_ptr<ReadProbe> probe;  // Null in modes without a leader.
  ObserverMail mail{
      [this](NodeSet to, const Message& message) { links->Send(to, message); }};
  VotePacer votes{[this](NodeSet to, const Message& message) {
    mail.Send(to, message, loop->now());
  }};
  // Null if links are in the clear, since what it finds could then be anybody.
  std::unique_ptr<Finder> finder;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_NODE_PARTS_H_
