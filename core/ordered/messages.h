// What the messages and records of mode ordered say, by their fields (core/numbers.h).
// Where one is about no write, its instance is the node that speaks and its view.
//
// Behind the numbers of some stands a payload, whose parts are in proofs.h.

#ifndef DISTDB_CORE_ORDERED_MESSAGES_H_
#define DISTDB_CORE_ORDERED_MESSAGES_H_

#include <cstdint>

#include "core/consensus/messages.h"
#include "core/numbers.h"
#include "core/ordered/choice.h"
#include "core/ordered/layouts.h"
#include "core/ordered/relay_messages.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/snapshot/value_messages.h"

namespace distdb::ordered {

// --- The log ---

// "The entry at `index` is this." Its instance and payload are those of the entry. The
// leader says it to all, as it puts the entry there; any node to one that has asked (ASK).
struct Order {
  static constexpr MessageKind kKind = MessageKind::kOrder;
  View view = 0;
  uint32_t life = 0;  // Of the session of the write's origin.
  Index index = 0;
  uint32_t asked = 0;  // Which ASK it answers; 0: none.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("life", life);
    list("index", index);
    list("asked", asked);
  }
};

// The leader: "My log is this one up to `index`." With the digest and the signature.
struct Seal {
  static constexpr MessageKind kKind = MessageKind::kSeal;
  View view = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
  }
};

// "I vote for this log, and have it on disk." With the digest. `locked`: and I know that
// most nodes have accepted it up to there. A node that has committed more than it has voted
// for names its committed log instead.
struct Accept {
  static constexpr MessageKind kKind = MessageKind::kAccept;
  // In `unrecorded`, this stands for any greater distance, or an unknown one.
  static constexpr uint32_t kUnrecordedMax = UINT32_MAX;
  View view = 0;
  Index index = 0;
  Index decided = 0;  // I know that all up to there is, and have it on disk.
  Index locked = 0;
  // The commit index that a restart would find is this far below `decided`.
  uint32_t unrecorded = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
    list("decided", decided);
    list("locked", locked);
    list("unrecorded", unrecorded);
  }
};

// "Send me what stands behind `after`." With the digest of the log that is wanted, up to
// `index`; without an index, how your view began. With the digest 0: "which log have you committed
// up to `index`?" The answer to that is an Accept; earlier releases give none.
struct Ask {
  static constexpr MessageKind kKind = MessageKind::kAsk;
  View view = 0;
  uint32_t number = 0;
  Index after = 0;
  Index index = 0;
  uint32_t digests = 0;  // 1: send DIGESTS instead of entries.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("number", number);
    list("after", after);
    list("index", index);
    list("digests", digests);
  }
};

// "These are the own digests of the entries behind `after`." It answers an ASK.
struct Digests {
  static constexpr MessageKind kKind = MessageKind::kDigests;
  uint32_t asked = 0;
  Index after = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("asked", asked);
    list("after", after);
  }
};

// --- Views ---

// "Another one should lead than in this view." View 0: I take that back.
struct GiveUp {
  static constexpr MessageKind kKind = MessageKind::kGiveUp;
  View view = 0;
  // Unless it is 0, I do not suspect the leader: the node with this id less 1 should lead.
  uint32_t transferee = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("transferee", transferee);
  }
};

// "I have come to `view`, and accept nothing in earlier ones." With a Statement.
struct Left {
  static constexpr MessageKind kKind = MessageKind::kLeft;
  View view = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
  }
};

// The leader of `view`: "We begin with this log, up to `index`." With its digest, the
// signature, and the statements by which it is safe.
struct Choice {
  static constexpr MessageKind kKind = MessageKind::kChoice;
  View view = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
  }
};

// "I have counted: so we may. And I have all of it on disk." With digest and signature. With view
// 0 it is a disk certificate instead (disk_certificates.h), which earlier releases ignore.
struct Safe {
  static constexpr MessageKind kKind = MessageKind::kSafe;
  View view = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
  }
};

// "So `view` has begun." With f + 1 of those signatures.
struct Begun {
  static constexpr MessageKind kKind = MessageKind::kBegun;
  View view = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
  }
};

// --- Reads ---

// "Up to where have you accepted?"
struct Look {
  static constexpr MessageKind kKind = MessageKind::kLook;
  uint64_t ticket = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("ticket", ticket);
  }
};

struct Looked {
  static constexpr MessageKind kKind = MessageKind::kLooked;
  uint64_t ticket = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("ticket", ticket);
    list("index", index);
  }
};

// --- The state, where entries are gone ---

// "After entry `index` the state was this." With a State. `pieces`: I can send it, in so many.
// Without a State: I have forgotten all entries up to there.
struct Vouch {
  static constexpr MessageKind kKind = MessageKind::kVouch;
  Index index = 0;
  uint64_t pieces = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("index", index);
    list("pieces", pieces);
  }
};

// "Send me `count` pieces of that state, from `piece` on." Count 0: attest your checkpoints up to
// that index. Index 0: attest all, because I cannot go on without one.
struct Get {
  static constexpr MessageKind kKind = MessageKind::kGet;
  Index index = 0;
  uint64_t piece = 0;
  uint32_t count = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("index", index);
    list("piece", piece);
    list("count", count);
  }
};

