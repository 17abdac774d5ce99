// Node: one running member of a cluster. It starts its parts, runs
// the event loop, and routes events between the links, the replica's driver and
// the two front ends.
//
//   auto node = Node::Create({config, log, keys});
//   (*node)->Run();                        // until SIGTERM or SIGINT
//
// On SIGTERM or SIGINT it drains: it accepts no client any more, refuses what
// its clients ask anew, answers what is in flight, and ends when all is
// answered or after five seconds; at a second signal, at once. systemd is told
// (Ready, Stopping, watchdog) where it has started the node.
//
// On SIGHUP it loads its keys again, unless its terminal has closed, which ends
// it. New links then use them; those that are up stay. Keys that cannot be
// loaded leave the old ones in force.
//
// While it reads its log, which may take minutes, it answers HTTP, tells clients
// that it is loading, and ends at once on SIGTERM (long_start.h).
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_NODE_H_
#define DISTDB_NODE_RUN_NODE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/replicator.h"
#include "core/store/change_cursor.h"
#include "net/codec/vitals.h"
#include "net/descriptor_budget.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/peer/peer_stats.h"
#include "net/unique_fd.h"
#include "node/etcd/api.h"
#include "node/logging/narrator.h"
#include "node/logging/service_manager.h"
#include "node/members/own_addresses.h"
#include "node/redis/server.h"
#include "node/run/backups.h"
#include "node/run/certificate_watch.h"
#include "node/run/client_backend.h"
#include "node/run/driver.h"
#include "node/run/fault_record.h"
#include "node/run/http_port.h"
#include "node/run/key_events.h"
#include "node/run/leader_log.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/node_options.h"
#include "node/run/peers.h"
#include "node/run/ports.h"
#include "node/run/read_probe.h"
#include "node/run/reporter.h"
#include "node/run/request_gate.h"
#include "node/run/signal_watch.h"
#include "node/run/unconfirmed_tail.h"
#include "node/run/user_directory.h"
#include "node/status/clock_watch.h"
#include "node/status/cluster_stats.h"
#include "node/wal/open_files.h"

namespace distdb {

class Node : private PeerObserver, private DriverHost {
 public:
  // Opens ports and log. Errors are one line that says what is in the way and
  // the mend: AlreadyExists for a port in use, and those of LockDirectory and
  // SegmentedLog::Open.
  static absl::StatusOr<std::unique_ptr<Node>> Create(
      const NodeOptions& options, ClientListeners inherited = {});

  // Serves until SIGTERM or SIGINT, drains, and returns OK. An error when the
  // log can no longer be written: the process must end. Aborted: it holds something else than
  // most others, and is to start again without its log.
  absl::Status Run();
  // Set if Run has returned because the epoch has ended. Another Node must then take over. These
  // include what was reloaded, and nothing else that has changed in the files.
  std::optional<NodeOptions> OptionsForSuccessor() const;
  // Requires those options. Copies of its sockets, for that Node.
  ClientListeners ListenersForSuccessor() const;

 private:
  Node(NodeOptions options, std::unique_ptr<EventLoop> loop);

  absl::Status Start(ClientListeners inherited);
  // A turn of the loop until it is done, on another thread.
  void TurnWhileLoading(Time& tell_at);
  UserDirectory::Options UserOptions();
  void RefreshUsers();
  absl::Status OpenServer(UniqueFd inherited);
  absl::Status OpenHttp(UniqueFd inherited);
  // Says in the log, and to the process that has asked for it, what it has refused.
  void Reload();
  // Returns a message that names the changes which need a restart, if there are any.
  absl::StatusOr<std::string> LoadAgain();
  // For clients that connect from now on.
  void UseClientTls(ClientTls tls);
  void WatchCertificates(ClientTlsSource source);
  // To the log, where the one for clients is about to end: now, and once a day.
  void TellCertificate();
  // To the log, where others than users may read and write.
  void TellWhoMayEnter(bool has_users);
  // Once the node no longer waits (core/membership/founding.h).
  absl::Status MaybeResumeReplica();
  void NotePeerWaiting(NodeId peer, bool is_waiting);
  // Drops the event if that peer is waiting.
  void HandleFrom(NodeId peer, const Event& event);
  void BeginDrain();
  // Also sends etcd clients away once this node knows of its removal.
  void FollowMembers();
  // When it ends at the latest; kNever: it does not drain.
  Time DrainedBy() const;
  bool IsDrained() const;
  // Answers all clients that wait, before this node stops without a drain.
  void Abandon(const absl::Status& why);
  void CountClientMemory();
  void AnswerRefused();
  void PublishKeyEvent(absl::string_view key, KeyEvent event);
  // Whether notifications of a large write can be sent now.
  bool HasKeyEvents() const;
  void SendKeyEvents();

