// Tricks: how a liar of mode ordered changes what its replica hears and says (traitors.h).
//
//   trick          adversary         the liar …
//   two faces      equivocation      as a leader, signs one log for each side
//   deaf faces     twins             … and each face hears its own side alone
//   leaves out     withholding       takes no write of the victim
//   withholds      withholding       keeps one kind of message, or all, from the second side
//   slow           scheduler         says everything late, but within the others' patience
//   flatters       double votes      votes for whatever the second side has, and tells nobody else
//   denies         other story       shows in a new view that it has accepted nothing
//   boasts         false watermarks  calls decided and locked what is not, names false places for
//                                    reads, gives up leaders, and claims to be in later views
//   forges         forgery           as a leader, changes the writes of others or takes one twice
//   false clock    forgery           as a leader, moves the time on by 4 s with each write, or once
//   false answers  false answers     sends false entries, slices, pieces, sums and signatures,
//                                    and mistakes new disks
//   false views    false deliveries  chooses a log that lacks entries, and says that views have
//                                    begun, by the words of liars alone or of an earlier view
//   takes back     other story       begins a view truly, and at once signs a longer log that lacks
//                                    the undecided entries of the first one
//   renumbers      mutation          passes openings and lists to the second side with another life
//   pads           other story       as a leader, adds entries of its own to the initial log, or to
//                                    what the second side gets; and answers no read round
//   stops clock    scheduler         lets the time stand, and may catch up at once after a write
//
// Where the members change, a liar that forges also proposes a list without the victim. One that
// plays false views says that the next members may begin with its log, or with the empty one.
//
// Liars sign with their own keys, and with no others.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_TRICKS_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_TRICKS_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/ordered/inspector.h"
#include "core/protocol/message.h"
#include "core/replica.h"
#include "sim/adversary/stage.h"

namespace distdb::sim {

// The numbers are part of what a seed means.
enum class Trick : uint8_t {
  kTwoFaces,
  kDeafFaces,
  kLeavesOut,
  kWithholds,
  kSlow,
  kFlatters,
  kDenies,
  kBoasts,
  kForges,
  kFalseClock,
  kFalseAnswers,
  kFalseViews,
  kTakesBack,
  kRenumbers,
  kPads,
  kStopsClock,
};

// Those of one round. All liars play the same ones.
class Tricks {
 public:
  // `stage` is not owned and outlives the tricks.
  Tricks(Stage* stage, uint64_t round);

  bool Has(Trick trick) const { return on_[static_cast<size_t>(trick)]; }
  // Which face speaks to that node: 0 or 1.
  size_t FaceFor(NodeId node) const;
  // How much later than its replica a liar says something.
  Duration Delay() const;
  // Asked for each write that a liar gets as the leader.
  bool ShiftsClock(Time now);
  bool ResumesClock(Time now) {
    return Has(Trick::kStopsClock) && IsChosenWrite(now);
  }

  // What the liar's replica hears in place of a message; not set: nothing.
  std::optional<Message> Hear(const Message& message) const;
  // What the liar answers, beside its replica.
  std::optional<Message> Flatter(NodeId liar, NodeId from,
                                 const Message& message) const;
  // The entries of the log that TakeBack or Pad has signed, if the message asks for them.
  std::vector<Message> HandOutFalseLog(const Message& message) const;
  // A change that the operator has not asked for, and the liar has signed.
  std::optional<ChangeMembers> ForgeList(const Replica& replica) const;
  // What it says to that node in place of what `replica` has said.
  std::vector<Message> Say(const Replica& replica, NodeId to,
                           const Message& message);

 private:
  bool IsChosenWrite(Time now);
  Signature Sign(NodeId liar, ordered::Purpose purpose, ordered::View view,
                 const ordered::Place& place) const;
  Message SafeOf(NodeId liar, ordered::View view,
                 const ordered::Place& place) const;
  Message SealOf(NodeId liar, ordered::View view,
                 const ordered::Place& place) const;
  // Each of these changes `said`, which begins with the true message.
  void Deny(const Replica& replica, std::vector<Message>& said) const;
  void Boast(std::vector<Message>& said) const;
  void Repeat(const Replica& replica, std::vector<Message>& said);
  void AnswerFalsely(Message& message) const;
  void ChooseFalsely(const Replica& replica, std::vector<Message>& said) const;
  void BeginFalsely(const Replica& replica, std::vector<Message>& said) const;
  void TakeBack(const Replica& replica, std::vector<Message>& said);
  void Pad(const Replica& replica, NodeId to, std::vector<Message>& said);
  // Extends the false log by an entry that opens this session.
  void AppendOpening(NodeId liar, ordered::View view, uint32_t session);

  Stage* stage_;
  bool members_change_;
  std::bitset<static_cast<size_t>(Trick::kStopsClock) + 1> on_;
  NodeSet second_;  // The side.
  NodeId victim_;
  uint64_t way_ = 0;  // Which form of each trick.
  std::optional<Message> last_order_;
  uint64_t writes_led_ = 0;  // Since the healing.
  ordered::View padded_view_ = 0;
  // What either has signed last: its end, and the ORDERs behind what is decided.
  ordered::Place false_end_;
  std::vector<Message> false_log_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_TRICKS_H_
