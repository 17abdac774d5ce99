// What a start makes of the records: the log, the view, and what this node has accepted there.
// The header of a snapshot is read in retention.cc.

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/foreign_record.h"
#include "core/ordered/engine.h"
#include "core/snapshot.h"

namespace distdb::ordered {
namespace {

// Counts the entry in its session. False: it does not come next there.
bool TakeIfNext(const Entry& entry, std::vector<Session>& sessions) {
  const Session& session = sessions[entry.instance.origin.value()];
  if (entry.life != 0 && !session.IsNext(entry.instance.seq, entry.life))
    return false;
  entry.Take(sessions);
  return true;
}

// Records of a log that was cut may have come to stand behind a snapshot of another log. A leader
// could sign that, and so have a write applied twice. These two find where that would be.
Index LastThatFollows(const sequence::Log& log, Index decided) {
  std::vector<Session> sessions = log.SessionsAt(decided);
  Index last = decided;
  while (last < log.last() && TakeIfNext(log.At(last + 1), sessions)) ++last;
  return last;
}
// Also makes the draft go on behind the snapshot: the log knows no sessions before that.
bool Follows(const sequence::Log& log, const Place& snapshot, Draft& draft) {
  if (draft.last() <= snapshot.index || draft.Contradicts(snapshot))
    return false;
  draft.Forget(snapshot.index);
  draft.sessions = log.SessionsAt(draft.fork.index);
  return std::all_of(draft.items.begin(), draft.items.end(),
                     [&](const Draft::Item& item) {
                       return TakeIfNext(item.entry, draft.sessions);
                     });
}

}  // namespace

absl::Status Engine::Recover(absl::Span<const Record> records,
                             std::vector<Delivery>& recovered) {
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  if (place.has_value()) {
    absl::Status status = RecoverSnapshot(records[place->begin]);
    if (!status.ok()) return status;
    // It may have been about to accept that.
    if (IsAtWork()) {
      seals_.push_back({.at = {begun_.place, {}}, .is_true = true});
    }
  }
  if (accepted_ > 0) seals_.push_back({.at = order_, .is_true = true});
  decided_ = applied_;
  for (const Record& record : records) {
    snapshots_.Recover(record);
    if (IsOfSnapshot(record.kind)) NoteSnapshotRecord(record);
    const InstanceId& id = record.instance;
    if (!journal_.Recover(record.token) || id.epoch != config_.epoch ||
        id.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
      return NoSuchInstance(record);
    }
    if (record.kind != RecordKind::kHeld && record.kind != RecordKind::kView &&
        record.kind != RecordKind::kSealed &&
        record.kind != RecordKind::kBegin && !IsOfSnapshot(record.kind)) {
      return OfAnotherMode(record);
    }
    RecoverRecord(record);
  }
  if (applied_ < log_.base() || applied_ > log_.last()) {
    return absl::DataLossError(absl::StrCat(
        "the log has the entries ", log_.base() + 1, " to ", log_.last(),
        ", and the state is that of entry ", applied_));
  }
  log_.SetSessions(applied_, delivered_);
  const Index last = LastThatFollows(log_, std::min(decided_, log_.last()));
  log_.Cut(last + 1);
  chain_.Cut(last + 1);
  RecoverVouched();
  std::erase_if(vouched_, [this](Draft& draft) {
    return !Follows(log_, chain_.PlaceAt(applied_), draft);
  });
  RecoverMembers();
  RecoverAccepted();
  lists_.counted = configuration_.first_view().place.index;
  lists_.given_up = 0;
  reads_.SetQuorums(configuration_.quorums());
  decided_ = std::min(decided_, log_.last());
  while (applied_ < decided_) {
    const Entry& entry = log_.At(++applied_);
    entry.Take(delivered_);
    log_bytes_ += BytesOf(entry);
    if (entry.IsWrite()) recovered.push_back(DeliveryOf(applied_));
  }
  if (applied_ > log_.base())
    configuration_.NoteApplied(log_.At(applied_), applied_);
  // The log knows a later disk of this node. Who is about to be replaced still helps with that.
  const bool goes = configuration_.pending().has_value() &&
                    configuration_.pending()->changed == config_.self;
  if (delivered_[config_.self.value()].disk > own_disk_.disk && !goes) {
    own_disk_.has_joined = false;
  }
  checked_ = std::max(checked_, applied_);
  restored_ = log_.last();  // It does not know who has sent these.
  // Behind that, a leader may have forged an opening in its name.
  proposals_.Renew(log_.SessionsAt(checked_)[config_.self.value()].life + 1,
                   now_);
  const bool is_alone = configuration_.OtherVoters().empty();
  if (!records.empty() && !is_alone) recovered_ = view_;
  if (recovered_ == 0 && leader() == config_.self) leads_ = view_;
  sealed_ = is_alone ? std::max(accepted_, log_.base()) : log_.last();
  if (!IsAtWork()) next_log_.statement = MyStatement();
  return absl::OkStatus();
}

void Engine::RecoverRecord(const Record& record) {
  switch (record.kind) {
    case RecordKind::kHeld:
      return RecoverHeld(record);
    case RecordKind::kBegin:
      return RecoverBegin(record);
    case RecordKind::kView: {
      const auto view = ReadNumbers<ViewRecord>(record.digest);
      view_ = std::max(view_, view.view);
      own_disk_.has_joined = view.disk != 0;
      if (own_disk_.has_joined) own_disk_.disk = view.disk;
      if (view.view <= begun_.view) return;
      seen_ = std::max(seen_, view.accepted);
      std::erase_if(seals_, [&](const Sealed& seal) {
        return seal.at.place.index > view.accepted;
      });
      return;
    }
    case RecordKind::kSealed: {
      const auto seal = ReadNumbers<SealRecord>(record.digest);
      if (seal.view != begun_.view || !IsAtWork()) return;
      locked_ = std::max(locked_, seal.locked);
      ByteReader reader(record.payload.bytes());
      seals_.push_back({.at = ReadSigned(seal.index, reader)});
      return;
    }
    default:
      return;
  }
}

void Engine::RecoverHeld(const Record& record) {
  const auto held = ReadNumbers<HeldRecord>(record.digest);
  decided_ = std::max(decided_, held.decided);
  Entry entry{.term = 0,
              .life = held.life,
              .instance = record.instance,
              .payload = record.payload};
  const Digest content = ContentOf(entry);
  if (held.view > held.begun) {
    // It waits for that view to begin.
    PeerOf(config_.self).safe_in = held.view;
    const bool goes_on = held.is_first == 0 && draft_.has_value() &&
                         draft_->last() + 1 == held.index;
    if (!goes_on) {
      if (draft_.has_value()) vouched_.push_back(std::move(*draft_));
      draft_ = Draft{.fork = {held.index - 1, {}}};
    }
    draft_->items.push_back(
        {.entry = std::move(entry), .content = content, .token = record.token});
    return;
  }
  // What is forgotten, or stands behind that, is there from earlier.
  if (held.index <= log_.base() || held.index > log_.last() + 1) return;
  // Who has lost its state may have fetched again what its snapshot has.
  if (held.index <= std::min(applied_, log_.last()) &&
      chain_.ContentAt(held.index) == content) {
    return;
  }
  log_.Cut(held.index);
  chain_.Cut(held.index);
  Link(content);
  log_.Append(std::move(entry), /*record=*/0, record.token);
}

void Engine::RecoverBegin(const Record& record) {
  ByteReader reader(record.payload.bytes());
  const std::optional<Beginning> begun = ReadBeginning(reader, config_.nodes);
  if (!begun.has_value()) return;
  RecoverVouched();
  const Index decided = ReadNumbers<BeginRecord>(record.digest).decided;
  // The view may have begun with another log than this node had vouched for. Or the node had more.
  Draft* const draft = DraftOf(begun->place);
  if (draft != nullptr && begun->place.index > decided) {
    TakeDraft(std::move(*draft), log_.base());
  }
  vouched_.clear();
  const uint32_t list = ListOf(begun->view);
  if (list > 0 && begun->view == FirstViewOf(list) && !begun->safes.empty()) {
    configuration_.Remember(*begun);
  }
  decided_ = std::max(decided_, decided);
  // It may have begun where this node had more.
  const Index end = std::max({begun->place.index, log_.base(), decided});
  log_.Cut(end + 1);
  chain_.Cut(end + 1);
  if (begun->view <= begun_.view) return;
  begun_ = *begun;
  seen_ = begun_.place.index;
  locked_ = 0;
  seals_.clear();
  // Who had left that view before it began accepts nothing there.
  if (view_ > begun_.view) return;
  view_ = begun_.view;
  seals_.push_back({.at = {begun_.place, {}}, .is_true = true});
}

void Engine::RecoverVouched() {
  if (draft_.has_value()) vouched_.push_back(std::move(*draft_));
  draft_.reset();
  std::erase_if(vouched_, [this](Draft& draft) {
    draft.Forget(log_.base());
    const Index fork = draft.fork.index;
    if (fork < log_.base() || fork > log_.last()) return true;
    draft.fork = chain_.PlaceAt(fork);
    Digest last = draft.fork.digest;
    for (Draft::Item& item : draft.items) {
      last = item.digest = Extend(*config_.digester, last, item.content);
    }
    return false;
  });
}

void Engine::RecoverAccepted() {
  accepted_ = 0;
  order_ = {};
  checked_ = std::max(applied_, std::min(decided_, log_.last()));
  if (begun_.place.index <= log_.last() && chain_.Has(begun_.place)) {
    checked_ = std::max(checked_, begun_.place.index);  // Somebody correct has.
  }
  // The record of a lock repeats an earlier seal, and may stand behind later ones.
  std::stable_sort(seals_.begin(), seals_.end(),
                   [](const Sealed& a, const Sealed& b) {
                     return a.at.place.index < b.at.place.index;
                   });
  // A start checks the last ones again: a crash may have come before the first look.
  for (; !seals_.empty(); seals_.pop_back()) {
    const Sealed& seal = seals_.back();
    const Place& place = seal.at.place;
    if (!chain_.Has(place) || place.index > log_.last()) continue;
    if (!seal.is_true && !configuration_.notary().Verify(
                             LineLeader(), Purpose::kOrder, begun_.view, place,
                             seal.at.signature)) {
      continue;
    }
    if (!AreSignedUpTo(place.index)) continue;
    order_ = seal.at;
    accepted_ = place.index;
    break;
  }
  seals_.clear();
  locked_ = lock_.up_to = std::min(locked_, accepted_);
  seen_ = std::max(seen_, accepted_);
}

}  // namespace distdb::ordered