// Unlike index 0, this makes no node take a checkpoint.
inline constexpr Get kWhichCheckpoints{.index = UINT64_MAX};

struct Piece {
  static constexpr MessageKind kKind = MessageKind::kPiece;
  Index index = 0;
  uint64_t piece = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("index", index);
    list("piece", piece);
  }
};

// --- Nodes with a new disk ---

struct Know {
  static constexpr MessageKind kKind = MessageKind::kKnow;
  enum Answer : uint32_t { kAsks = 0, kIsNew = 1, kIsKnown = 2 };
  uint32_t answer = kAsks;
  // Of the last session of who asks. Where it is new, the number of the members to whom.
  uint32_t life = 0;
  // In entry format 4: the DiskVersion of the asker's last disk.
  uint32_t disk_version = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("answer", answer);
    list("life", life);
    list("disk_version", disk_version);
  }
};

constexpr MessageRow WithLayout(MessageRow row, decltype(row.layout) layout) {
  row.layout = layout;
  return row;
}

// For those who do not know the protocol (core/protocol/kinds.h).
inline constexpr MessageRow kMessages[] = {
    WithLayout(RowOfMessage<Order>("ORDER", 'o'), &EntryLayout),
    WithLayout(RowOfMessage<Seal>("SEAL", 's'), &HeadLayout),
    WithLayout(RowOfMessage<Accept>("ACCEPT", 'x'), &DigestLayout),
    WithLayout(RowOfMessage<Ask>("ASK", 'w'), &DigestLayout),
    WithLayout(RowOfMessage<Digests>("DIGESTS", 'G'), &ContentsLayout),
    RowOfMessage<GiveUp>("GIVE_UP", 'g'),
    WithLayout(RowOfMessage<Left>("LEFT", 'l'), &ViewChangeLayout),
    WithLayout(RowOfMessage<Choice>("CHOICE", 'c'), &NewViewLayout),
    WithLayout(RowOfMessage<Safe>("SAFE", 'f'), &HeadLayout),
    WithLayout(RowOfMessage<Begun>("BEGUN", 'b'), &CertificateLayout),
    RowOfMessage<Look>("LOOK", 'i'),
    RowOfMessage<Looked>("LOOKED", 'j'),
    WithLayout(RowOfMessage<Vouch>("VOUCH", 'u'), &StateLayout),
    RowOfMessage<Get>("GET", 'y'),
    WithLayout(RowOfMessage<Piece>("PIECE", 'e'), &PieceLayout),
    RowOfMessage<Know>("KNOW", 'n'),
    WithLayout(RowOfMessage<sequence::Propose>("PROPOSE", 'p'), &EntryLayout),
    RowOfMessage<WantValues>("WANT", 'U'),
    RowOfMessage<SomeValues>("VALUES", 'L'),
    WithLayout(RowOfMessage<Header>("HEADER", 'F'), &HeaderLayout),
    WithLayout(RowOfMessage<Slice>("SLICE", 'I'), &SliceLayout),
    RowOfMessage<Missing>("MISSING", 'M'),
};

// --- Records ---

// "The entry at `index` is this." What stood from there on is void, where `view` is the
// one that had begun then. Else it waits for that view to begin.
struct HeldRecord {
  static constexpr RecordKind kKind = RecordKind::kHeld;
  View view = 0;
  View begun = 0;
  uint32_t life = 0;
  Index index = 0;
  Index decided = 0;      // All up to there was, when this was written.
  uint32_t is_first = 0;  // 1: of those that wait for that view.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("begun", begun);
    list("life", life);
    list("index", index);
    list("decided", decided);
    list("is_first", is_first);
  }
};

// "The leader has signed this." With what a SEAL has. `locked`: as in an Accept. In
// protocol 2 it also records the commit index, and with index 0 nothing else. With view 0 it holds
// the disk certificates instead (disk_certificates.h), which earlier releases ignore.
struct SealRecord {
  static constexpr RecordKind kKind = RecordKind::kSealed;
  View view = 0;
  Index index = 0;
  Index locked = 0;
  Index decided = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
    list("locked", locked);
    list("decided", decided);
  }
};

// "I accept nothing in views below this one, and lead none up to it after a restart. In the
// last one that had begun here I have accepted this much, and no more." Disk 0: I do not take
// part any more.
struct ViewRecord {
  static constexpr RecordKind kKind = RecordKind::kView;
  View view = 0;
  Index accepted = 0;
  uint32_t disk = 0;  // Of this node, as the log counts them.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("accepted", accepted);
    list("disk", disk);
  }
};

// "My log begins `view` with the entries up to `index`." With what a BEGUN has.
struct BeginRecord {
  static constexpr RecordKind kKind = RecordKind::kBegin;
  View view = 0;
  Index index = 0;
  Index decided = 0;  // All up to there was, and is in that log.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
    list("decided", decided);
  }
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_MESSAGES_H_
