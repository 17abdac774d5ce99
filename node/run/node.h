// Node: one running member of a cluster. It joins the event loop, the links to
// its peers, the server for its clients and the driver of its replica, and adds
// nothing of its own.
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

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/command.h"
#include "core/effects.h"
#include "core/fault.h"
#include "core/log/directory.h"
#include "core/message.h"
#include "core/recording/signer_answers.h"
#include "core/replicator.h"
#include "core/store/arrivals.h"
#include "core/types.h"
#include "net/codec/sha256.h"
#include "net/codec/vitals.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "net/peer_links.h"
#include "net/resp/backend.h"
#include "net/resp/server.h"
#include "net/tls/client_port.h"
#include "net/tls/context.h"
#include "net/tls/key_signer.h"
#include "net/unique_fd.h"
#include "node/backup/session.h"
#include "node/config/config.pb.h"
#include "node/etcd/api.h"
#include "node/etcd/gateway.h"
#include "node/etcd/grpc.h"
#include "node/log/sync_thread.h"
#include "node/run/clock_watch.h"
#include "node/run/command_rate.h"
#include "node/run/disk_watch.h"
#include "node/run/driver.h"
#include "node/run/file_recorder.h"
#include "node/run/finder.h"
#include "node/run/history.h"
#include "node/run/log_care.h"
#include "node/run/long_start.h"
#include "node/run/member_urls.h"
#include "node/run/membership.h"
#include "node/run/memory_care.h"
#include "node/run/observer_mail.h"
#include "node/run/ports.h"
#include "node/run/quorum_gate.h"
#include "node/run/signal_watch.h"
#include "node/run/status_text.h"
#include "node/run/write_gate.h"
#include "node/tell/narrator.h"
#include "node/tell/service_manager.h"

namespace distdb {

struct NodeOptions {
  // Has passed its checks.
  NodeConfig config;
  NarratorOptions log;
  // What secures the links; null: in the clear.
  std::shared_ptr<const TlsContext> keys;
  // What secures the client port; null: in the clear.
  ClientTls client_tls;
  // Loads both again, and the users of the client port. Null: they stay.
  struct Credentials {
    std::shared_ptr<const TlsContext> keys;
    ClientTls client_tls;
    Users users;
  };
  std::function<absl::StatusOr<Credentials>()> load_again;
  // For tests: what it says to a peer in place of this message.
  std::function<Message(NodeId to, const Message&)> lie;
};

class Node : private PeerObserver, private Backend, private DriverHost {
 public:
  // Opens ports and log. Errors are one line that says what is in the way and
  // the mend: AlreadyExists for a port in use, and those of LockDirectory and
  // SegmentedLog::Open.
  static absl::StatusOr<std::unique_ptr<Node>> Create(NodeOptions options);

  // Serves until SIGTERM or SIGINT, drains, and returns OK. An error when the
  // log can no longer be written: the process must end. Aborted: it holds something else than
  // most others, and is to start again without its log.
  absl::Status Run();

 private:
  explicit Node(NodeOptions options);

