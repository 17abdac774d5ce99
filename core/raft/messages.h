// What the messages and records of mode raft say, by their fields. They are views of the
// 32 bytes that others have for a digest (core/numbers.h); where a field stands in them is
// part of the wire format and of the log's.
//
// Where a message is about no write, its instance is the node that speaks and its term.

#ifndef DISTDB_CORE_RAFT_MESSAGES_H_
#define DISTDB_CORE_RAFT_MESSAGES_H_

#include <cstdint>

#include "core/consensus/index.h"
#include "core/consensus/messages.h"
#include "core/numbers.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"

namespace distdb::raft {

using sequence::Index;
using sequence::Term;

// --- Elections ---

// "Would you vote for me? My log ends so." In term 0: "I have nothing on disk; have you?"
struct PreVote {
  static constexpr MessageKind kKind = MessageKind::kPreVote;
  Term term = 0;
  Term last_term = 0;
  Index last = 0;
  uint64_t asked_at = 0;  // By the clock of the node that asks.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("last_term", last_term, 4);
    list("last", last, 16);
    list("asked_at", asked_at, 24);
  }
};

// "I would."
struct PreVoted {
  static constexpr MessageKind kKind = MessageKind::kPreVoted;
  Term term = 0;
  uint64_t asked_at = 0;  // As in the question.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("asked_at", asked_at, 24);
  }
};

// "Vote for me: my log ends so."
struct Vote {
  static constexpr MessageKind kKind = MessageKind::kVote;
  Term term = 0;
  Term last_term = 0;
  uint32_t is_wanted = 0;  // 1: its leader wants it to lead.
  Index last = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("last_term", last_term, 4);
    list("is_wanted", is_wanted, 8);
    list("last", last, 16);
  }
};

// "I have."
struct Voted {
  static constexpr MessageKind kKind = MessageKind::kVoted;
  Term term = 0;
  uint32_t disk = 0;  // Of the voter; 0: it does not say.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("disk", disk, 12);
  }
};

// "I do not, or you lead no more: this is my term."
struct Denied {
  static constexpr MessageKind kKind = MessageKind::kDenied;
  Term term = 0;
  uint32_t lost_disk =
      0;  // "Your disk of this number has less than you have told me."

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("lost_disk", lost_disk, 12);
  }
};

// To a leader: "let this node lead." From it, to that node: "stand now."
struct Campaign {
  static constexpr MessageKind kKind = MessageKind::kCampaign;
  Term term = 0;
  uint32_t node = 0;
  // From a leader: the nanoseconds that it had for its own election.
  uint64_t patience = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("node", node, 12);
    list("patience", patience, 16);
  }
};

// --- The log ---

using sequence::Propose;
// Beside its numbers: the last time that the origin has known. A TTL counts from no earlier time,
// even if the leader knows none. Earlier releases leave it 0.
inline constexpr NumberField kOriginTime{"time", 24, sizeof(uint64_t)};

// "This is the entry at `index`, behind one of `previous_term`." Its instance and payload
// are those of the entry.
struct Append {
  static constexpr MessageKind kKind = MessageKind::kAppend;
  Term term = 0;
  Term entry_term = 0;
  Term previous_term = 0;
  uint32_t life = 0;  // Of the session of the write's origin.
  Index index = 0;
  Index commit = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("entry_term", entry_term, 4);
    list("previous_term", previous_term, 8);
    list("life", life, 12);
    list("index", index, 16);
    list("commit", commit, 24);
  }
};

// "I have all up to `index` on disk, as you have it."
struct Appended {
  static constexpr MessageKind kKind = MessageKind::kAppended;
  Term term = 0;
  uint32_t disk =
      0;  // Which of its disks the node speaks of; 0: one that does not count.
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("disk", disk, 12);
    list("index", index, 16);
  }
};

