#include "core/raft/raft_log.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/raft/messages.h"

namespace distdb::raft {

bool RaftLog::Restore(RecoveredState& state) {
  DISTDB_CHECK(last_index() == 0, "a log is restored before it is used");
  entries_ = std::move(state.entries);
  matched_index_ = commit_index_ = state.commit_index;
  return SetApplied(state.applied);
}

bool RaftLog::IsUpToDate(Term last_term, Index last) const {
  return std::pair(last_term, last) >=
         std::pair(entries_.last_term(), last_index());
}

Delivery RaftLog::DeliveryOf(Index index) const {
  const Entry& entry = entries_.At(index);
  return {.instance = entry.instance,
          .digest = Digest(),
          .payload = entry.payload,
          .position = index,
          .record = entries_.RecordOf(index)};
}

void RaftLog::Append(Entry entry, Term term, Effects& effects) {
  const EntryRecord numbers{.term = term,
                            .entry_term = entry.term,
                            .previous_term = entries_.last_term(),
                            .life = entry.life,
                            .index = last_index() + 1,
                            .commit = commit_index_};
  const uint64_t record = wal_.AppendEntry(numbers, entry, effects);
  members_.Note(numbers.index, entry);
  entries_.Append(std::move(entry), record);
}

void RaftLog::Truncate(Index index) {
  DISTDB_CHECK(index >= commit_index_, "committed entries are never truncated");
  entries_.Cut(index + 1);
  members_.Cut(index + 1);
}

bool RaftLog::NoteLeaderHas(Index index, Term term) {
  if (!entries_.Fits(index, term)) return false;
  matched_index_ = std::max(matched_index_, index);
  return true;
}

void RaftLog::Commit(Index index) {
  DISTDB_CHECK(index >= commit_index_, "the commit index never decreases");
  DISTDB_CHECK(index <= last_index(), "committed entries are in the log");
  commit_index_ = index;
}

bool RaftLog::LearnCommit(Index leader_commit) {
  const Index index = std::min(leader_commit, matched_index_);
  if (index <= commit_index_) return false;
  Commit(index);
  return true;
}

const Entry& RaftLog::ApplyNext() {
  DISTDB_CHECK(CanApply(), "applied entries are committed and durable");
  const Entry& entry = entries_.At(++applied_index_);
  entry.Take(applied_sessions_);
  if (entry.ListsMembers()) members_.Apply(applied_index_);
  return entry;
}

void RaftLog::Compact(Index index) {
  DISTDB_CHECK(index <= applied_index_, "only applied entries are compacted");
  entries_.Trim(index);
}

void RaftLog::Install(const SnapshotMetadata& snapshot) {
  const Index index = snapshot.index;
  DISTDB_CHECK(index > applied_index_, "a snapshot moves the state forward");
  if (!entries_.Fits(index, snapshot.term)) {
    entries_ = Log(static_cast<int>(applied_sessions_.size()));
    entries_.Begin(index, snapshot.term);
    entries_.SetSessions(index, snapshot.sessions);
  }
  commit_index_ = std::max(commit_index_, index);
  matched_index_ = std::max(matched_index_, index);
  SetApplied(snapshot);
}

bool RaftLog::SetApplied(const SnapshotMetadata& snapshot) {
  applied_index_ = snapshot.index;
  applied_sessions_ = snapshot.sessions;
  DISTDB_CHECK(
      IsConsistent(),
      "entries are appended, committed, applied and compacted in order");
  members_.Begin(snapshot.index, snapshot.members);
  for (Index index = snapshot.index + 1; index <= last_index(); ++index) {
    if (!members_.Note(index, entries_.At(index))) return false;
  }
  return true;
}

bool RaftLog::IsConsistent() const {
  return entries_.base() <= applied_index_ && applied_index_ <= commit_index_ &&
         commit_index_ <= last_index() &&
         entries_.sessions().size() == applied_sessions_.size();
}

}  // namespace distdb::raft
