// Shelf: the snapshots of a node that others may take over (transfer.cc), and which of them is
// stable: enough nodes have the same.
//
// It keeps the stable one until a later one is, the last one, and for a while one that somebody is
// getting. Their records stay in the log, and are read back piece by piece.

#ifndef DISTDB_CORE_ORDERED_SHELF_H_
#define DISTDB_CORE_ORDERED_SHELF_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/effects.h"
#include "core/node_set.h"
#include "core/ordered/messages.h"
#include "core/payload.h"
#include "core/types.h"

namespace distdb::ordered {

struct Snapshot {
  Seq number;
  Index index = 0;          // It is of the state after this entry.
  Token begin;              // Its first record,
  std::vector<Token> runs;  // and those of the store's entries.
  Payload state;            // As WriteState has it.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(number, index, begin, runs, state);
  }
};

class Shelf {
 public:
  static constexpr size_t kMax = 4;
  // Pieces that one message asks for at most.
  static constexpr uint64_t kPiecesMax = 16;

  // Ascending.
  const std::deque<Snapshot>& all() const { return all_; }
  Index stable() const { return stable_; }
  // Entries behind the first one are needed, and so are records from there on.
  Index first() const { return all_.empty() ? 0 : all_.front().index; }
  Token begin() const { return all_.front().begin; }

  void Add(Snapshot snapshot);
  void SetStable(Index index) { stable_ = index > stable_ ? index : stable_; }
  // Forgets what nobody needs any more. Who has asked for nothing for `patience` does not.
  void Clean(Time now, Duration patience);

  // Has the pieces read back. False: there are none of that state.
  bool Serve(NodeId to, const Get& get, Time now, Effects& effects);
  // For whom this record was read, and what it is; not set: for nobody.
  struct Served {
    NodeSet to;
    Piece piece;
  };
  std::optional<Served> Take(Token record);
  // It could not be read. Whether that is hopeless.
  bool NoteUnread(Token record);

  // See core/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(all_, stable_, served_, served_at_, wanted_, unread_);
  }

 private:
  std::deque<Snapshot> all_;
  Index stable_ = 0;
  Index served_ = 0;  // Which one was asked for last, and when.
  Time served_at_;
  std::map<Token, NodeSet> wanted_;  // Who waits for which record.
  std::map<Token, int> unread_;  // How often in a row one could not be read.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_SHELF_H_
