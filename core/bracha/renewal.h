// Renewal: what stands far back in the log and is still needed is written again,
// so that the log can be cut behind the place where it stood.
//
// A delivered payload is kept for members that lack it (retention.h), and the log
// is cut only before the oldest record that has one. While a member is away, the
// records of an idle stream would stay, and with them all that other origins write
// behind them.
//
//   … BEGIN          … BEGIN          … BEGIN
//     `before`         `young`          of the next generation
//
// The log has generations. A new one begins with a snapshot, once one and a half times
// as much has been delivered in the last one as is kept of all streams. Then what is
// kept and stands before that last one is written again, a round at a time, as
// SNAPSHOT_ECHO records. The next snapshot that is complete cuts the log behind the
// places where it stood.
//
// Such a record names an instance whose DELIVERED record came before. So it is no
// vote, and earlier versions pass over it. It is part of no snapshot, even if it stands
// within one: it counts as soon as it is on disk. Of several records with a payload the
// last one counts, and until the log is cut the others are there, too.
//
// What this bounds. The log has two generations, and what comes while old payloads
// are being written again. In two generations three times as much is delivered as is
// kept, and what comes until the next snapshots begin. Snapshots take as much again at
// most (core/snapshot/snapshot_pace.h).
//
// What it costs. A payload is written again once in two generations at most: at most
// a third of what is delivered meanwhile. Where all origins are busy it is hardly ever
// written again, because it goes before it is so old.
//
// A payload that cannot be read back stays where it is until the next generation.

#ifndef DISTDB_CORE_BRACHA_RENEWAL_H_
#define DISTDB_CORE_BRACHA_RENEWAL_H_

#include <cstddef>
#include <cstdint>

#include "core/base/fields.h"
#include "core/base/types.h"

namespace distdb::bracha {

struct Renewal {
  // A round ends with the payload that reaches either.
  static constexpr size_t kRoundRecords = 128;
  static constexpr size_t kRoundBytes = 256 * 1024;

  // A snapshot begins with the record `begin`. So many bytes of the budget have
  // been delivered in all, and so many are kept.
  void NoteSnapshot(Token begin, uint64_t delivered, uint64_t kept) {
    if (delivered < delivered_before + kept + kept / 2) return;
    before = young;
    young = begin;
    delivered_before = delivered;
    at = Dot();
  }

  // A payload of the round is on disk, or needs not be any more.
  void End() {
    if (--under_way == 0) bytes = 0;
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(before, young, delivered_before, Cursor{at.origin}, at.seq,
            under_way, bytes);
  }

  Token before;  // What stands before this record is written again.
  Token young;   // The generation begins with this one,
  uint64_t delivered_before = 0;  // and so much had been delivered by then.
  Dot at;                         // The last payload that was looked at.
  size_t under_way = 0;  // Payloads of the round that are not on disk yet,
  size_t bytes = 0;      // and what the round takes.
};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_RENEWAL_H_