  // Also says how far it is, at the node's log and wherever it is asked. `directory` counts
  // in `progress_`.
  absl::Status OpenLog(std::unique_ptr<Directory> directory);
  // A turn of the loop until it is done, on another thread.
  void TurnWhileLoading(Time& tell_at);
  absl::Status BeginRecording();
  absl::Status OpenLinks();
  absl::Status OpenServer();
  absl::Status OpenHttp();
  // Whether there may be a history (core/store/history.h): each member has been up since this
  // node started, and is of a release that reads it.
  bool AllKnowHistory() const;
  Tokens::Keys TokenKeys() const;
  // The log entries that only a quorum could confirm, while there is none.
  size_t UnconfirmedEntries() const;
  EtcdApi::Options EtcdOptions(bool is_on_loopback);
  EtcdStatus StatusForEtcd() const;
  // Logs what clients cause, at most once in 10 s.
  std::function<void(absl::string_view)> ClientLog();
  // Execute, for a request that may have a timeout of its own.
  void Submit(Request asked);
  // Whether a leader is known, a quorum is connected, and the disk responds.
  bool CanMakeProgress() const;
  std::string Greeting() const;
  // To the log: where it answers HTTP. Once.
  void TellHttp();
  NodeView View() const;
  NodeView ViewWhileLoading() const;
  // Says in the log, and to the process that has asked for it, what it has refused.
  void Reload();
  absl::Status LoadAgain();
  // To the log, where the one for clients is about to end: now, and once a day.
  void TellCertificate();
  // To the log, where others than users may read and write.
  void TellWhoMayEnter(bool has_users);
  // Whether a client waits for a write that the replica has been given.
  bool HasWritesUnderWay() const;
  // To the replica, whatever has waited long enough, while enough nodes are up.
  void PassWrites();
  void BeginDrain();
  // To the log, where another one leads.
  void TellLeader();
  // Talks to those whom the log names, where others have come or gone.
  void FollowMembers();
  void TalkToMembers();
  // Into the configuration, with their keys. Not OK: this node is none of them any more.
  absl::Status TakeMembers();
  // The same for a log that began, or is to begin, after the members had changed.
  absl::Status RecallMembers(bool has_log);
  // Not OK: by its log, or by what `peer` says, it is none of them any more.
  absl::Status HasGone() const;
  // Of a reload. Where they are refused, nothing has changed.
  absl::Status TakeKeys(std::shared_ptr<const TlsContext> keys);
  bool IsListedIn(const Members& list) const;
  // Whether it has yet to get the list that names this machine.
  bool IsJoining() const;
  // In mode ordered the node that goes is the last to take the list without it, if at all.
  bool IsToldToGo() const;
  // From when it knows that it has gone, it serves no client.
  void NoteLeaving();
  // They go on at other nodes, and calls that have begun are answered.
  void SendEtcdClientsAway(absl::string_view why);
  void HearOfOwnEnd(NodeId peer);
  // Of those who have come while this node was away.
  void HearOfMembers(NodeId from, ToldMembers told);
  // As enough nodes tell it; null: nobody tells of later ones.
  const ToldMembers* LaterMembers() const;
  MembersView ViewOfMembers() const;
  // Those that are up, and whose word counts.
  int VotersUp() const;
  // Calls `then` once `holds` says so, or with false after a while.
  void Await(std::function<bool()> holds, std::function<void(bool)> then);
  // When it ends at the latest; kNever: it does not drain.
  Time DrainedBy() const;
  bool IsDrained() const;
  // Nothing was done for it; told at the end of the turn.
  void Refuse(ClientId client, RequestId request, absl::Status why);
  void AnswerRefused();

  void OnPeersChanged();
  // A read of a mode with a leader, which has to be asked.
  bool IsForALeader(const Command& read) const;

  // PeerObserver.
  void OnPeerUp(NodeId peer) override;
  void OnPeerDown(NodeId peer) override;
  void OnMessage(NodeId from, Message message) override;
  void OnRoundTrip(NodeId peer, Duration time) override;
  Vitals OwnVitals() const override;
  void OnTransit(NodeId peer, bool there, bool here) override;
  void OnVitals(NodeId peer, const Vitals& vitals) override;
  void OnRecords(NodeId from, std::vector<std::string> records) override;
  void OnLinkReport(const LinkReport& report) override;

  // Backend.
  void Execute(ClientId client, RequestId request, Command command) override;
  bool MayTransact() const override;
  uint64_t MemoryMax() const override { return config_.memory_max(); }
  Duration ClockCorrection() const override;
  bool IsLoading() const override { return driver_ == nullptr; }
  size_t KeyCount() const override;
  std::string Info(const std::string& section) const override;
  std::string Nodes() const override;
  std::string Status() const override;
  std::string StatusJson() const override;
  absl::StatusOr<BackupPage> Backup(uint64_t session,
                                    bool with_history) override;
  absl::StatusOr<std::string> ChangeMembers(
      const std::vector<std::string>& words) override;
  bool MayKeepHistory() const override;
  Arrivals* arrivals() override { return &arrivals_; }
  const Store* store() const override { return &driver_->replica().store(); }
  int64_t LogTime() const override {
    return IsLoading() ? 0 : driver_->replica().LogTime() - ExpiriesAhead();
  }
  int64_t ExpiriesAhead() const override {
    return IsLoading() ? 0 : driver_->replica().ExpiriesAhead();
  }

