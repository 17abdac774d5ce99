// CheckpointStore: the checkpoints that this node can send to others.
//
// It keeps a checkpoint until a later one is stable or every member has passed it, and for a while
// one that is being transferred. It cannot tell which of them a peer has found stable, and has
// compacted its log for. Their records stay in the write-ahead log, and are read back piece by
// piece.
//
// Beyond kMax it drops a local checkpoint, or else the middle one: a peer's stable checkpoint is
// likely to be among the oldest, and the next common one among the latest. Of those it keeps the
// ones of the highest rank (checkpoints.h), which slower peers complete too.

#ifndef DISTDB_CORE_ORDERED_CHECKPOINT_STORE_H_
#define DISTDB_CORE_ORDERED_CHECKPOINT_STORE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {

struct Checkpoint {
  Seq number;
  Index index = 0;                // It is of the state after this entry.
  Token begin;                    // Its first record,
  std::vector<Token> runs;        // and those of the store's entries.
  Payload state;                  // As WriteState has it.
  bool is_local = false;          // The log did not determine its index.
  int rank = 0;                   // If an observer has requested it.
  std::optional<Time> served_at;  // When a peer has last asked for pieces,
  Time first_served_at;           // and when first.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(number, index, begin, runs, state, is_local, rank, served_at,
            first_served_at);
  }
};

class CheckpointStore {
 public:
  static constexpr size_t kMax = 16;
  // Pieces that one message asks for at most.
  static constexpr uint64_t kPiecesMax = 16;

  // Ascending.
  const std::deque<Checkpoint>& all() const { return all_; }
  Index stable() const { return stable_; }
  // Entries behind the first one are needed, and so are records from there on.
  Index first() const { return all_.empty() ? 0 : all_.front().index; }
  Token begin() const { return all_.front().begin; }

  void Add(Checkpoint checkpoint);
  void SetStable(Index index) { stable_ = index > stable_ ? index : stable_; }
  // Drops those that nobody needs. Every member has the log up to `replicated`, and a node that
  // has asked for nothing for `idle_time` has stopped its transfer. The latest one stays.
  void Clean(Index replicated, Time now, Duration idle_time);

  // Whether a peer is downloading one between `from` and the stable one. For each checkpoint that
  // holds at most `piece_time` per piece, since a Byzantine peer can ask for ever.
  bool IsTransferring(Index from, Time now, Duration idle_time,
                      Duration piece_time) const;

  // Has the pieces read back. False: there are none of that state.
  bool Serve(NodeId to, const Get& get, Time now, Effects& effects);
  // For a peer that fetches the values of that piece. 0: there is none.
  Token RecordOfRun(Index index, uint64_t run, Time now);
  // For whom this record was read, and what it is; not set: for nobody.
  struct Served {
    NodeSet to;
    Piece piece;
  };
  std::optional<Served> Take(Token record);
  // It could not be read, and is tried again at the next request. Returns whether it has failed
  // so often in a row that a new checkpoint should be written.
  bool NoteUnread(Token record);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(all_, stable_, wanted_, unread_);
  }

 private:
  std::deque<Checkpoint> all_;
  Index stable_ = 0;
  std::map<Token, NodeSet> wanted_;  // Who waits for which record.
  std::map<Token, int> unread_;  // How often in a row one could not be read.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHECKPOINT_STORE_H_
