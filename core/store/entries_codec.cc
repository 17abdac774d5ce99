#include "core/store/entries_codec.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/knob.h"
#include "core/base/little_endian.h"
#include "core/store/entry_codec.h"
#include "core/store/entry_record.h"
#include "core/store/past.h"

namespace distdb {
namespace {

// Entries that a run may leave out: to look at one is work, too.
constexpr size_t kPassedMax = 10'000;

// The changes up to where the snapshot is of. Whether these are all.
bool AppendChanges(Store& store, size_t bytes, std::string& out,
                   std::vector<Value>* values) {
  if (store.history() == nullptr) return true;
  const KeyHistory& history = *store.history();
  Past& past = store.past();
  const uint64_t end =
      past.head().has_value() ? past.end_of_changes() : history.end();
  uint64_t& next = past.next_change();
  next = std::max(next, history.first());
  if (!past.head().has_value()) past.SkipCompacted(history);
  for (; next < end && out.size() < bytes; ++next) {
    AppendChange(out, history.ChangeAt(next), values);
  }
  return next >= end;
}

// The revisions and the leases. Many take several runs. Whether these are all.
bool AppendLeases(Store& store, std::string& out) {
  constexpr size_t kBytesMax = 1024 * 1024;
  if (store.history() == nullptr) return true;
  Past& past = store.past();
  if (!past.head().has_value()) {
    std::string head;
    AppendRevisions(head, *store.history(), *store.leases(), store.auth());
    past.KeepRevisions(std::move(head), store.history()->end());
  }
  const std::string& head = *past.head();
  size_t bytes = 0;
  // An item that is cut off there is left for the next run.
  VisitEntries(absl::string_view(head).substr(0, kBytesMax),
               [&](const EntryItem& item) { bytes += item.bytes.size(); })
      .IgnoreError();
  out.append(head, 0, bytes);
  past.KeepRevisions(head.substr(bytes), past.end_of_changes());
  return past.head()->empty();
}

}  // namespace

std::string EncodeEntries(const Store& store, std::optional<std::string>& after,
                          bool& last, size_t bytes,
                          std::vector<Value>* values) {
  const Store::Map& entries = store.entries();
  std::string out;
  if (!after.has_value() && store.keeps_time() && store.time() != 0) {
    AppendTime(out, store.time());
  }
  auto it = after.has_value() ? entries.upper_bound(*after) : entries.begin();
  const size_t end = out.size() + bytes;
  for (size_t stored = 0; it != entries.end() && out.size() + stored < end;
       ++it) {
    it.CheckLong();
    const auto& [key, entry] = *it;
    AppendEntry(out, key, entry, values);
    if (entry.value.is_stored()) stored += entry.value.size();
    after.emplace(key);
  }
  last = it == entries.end();
  return out;
}

std::string EncodeSnapshot(Store& store, bool& last, size_t bytes,
                           std::vector<Value>* values) {
  Past& past = store.past();
  std::string out;
  while (!past.kept().empty() && out.size() < bytes) {
    const auto& [key, entry, is_in_order] = past.kept().front();
    AppendEntry(out, key, entry.get(), values);
    if (is_in_order) past.after() = key;
    past.kept().pop_front();
  }
  const Store::Map& entries = store.entries();
  std::optional<std::string>& after = past.after();
  auto it = after.has_value() ? entries.upper_bound(*after) : entries.begin();
  size_t passed = 0;
  std::optional<Store::Map::const_iterator> end;
  for (; it != entries.end() && out.size() < bytes &&
         passed < Lowered(Knob::kSnapshotSkippedKeys, kPassedMax);
       ++it) {
    end = it;
    const auto& [key, entry] = *it;
    if (past.IsLater(entry.version)) {
      ++passed;
    } else {
      it.CheckLong();
      AppendEntry(out, key, entry, values);
    }
  }
  if (end.has_value()) after.emplace(end->key());
  last = it == entries.end() && past.kept().empty() &&
         AppendChanges(store, bytes, out, values) && AppendLeases(store, out);
  if (last) {
    const int64_t time = past.time().value_or(store.time());
    if (store.keeps_time() && time != 0) AppendTime(out, time);
    AppendVoterClocks(out, past.time().has_value() ? past.voter_clocks()
                                                   : store.voter_clocks());
    AppendRestoreState(out, past.restore().value_or(store.restore_state()));
    past.End();
  }
  return out;
}

namespace {

Lineage ReadLineage(ByteReader& reader) {
  Lineage lineage;
  lineage.create_revision = reader.ReadU64();
  lineage.mod_revision = reader.ReadU64();
  lineage.version = reader.ReadU64();
  lineage.lease = static_cast<int64_t>(reader.ReadU64());
  return lineage;
}

// What is no entry, and has been read up to its value. False: it is malformed.
bool ParseOther(EntryKind kind, const Version& head, absl::string_view key,
                const ValueView& value, ByteReader& reader, Store* store) {
  const uint64_t first = head.timestamp.value();
  const uint64_t second = head.seq.value();
  if (kind == EntryKind::kChange || kind == EntryKind::kCreation) {
    std::optional<KeyVersionView> before;
    if (kind == EntryKind::kChange) before = {value, ReadLineage(reader)};
    if (!reader.ok() || head.index > 1) return false;
    if (store != nullptr) {
      store->RestoreChange(first, key, head.index == 1, before);
    }
    return true;
  }
  if (kind == EntryKind::kLeaseVotes) {
    const NodeSet votes(reader.ReadU64());
    if (!reader.ok() || !value.empty()) return false;
    if (store != nullptr)
      store->RestoreLeaseVotes(static_cast<int64_t>(first), second, votes,
                               std::string(key));
    return true;
  }
  if (kind == EntryKind::kAuth) {
    AuthChange change;
    // Whether it fits the earlier ones shows only in a store.
    return key.empty() && ReadAll(value.inline_bytes(), change) &&
           (store == nullptr || store->MutableAuth().Restore(first, change));
  }
  if (!key.empty() || !value.empty()) return false;
  if (kind == EntryKind::kVoterClock) {
    if (head.index >= kNodesMax) return false;
    if (store != nullptr)
      store->RestoreVoterClock(static_cast<uint32_t>(second),
                               NodeId(head.index), static_cast<int64_t>(first));
    return true;
  }
  if (kind == EntryKind::kRetention) {
    if (store != nullptr)
      store->RestoreRetention(
          {first, static_cast<uint32_t>(second), head.index != 0});
    return true;
  }
  if (kind == EntryKind::kRestoreState) {
    if (store != nullptr)
      store->SetRestoreState({first, second != 0, head.index != 0});
    return true;
  }
  if (kind == EntryKind::kTime) {
    if (second != 0) return false;
    if (store != nullptr) store->RestoreTime(static_cast<int64_t>(first));
    return true;
  }
  if (kind == EntryKind::kRevisions) {
    if (second > first) return false;
    if (store != nullptr) store->RestoreRevisions(first, second);
    return true;
  }
  if (kind == EntryKind::kMark) {
    if (store != nullptr) {
      store->RestoreMark({static_cast<int64_t>(second), first});
    }
    return true;
  }
  const auto ttl = static_cast<int64_t>(reader.ReadU64());
  if (!reader.ok() || kind != EntryKind::kLease) return false;
  if (store != nullptr) {
    store->RestoreLease(static_cast<int64_t>(first), ttl,
                        static_cast<int64_t>(second));
  }
  return true;
}

// Reads the name of a stored value into `item`. False: it is malformed.
bool ReadName(absl::string_view name, EntryItem& item) {
  FieldReader reader(name);
  reader(item.stored_size, item.stored_digest);
  const bool has_value = item.is_entry ? item.kind != EntryKind::kTombstone
                                       : item.kind == EntryKind::kChange;
  return reader.ok() && reader.remaining() == 0 && has_value &&
         item.stored_size > 0 && item.stored_size <= kValueBytesCeiling;
}

// Takes the first of `values` in place of its name. False: it is another one.
bool TakeNamed(const EntryItem& item, absl::Span<const Value>& values,
               ValueView& value) {
  if (values.empty() || values.front().digest() != item.stored_digest ||
      values.front().size() != item.stored_size)
    return false;
  value = values.front();
  values.remove_prefix(1);
  return true;
}

absl::Status Malformed(size_t at, absl::string_view run) {
  return absl::DataLossError(absl::StrCat(
      "the snapshot entry at byte ", at, " of ", run.size(),
      " is malformed; to recover from the other nodes, move the files log* "
      "out of data_dir, and start the node"));
}

// The one parser. Restores what it finds, unless `store` is null.
template <typename Visit>
absl::Status Parse(absl::string_view bytes, Store* store,
                   absl::Span<const Value> values, Visit visit) {
  ByteReader reader(bytes);
  while (reader.remaining() > 0) {
    const size_t start = reader.offset();
    Entry entry;
    entry.version.timestamp = Timestamp(reader.ReadU64());
    entry.version.origin = NodeId(reader.ReadU32());
    entry.version.seq = Seq(reader.ReadU64());
    entry.version.index = reader.ReadU32();
    const uint8_t kind_byte = reader.ReadU8();
    const auto kind = static_cast<EntryKind>(kind_byte & ~kNamesValue);
    entry.deleted = kind == EntryKind::kTombstone;
    const absl::string_view key = reader.ReadBytes(reader.ReadU32());
    entry.value = reader.ReadBytes(reader.ReadU32());
    const bool is_entry =
        kind <= EntryKind::kExpires || kind == EntryKind::kOfHistory;
    if (is_entry && kind >= EntryKind::kExpires) {
      entry.expires_at = static_cast<int64_t>(reader.ReadU64());
    }
    if (kind == EntryKind::kOfHistory) entry.lineage = ReadLineage(reader);
    EntryItem item{.kind = kind,
                   .is_entry = is_entry,
                   .first = entry.version.timestamp.value(),
                   .second = entry.version.seq.value(),
                   .key = key};
    const bool has_its_value =
        (kind_byte & kNamesValue) == 0 ||
        (ReadName(entry.value.inline_bytes(), item) &&
         (store == nullptr || TakeNamed(item, values, entry.value)));
    const bool is_whole = reader.ok() && has_its_value &&
                          key.size() <= kKeyBytesMax &&
                          entry.value.size() <= kValueBytesCeiling &&
                          (is_entry ? entry.version.seq != Seq(0) &&
                                          EntryRecord::HasRoomFor(entry.version)
                                    : ParseOther(kind, entry.version, key,
                                                 entry.value, reader, store));
    if (!is_whole) return Malformed(start, bytes);
    item.bytes = bytes.substr(start, reader.offset() - start);
    visit(item);
    if (store != nullptr && is_entry) store->Restore(key, entry);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckEntries(absl::string_view bytes) {
  absl::Status status;
  status.Update(Parse(bytes, nullptr, {}, [&](const EntryItem& item) {
    if (item.stored_size > 0 && status.ok())
      status = Malformed(static_cast<size_t>(item.bytes.data() - bytes.data()),
                         bytes);
  }));
  return status;
}

absl::Status DecodeEntries(absl::string_view bytes, Store& store,
                           absl::Span<const Value> values) {
  // Changes come in no order of their keys. This way their cache misses overlap.
  if (const KeyHistory* const history = store.history();
      history != nullptr && history->end() > history->first()) {
    VisitEntries(bytes, [history](const EntryItem& item) {
      history->Prefetch(item.key);
    }).IgnoreError();
  }
  return Parse(bytes, &store, values, [](const EntryItem&) {});
}

absl::Status VisitEntries(absl::string_view bytes,
                          absl::FunctionRef<void(const EntryItem&)> visit) {
  return Parse(bytes, nullptr, {}, visit);
}

void EntriesLayout(PayloadLayout& layout) {
  // By kind: how many numbers follow the value.
  static constexpr int kTrailing[] = {0, 0, 1, 0, 5, 4, 0, 0, 1, 0, 1, 0};
  layout.List("entries", PayloadLayout::kToEnd, [&] {
    layout.Number("timestamp", 8);
    layout.Number("origin", 4);
    layout.Number("seq", 8);
    layout.Number("position", 4);
    const uint64_t kind = layout.Number("kind", 1) & ~uint64_t{kNamesValue};
    layout.Bytes("key", 4);
    layout.Bytes("value", 4);
    for (int i = 0; kind < std::size(kTrailing) && i < kTrailing[kind]; ++i) {
      layout.Number("number", 8);
    }
  });
}

}  // namespace distdb