  // DriverHost.
  void Send(const Envelope& envelope) override;
  void OnDelivered(const Delivery& delivery) override;
  void OnExpired(const std::vector<std::string>& keys) override;
  void OnRestored() override;
  void OnFault(const Fault& fault) override;
  void OnDisk(const std::string& why) override;
  void StartSync() override;
  void Answer(Reply reply) override;

  NodeOptions options_;
  const NodeConfig& config_;  // Of those.
  Narrator narrator_;
  Sha256Digester digester_;
  std::optional<KeySigner> signer_;            // Where the members have keys.
  std::optional<NotingSigner> noting_signer_;  // The replica asks this one.
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<SignalWatch> signals_;
  std::unique_ptr<FileRecorder> recorder_;  // Null: nothing is recorded.
  Arrivals arrivals_;
  LoadProgress progress_;
  std::unique_ptr<Driver> driver_;  // Null until the log is read.
  WriteGate gate_;
  std::optional<QuorumGate> quorum_;  // Behind that one.
  // After the log, which it uses.
  std::unique_ptr<SyncThread> sync_;
  std::optional<LogCare> care_;    // The same.
  std::optional<DiskWatch> disk_;  // The same.
  std::optional<MemoryCare> memory_;
  // What the nodes of this machine share; 0: the configuration says this one's part.
  uint64_t shared_memory_ = 0;
  std::unique_ptr<PeerLinks> links_;
  ObserverMail mail_{[this](NodeSet to, const Message& message) {
    links_->Send(to, message);
  }};
  OwnAddresses own_;
  // Null where links are in the clear: what is found could be anybody's.
  std::unique_ptr<Finder> finder_;
  std::unique_ptr<RespServer> clients_;
  std::unique_ptr<EtcdApi> etcd_;  // Null with the next ones.
  std::unique_ptr<EtcdGateway> etcd_json_;
  std::unique_ptr<EtcdGrpc> etcd_grpc_;
  std::unique_ptr<HttpServer> http_;  // Null: it answers none.
  std::unique_ptr<History> history_;  // The same.
  ChangeCursor key_changes_;          // For who subscribes to keys.
  // In progress, by number.
  struct RunningBackup {
    std::unique_ptr<Store>
        copy;  // See core/log_tail.h. Null: it reads the store.
    std::unique_ptr<BackupSession> session;
    Time read_at;
  };
  std::map<uint64_t, RunningBackup> backups_;
  ClockWatch clock_watch_;
  MemberUrls urls_{&config_};
  // It started with unapplied writes, and nothing has committed since. Peers that are up
  // need not be a quorum: they may have lost their disks.
  bool has_recovered_tail_ = false;
  uint64_t backup_number_ = 0;
  std::unique_ptr<ServiceManager> manager_;
  Time started_;
  mutable CommandRate command_rate_{EventLoop::ReadClock()};
  mutable CommandRate input_rate_{EventLoop::ReadClock()};  // In bytes.
  mutable CommandRate output_rate_{EventLoop::ReadClock()};
  std::optional<Time> drains_since_;
  std::optional<Leadership> leadership_;  // As it was told.
  // Which lists of members it follows: as applied, and as in its log.
  std::pair<uint32_t, uint32_t> lists_;
  struct Awaited {
    std::function<bool()> holds;
    std::function<void(bool)> then;
    Time until;
  };
  std::vector<Awaited> awaited_;
  TimerId awaited_timer_;
  void LookForAwaited();
  TimerId members_timer_;
  // Another machine has this number by the log. What the earlier one says until its link closes
  // counts no more.
  NodeSet replaced_;
  bool has_counted_ = false;                    // In the eyes of the others.
  std::map<NodeId, ToldMembers> told_members_;  // By who has told it.
  uint32_t told_list_ = 0;  // The last one that it has told to all.
  bool is_leaving_ =
      false;  // It has gone, and tells the others before it ends.
  NodeSet says_it_has_gone_;  // Who does.
  absl::Status membership_;   // Not OK: it ends.
  uint64_t corrected_ = 0;    // Keys, as it was told.
  TimerId certificate_timer_;
  std::string http_told_;  // What is yet to be told of it.
  std::string http_url_;   // Where others reach it; empty: nowhere.
  std::vector<Reply> refused_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_NODE_H_
