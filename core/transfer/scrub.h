// Scrub: finds what a node holds wrongly, though it has delivered all that the
// others have: a bit of its memory has flipped, say.
//
//   scrub.HandleTick(now, …)      // asks peers about one range of keys after the
//                                 // other, in passes that never end
//   scrub.HandleAnswer(from, …)   // what is to be corrected
//
// The questions are those of a transfer (transfer.h), and so are the answers. The
// floor lies a moment behind what this node has delivered. f + 1 peers with the
// same entry of a key, or with none, prove it: one of them is correct and has
// delivered the floor, too. So if this node holds another one from a write up to
// the floor, it is wrong. What is newer than the floor here or there is left out,
// and looked at again in the next pass.
//
// It never discards a write that the peers lack. More than f of them may have lost their disks
// while this node was down, and this may be the last copy. Such keys are only counted.
//
// Once more than f peers have connected anew, the scrub *audits* them: it starts a new pass, asks
// all peers, and skips no range. Until then the node lets them collect no tombstones, since it
// could no longer tell a lost key from a deleted one (collected.h).
//
// Otherwise it costs little: the digest of a range at a time, of one peer, and of another one in
// the next pass. The others are asked only where it differs. It rests while the node still gets its
// data.

#ifndef DISTDB_CORE_TRANSFER_SCRUB_H_
#define DISTDB_CORE_TRANSFER_SCRUB_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/protocol/streams.h"
#include "core/store/entry.h"
#include "core/store/store.h"
#include "core/transfer/inquiry.h"
#include "core/transfer/range.h"
#include "core/transfer/range_verdict.h"
#include "core/transfer/topic.h"

namespace distdb::transfer {

class Scrub {
 public:
  // `config` outlives it. `proof`: one more than may lie.
  Scrub(const Config& config, int proof)
      : config_(config),
        proof_(proof),
        // Where replicas may differ, nobody can say who is right.
        deadline_(config.mode == Mode::kBracha &&
                          config.bracha.scrub_interval > 0
                      ? Time(0)
                      : kNever),
        wait_(config.resend_interval),
        floor_(static_cast<size_t>(config.nodes)),
        next_floor_(floor_) {}

  // `up`: the peers that are up. `rests`: nobody is asked now.
  void HandleTick(Time now, const Store& store, const Streams& streams,
                  NodeSet up, bool rests, Effects& effects) {
    now_ = now;
    up_ = up;
    if (now >= deadline_) Act(store, streams, rests, effects);
  }
  std::vector<Correction> HandleAnswer(NodeId from, const Message& message,
                                       const Store& store, Effects& effects);
  Time NextDeadline() const { return deadline_; }

  void HandlePeerUp(NodeId peer, const Store& store);
  bool IsAuditing() const { return unaudited_.size() >= proof_; }

  // How many corrections there were since the node started.
  uint64_t corrected() const { return corrected_; }
  // Keys whose latest write f + 1 peers lack, although they claim to have delivered it.
  uint64_t lost_by_peers() const { return std::max(lost_, lost_in_pass_); }

  // More than f peers may have lost data. That holds until a whole pass finds none missing.
  void DistrustPeers() {
    distrusts_peers_ = true;
    is_pass_complete_ = false;
  }
  // A state transfer, or this node before its restart, has found so many of lost_by_peers().
  void NoteLostByPeers(uint64_t keys) {
    if (keys == 0) return;
    lost_ = std::max(lost_, keys);
    DistrustPeers();
  }
  bool distrusts_peers() const { return distrusts_peers_; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(deadline_, asked_at_, wait_, now_, floor_, next_floor_, inquiry_,
            up_, corrected_, pass_, turn_, lost_, lost_in_pass_,
            is_pass_complete_, distrusts_peers_, restored_, unaudited_,
            new_in_pass_, starts_audit_);
  }

 private:
  void Act(const Store& store, const Streams& streams, bool rests,
           Effects& effects);
  void AskNext(const Store& store, const Streams& streams, Effects& effects);
  // Asks so many of those that were not asked yet.
  void Ask(int peers, Effects& effects);
  bool CanAskMore() const { return (inquiry_.asked | up_) != inquiry_.asked; }
  bool AreAllTheSame() const;
  // Whether the answers would show that a quorum has lost a key.
  bool HaveEnoughAnswered() const;
  void GoOn();
  // Removes and counts the corrections that would discard a write.
  void KeepLastCopies(const Store& store, std::vector<Correction>& wrong);
  void EndPass();

  const Config& config_;
  const int proof_;

  Time deadline_;
  Time asked_at_;
  Duration wait_;  // For answers. They may have a long way.
  Time now_;
  Floor floor_;
  Floor next_floor_;  // As the streams stood at the last question.
  Inquiry inquiry_{.number = kScrubsBegin};
  NodeSet up_;
  uint64_t corrected_ = 0;
  uint64_t pass_ = 0;
  uint64_t turn_ = 0;  // Who is asked first.
  uint64_t lost_ = 0;  // As of the last pass.
  uint64_t lost_in_pass_ = 0;
  // Every range of this pass was compared. The first pass begins with an empty floor.
  bool is_pass_complete_ = false;
  bool distrusts_peers_ = false;
  NodeSet
      unaudited_;  // They have connected since the last complete pass began,
  NodeSet new_in_pass_;  // and these since this one began.
  bool starts_audit_ = false;
  // The versions of the last few keys that were missing here; the oldest makes room. A write with
  // one of these that the peers lack is the same write under a corrupted key.
  std::vector<Version> restored_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_SCRUB_H_
