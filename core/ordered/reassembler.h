// Reassembler: forwards the leader's slices, and turns headers and slices back into its ORDERs
// (disseminator.h).
//
// A header comes over the leader's own link, and has the payload's digest. So a relayer can delay
// or corrupt an entry, but not forge it. In either case this node asks the leader for the whole
// entry. It waits no longer than any header says, be that of a later entry.
//
// Invariants: the slices of each voter take at most HeldBytesMax. This node forwards at most that
// much more than it applies, and nothing for a leader that it suspects.

#ifndef DISTDB_CORE_ORDERED_REASSEMBLER_H_
#define DISTDB_CORE_ORDERED_REASSEMBLER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class Reassembler {
 public:
  Reassembler(const NodeState& node, const LeaderMonitor& monitor)
      : node_(node),
        monitor_(monitor),
        held_bytes_(static_cast<size_t>(node.config.nodes)) {}

  static size_t HeldBytesMax(const Config& config) {
    return 2 * config.payload_bytes_max;
  }
  size_t HeldBytesOf(NodeId voter) const { return held_bytes_[voter.value()]; }
  // Whether the entry that the log needs next is on its way.
  bool AwaitsNext() const;
  Time NextDeadline() const;

  // These return the leader's ORDER, if the message has completed it.
  std::optional<Message> HandleHeader(NodeId from, const Message& message,
                                      Effects& effects);
  std::optional<Message> HandleSlice(NodeId from, const Message& message,
                                     Effects& effects);
  // The leader has sent this entry whole. It may be waiting behind incomplete ones.
  void NoteOrder(Index index);
  void Tick(Effects& effects);
  // Forgets what the log has got, or what is of another view.
  void DropObsolete();

  void Fields(auto& archive) {
    archive(view_, headers_, asked_up_to_, slices_, InPlace{held_bytes_},
            repaid_at_);
  }

 private:
  struct Announced {
    Message header;
    Time deadline;  // These never descend with the index.

    void Fields(auto& archive) { archive(header, deadline); }
  };
  struct Held {
    NodeId from;
    Payload bytes;

    void Fields(auto& archive) { archive(from, bytes); }
  };
  struct Slices {
    std::map<uint32_t, Held> by_number;
    uint64_t bytes = 0;

    void Fields(auto& archive) { archive(by_number, bytes); }
  };

  bool Follows(View view) const {
    return view == node_.installed_view() && !node_.views.is_abandoned();
  }
  void Forward(Slice slice, const Payload& bytes, Effects& effects);
  Time EarliestDeadline() const;
  void HurryBefore(Index index, Time deadline);
  std::optional<Message> Assemble(Index index, Effects& effects);
  std::optional<Message> Complete(Index index, Payload payload,
                                  Effects& effects);
  void AskUpTo(Index index, Effects& effects);
  void DropSlices(Index index);

  const NodeState& node_;
  const LeaderMonitor& monitor_;
  // Once the log has applied so many bytes, they have paid for all that was forwarded.
  uint64_t repaid_at_ = 0;
  View view_ = 0;  // Of all that follows.
  std::map<Index, Announced> headers_;
  Index asked_up_to_ = 0;
  std::map<Index, Slices> slices_;
  std::vector<uint64_t> held_bytes_;  // By sender.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_REASSEMBLER_H_
