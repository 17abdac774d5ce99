// Configuration: the membership configuration in force at this node, and the
// next one once its entry is applied.
//
// Every quorum and every signature is judged by the configuration in force. Each
// configuration has its own range of views (quorums.h). reconfiguration.h has
// the protocol that moves from one to the next.
//
// Invariants: the configuration number never decreases, and a pending
// configuration has the number after it.

#ifndef DISTDB_CORE_ORDERED_CONFIGURATION_H_
#define DISTDB_CORE_ORDERED_CONFIGURATION_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/ordered/choice.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"

namespace distdb::ordered {

class Configuration {
 public:
  // Starts with the members that `config` names. `config` outlives this object.
  explicit Configuration(const Config& config);

  const Members& members() const { return members_; }
  uint32_t number() const { return members_.number; }
  const Quorums& quorums() const { return quorums_; }
  // For Delivery::configuration.
  const std::shared_ptr<const Members>& shared() const { return shared_; }
  // The nodes that this one talks to, including learners and observers.
  NodeSet others() const { return others_; }
  NodeSet OtherVoters() const { return quorums_.voters.Without(config_.self); }
  bool IsVoter() const {
    return names_this_machine_ && !is_joining_ &&
           quorums_.voters.Contains(config_.self);
  }
  // Of new entries. legacy.h has what differs in earlier formats.
  uint32_t format() const { return format_; }
  // Whether this machine, which is no founder, has yet to get its first configuration. It takes
  // that from a checkpoint, and never replays the log: an earlier configuration may have had too
  // few voters to withstand a Byzantine one, or voters whose keys have been stolen since.
  bool IsJoining() const { return is_joining_; }
  // Whether it can start from `members`, which must name it and be no older than its files.
  bool MayJoin(const Members& members) const;
  // The voters that it believes: those in force, or while it is joining those of its files.
  Quorums Attesters() const;
  // Whether `session` is of the machine that has this number now.
  bool IsSessionOf(NodeId node, uint32_t session) const;
  // What a request for readmission after `last` must name (disk_status.h). 0 before format 4.
  uint32_t DiskVersionOf(NodeId node, const sequence::Session& last) const;
  Notary notary() const;
  const OrderedLimits& limits() const { return config_.ordered; }

  // The first view of this configuration starts at its reconfiguration entry.
  const Beginning& first_view() const { return first_view_; }
  View NextFirstView() const { return FirstViewOf(number() + 1); }
  // The certificates of recent configurations by number, for nodes that lag.
  const std::map<uint32_t, Beginning>& history() const { return history_; }

  // Whether `entry` is a reconfiguration entry with the next number.
  bool IsNext(const sequence::Entry& entry) const;
  // The next configuration, if its entry is applied, and the index of that entry.
  const std::optional<Members>& pending() const { return pending_; }
  Index pending_index() const { return pending_index_; }
  // Signatures of f + 1 voters that the next reconfiguration entry is committed.
  const std::optional<Beginning>& certificate() const { return certificate_; }

  void NoteApplied(const sequence::Entry& entry, Index index);
  void DropPending() { pending_.reset(); }
  void Certify(const Beginning& certificate);
  void Remember(const Beginning& certificate);
  // Switches to the configuration of a checkpoint, whose entry is at `place`.
  void Adopt(const Members& members, const Place& place);
  // Switches to the configuration of a log entry. `sessions` are as of that entry.
  void AdoptEntry(Members members, const Place& place,
                  const std::vector<sequence::Session>& sessions);

  void Fields(auto& archive) {
    archive(members_, quorums_, others_, names_this_machine_, is_joining_,
            first_view_, history_, pending_, pending_index_, certificate_);
    if constexpr (requires { archive.Fail(); }) Share();
  }

 private:
  void Share();
  bool HasOwnKey(const Machine& machine) const;

  const Config& config_;
  Members members_;
  std::shared_ptr<const Members> shared_;
  Quorums quorums_;
  NodeSet others_;
  uint32_t format_ = kFirstEntryFormat;
  bool names_this_machine_ = true;  // Its number may belong to another machine.
  bool is_joining_;
  Beginning first_view_;
  std::map<uint32_t, Beginning> history_;
  std::optional<Members> pending_;
  Index pending_index_ = 0;
  std::optional<Beginning> certificate_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CONFIGURATION_H_
