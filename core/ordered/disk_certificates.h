// DiskCertificates: keeps a cluster from being founded twice.
//
// If n − f voters lose their disks at once, they all look new to each other. They cannot take the
// survivor's word against that, or one Byzantine voter could block every new cluster. So a voter
// signs a certificate for its disk once its first session is committed, and the other members keep
// it. They show it to the voter whenever a link opens, and whenever it asks whether it is known.
//
// Only a node's own signature proves its past, and it concerns that node alone:
//
//   it is not admitted                        It is never taken for new.
//   the certificate has a later generation    Its disk is an old copy, and needs readmission.
//   the same generation, and another id       It has founded the cluster a second time
//                                             (`is_refounded`), and stops for good.
//
// A member that holds two such certificates of a peer ignores that peer's log, votes and
// checkpoints, which would replace the only copy of the data.
//
// None of this happens to a correct node while at most f voters are faulty, because too many know
// its session. A disk has an id only if this release has admitted it as new.
//
// Invariants: the id is durable before its certificate is sent. The first certificate of each
// machine is kept, so a peer can cause only one record.

#ifndef DISTDB_CORE_ORDERED_DISK_CERTIFICATES_H_
#define DISTDB_CORE_ORDERED_DISK_CERTIFICATES_H_

#include <cstdint>
#include <map>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proofs.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"
#include "core/protocol/signer.h"

namespace distdb::ordered {

struct DiskCertificate {
  NodeId node;
  uint32_t generation = 0;  // 0: it has no disk, and asks whether it is known.
  uint64_t id = 0;
  Signature signature;

  // What is signed, and sent as a SAFE of view 0.
  Place AsPlace() const;

  void Fields(auto& archive) { archive(node, generation, id, signature); }
};

bool IsDiskCertificate(const Message& message);

class DiskCertificates {
 public:
  enum class Meaning : uint8_t {
    kNothing,
    kQuery,  // The sender is a joining machine, and asks whether it is known.
    kOtherDisk,  // This node is admitted, and must stop voting.
  };

  DiskCertificates(const NodeState& node, Wal* wal) : node_(node), wal_(*wal) {}
  // `record` is the last one that Advance has written, or empty.
  void Restore(const Payload& record);

  bool has_past() const { return has_past_; }
  bool is_refounded() const { return held_.contains(node_.self()); }
  bool IsRefounded(NodeId peer) const { return refounded_.Contains(peer); }

  Meaning Handle(NodeId from, const Message& message);
  void SendQuery(NodeSet to, Effects& effects) const;
  // Shows `peer` its own certificate, if there is one.
  void SendProof(NodeId peer, Effects& effects) const;
  void NoteLinkUp(NodeId peer, Effects& effects);
  // To be called before the record that admits this node's disk is appended.
  void NoteAdmitted(uint32_t generation, bool is_new, Effects& effects);
  void NoteReadmitted(NodeId peer) { refounded_.Erase(peer); }
  // Forgets the certificates of machines that have left.
  void DropInvalid();
  // Sends this node's certificate once it may, and records what has changed.
  void Advance(Effects& effects);

  void Fields(auto& archive) {
    archive(own_generation_, own_id_, held_, has_past_, refounded_,
            is_published_, has_changed_, recorded_in_);
  }

 private:
  bool IsValid(const DiskCertificate& certificate) const;
  Meaning HandleOwn(const DiskCertificate& certificate);
  uint64_t OwnId() const {
    return own_generation_ == node_.disk.generation() ? own_id_ : 0;
  }
  void SendOwn(NodeSet to, uint32_t generation, uint64_t id,
               Effects& effects) const;
  void Send(NodeSet to, const DiskCertificate& certificate,
            Effects& effects) const;
  void Record(Effects& effects);

  const NodeState& node_;
  Wal& wal_;
  // An earlier release may have readmitted the disk since. Then it has no id.
  uint32_t own_generation_ = 0;
  uint64_t own_id_ = 0;
  std::map<NodeId, DiskCertificate> held_;
  bool has_past_ = false;
  NodeSet refounded_;
  bool is_published_ = false;
  bool has_changed_ = false;
  Seq recorded_in_;  // The next checkpoint after this one discards the record.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_DISK_CERTIFICATES_H_
