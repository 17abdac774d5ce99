// Epochs: does the I/O of a node's epoch::Participant, which changes the members in modes bracha
// and broadcast.
//
// A Node runs in one epoch. Once HasEnded, it must stop, and the next Node swaps the logs.

#ifndef DISTDB_NODE_RUN_EPOCHS_H_
#define DISTDB_NODE_RUN_EPOCHS_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/config.h"
#include "core/epoch/participant.h"
#include "core/protocol/members.h"
#include "net/tls/key_signer.h"
#include "net/tls/keys.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"
#include "node/logging/service_manager.h"
#include "node/run/local_replica.h"
#include "node/run/peers.h"

namespace distdb {

class Epochs final : private epoch::Participant::Host {
 public:
  // Requires HasEpochs(config). All arguments outlive this object.
  Epochs(const NodeConfig& config, LocalReplica* local, Peers* peers,
         Narrator* narrator)
      : config_(config), local_(*local), peers_(*peers), narrator_(*narrator) {}

  // Before the log is read. `confirmed` is the path of members.current. All others require it.
  absl::Status Open(const PrivateKey& key, const std::string& confirmed);
  // After a reload, which may rotate a founder's key.
  void SetKey(const PrivateKey& key) { Identify(key, participant_->state()); }
  // After the peer port is open, and before the event loop runs again.
  void Start();

  // Null in the founders' epoch.
  const Members* members() const;
  // Sets the epoch and its start.
  Config ConfigOfEpoch(Config core) const;
  // What a peer of an earlier epoch is sent.
  std::vector<std::string> SwitchRecords() const;

  const epoch::Participant& participant() const { return *participant_; }
  // Why writes wait, or OK.
  const absl::Status& pause() const { return pause_; }
  // For `status` and `members`.
  std::string DescribeChange() const;

  void NoteLinkUp(NodeId peer) { PassOn(NodeSet::Of(peer)); }
  // Returns false for records of another kind.
  bool HandleRecords(const std::vector<std::string>& records);
  absl::StatusOr<std::string> HandleQuery(const std::string& query) {
    return participant_->HandleQuery(query);
  }

  // At the end of each event-loop iteration, when all output has been flushed. It may write a
  // snapshot of the whole store, and asks `manager` for the time that this takes.
  void Turn(Time now, ServiceManager& manager);
  Time NextDeadline() const {
    return participant_->MustSwitch() ? switch_at_ : kNever;
  }
  bool HasEnded() const { return has_ended_; }

 private:
  // Participant::Host.
  absl::Status Save(const epoch::DurableState& state) override;
  void Step(const SealEpoch& seal) override;
  const Replica& replica() const override { return local_.replica(); }
  bool HasRoomForSnapshot() const override;

  void Identify(const PrivateKey& key, epoch::DurableState state);
  absl::Status ObeyMembersFile(const std::string& path);
  void PassOn(NodeSet to);
  absl::Status WriteNextLog(bool is_keeper,
                            absl::FunctionRef<void()> before_segment);

  const NodeConfig& config_;
  LocalReplica& local_;
  Peers& peers_;
  Narrator& narrator_;
  std::unique_ptr<KeySigner> signer_;
  std::optional<epoch::Participant> participant_;
  std::optional<epoch::Directive> passed_on_;
  Time repeat_at_;
  absl::Status pause_;
  bool has_removed_unused_logs_ = false;
  Time switch_at_;
  absl::Status switch_failure_;
  std::optional<epoch::Directive> log_written_for_;
  bool has_ended_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_EPOCHS_H_
