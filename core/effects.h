// Effects: everything that a step asks its driver to do. A plain struct of
// vectors that the driver owns, passes to each Step and clears after carrying
// it out, so that a step in the steady state allocates nothing.
//
// Order is in the fields, never in prose:
//   persist                 append these records to the log, in this order,
//                           before those of any later step
//   patient                 so many of them have nobody who waits for them. Where
//                           that is all, they may be synced with later ones, soon
//   send, replies           may leave at once
//   send_after_persist      leave only when the records of this step *and of
//                           all earlier steps* are on disk, also when this step
//                           has none of its own (core/driver/held_back.h)
//   load                    read these records back: Loaded or LoadFailed
//                           answers each
//   proposed                the clients' writes whose replication began in this
//                           step: for who watches, as are the next four
//   held, released          these writes wait until the node knows the time; those
//                           that are released count as if they had come only now
//   forgotten               so many writes, those that had waited longest for
//                           that, will never be proposed. What they were
//                           answered is among the replies, now or earlier
//   decided                 what is final, though its record is not durable yet:
//                           the store has it, and it is delivered later
//   delivered               what became final here in this step, in order; its
//                           record is durable already. A long write comes in the
//                           step that has applied its last slice
//   restored                the store holds this instead of what it held; what
//                           was delivered comes after it. Replica does it; for
//                           who watches
//   installed               the protocol has jumped to the snapshot of this position.
//                           `restored` comes in the same step, or after more slices
//   skipped                 up to these points of their streams, the store has
//                           what peers have sent of it; what was delivered comes
//                           after it. A point 0: only the store has changed
//   expired                 these keys are deleted now, as their time had come; for who
//                           watches the store
//   faults                  misbehaviour that this step proved
//   proofs                  the same where a third party can check it, against whom
//                           (ordered/equivocation.h)
//   differs                 most others hold something else, or have dropped a damaged value
//                           that this node needs. It answers nobody, and restarts without its log
//   discard_before          records with lower tokens are not needed any more
//   snapshots_before        with that: nor are the values that runs with lower tokens name
//   next_deadline           when to Tick next at the latest; always set
//
// Nothing else is allowed to wait or to hurry.

#ifndef DISTDB_CORE_EFFECTS_H_
#define DISTDB_CORE_EFFECTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/protocol/fault.h"
#include "core/protocol/members.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"

namespace distdb {

// One message to each node of `to`, which never contains the sender. To a peer
// whose channel is down it is dropped: what must arrive is resent from state.
struct Envelope {
  NodeSet to;
  Message message;
};

// A write of this node's clients, as an instance of its stream.
struct Proposal {
  InstanceId instance;
  Payload payload;
};

struct Delivery {
  InstanceId instance;
  Digest digest;
  Payload payload;
  // In the one order of all writes, where the mode has one, from 1. Else 0:
  // then timestamps decide which write of a key wins.
  uint64_t position = 0;
  // The store has had it since it was decided.
  bool is_applied = false;
  // In protocol 2 of mode ordered, the configuration that has committed it. Else null.
  std::shared_ptr<const Members> configuration = nullptr;
  // In modes with one order, the durable record whose payload begins with `payload`.
  Token record = {};
};

// The state of another member, to a node that lacks writes which are gone.
struct Restoration {
  // The positions of the last write delivered here, and of the last one that the
  // state has.
  uint64_t after = 0;
  uint64_t position = 0;
  // The store's entries, in runs (store/entries_codec.h).
  std::vector<Payload> entries;
};

struct Effects {
  std::vector<Record> persist;
  std::vector<Token> load;
  std::vector<Envelope> send;
  std::vector<Envelope> send_after_persist;
  std::vector<Reply> replies;
  std::vector<Proposal> proposed;
  std::vector<RequestId> held;
  std::vector<RequestId> released;
  size_t forgotten = 0;
  size_t patient = 0;
  std::optional<Restoration> restored;
  std::optional<uint64_t> installed;
  std::vector<Dot> skipped;
  std::vector<std::string> expired;
  std::vector<Delivery> decided;
  std::vector<Delivery> delivered;
  std::vector<Fault> faults;
  std::vector<std::pair<NodeId, Payload>> proofs;
  bool differs = false;
  Token discard_before;
  Token snapshots_before;
  Time next_deadline = kNever;

  // Calls `take` with each write that is new to the store in this step. Of a stream,
  // what is only decided comes last.
  template <typename Take>
  void ForEachNew(Take take) const {
    for (const std::vector<Delivery>* news : {&delivered, &decided}) {
      for (const Delivery& delivery : *news) {
        if (!delivery.is_applied) take(delivery);
      }
    }
  }

  // Empties all fields and keeps their memory.
  void Clear();

  // Whether none of the vectors holds anything. So it is after most steps:
  // votes that complete no quorum.
  bool empty() const {
    return !HasRequests() && proposed.empty() && held.empty() &&
           released.empty() && forgotten == 0 && !restored.has_value() &&
           !installed.has_value() && skipped.empty() && expired.empty() &&
           delivered.empty() && decided.empty() && faults.empty() &&
           proofs.empty();
  }
  // Whether the driver is asked for anything but the next Tick and a discard.
  bool HasRequests() const {
    return !(persist.empty() && load.empty() && send.empty() &&
             send_after_persist.empty() && replies.empty());
  }
};

}  // namespace distdb

#endif  // DISTDB_CORE_EFFECTS_H_
