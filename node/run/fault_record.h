// FaultRecord: keeps what this node knows of Byzantine members across restarts, and logs it.
//
// That is the accusations (core/membership/accusations.h), in the file `accusations`, and
// the proofs of equivocation. It stays empty unless the mode tolerates Byzantine nodes and the
// members have keys. The files are written off the event loop, until the disk takes them.

#ifndef DISTDB_NODE_RUN_FAULT_RECORD_H_
#define DISTDB_NODE_RUN_FAULT_RECORD_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/membership/accusations.h"
#include "core/protocol/fault.h"
#include "net/event_loop.h"
#include "node/config/config.pb.h"
#include "node/logging/narrator.h"
#include "node/members/background_saver.h"
#include "node/run/member_links.h"

namespace distdb {

class FaultRecord {
 public:
  // All arguments outlive it.
  FaultRecord(const NodeConfig& config, const MemberLinks& members,
              EventLoop* loop, Narrator* narrator)
      : config_(config),
        members_(members),
        loop_(*loop),
        narrator_(*narrator) {}

  // Once the members are known.
  void Load();

  // This node has caught a peer. Returns whether the peers have yet to hear of it.
  bool NoteFault(const Fault& fault);
  bool NoteProof(NodeId accused, const Payload& proof);
  void Hear(NodeId accuser, const std::vector<Accusation>& accusations);

  std::map<NodeId, membership::Charge> Charges() const {
    return accusations_.Charges(roster(), members_.tracker().weak_quorum());
  }
  std::vector<Accusation> OwnAccusations() const {
    return accusations_.MadeBy(self(), roster(),
                               members_.tracker().weak_quorum());
  }
  // The last one against that number, which may since have gone to another machine; or empty.
  std::string ProofAgainst(NodeId accused) const;

 private:
  NodeId self() const { return NodeId(config_.node_id() - 1); }
  const membership::Roster& roster() const {
    return members_.tracker().roster();
  }
  std::string AccusationsPath() const {
    return config_.data_dir() + "/accusations";
  }
  bool Add(NodeId accuser, const Accusation& accusation);
  void LogVerdicts();
  void LogLapsedVerdicts();
  void Save();

  const NodeConfig& config_;
  const MemberLinks& members_;
  EventLoop& loop_;
  Narrator& narrator_;
  membership::Accusations accusations_;
  std::map<NodeId, std::string> proofs_;
  std::map<NodeId, std::string> logged_keys_;  // Of the verdicts in the log.
  std::optional<BackgroundSaver> saver_;       // After what it saves.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_FAULT_RECORD_H_