// "I cannot take the entry at `refused`; try that at `next`."
struct Differs {
  static constexpr MessageKind kKind = MessageKind::kDiffers;
  Term term = 0;
  uint32_t disk = 0;
  Index next = 0;
  Index refused = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("disk", disk, 12);
    list("next", next, 16);
    list("refused", refused, 24);
  }
};

// --- Rounds, and reads ---

// "I lead, and all up to `commit` is committed, whose entry is of `commit_term`." Its seq:
// all members have so much.
struct Heartbeat {
  static constexpr MessageKind kKind = MessageKind::kHeartbeat;
  Term term = 0;
  Term commit_term = 0;
  // The bits of those whose word does not count, and that of the leader while it makes
  // room on its disk.
  uint32_t uncounted_high = 0;
  uint32_t uncounted_low = 0;
  uint64_t round = 0;  // That HEARD answers; 0: no answer is needed.
  Index commit = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("commit_term", commit_term, 4);
    list("uncounted_high", uncounted_high, 8);
    list("uncounted_low", uncounted_low, 12);
    list("round", round, 16);
    list("commit", commit, 24);
  }
};

// "I have heard that, and have all up to `durable` on disk."
struct Heard {
  static constexpr MessageKind kKind = MessageKind::kHeard;
  Term term = 0;
  uint32_t disk = 0;
  uint64_t round = 0;
  Index durable = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("disk", disk, 12);
    list("round", round, 16);
    list("durable", durable, 24);
  }
};

// "From where on may I read?"
struct Read {
  static constexpr MessageKind kKind = MessageKind::kRead;
  Term term = 0;
  uint32_t life = 0;  // The process that asks.
  uint64_t ticket = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("life", life, 12);
    list("ticket", ticket, 16);
  }
};

// "Where all up to `commit` is applied."
struct ReadAt {
  static constexpr MessageKind kKind = MessageKind::kReadAt;
  Term term = 0;
  uint32_t life = 0;
  uint64_t ticket = 0;
  Index commit = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("life", life, 12);
    list("ticket", ticket, 16);
    list("commit", commit, 24);
  }
};

// --- Snapshots ---

// "What you lack is gone. This is the `part`-th of `parts` parts of the state as of
// `index`", from 0. The first one is a SNAPSHOT. Its seq is the snapshot's number.
struct Part {
  static constexpr MessageKind kKind = MessageKind::kPart;
  Term term = 0;
  Term entry_term = 0;  // Of the entry at `index`.
  uint32_t part = 0;
  Index index = 0;
  uint64_t parts = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("entry_term", entry_term, 4);
    list("part", part, 12);
    list("index", index, 16);
    list("parts", parts, 24);
  }
};

// So many parts may be sent before the first of them is acknowledged.
inline constexpr uint32_t kPartsInFlightMax = 8;

// "I have its first `parts` parts."
struct Taken {
  static constexpr MessageKind kKind = MessageKind::kTaken;
  Term term = 0;
  uint64_t parts = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("parts", parts, 16);
  }
};

// --- Records ---

// "My term is this, and in it I vote for node `vote` - 1, or nobody; `disk` counts my disks
// that count."
struct BallotRecord {
  static constexpr RecordKind kKind = RecordKind::kBallot;
  Term term = 0;
  uint32_t vote = 0;
  uint64_t disk = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("vote", vote, 12);
    list("disk", disk, 16);
  }
};

// "The entry at `index` is this; what stood from there on is void." As in an Append.
struct EntryRecord {
  static constexpr RecordKind kKind = RecordKind::kEntry;
  Term term = 0;  // Of the node, as it wrote this.
  Term entry_term = 0;
  Term previous_term = 0;
  uint32_t life = 0;
  Index index = 0;
  Index commit = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("entry_term", entry_term, 4);
    list("previous_term", previous_term, 8);
    list("life", life, 12);
    list("index", index, 16);
    list("commit", commit, 24);
  }
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_MESSAGES_H_
