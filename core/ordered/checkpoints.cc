#include "core/ordered/checkpoints.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/consensus/log.h"
#include "core/event.h"
#include "core/ordered/checkpoint_header.h"
#include "core/ordered/configuration.h"
#include "core/ordered/draft.h"
#include "core/ordered/legacy.h"

namespace distdb::ordered {
namespace {

// Those of observers' requests lie between.
constexpr int kOptionalRank = -1;
constexpr int kMandatoryRank = 64;

}  // namespace

bool Checkpoints::CanStart(bool is_optional) const {
  return (is_optional
              ? has_room_ && (writer_.MayBegin() || writer_.IsSettling())
              : writer_.MayBegin()) &&
         !transfer_.IsVerified() && !node_.configuration.IsJoining() &&
         !node_.configuration.pending().has_value();
}

void Checkpoints::NoteApplied(const Entry& entry, uint64_t bytes_before) {
  DISTDB_CHECK(!is_due_, "no entry is applied while a checkpoint is due");
  applied_at_ = node_.now;
  // New checkpoints would displace one that is being downloaded.
  if (requests_.NoteApplied(entry) && CanStart(/*is_optional=*/true) &&
      !store_.IsTransferring(log_.entries().base(), node_.now, IdleTime(),
                             node_.RetryInterval())) {
    is_due_ = true;
    rank_ = kOptionalRank;
    return;
  }
  // With powers of two, nodes with different intervals still share some entries.
  const uint64_t interval = std::bit_ceil(uint64_t{writer_.LogBytes()});
  if (log_.applied_bytes() / interval == bytes_before / interval) return;
  // Only a checkpoint that 2f + 1 share frees the log, so a node also takes one for the others.
  if (writer_.IsWorthwhile() || IsLatestUnstable() ||
      !attestations_.VotersAfter(latest_index()).empty()) {
    is_due_ = CanStart(/*is_optional=*/true);
    if (is_due_) rank_ = kOptionalRank;
  }
}

bool Checkpoints::IsMandatory(const Entry& entry) const {
  const Configuration& configuration = node_.configuration;
  const bool is_ranked =
      !legacy::HasUnversionedDisks(configuration) &&
      configuration.members().observers.Contains(entry.instance.origin);
  return entry.ListsMembers() || (entry.LetsInDisk() && !is_ranked);
}

void Checkpoints::NoteReadmission(const Entry& entry) {
  if (IsMandatory(entry)) return TakeHere();
  // New checkpoints would displace that one, and its download would start again.
  if (store_.IsTransferring(log_.entries().base(), node_.now, IdleTime(),
                            node_.RetryInterval()))
    return;
  uint32_t generations = 0;  // Each readmission adds one.
  for (const Session& session : log_.applied_sessions())
    generations += session.disk;
  const int rank = std::countr_zero(generations);
  if (rank > rank_ || !writer_.is_under_way() || writer_.IsEnding()) Take(rank);
}

void Checkpoints::TakeHere() { Take(kMandatoryRank); }

void Checkpoints::Take(int rank) {
  if (LastMandatory() != 0) return;  // That one would replace it.
  requested_since_ = node_.now;
  if (!writer_.IsMakingRoom() && !transfer_.IsWriting()) Abort();
  is_due_ = true;
  rank_ = rank;
}

Index Checkpoints::LastMandatory() const {
  for (Index index = log_.commit_index(); index > log_.applied_index();
       --index) {
    if (IsMandatory(log_.entries().At(index))) return index;
  }
  return 0;
}

void Checkpoints::Abort() {
  if (writer_.is_under_way() && !writer_.IsEnding()) writer_.GiveUp();
}

void Checkpoints::NoteStateBytes(size_t bytes) {
  writer_.NoteState(
      bytes, log_.entries().bytes() > node_.config.retained_memory_bytes_max,
      !legacy::IsReadOnly(node_.configuration));
}

bool Checkpoints::MayRequest() const {
  // A full disk takes no request, and a node whose disk is full may be the one that lags.
  return has_room_ && !legacy::IsReadOnly(node_.configuration) &&
         node_.configuration.IsVoter() && node_.CanVote() &&
         !node_.wal.journal().full();
}

Time Checkpoints::NextDeadline() const {
  // A node that is about to write a checkpoint would skip its own request.
  const bool is_idle = writer_.MayBegin() && !is_due_ && !writer_.IsOverdue();
  return OwesCommonCheckpoint() && is_idle && MayRequest() ? requests_.RetryAt()
                                                           : kNever;
}

void Checkpoints::HandleReclaim(const Reclaim& reclaim, Effects& effects) {
  if (reclaim.is_urgent) writer_.Hurry();
  has_room_ = reclaim.need < Reclaim::Need::kOut;
  // Peers cause checkpoints too, and the disk may have no room for a second one.
  if (reclaim.is_short() || !node_.configuration.IsVoter())
    short_until_ = node_.now + CheckpointRequests::kPeriod;
  if (reclaim.is_short()) Shed(reclaim.need == Reclaim::Need::kStuck, effects);
  if (!reclaim.wants_snapshot) return;
  WantSpace();
  MaybeStart(effects);
}

void Checkpoints::WantSpace() {
  CompactLog();
  const bool member_lags =
      (node_.others() & node_.peers.up()) != node_.others() ||
      replicated_index() < latest_index();
  if (member_lags && MayRequest()) return requests_.Want();
  writer_.WantSpace();
}

// The latest checkpoint may have begun before the node was short of space.
void Checkpoints::Shed(bool is_stuck, Effects& effects) {
  if (empty()) return;
  const Index latest = latest_index();
  // No further checkpoint fits, so if the others have taken theirs elsewhere, none becomes stable.
  const NodeSet committed = node_.quorums().voters.Where([&](NodeId voter) {
    return voter == node_.self() || node_.peers.CommitIndexOf(voter) >= latest;
  });
  if (is_stuck && committed.size() > 2 * node_.quorums().faults)
    forced_index_ = latest;
  // An older one that a peer is downloading would keep all later records on disk.
  store_.Clean(std::max(replicated_index(), forced_index_), node_.now,
               is_stuck || node_.wal.journal().full() ? 0 : IdleTime());
  if (CoveredIndex() < latest) return AskForAttestations(effects);
  if (std::exchange(shed_index_, latest) != latest) {
    pinned_ = pinned_if_shed_;
    discarded_ = {};
  }
  CompactLog();
}

void Checkpoints::MaybeStart(Effects& effects) {
  if (!OwesCommonCheckpoint()) requests_.ResetBackoff();
  if (node_.now >= NextDeadline()) requests_.WantAndBackOff();
  requests_.MaybePropose(effects);
  if ((!is_due_ && !writer_.IsOverdue()) || !CanStart()) return;
  const Configuration& configuration = node_.configuration;
  State state{.place = log_.chain().PlaceAt(log_.applied_index()),
              .log_bytes = log_.applied_bytes(),
              .sessions = log_.applied_sessions(),
              .listed = configuration.first_view().place};
  if (configuration.number() > 0) state.members = configuration.members();
  if (!legacy::HasUnsizedCheckpoints(configuration)) state.size = 0;
  if (!is_due_) rank_ = kOptionalRank;
  Start(state, /*is_local=*/!is_due_, effects);
}

void Checkpoints::Start(const State& state, bool is_local, Effects& effects) {
  is_due_ = false;
  const sequence::Log& entries = log_.entries();
  // Otherwise the earlier entries would stay on disk until one more checkpoint.
  sheds_ = node_.now < short_until_ && (!is_local || writer_.IsMakingRoom() ||
                                        !node_.configuration.IsVoter());
  const CheckpointHeader header{
      .state = state,
      .base = transfer_.IsWriting() || sheds_
                  ? state.place
                  : log_.chain().PlaceAt(entries.base()),
      .view = node_.view(),
      .installed = node_.views.installed(),
      .accepted_index = log_.accepted_index(),
      .accepted_head = log_.accepted_head(),
      .locked_index = log_.locked_index(),
      .read_index = log_.read_index(),
      .disk = node_.disk.Recorded(),
      .configurations = node_.configuration.history()};
  // Records are not in log order: a draft is written before it joins the log.
  compactor_.BeginSnapshot(node_.wal.journal().FirstPending());
  const auto pin = [&](Index after, Index last) {
    for (Index i = std::max(after, entries.base()) + 1;
         i <= std::min(last, entries.durable()); ++i)
      compactor_.Pin(entries.RecordOf(i));
  };
  pin(state.place.index, entries.durable());
  for (const Draft& draft : fetcher_.endorsed()) {
    for (const Draft::Item& item : draft.items) {
      if (item.token != Token()) compactor_.Pin(item.token);
    }
  }
  next_pinned_if_shed_ = compactor_.pinned();
  pin(header.base.index, state.place.index);
  writer_.Begin(Payload(WriteCheckpointHeader(header)), effects);
  writing_ = {.number = writer_.number(),
              .index = state.place.index,
              .is_local = is_local,
              .rank = rank_ == kMandatoryRank ? 0 : std::max(rank_, 0)};
  state_ = state;
  sum_ = StateSum(node_.config.digester);
  pieces_written_ = 0;
}

SnapshotPoint Checkpoints::Point() const {
  const bool is_local = writer_.is_under_way() && !transfer_.IsWriting();
  return {writer_.number(),
          is_local ? std::optional(state_.place.index) : std::nullopt};
}

void Checkpoints::AppendEntries(Payload entries, bool last, Effects& effects) {
  const absl::Status added = sum_.Add(entries.bytes());
  DISTDB_CHECK(added.ok(), "the store's own entries are well formed");
  if (state_.size.has_value()) *state_.size += entries.size();
  if (last) {
    state_.sum = sum_.Finish();
    writing_.state = Payload(WriteState(state_));
  }
  writer_.AppendEntries(std::move(entries), last, effects, writing_.state);
}

void Checkpoints::WriteDownload(Effects& effects) {
  transfer_.CancelIfObsolete();
  transfer_.Poll(effects);
  if (!transfer_.IsVerified()) return;
  const StateTransfer::Download& download = transfer_.download();
  if (!transfer_.IsWriting()) {
    Abort();  // A local checkpoint would be of an older state.
    if (!writer_.MayBegin()) return;
    transfer_.StartWriting();
    return Start(download.state, /*is_local=*/false, effects);
  }
  const size_t total = download.pieces.size();
  if (!writer_.WantsEntries() || pieces_written_ == total) return;
  const Payload& piece = download.pieces[pieces_written_++];
  writer_.AppendEntries(piece, pieces_written_ == total, effects,
                        download.attestation.state);
}

bool Checkpoints::NoteDurable(const Record& record) {
  const bool is_complete = writer_.Finish(record);
  Track(record);
  if (is_complete) {
    requests_.NoteCheckpoint();
    shed_index_ = sheds_ ? latest_index() : 0;
    pinned_ = compactor_.pinned();
    pinned_if_shed_ = next_pinned_if_shed_;
    discarded_ = {};
    // Nobody downloads the checkpoints of a node that does not vote.
    if (!node_.configuration.IsVoter()) store_.SetStable(shed_index_);
  }
  return is_complete;
}

void Checkpoints::Track(const Record& record) {
  const bool is_current = writing_.number == record.instance.seq;
  if (record.kind == RecordKind::kSnapshotBegin) {
    if (!is_current) {
      ByteReader header(record.payload.bytes());
      writing_ = {.number = record.instance.seq, .index = header.ReadU64()};
    }
    writing_.begin = record.token;
  } else if (record.kind == RecordKind::kSnapshotEntries && is_current) {
    writing_.runs.push_back(record.token);
  } else if (record.kind == RecordKind::kSnapshotEnd && is_current) {
    writing_.state = record.payload;
    store_.Add(std::exchange(writing_, {}));
  }
}

void Checkpoints::FindFirstNeeded(absl::Span<const Record> records) {
  if (empty()) return;
  const Index index = latest_index();
  const Index needed = std::min(log_.entries().base() + 1, index);
  Token first;
  Token first_if_shed;
  for (const Record& record : records) {
    if (record.token >= writer_.begin()) return;
    if (record.kind != RecordKind::kHeld) continue;
    const Index held = ReadNumbers<HeldRecord>(record.digest).index;
    if (held >= needed && first == Token(0)) first = record.token;
    if (held >= index && first_if_shed == Token(0))
      first_if_shed = record.token;
    // That entry was durable when the checkpoint began, so its header covers all earlier records.
    if (held == index) {
      pinned_ = first;
      pinned_if_shed_ = first_if_shed;
    }
  }
}

// --- Serving other nodes ---

void Checkpoints::Attest(NodeSet to, const Checkpoint& checkpoint,
                         Effects& effects) const {
  node_.Send(to, Vouch{checkpoint.index, checkpoint.runs.size()}, effects,
             std::string(checkpoint.state.bytes()));
}

void Checkpoints::AttestLatest(Effects& effects) const {
  DISTDB_CHECK(!empty(), "only a durable checkpoint is attested");
  Attest(node_.others(), store_.all().back(), effects);
}

// The last resort of a node that cannot ask through the log: a voter without which nothing commits,
// if the checkpoint stores have overflowed; a member of a read-only cluster; or a new
// machine, which needs more equal attestations than the voters keep if f has shrunk since its
// files.
void Checkpoints::TakeIfAskedForLong() {
  const Time now = node_.now;
  if (now >= std::exchange(last_request_at_, now) + IdleTime()) {
    requested_since_ = now;
  }
  const Index latest = latest_index();
  // If requests go on, no f + 1 nodes may have a checkpoint in common. New ones
  // match once writes pause. They back off, as a Byzantine node may ask for ever.
  const Duration wait = IdleTime() << std::min(taken_on_request_, 6u);
  // Those that do not match stay on disk, so beyond the budget the log must have stood still.
  const Time since = PinsTooMuch() ? std::max(requested_since_, applied_at_)
                                   : requested_since_;
  const bool has_waited = latest < log_.applied_index() && now >= since + wait;
  if (has_waited) ++taken_on_request_;
  // The disk may have been full at the last reconfiguration.
  if (has_waited || latest < node_.configuration.first_view().place.index) {
    requested_since_ = now;
    // While entries are applied, local checkpoints would not match.
    if (has_waited && now < applied_at_ + node_.config.resend_interval_max &&
        MayRequest())
      return requests_.Want();
    if (!is_due_ && !writer_.is_under_way()) writer_.Want();
  }
}

void Checkpoints::Offer(NodeId peer, Effects& effects) {
  if (legacy::HasUnversionedDisks(node_.configuration) ||
      node_.quorums().voters.Contains(peer) || !node_.HasSession(peer))
    TakeIfAskedForLong();
  if (const Index base = log_.entries().base(); base > 0) {
    node_.Send(NodeSet::Of(peer), Vouch{.index = base}, effects);
  }
  // After a reconfiguration the latest comes first: the members of an old
  // checkpoint may all be gone.
  const std::deque<Checkpoint>& all = store_.all();
  const bool latest_first = node_.configuration.number() > 0;
  for (size_t i = 0; i < all.size(); ++i) {
    Attest(NodeSet::Of(peer), all[latest_first ? all.size() - 1 - i : i],
           effects);
  }
}

void Checkpoints::Retransmit(Effects& effects) const {
  if (IsLogTooLarge() && IsLatestUnstable()) AskForAttestations(effects);
}

void Checkpoints::AskForAttestations(Effects& effects) const {
  node_.Send(node_.OtherVoters(),
             Get{.index = store_.all().back().index, .count = 0}, effects);
}

void Checkpoints::HandleGet(NodeId from, const Get& get, Effects& effects) {
  if (get.index > 0 && get.count == 0) {
    for (const Checkpoint& each : store_.all()) {
      if (each.index <= get.index) Attest(NodeSet::Of(from), each, effects);
    }
    return;
  }
  if (!store_.Serve(from, get, node_.now, effects)) Offer(from, effects);
}

void Checkpoints::HandleLoaded(const Record& record, Effects& effects) {
  if (const auto served = store_.Take(record.token)) {
    effects.send.push_back(
        {served->to,
         node_.MessageOf(served->piece, record.payload.WithoutValues())});
  }
}

void Checkpoints::HandleLoadFailed(Token token, Effects& effects) {
  if (token != Token(0) && !store_.NoteUnread(token)) return;
  writer_.Want();  // A new checkpoint replaces the unreadable one.
  MaybeStart(effects);
}

// --- Stability and compaction ---

bool Checkpoints::CompareWithPeers() {
  // With f = 0, voters that needed nobody else's word would take turns at taking checkpoints, and
  // share none. A machine whose files name more voters needs two equal ones.
  const Quorums& quorums = node_.quorums();
  const int needed =
      std::max(2 * quorums.faults + 1, std::min(quorums.voters.size(), 2));
  for (const Checkpoint& own : store_.all()) {
    if (attestations_.Contradict(own.index, own.state)) return false;
    const int attesters =
        attestations_.AttestersOf(own.index, own.state).size() +
        (node_.configuration.IsVoter() ? 1 : 0);
    if (attesters >= needed) store_.SetStable(own.index);
  }
  Clean();
  return true;
}

bool Checkpoints::PinsTooMuch() const {
  const uint64_t pinned = node_.wal.PinnedBytes();
  const uint64_t retained = node_.config.retained_bytes_max;
  return pinned > retained && (pinned - retained) / 4 > writer_.LogBytes();
}

void Checkpoints::CompactLog() {
  const sequence::Log& entries = log_.entries();
  const Index applied = log_.applied_index();
  Index replicated = applied;
  for (const NodeId peer : node_.others()) {
    // If a machine without a session loses its disk, it is taken for new, and asks for no
    // checkpoint. So the one that it has started from must stay of use.
    replicated =
        std::min(replicated,
                 node_.HasSession(peer) ? node_.peers.CommitIndexOf(peer) : 0);
  }
  log_.Compact(compactor_.Advance(replicated, entries, applied));
  if (compactor_.ExceedsSoftLimit(entries)) {
    Clean();
    std::vector<Index> connected;
    for (const NodeId peer : node_.others() & node_.peers.up()) {
      connected.push_back(node_.peers.CommitIndexOf(peer));
    }
    // A Byzantine member can keep asking for an old checkpoint.
    const Index covered = IsLogTooLarge()
                              ? store_.stable()
                              : std::min(store_.first(), store_.stable());
    log_.Compact(compactor_.Shed(entries, applied, covered, connected));
  }
  if (store_.stable() > entries.base() && PinsTooMuch())
    log_.Compact(std::min(store_.stable(), applied));
  if (const Index shed = std::min({shed_index_, CoveredIndex(), applied});
      shed > entries.base())
    log_.Compact(shed);
  log_.CompactDigests();
}

void Checkpoints::DiscardRecords(Effects& effects) {
  if (empty() || pinned_ == Token(0)) return;
  const sequence::Log& entries = log_.entries();
  Token before = std::min(writer_.begin(), store_.begin());
  // The checkpoint being written may need entries that the last one has shed.
  const Token pinned =
      writer_.is_under_way() ? std::min(pinned_, compactor_.pinned()) : pinned_;
  const std::pair state(before,
                        entries.base() >= shed_index_ && pinned == pinned_);
  if (std::exchange(discarded_, state) == state) return;
  effects.snapshots_before = before;
  // Entries in memory may be read from their records.
  for (Index i = entries.base() + 1;
       i <= std::min(shed_index_, entries.durable()); ++i)
    before = std::min(before, entries.RecordOf(i));
  effects.discard_before = std::min(before, pinned);
}

void Checkpoints::Reset() {
  Abort();
  transfer_.Cancel();
  is_due_ = false;
  writing_ = {};
  shed_index_ = forced_index_ = 0;
  store_ = CheckpointStore();
}

}  // namespace distdb::ordered
