#include "core/store/entry_codec.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/fields.h"
#include "core/base/little_endian.h"
#include "core/store/sized_reader.h"

namespace distdb {
namespace {

// All up to the key.
void AppendHead(std::string& out, const Version& version, EntryKind kind,
                size_t key_size) {
  AppendNumbers(out, version.timestamp.value(), version.origin.value(),
                version.seq.value(), version.index, static_cast<uint8_t>(kind),
                static_cast<uint32_t>(key_size));
}

void AppendLineage(std::string& out, const Lineage& lineage) {
  AppendNumbers(out, lineage.create_revision, lineage.mod_revision,
                lineage.version, static_cast<uint64_t>(lineage.lease));
}

// What is no entry: three numbers in the places of a version's.
void AppendHead(std::string& out, uint64_t first, uint64_t second,
                uint32_t third, EntryKind kind, absl::string_view key) {
  AppendHead(out, {Timestamp(first), NodeId(0), Seq(second), third}, kind,
             key.size());
  out.append(key.data(), key.size());
}

EntryKind KindFor(const ValueView& value, const std::vector<Value>* values,
                  EntryKind kind) {
  if (!value.is_stored() || values == nullptr) return kind;
  return static_cast<EntryKind>(static_cast<uint8_t>(kind) | kNamesValue);
}

void AppendValue(std::string& out, const ValueView& value,
                 std::vector<Value>* values) {
  if (!value.is_stored()) return AppendSized(out, value.inline_bytes());
  if (values == nullptr) return AppendSized(out, std::string(value));
  const Value& stored = values->emplace_back(value.stored());
  FieldWriter{&out}(static_cast<uint32_t>(kValueNameBytes),
                    static_cast<uint32_t>(stored.size()), stored.digest());
}

void AppendAuth(std::string& out, const AuthTable& auth) {
  std::vector<AuthChange> changes = auth.AsChanges();
  // Something has to carry the revision.
  if (changes.empty()) changes.push_back({.kind = AuthChange::Kind::kDisable});
  for (const AuthChange& change : changes) {
    AppendHead(out, auth.revision(), 0, 0, EntryKind::kAuth, "");
    AppendSized(out, ToPayload(change).bytes());
  }
}

}  // namespace

void AppendEntry(std::string& out, absl::string_view key, const Entry& entry,
                 std::vector<Value>* values) {
  const bool has_lineage = entry.lineage.has_value();
  const bool expires = entry.expires_at != kNoExpiry || has_lineage;
  const EntryKind kind = entry.deleted ? EntryKind::kTombstone
                         : has_lineage ? EntryKind::kOfHistory
                         : expires     ? EntryKind::kExpires
                                       : EntryKind::kValue;
  AppendHead(out, entry.version, KindFor(entry.value, values, kind),
             key.size());
  out.append(key.data(), key.size());
  AppendValue(out, entry.value, values);
  if (expires) AppendU64(out, static_cast<uint64_t>(entry.expires_at));
  if (has_lineage) AppendLineage(out, *entry.lineage);
}

void AppendTime(std::string& out, int64_t time) {
  AppendHead(out, {.timestamp = Timestamp(static_cast<uint64_t>(time))},
             EntryKind::kTime, /*key_size=*/0);
  AppendU32(out, 0);
}

void AppendVoterClocks(std::string& out, const VoterClocks& clocks) {
  for (const auto& [voter, time] : clocks.times) {
    AppendHead(out, static_cast<uint64_t>(time), clocks.configuration, voter,
               EntryKind::kVoterClock, "");
    AppendU32(out, 0);
  }
}

void AppendRestoreState(std::string& out, const RestoreState& state) {
  if (state == RestoreState()) return;
  AppendHead(out, state.id, state.is_running ? 1 : 0, state.had_users ? 1 : 0,
             EntryKind::kRestoreState, "");
  AppendU32(out, 0);
}

void AppendChange(std::string& out, const KeyChange& change,
                  std::vector<Value>* values) {
  change.CheckValue();
  const bool was_there = change.before.has_value();
  const ValueView value = was_there ? change.before->value : ValueView();
  const EntryKind kind = was_there ? EntryKind::kChange : EntryKind::kCreation;
  AppendHead(out, change.revision, 0, change.deletes ? 1 : 0,
             KindFor(value, values, kind), change.key);
  AppendValue(out, value, values);
  if (was_there) AppendLineage(out, change.before->lineage);
}

void AppendRevisions(std::string& out, const KeyHistory& history,
                     const Leases& leases, const AuthTable& auth) {
  for (const KeyHistory::Mark& mark : history.marks()) {
    AppendHead(out, mark.revision, static_cast<uint64_t>(mark.time), 0,
               EntryKind::kMark, "");
    AppendU32(out, 0);
  }
  AppendHead(out, history.now(), history.compacted(), 0, EntryKind::kRevisions,
             "");
  AppendU32(out, 0);
  if (const HistoryRetention& kept = history.retention();
      kept != HistoryRetention()) {
    AppendHead(out, kept.bytes, kept.seconds, kept.follows_memory ? 1 : 0,
               EntryKind::kRetention, "");
    AppendU32(out, 0);
  }
  if (auth.revision() != AuthTable().revision()) AppendAuth(out, auth);
  for (const auto& [id, lease] : leases.all()) {
    AppendHead(out, static_cast<uint64_t>(id),
               static_cast<uint64_t>(lease.ends_at), 0, EntryKind::kLease, "");
    AppendU32(out, 0);
    AppendU64(out, static_cast<uint64_t>(lease.ttl));
    if (lease.renewal == 0 && lease.votes.empty()) continue;
    AppendHead(out, static_cast<uint64_t>(id), lease.renewal, 0,
               EntryKind::kLeaseVotes, lease.owner);
    AppendU32(out, 0);
    AppendU64(out, lease.votes.bits());
  }
}

}  // namespace distdb
