#include "core/ordered/voted_log.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/payload.h"
#include "core/ordered/entry_digests.h"

namespace distdb::ordered {

VotedLog::VotedLog(const Config& config)
    : config_(config),
      entries_(config.nodes),
      applied_sessions_(entries_.sessions()) {}

void VotedLog::Restore(RecoveredState& state) {
  DISTDB_CHECK(last_index() == 0, "a log is restored before it is used");
  entries_ = std::move(state.entries);
  chain_ = std::move(state.chain);
  verified_index_ = state.verified_index;
  accepted_head_ = state.accepted_head;
  accepted_index_ = accepted_head_.place.index;
  locked_index_ = state.locked_index;
  commit_index_ = state.commit_index;
  applied_index_ = state.applied_index;
  read_index_ = state.read_index;
  foreign_index_ = last_index();  // Records do not say who sent an entry.
  applied_sessions_ = state.applied_sessions;
  applied_bytes_ = state.applied_bytes;
  CheckInvariants();
}

Delivery VotedLog::DeliveryOf(
    Index index, std::shared_ptr<const Members> configuration) const {
  const Entry& entry = entries_.At(index);
  return {.instance = entry.instance,
          .digest = Digest(),
          .payload = entry.payload.Prefix(entry.payload.size() -
                                          sizeof(Signature::bytes)),
          .position = index,
          .configuration = std::move(configuration),
          .record = entries_.RecordOf(index)};
}

void VotedLog::Append(Entry entry, uint64_t record) {
  const Digester& digester = *config_.digester;
  const Digest content = ContentDigest(digester, entry.instance, entry.payload);
  chain_.Append(content, Extend(digester, *chain_.At(last_index()), content));
  entries_.Append(std::move(entry), record);
}

void VotedLog::Append(Draft::Item item) {
  chain_.Append(item.content, item.digest);
  entries_.Append(std::move(item.entry), item.record, item.token);
}

bool VotedLog::VerifyUpTo(Index index, const EntryValidator& validator) {
  for (; verified_index_ < index; ++verified_index_) {
    if (!validator.IsSigned(entries_.At(verified_index_ + 1))) return false;
  }
  return true;
}

void VotedLog::Accept(const SignedPlace& head) {
  const Index index = head.place.index;
  DISTDB_CHECK(index > accepted_index_, "a vote extends the previous one");
  DISTDB_CHECK(index <= entries_.durable(), "accepted entries are durable");
  DISTDB_CHECK(index <= verified_index_, "accepted entries are verified");
  accepted_head_ = head;
  accepted_index_ = read_index_ = index;
}

void VotedLog::Lock(Index index) {
  DISTDB_CHECK(index >= locked_index_, "a lock extends the previous one");
  DISTDB_CHECK(index <= accepted_index_, "locked entries are accepted");
  locked_index_ = index;
}

void VotedLog::Commit(Index index, CommitReason /*reason*/) {
  DISTDB_CHECK(index <= last_index(), "committed entries are in the log");
  commit_index_ = std::max(commit_index_, index);
}

const Entry& VotedLog::ApplyNext() {
  // It decides where all nodes take checkpoints, so it must never change.
  constexpr uint64_t kEntryOverhead = 64;
  DISTDB_CHECK(CanApply(), "applied entries are committed and durable");
  const Entry& entry = entries_.At(++applied_index_);
  entry.Take(applied_sessions_);
  applied_bytes_ += kEntryOverhead + entry.payload.size();
  // The correct nodes that voted for the entry have verified it.
  verified_index_ = std::max(verified_index_, applied_index_);
  return entry;
}

void VotedLog::Truncate(Index index) {
  DISTDB_CHECK(index >= commit_index_, "committed entries are never truncated");
  entries_.Cut(index + 1);
  chain_.Cut(index + 1);
  verified_index_ = std::min(verified_index_, index);
  VoidVotesAfter(index);
  CheckInvariants();
}

void VotedLog::Replace(Draft draft, uint64_t durable_records) {
  draft.SkipTo(commit_index_);
  Truncate(draft.fork.index);
  for (Draft::Item& item : draft.items) {
    if (item.record <= durable_records) item.record = 0;
    Append(std::move(item));
  }
}

void VotedLog::StartView(Index initial_index) {
  const Index end = std::max(initial_index, commit_index_);
  Truncate(end);
  // A correct node has verified the initial log, and it contains all that
  // earlier views have committed.
  verified_index_ = read_index_ = end;
  VoidVotesAfter(0);
  accepted_head_ = {};
  CheckInvariants();
}

void VotedLog::Compact(Index index) {
  DISTDB_CHECK(index <= applied_index_, "only applied entries are compacted");
  entries_.Trim(index);
}

void VotedLog::CompactDigests() {
  // A checkpoint's header needs the digest at the base of the entries.
  const Index kept =
      std::min<Index>(config_.ordered.kept_digests, applied_index_);
  chain_.Trim(std::min(applied_index_ - kept, entries_.base()));
}

void VotedLog::Install(const State& checkpoint) {
  const Index index = checkpoint.place.index;
  DISTDB_CHECK(index > applied_index_, "a checkpoint moves the state forward");
  if (Has(checkpoint.place)) {
    entries_.Cover(index);
    commit_index_ = std::max(commit_index_, index);
    verified_index_ = std::max(verified_index_, index);
  } else {
    VoidVotesAfter(index);
    entries_ = sequence::Log(config_.nodes);
    entries_.Begin(index, 0);
    entries_.SetSessions(index, checkpoint.sessions);
    chain_.Begin(checkpoint.place);
    commit_index_ = verified_index_ = foreign_index_ = index;
  }
  applied_index_ = index;
  applied_sessions_ = checkpoint.sessions;
  applied_bytes_ = checkpoint.log_bytes;
  read_index_ = std::max(read_index_, index);
  Compact(index);
  CheckInvariants();
}

void VotedLog::Reset() {
  entries_ = sequence::Log(config_.nodes);
  chain_.Begin({});
  applied_index_ = commit_index_ = verified_index_ = 0;
  applied_sessions_ = entries_.sessions();
  applied_bytes_ = 0;
  VoidVotesAfter(0);
  CheckInvariants();
}

void VotedLog::VoidVotesAfter(Index index) {
  accepted_index_ = std::min(accepted_index_, index);
  locked_index_ = std::min(locked_index_, accepted_index_);
}

void VotedLog::CheckInvariants() const {
  DISTDB_CHECK(chain_.last() == last_index(), "every entry has a digest");
  DISTDB_CHECK(
      entries_.base() <= applied_index_ && applied_index_ <= commit_index_ &&
          commit_index_ <= last_index(),
      "entries are appended, committed, applied and compacted in order");
  DISTDB_CHECK(locked_index_ <= accepted_index_ &&
                   accepted_index_ <= verified_index_ &&
                   verified_index_ <= last_index(),
               "entries are appended, verified, accepted and locked in order");
}

}  // namespace distdb::ordered
