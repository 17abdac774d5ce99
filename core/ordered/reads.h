// Reads that see every write that was answered before them, without an entry in the log, and
// without its leader.
//
// A node asks all up to where they have accepted. It serves the read once most nodes, itself
// among them, have named places that are applied here. Behind a decided entry stand so many
// correct nodes that some of them is among any of these, and it never names less again. A
// liar that names a huge number is not waited for.
//
// The reads of a turn share a round.

#ifndef DISTDB_CORE_ORDERED_READS_H_
#define DISTDB_CORE_ORDERED_READS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "core/ordered/messages.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

class Reads {
 public:
  // `numbers`: so many nodes there may be. `process`: differs with each start of this node.
  Reads(const Quorums& quorums, int numbers, NodeId self, uint64_t process)
      : quorums_(quorums),
        numbers_(numbers),
        self_(self),
        first_(process << 32) {}

  // See Replicator.
  uint64_t Begin() {
    is_wanted_ = true;
    return ticket_ + 1;
  }
  uint64_t readable() const { return readable_; }

  // Whether reads wait that no round has yet, or for the answers to one.
  bool is_wanted() const { return is_wanted_; }
  bool waits() const { return readable_ < ticket_; }
  Time asked_at() const { return asked_at_; }

  // A round begins with this question to all others. `own`: what this node would answer; not
  // set: it takes no part.
  Look Ask(Time now, std::optional<Index> own);
  void Hear(NodeId from, const Looked& looked);
  // Others vote from now on, and are asked again.
  void SetQuorums(const Quorums& quorums);
  // So much is applied here.
  void Find(Index applied);
  // When the oldest round began that still waits, or kNever.
  Time waiting_since() const {
    return rounds_.empty() || !waits() ? kNever : rounds_.front().asked_at;
  }
  uint64_t last_ticket() const { return ticket_; }
  // The reads up to `ticket` may be served without their rounds.
  void Release(uint64_t ticket);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(quorums_, ticket_, is_wanted_, readable_, rounds_, asked_at_);
  }

 private:
  struct Round {
    uint64_t ticket = 0;
    Time asked_at;
    std::vector<std::optional<Index>> answers;  // By node.

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(ticket, asked_at, answers);
    }
  };

  Quorums quorums_;
  const int numbers_;
  const NodeId self_;
  // Others may answer what an earlier process has asked. So each adds this to its tickets.
  const uint64_t first_;
  uint64_t ticket_ = 0;  // Of the last round.
  bool is_wanted_ = false;
  uint64_t readable_ = 0;
  std::deque<Round> rounds_;
  Time asked_at_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_READS_H_
