// Record: what a replica asks its driver to make durable. A plain value; its
// bytes on disk are core/log's affair.
//
// What each promises, once it is durable:
//   ECHO        "I echo this digest in this instance, and no other", with the
//               payload. On the own stream it also reserves `seq`.
//   READY       "I ready this digest, and no other"
//   DELIVERED   "I have delivered this"; with the payload where no ECHO record
//               of the same digest has it
//   APPLIED     broadcast mode: "I have applied this", with the payload
//   SNAPSHOT_…  what earlier records said, said again (snapshot.h). What stands
//               before the end mark means nothing without it, but for payloads of
//               what is delivered (bracha/renewal.h).
//   COLLECTED   "I keep nothing of this origin's stream below `seq`", a position
//               (bracha/retention.h)
//   NOTE        "I hold others to this" (transfer/tombstone_horizon.h); the latest one counts
//   BALLOT, ENTRY   mode raft: see raft/messages.h
//   HELD, SEALED, VIEW, BEGIN   mode ordered: see ordered/messages.h
//   MEMBERS     promises nothing: the next ENTRY lists members. So no earlier release opens
//               such a log
//   VALUES      promises nothing: values fetched from a peer, which a snapshot may name
//   INDEX, COPIES   the log's own: no replica sees them (log/index_record.h)

#ifndef DISTDB_CORE_PROTOCOL_RECORD_H_
#define DISTDB_CORE_PROTOCOL_RECORD_H_

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/kinds.h"

namespace distdb {

// What a kind of record is to those who do not know its protocol, as bits.
namespace record_traits {
inline constexpr uint8_t kDigest = 1 << 0;  // It carries a digest.
// It is a promise about one instance, made for the first time,
inline constexpr uint8_t kOfInstance = 1 << 1;
// or part of a snapshot: it says again what earlier records said.
inline constexpr uint8_t kOfSnapshot = 1 << 2;
// In place of a digest it carries numbers (numbers.h).
inline constexpr uint8_t kNumbers = 1 << 3;
}  // namespace record_traits

// All kinds of this repository: a new one is a row here, and a line in
// sim/scenario/scenario.proto where scenarios are to name it. The numbers are part of the
// log's format: never reuse one. Those of other programs are 64 to 127 (modes.h).
//
// X(enumerator, number, name, traits)
// clang-format off
#define DISTDB_RECORD_KINDS(X)                                                 \
  X(kEcho,             1, "ECHO",             kDigest | kOfInstance)           \
  X(kReady,            2, "READY",            kDigest | kOfInstance)           \
  X(kDelivered,        3, "DELIVERED",        kDigest | kOfInstance)           \
  X(kApplied,          4, "APPLIED",          kOfInstance)                     \
  X(kSnapshotBegin,    5, "SNAPSHOT_BEGIN",   kOfSnapshot)                     \
  X(kSnapshotEcho,     6, "SNAPSHOT_ECHO",    kDigest | kOfSnapshot)           \
  X(kSnapshotReady,    7, "SNAPSHOT_READY",   kDigest | kOfSnapshot)           \
  X(kSnapshotEntries,  8, "SNAPSHOT_ENTRIES", kOfSnapshot)                     \
  X(kSnapshotEnd,      9, "SNAPSHOT_END",     kOfSnapshot)                     \
  X(kCollected,       10, "COLLECTED",        0)                               \
  X(kBallot,          11, "BALLOT",           kNumbers)                        \
  X(kEntry,           12, "ENTRY",            kNumbers)                        \
  X(kNote,            13, "NOTE",             0)                               \
  X(kHeld,            14, "HELD",             kNumbers)                        \
  X(kSealed,          15, "SEALED",           kNumbers)                        \
  X(kView,            16, "VIEW",             kNumbers)                        \
  X(kBegin,           17, "BEGIN",            kNumbers)                        \
  X(kMembers,         18, "MEMBERS",          0)                               \
  X(kValues,          19, "VALUES",           0)                               \
  X(kIndex,           20, "INDEX",            0)                               \
  X(kCopies,          21, "COPIES",           0)
// clang-format on

enum class RecordKind : uint8_t {
#define DISTDB_ENUMERATOR(kind, number, name, traits) kind = number,
  DISTDB_RECORD_KINDS(DISTDB_ENUMERATOR)
#undef DISTDB_ENUMERATOR
};

inline constexpr RecordKind kAllRecordKinds[] = {
#define DISTDB_KIND(kind, number, name, traits) RecordKind::kind,
    DISTDB_RECORD_KINDS(DISTDB_KIND)
#undef DISTDB_KIND
};

using RecordRow = KindRow<RecordKind>;

// Of a kind that carries numbers, for ModeRow::records.
template <typename T>
constexpr RecordRow RowOfRecord(absl::string_view name) {
  return {T::kKind, name, '?', 0, kNumbersOf<T>};
}

// Adds a kind of another program; see modes.h.
void AddRecordKind(const RecordRow& row);
// These, and those above, ascending.
absl::Span<const RecordKind> AllRecordKinds();
bool IsRecordKind(RecordKind kind);

// "ECHO", "READY", …; "?" for a number that is no kind.
absl::string_view RecordKindName(RecordKind kind);
// Of one that carries numbers.
const NumberFields& NumbersOf(RecordKind kind);
inline bool IsOfAnotherProgram(RecordKind kind) {
  return kind >= RecordKind{64};
}

// By number, so that nothing needs to be looked for.
inline std::array<uint8_t, 256> record_traits_by_number = [] {
  using namespace record_traits;
  std::array<uint8_t, 256> all{};
#define DISTDB_TRAITS(kind, number, name, traits) all[number] = traits;
  DISTDB_RECORD_KINDS(DISTDB_TRAITS)
#undef DISTDB_TRAITS
  return all;
}();

// Whether a kind has one of these traits.
inline bool Has(RecordKind kind, uint8_t traits) {
  return (record_traits_by_number[static_cast<uint8_t>(kind)] & traits) != 0;
}
inline bool CarriesDigest(RecordKind kind) {
  return Has(kind, record_traits::kDigest);
}
inline bool CarriesNumbers(RecordKind kind) {
  return Has(kind, record_traits::kNumbers);
}
// Whether Record::digest holds either.
inline bool FillsDigest(RecordKind kind) {
  return Has(kind, record_traits::kDigest | record_traits::kNumbers);
}
inline bool IsOfInstance(RecordKind kind) {
  return Has(kind, record_traits::kOfInstance);
}
inline bool IsOfSnapshot(RecordKind kind) {
  return Has(kind, record_traits::kOfSnapshot);
}

struct Record {
  Token token;
  RecordKind kind = RecordKind::kEcho;
  InstanceId instance;
  Digest digest;
  Payload payload;

  friend bool operator==(const Record&, const Record&) = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_RECORD_H_
