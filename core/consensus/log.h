// Log: the entries of the one log, as far as this node has them, in modes that have one.
//
//   | forgotten | in memory                              |
//   0 ─────── base ─────────── durable ─────────────── last
//
// An entry is a write, opens the session of an origin, lists the members (members.h), or is
// empty: with it a leader of mode raft begins. There the term and the index of an entry name its
// content: no two nodes ever hold different ones.
//
// A session gives the writes of an origin their place. The entry that opens it
// has its number, its *life*. From then on the log takes the origin's writes in
// the order of their seq, each once, and none of an earlier life. So a write
// may be handed to one leader after the other until it is delivered.
//
// An entry that opens a session names the process that does. With a byte more it
// also lets its origin in again, with another disk (raft/hard_state.h).
//
// Invariants:
//   1. An entry is durable when its record is, and so are all before it. Where
//      it has taken the place of another one, the record of that says nothing.
//   2. Sessions are those as of last(), also after a cut.

#ifndef DISTDB_CORE_CONSENSUS_LOG_H_
#define DISTDB_CORE_CONSENSUS_LOG_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/base/little_endian.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/protocol/members.h"
#include "core/protocol/value_fields.h"

namespace distdb::sequence {

// What the payload of an entry that opens a session takes is a multiple of this, but for
// the byte that lets in another disk.
inline constexpr size_t kOpeningBytes = 8;

// Of one origin: its last entries.
struct Session {
  uint32_t life = 0;
  Seq seq;
  uint32_t disk = 1;  // Which of the origin's disks counts.

  // Whether the origin's write `next` of the session `of` may follow, or with seq 0 what
  // opens that session.
  bool IsNext(Seq next, uint32_t of) const;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(life, seq, disk);
  }
};

// Who writes, as the header of a snapshot ends:
//
//   origins = session{numbers} [members size 1]
//   session = life seq disk
//
// seq takes 8 bytes, the 1 takes one, and all others 4, little-endian. `members` is the last
// list that the log has (members.h), and `size` how many bytes it takes. Without one there are
// `at_first` sessions, and the last byte is a 0: nobody has so many disks.
inline constexpr size_t kSessionBytes = 16;
// So many numbers there are up to the last one of which a session has begun, or a disk was let in.
size_t NumbersInUse(const std::vector<Session>& sessions);
void AppendOrigins(std::string& out, const std::vector<Session>& sessions,
                   const std::optional<Members>& members, int at_first);
bool HasMembers(absl::string_view origins);
// Into as many sessions as there are.
bool ReadOrigins(absl::string_view bytes, std::vector<Session>& sessions,
                 std::optional<Members>& members);

struct Entry {
  Term term = 0;
  // Of the origin's session; 0 in an empty entry.
  uint32_t life = 0;
  // A write has a seq from 1 on.
  InstanceId instance;
  Payload payload;

  bool IsWrite() const { return instance.seq != Seq(0); }
  bool OpensSession() const { return !IsWrite() && life != 0; }
  bool LetsInDisk() const {
    return OpensSession() && payload.size() % kOpeningBytes != 0;
  }
  // Its origin is the node that the list changes.
  bool ListsMembers() const {
    return !IsWrite() && life == 0 && payload.size() > 0;
  }
  bool BringsMachine() const {
    return ListsMembers() && payload.size() > kIsNewMachineAt &&
           payload.bytes()[kIsNewMachineAt] != 0;
  }
  // Counts it in the session of its origin.
  void Take(std::vector<Session>& sessions) const {
    Session& session = sessions[instance.origin.value()];
    if (life != 0) session.life = life;
    if (IsWrite()) session.seq = instance.seq;
    if (LetsInDisk() || BringsMachine()) ++session.disk;
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(term, life, instance, payload);
  }
};

class Log {
 public:
  explicit Log(int nodes) : sessions_(static_cast<size_t>(nodes)) {}

  Index base() const { return base_; }
  Index last() const { return base_ + slots_.size(); }
  Index durable() const { return durable_; }
  bool Holds(Index index) const { return index > base_ && index <= last(); }

  // Whether it is the same up to an entry of this term as every log that has it.
  bool Fits(Index index, Term term) const {
    return index >= base_ && index <= last() && TermAt(index) == term;
  }

  // Requires Holds(index).
  const Entry& At(Index index) const { return SlotAt(index).entry; }
  // Requires base() <= index <= last().
  Term TermAt(Index index) const {
    return index == base_ ? base_term_ : At(index).term;
  }
  Term last_term() const { return TermAt(last()); }
  // How many bytes stand between the two, that of `after` not among them.
  // Requires base() <= after <= up_to <= last().
  size_t BytesBetween(Index after, Index up_to) const {
    return EndOf(up_to) - EndOf(after);
  }
  // Of all that is in memory.
  size_t bytes() const { return BytesBetween(base_, last()); }

  const Session& SessionOf(NodeId origin) const {
    return sessions_[origin.value()];
  }

  // At last() + 1. `record` counts the records of entries that this process has
  // appended; 0: the entry was there when it started.
  void Append(Entry entry, uint64_t record, Token token = Token(0));
  // Voids what stands from `from` on. Requires from > base().
  void Cut(Index from);
  // The records of entries up to the `record`-th are durable, and it is `token`.
  void NoteDurable(uint64_t record, Token token);
  // What stands up to `up_to` needs no record any more. Requires up_to <= last().
  void Cover(Index up_to) { durable_ = std::max(durable_, up_to); }
  // The record of a durable entry that is in memory.
  Token RecordOf(Index index) const { return SlotAt(index).token; }
  // Forgets what stands up to `up_to`. Requires that it is durable.
  void Trim(Index up_to);

  // To begin with, where earlier entries are gone.
  void Begin(Index base, Term base_term) {
    DISTDB_CHECK(slots_.empty(), "a log begins once");
    base_ = durable_ = base;
    base_term_ = base_term;
  }
  // What they were as of the entry `index`. Those behind it are counted anew; what
  // stands up to there is not cut any more. Requires base() <= index <= last().
  void SetSessions(Index index, std::vector<Session> sessions);
  // As of last(), by origin.
  const std::vector<Session>& sessions() const { return sessions_; }
  // As of an earlier entry. Requires base() <= index <= last().
  std::vector<Session> SessionsAt(Index index) const;
  // By origin, the last write that a node has which has the entries up to `has`, where
  // `sessions` are those as of `applied`. Where it lacks what is forgotten here: 0.
  std::vector<Seq> WritesUpTo(Index has, Index applied,
                              const std::vector<Session>& sessions) const;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(base_, base_term_, base_end_, durable_, slots_, sessions_);
  }

  // What an entry takes beside its payload, about.
  static constexpr size_t kEntryBytes = 128;

 private:
  struct Slot {
    Entry entry;
    uint64_t record = 0;
    Token token;     // Of its record, once that is durable.
    size_t end = 0;  // Of all entries there ever were, in bytes.
    Session before;  // The origin's session without it.

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(entry, record, token, end, before);
    }
  };

  const Slot& SlotAt(Index index) const {
    DISTDB_CHECK(Holds(index), "an entry is looked at where it is");
    return slots_[index - base_ - 1];
  }
  size_t EndOf(Index index) const {
    return index == base_ ? base_end_ : SlotAt(index).end;
  }

  Index base_ = 0;
  Term base_term_ = 0;
  size_t base_end_ = 0;
  Index durable_ = 0;
  std::deque<Slot> slots_;
  std::vector<Session> sessions_;  // By origin.
};

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_LOG_H_
