#include "core/store/store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/store/entry_codec.h"
#include "core/store/slicer.h"

namespace distdb {
namespace {

// An estimate, with the indexes.
size_t MemoryOfKeys(const Store& store) {
  constexpr size_t kIndexBytes = 64;
  return store.snapshot_bytes() + store.live_keys() * kIndexBytes;
}

// Keys are looked up in a table that fits no cache: so far ahead of its turn
// each is asked for.
constexpr size_t kPrefetched = 8;

HadExpiry HadExpiryOf(const Entry& entry) {
  return entry.expires_at == kNoExpiry ? HadExpiry::kNo : HadExpiry::kYes;
}

}  // namespace

bool Store::IsLive(const Entry& entry) const {
  return !entry.deleted && entry.expires_at > time_;
}

std::vector<bool> Store::Apply(const InstanceId& instance,
                               const BatchView& batch) {
  std::vector<bool> existed;
  existed.reserve(batch.mutations.size());
  Version version{batch.timestamp, instance.origin, instance.seq, 0};
  for (size_t i = 0; i < batch.mutations.size(); ++i) {
    if (i + kPrefetched < batch.mutations.size()) {
      entries_.Prefetch(batch.mutations[i + kPrefetched].key);
    }
    const MutationView& mutation = batch.mutations[i];
    const EntryMap::Place place = entries_.Look(mutation.key);
    const Entry held = place.is_empty() ? Entry() : place.entry();
    existed.push_back(!place.is_empty() && IsLive(held));
    if (place.is_empty() || held.version < version) {
      if (!place.is_empty()) BeforeChange(mutation.key, place, held, version);
      Set(mutation.key, place, held,
          {.version = version,
           .deleted = mutation.kind == MutationKind::kDelete,
           .value = mutation.value,
           .expires_at = mutation.expires_at});
    }
    ++version.index;
  }
  return existed;
}

std::vector<bool> Store::ApplyAlone(const InstanceId& instance,
                                    const BatchView& batch) {
  std::vector<bool> existed = Apply(instance, batch);
  if (batch.mutations.empty()) return existed;
  const absl::string_view newest = batch.mutations.back().key;
  if (newest_.has_value() && *newest_ != newest) DropTombstone(*newest_);
  for (const MutationView& mutation : batch.mutations) {
    if (mutation.key != newest) DropTombstone(mutation.key);
  }
  newest_.emplace(newest);
  return existed;
}

void Store::Set(absl::string_view key, EntryMap::Place place, const Entry& held,
                const Entry& next) {
  if (place.is_empty()) {
    text_bytes_ += key.size();
    MoveExpiry(key, kNoExpiry, next.expires_at);
  } else {
    live_keys_ -= static_cast<size_t>(!held.deleted);
    UncountValue(key, held.value);
    MoveExpiry(key, held.expires_at, next.expires_at);
  }
  live_keys_ += static_cast<size_t>(!next.deleted);
  CountValue(key, next.value);
  entries_.Set(place, key, next);
}

void Store::CountValue(absl::string_view key, const ValueView& value) {
  text_bytes_ += value.size();
  omitted_bytes_ += value.size() - BytesInSnapshot(value);
  usage_.Add(key, value.size());
}

void Store::UncountValue(absl::string_view key, const ValueView& value) {
  text_bytes_ -= value.size();
  omitted_bytes_ -= value.size() - BytesInSnapshot(value);
  usage_.Remove(key, value.size());
}

void Store::DropTombstone(absl::string_view key) {
  const EntryPtr entry = entries_.Peek(key);
  if (entry != nullptr && entry->deleted) Remove(key, entry->version);
}

void Store::DropTombstones() {
  Version newest;
  std::vector<std::string> deleted;
  for (const auto& [key, entry] : entries_) {
    if (entry.deleted) deleted.emplace_back(key);
    if (entry.version < newest) continue;
    newest = entry.version;
    newest_.emplace(key);
  }
  for (const std::string& key : deleted) {
    if (key != newest_) DropTombstone(key);
  }
}

std::vector<std::string> Store::Bury() {
  std::vector<std::string> buried;
  for (int i = 0; i < Lowered(Knob::kExpiredKeys, kExpiredMax) &&
                  next_expiry() <= time_ - kBuriedAfter;
       ++i) {
    const std::string& key = buried.emplace_back(expiries_.begin()->second);
    const EntryMap::Place place = entries_.Look(key);
    const Entry held = place.entry();
    Set(key, place, held, {.version = held.version, .deleted = true});
    if (newest_.has_value() && key != *newest_) DropTombstone(key);
  }
  return buried;
}

std::optional<std::string> Store::DropTombstones(const std::string& first,
                                                 Timestamp last, int count,
                                                 Timestamp* newest) {
  forgotten_ = std::max(forgotten_, last);
  std::vector<std::string> deleted;
  auto it = entries_.lower_bound(first);
  for (; it != entries_.end() && count > 0; ++it, --count) {
    const auto& [key, entry] = *it;
    if (entry.deleted && entry.version.timestamp <= last) {
      deleted.emplace_back(key);
      if (newest != nullptr)
        *newest = std::max(*newest, entry.version.timestamp);
    }
  }
  std::optional<std::string> next;
  if (it != entries_.end()) next.emplace(it.key());
  for (const std::string& key : deleted) DropTombstone(key);
  return next;
}

void Store::Restore(absl::string_view key, const Entry& entry) {
  const EntryMap::Place place = entries_.Look(key);
  const Entry held = place.is_empty() ? Entry() : place.entry();
  if (!place.is_empty() && entry.version < held.version) return;
  if (entry.lineage.has_value()) {
    GetAnnals().leases.Move(key, LineageOf(held).lease, entry.lineage->lease);
  }
  Set(key, place, held, entry);
}

EntryPtr Store::Find(absl::string_view key) const {
  const EntryPtr entry = entries().Find(key);
  return entry == nullptr || !IsLive(*entry) ? nullptr : entry;
}

EntryPtr Store::Peek(absl::string_view key) const {
  const EntryPtr entry = entries_.Peek(key);
  return entry == nullptr || !IsLive(*entry) ? nullptr : entry;
}

Store::KeyCounts Store::CountKeys() const {
  size_t expired = 0;
  for (const auto& [time, key] : expiries_) {
    if (time > time_) break;
    ++expired;
  }
  return {.all = live_keys_ - expired, .expiring = expiries_.size() - expired};
}

std::vector<KeyValue> Store::Page(const List& list, bool& more) const {
  ValueReader reader;
  std::vector<KeyValue> page = Page(list, more, reader);
  DISTDB_CHECK(reader.ok(), "the values can be read");
  return page;
}

std::vector<KeyValue> Store::Page(const List& list, bool& more,
                                  ValueReader& reader) const {
  std::vector<KeyValue> page;
  more = false;
  size_t bytes = 0;
  // The keys with one prefix are neighbours, and the prefix is the first that
  // could be among them.
  auto it = entries().lower_bound(std::max(list.start, list.prefix));
  for (; it != entries_.end(); ++it) {
    const auto& [key, entry] = *it;
    if (!absl::StartsWith(key, list.prefix)) break;
    if (!IsLive(entry)) continue;
    if (page.size() >= list.limit ||
        bytes >= Lowered(Knob::kListBytes, kListBytesMax)) {
      more = true;
      break;
    }
    if (!list.keys_only) it.CheckLong();
    const ValueView value = list.keys_only ? ValueView() : entry.value;
    bytes += key.size() + value.size();
    page.push_back({std::string(key), reader.Read(value)});
  }
  return page;
}

std::vector<Value> Store::StoredValues(absl::string_view prefix,
                                       absl::string_view start, size_t keys_max,
                                       size_t bytes_max) const {
  std::vector<Value> values;
  size_t bytes = 0;
  for (auto it = entries_.lower_bound(std::max(start, prefix));
       it != entries_.end() && keys_max > 0 && bytes < bytes_max &&
       absl::StartsWith(it.key(), prefix);
       ++it, --keys_max) {
    const auto& [key, entry] = *it;
    bytes += key.size() + entry.value.size();
    if (entry.value.is_stored()) values.push_back(entry.value.stored());
  }
  return values;
}

void Store::MoveExpiry(absl::string_view key, int64_t from, int64_t to) {
  if (from == to) return;
  if (from != kNoExpiry) expiries_.erase({from, std::string(key)});
  if (to == kNoExpiry) return;
  keeps_time_ = true;
  expiries_.emplace(to, key);
}

bool Store::Put(absl::string_view key, const Version& version,
                const ValueView& value, int64_t expires_at, int64_t lease,
                const Lineage* was) {
  const EntryMap::Place place = entries_.Look(key);
  const Entry held = place.is_empty() ? Entry() : place.entry();
  const bool was_there = !place.is_empty() && IsLive(held);
  if (!place.is_empty()) BeforeChange(key, place, held, version);
  Entry next{.version = version, .value = value, .expires_at = expires_at};
  if (annals_.has_value()) {
    std::optional<KeyVersionView> before;
    if (!place.is_empty()) {
      before = {held.value, LineageOf(held)};
    }
    annals_->leases.Move(key, place.is_empty() ? 0 : before->lineage.lease,
                         lease);
    next.lineage = annals_->history.Put(key, before, lease, HadExpiryOf(held));
    if (was != nullptr) {
      Revision& now = next.lineage->mod_revision;
      if (was->mod_revision != 0) now = std::min(now, was->mod_revision);
      const Revision created = was->create_revision;
      next.lineage->create_revision =
          created == 0 ? now : std::min(created, now);
      next.lineage->version = was->version;
    }
  }
  Set(key, place, held, next);
  if (!was_there) NoteArrival(key);
  if (trace_ != nullptr) trace_->NoteKey(key);
  return was_there;
}

bool Store::Remove(absl::string_view key, const Version& version) {
  const EntryPtr entry = entries_.Find(key);
  if (entry == nullptr) return false;
  if (trace_ != nullptr) trace_->NoteKey(key);
  past_.BeforeChange(key, *entry, version);
  const bool was_there = IsLive(*entry);
  live_keys_ -= static_cast<size_t>(!entry->deleted);
  text_bytes_ -= key.size();
  UncountValue(key, entry->value);
  MoveExpiry(key, entry->expires_at, kNoExpiry);
  if (annals_.has_value()) {
    const Lineage lineage = LineageOf(*entry);
    annals_->leases.Move(key, lineage.lease, 0);
    annals_->history.Delete(key, {entry->value, lineage}, HadExpiryOf(*entry));
  }
  entries_.Erase(key);
  return was_there;
}

void Store::BeforeChange(absl::string_view key, const EntryMap::Place& place,
                         const Entry& held, const Version& next) {
  if (annals_.has_value() || past_.Keeps(key, held, next)) place.Check();
  past_.BeforeChange(key, held, next);
}

Entry Store::Touched(absl::string_view key, const EntryMap::Place& place,
                     const Entry& held, const Version& version) {
  BeforeChange(key, place, held, version);
  if (trace_ != nullptr) trace_->NoteKey(key);
  Entry entry = held;
  // Its revision would be told by its version.
  if (annals_.has_value()) entry.lineage = LineageOf(entry);
  entry.version = version;
  return entry;
}

void Store::NoteChange(absl::string_view key, Entry& entry) {
  const Lineage lineage = LineageOf(entry);
  entry.lineage =
      annals_->history.Put(key, KeyVersionView{entry.value, lineage},
                           lineage.lease, HadExpiryOf(entry));
}

void Store::SetExpiry(absl::string_view key, const Version& version,
                      int64_t expires_at) {
  const EntryMap::Place place = entries_.Look(key);
  DISTDB_CHECK(!place.is_empty(), "the caller has found the key");
  const Entry held = place.entry();
  Entry entry = Touched(key, place, held, version);
  entry.expires_at = expires_at;
  Set(key, place, held, entry);
}

void Store::BeginHistory(Revision revision, bool at_one) {
  if (annals_.has_value()) return;
  // A snapshot of before has none. One of this write, which is its place in the log, has it.
  if (past_.IsLater({.timestamp = Timestamp(revision)})) {
    past_.KeepRevisions("", 0);
  }
  GetAnnals().history = KeyHistory(at_one && entries_.empty() ? 1 : revision);
}

const AuthTable& Store::auth() const {
  static const AuthTable& none = *new AuthTable();
  return annals_.has_value() ? annals_->auth : none;
}

void Store::BeginWrite() {
  EndTracedWrite();
  if (!annals_.has_value()) return;
  annals_->history.BeginWrite();
  annals_->history.FreeLongValues(past_.IsNeeded() ? past_.end_of_changes()
                                                   : 0);
}

void Store::EndTracedWrite() {
  if (trace_ != nullptr)
    trace_->EndWrite(annals_.has_value() ? annals_->history.now() : 0);
}

void Store::BeginBatch(const Version& version) {
  if (!annals_.has_value() || !past_.KeepsRevisions(version)) return;
  std::string head;
  AppendRevisions(head, annals_->history, annals_->leases, annals_->auth);
  past_.KeepRevisions(std::move(head), annals_->history.end());
  past_.SkipCompacted(annals_->history);
}

void Store::RestoreChange(Revision revision, absl::string_view key,
                          bool deletes,
                          const std::optional<KeyVersionView>& before) {
  GetAnnals().history.Restore(revision, key, deletes, before);
}

void Store::RestoreRevisions(Revision now, Revision compacted) {
  GetAnnals().history.RestoreRevisions(now, compacted);
}

void Store::RestoreMark(KeyHistory::Mark mark) {
  GetAnnals().history.RestoreMark(mark);
}

void Store::RestoreRetention(const HistoryRetention& retention) {
  GetAnnals().history.SetRetention(retention);
}

void Store::RestoreLease(int64_t id, int64_t ttl, int64_t ends_at) {
  GetAnnals().leases.Grant(id, ttl, ends_at);
}

void Store::RestoreLeaseVotes(int64_t id, uint64_t renewal, NodeSet votes,
                              const std::string& owner) {
  Leases& all = GetAnnals().leases;
  if (all.Find(id) == nullptr) return;
  all.SetRenewal(id, renewal, votes);
  all.SetOwner(id, owner);
}

void Store::RestoreVoterClock(uint32_t configuration, NodeId voter,
                              int64_t time) {
  voter_clocks_.configuration = configuration;
  voter_clocks_.times[voter.value()] = time;
}

void Store::RemoveLease(int64_t id, const Version& version) {
  const std::set<std::string>& attached = leases()->Find(id)->keys;
  const std::vector<std::string> keys(attached.begin(), attached.end());
  for (const std::string& key : keys) Remove(key, version);
  leases()->Remove(id);
}

bool Store::PrepareClear(const Version& version, size_t& budget) {
  if (!past_.IsLater(version)) return true;
  const std::optional<std::string>& after = past_.cleared();
  auto it = after.has_value() ? entries_.upper_bound(*after) : entries_.begin();
  for (; it != entries_.end() && budget > 0; ++it) {
    it.CheckLong();
    const auto& [key, entry] = *it;
    past_.BeforeClear(key, entry, version);
    budget -= std::min(budget, Slicer::kKeyBytes + key.size() +
                                   entry.value.inline_bytes().size());
  }
  return it == entries_.end();
}

// The memory of the keys is freed later.
void Store::Clear(const Version& version) {
  size_t unlimited = SIZE_MAX;
  PrepareClear(version, unlimited);
  cleared_at_ = version.timestamp;
  if (trace_ != nullptr) trace_->EndRange({.count = live_keys_});
  if (!entries_.empty()) {
    const std::shared_ptr<Store> remnant = WarnReaders(/*extra_bytes=*/0);
    if (annals_.has_value()) annals_->history.Clear();
    cleared_ = TakeEntries(remnant.get());
  }
  if (annals_.has_value()) entries_.KeepRanks();
  live_keys_ = 0;
  text_bytes_ = omitted_bytes_ = 0;
  usage_.RemoveAll();
}

std::shared_ptr<Store> Store::WarnReaders(size_t extra_bytes) const {
  if (!annals_.has_value()) return nullptr;
  auto remnant = std::make_shared<Store>();
  const Revision oldest = annals_->history.WarnReaders({remnant, extra_bytes});
  if (remnant.use_count() == 1) return nullptr;
  remnant->GetAnnals().history = annals_->history.CopyFrom(oldest);
  return remnant;
}

void Store::GoOnFrom(Revision revision) {
  if (revision <= history()->now()) return;
  if (const auto remnant = WarnReaders(MemoryOfKeys(*this)))
    remnant->entries_ = entries_;
  history()->GoOnFrom(revision);
}

Store::Cleared Store::TakeEntries(Store* remnant) {
  Cleared taken{std::exchange(entries_, Map()),
                std::exchange(expiries_, Expiries())};
  if (annals_.has_value()) taken.keys_of_leases = annals_->leases.ForgetKeys();
  if (remnant == nullptr) return taken;
  remnant->entries_ = std::move(taken.entries);
  return {};
}

void Store::Cleared::Free(size_t count) {
  entries.Free(count);
  for (size_t i = 0; i < count && !expiries.empty(); ++i)
    expiries.erase(std::prev(expiries.end()));
  for (size_t i = 0; i < count && !keys_of_leases.empty(); ++i) {
    std::set<std::string>& keys = keys_of_leases.back();
    keys.erase(keys.begin());
    if (keys.empty()) keys_of_leases.pop_back();
  }
}

Store Store::TakeKeys() {
  Store taken;
  past_ = Past();
  // Other keys will take their place.
  const std::shared_ptr<Store> remnant = WarnReaders(MemoryOfKeys(*this));
  if (annals_.has_value()) {
    KeyHistory& history = annals_->history;
    KeyHistory& old = taken.GetAnnals().history;
    old = std::exchange(history, KeyHistory(history.now()));
    history.SetRetention(old.retention());
    old.Clear();
  }
  taken.cleared_ = TakeEntries(remnant.get());
  Clear(Version());
  return taken;
}

bool Store::MayFreeHistory() const {
  return annals_.has_value() && annals_->history.HasCompacted() &&
         annals_->history.first() < past_.FirstNeededChange();
}

bool Store::FreeCleared() {
  if (MayFreeHistory())
    annals_->history.FreeCompacted(past_.FirstNeededChange());
  if (cleared_.empty()) return false;
  cleared_.Free(Lowered(Knob::kFreedKeys, kFreedMax));
  return !cleared_.empty();
}

std::vector<std::string> Store::LetTimeGoOn(int64_t time,
                                            const Version& version) {
  BeginWrite();
  keeps_time_ = true;
  past_.BeforeTimeGoesOn(time_, voter_clocks_, version);
  time_ = std::max(time_, time);
  if (annals_.has_value()) annals_->history.NoteTime(time_);
  return TakeExpired(version);
}

std::vector<std::string> Store::RemoveExpired(const Version& version) {
  BeginWrite();
  if (annals_.has_value()) annals_->history.CompactByLimits(time_);
  return TakeExpired(version);
}

std::vector<std::string> Store::TakeExpired(const Version& version) {
  std::vector<std::string> expired;
  if (trace_ != nullptr) trace_->NoteExpiry();
  for (int i = 0;
       i < Lowered(Knob::kExpiredKeys, kExpiredMax) && next_expiry() <= time_;
       ++i) {
    // A copy: the key goes with its entry.
    const std::string& key = expired.emplace_back(expiries_.begin()->second);
    Remove(key, version);
  }
  return expired;
}

void Store::NoteTick(uint32_t configuration, int64_t time,
                     const Version& version) {
  past_.BeforeTimeGoesOn(time_, voter_clocks_, version);
  if (configuration != voter_clocks_.configuration) {
    voter_clocks_ = {.configuration = configuration};
    if (annals_.has_value()) annals_->leases.DropVotes();
  }
  voter_clocks_.times[version.origin.value()] = time;
}

void Store::CountUsage(uint32_t configuration, const Grants& grants) {
  if (std::exchange(usage_configuration_, configuration) == configuration)
    return;
  Usage recounted(grants);
  if (recounted.HasSamePrefixes(usage_)) return;
  for (const auto& [key, entry] : entries_)
    recounted.Add(key, entry.value.size());
  usage_ = std::move(recounted);
}

uint64_t Store::BytesUsedBy(const std::string& grant) const {
  if (!annals_.has_value()) return usage_.Of(grant);
  size_t owned = annals_->leases.CountOwnedBy(grant);
  if (const std::string* const restorer = usage_.PayerOf("");
      restorer != nullptr && *restorer == grant)
    owned += annals_->leases.CountOwnedBy(Lease::kUnclaimed);
  return usage_.Of(grant) + owned * Usage::kLeaseBytes;
}

}  // namespace distdb