  // PeerObserver.
  void OnPeerUp(NodeId peer) override;
  void OnPeerDown(NodeId peer) override;
  void OnMessage(NodeId from, Message message) override;
  void OnRoundTrip(NodeId peer, Duration time) override;
  Vitals OwnVitals() const override;
  void OnTransit(NodeId peer, const InTransitNews& news) override;
  void OnVitals(NodeId peer, const Vitals& vitals) override;
  void OnRecords(NodeId from, std::vector<std::string> records) override;
  bool OnKeyInUse(NodeId peer) override {
    return members_.HandleKeyInUse(peer);
  }
  bool MayRelay(NodeId relay, NodeId peer) const override {
    return members_.tracker().MayRelay(relay, peer);
  }
  void OnLinkReport(const LinkReport& report) override;

  // DriverHost.
  void Send(const Envelope& envelope) override;
  void OnDelivered(const Delivery& delivery) override;
  void OnExpired(const std::vector<std::string>& keys) override;
  void OnApplied() override;
  void OnStepped(const Event& event, const Effects& effects) override;
  void OnRestored() override;
  void OnFault(const Fault& fault) override;
  void OnProof(NodeId accused, const Payload& proof) override;
  void OnDisk(const std::string& why) override;
  void StartSync() override { local_.StartSync(); }
  bool Prefetch(absl::Span<const Value> values,
                const std::function<void()>& done) override {
    return local_.prefetcher().Prefetch(values, done);
  }
  void Answer(Reply reply) override;

  NodeOptions options_;  // Its keys are with members_.
  const NodeConfig& config_ = options_.config;
  // It has the keys that were reloaded, but not the changes of members_.
  NodeConfig successor_config_ = config_;
  Narrator narrator_{NodeId(config_.node_id() - 1), options_.log};
  const std::unique_ptr<EventLoop> loop_;
  OwnAddresses own_;
  ClusterStats stats_;
  UserDirectory users_{UserOptions(), loop_.get()};
  LocalReplica local_{config_, loop_.get(), &narrator_};
  Peers peers_{config_, loop_.get(), &narrator_};
  MemberLinks members_{&options_.config, std::move(options_.keys),
                       &local_,          &peers_,
                       loop_.get(),      &narrator_};
  FaultRecord faults_{config_, members_, loop_.get(), &narrator_};
  UnconfirmedTail tail_{local_, peers_};
  RequestGate request_gate_{local_, peers_, members_, tail_, &stats_};
  Backups backups_{config_,  local_, request_gate_, tail_,
                   members_, users_, *loop_,        &narrator_};
  Reporter reporter_{{config_, own_, local_, peers_, members_, faults_,
                      request_gate_, tail_, stats_}};
  ClientBackend backend_{{config_, *loop_, local_, peers_, members_, users_,
                          request_gate_, backups_, reporter_, stats_}};
  std::unique_ptr<ReadProbe> probe_;  // Null in modes without a leader.
  std::unique_ptr<SignalWatch> signals_;
  DescriptorBudget descriptors_{ClientDescriptorsMax(RaiseOpenFilesLimit())};
  std::unique_ptr<RespServer> clients_;
  int redis_listener_ = -1;         // Owned by clients_, until the drain.
  std::unique_ptr<HttpPort> http_;  // Null without an http_address.
  EtcdApi* etcd_ = nullptr;         // Owned by http_.
  KeyEvents key_events_;            // For who subscribes to keys.
  ClockWatch clock_watch_;
  bool has_left_ = false;
  std::unique_ptr<ServiceManager> manager_;
  std::string greeting_;
  LeaderLog leader_log_;

  uint64_t corrected_ = 0;  // Keys, as it was told.
  TimerId certificate_timer_;
  std::unique_ptr<CertificateWatch> certificate_watch_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_NODE_H_
