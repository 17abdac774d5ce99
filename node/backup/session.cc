#include "node/backup/session.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/store/batch.h"
#include "core/store/touched_keys.h"
#include "node/backup/page.h"
#include "node/backup/report.h"

namespace distdb {
namespace {

// What a key in the set takes beside its bytes.
constexpr size_t kChangedKeyBytes = 64;

}  // namespace

bool BackupSession::AppendLive(absl::string_view key, const Entry& entry,
                               Page& page) {
  ValueReader reader;
  const std::string value = reader.Read(entry.value);
  if (!reader.ok()) {
    if (entry.value.stored().LacksDescriptor()) failure_ = reader.status();
    page.skipped.emplace_back(key);
    skipped_bytes_ += key.size() + entry.value.size();
    return false;
  }
  const bool expires = entry.expires_at != kNoExpiry;
  if (SendsHistory() && detail_ == BackupDetail::kExport) {
    AppendExactPut(key, value, LineageOf(entry), page.bytes);
  } else if (SendsHistory() && !expires) {
    AppendPut(key, value, LineageOf(entry), page.bytes);
  } else {
    // Earlier releases take an expiry only after a plain put. So the revisions and the lease come
    // before that, in a put that they overwrite.
    if (SendsHistory()) AppendPut(key, "", LineageOf(entry), page.bytes);
    AppendPut(key, value, page.bytes);
  }
  if (expires)
    AppendExpiry(key, std::max<int64_t>(entry.expires_at - ahead_, 0),
                 page.bytes);
  return true;
}

void BackupSession::OnDelivered(const Delivery& delivery) {
  const bool notes = started_ && !overrun_ && !flushed_;
  changes_.ForEachNew(*store_, [&](const KeyChange& change) {
    if (notes) NoteChange(change.key);
  });
  if (!notes) return;
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(delivery.payload.bytes(), delivery.position);
  if (!batch.ok()) return;  // Of a liar; it changed nothing.
  for (const absl::string_view key : KeysTouchedBy(*batch)) NoteChange(key);
  // The batch does not show whether its FLUSHALL was refused.
  flushed_ = store_->HasClearedSince(delivery.position);
  if (changed_bytes_ <= kChangedBytesMax && !flushed_) return;
  overrun_ = !flushed_;
  changed_.clear();
}

void BackupSession::NoteChange(absl::string_view key) {
  // What lies ahead is read anyway.
  if (!read_through_ && key > read_to_) return;
  if (changed_.emplace(key).second) {
    changed_bytes_ += key.size() + kChangedKeyBytes;
  }
}

absl::StatusOr<BackupSession::Page> BackupSession::NextPage(
    int64_t expiries_ahead) {
  ahead_ = expiries_ahead;
  if (!users_page_.empty()) return Page{std::move(users_page_), /*last=*/true};
  if (overrun_) {
    return absl::ResourceExhaustedError(
        "the backup cannot keep up with the write rate; retry under a lower "
        "write load");
  }
  if (flushed_) {
    return absl::AbortedError("all keys were deleted during the backup; retry");
  }
  if (detail_ == BackupDetail::kExport &&
      SendsHistory() != began_with_history_) {
    return absl::AbortedError(
        "the MVCC history started during the export; retry");
  }
  skipped_bytes_ = 0;
  Page page = read_through_ ? NextOfChanged() : NextOfStore();
  if (!page.skipped.empty() && on_damage_ == OnDamage::kFail) {
    failure_.Update(absl::UnavailableError(
        absl::StrCat("a value is damaged on this node's disk: that of the key ",
                     QuotedName(page.skipped.front()),
                     "; use another node, or save the intact keys with `distdb "
                     "backup --skip_damaged`")));
  }
  if (!failure_.ok()) return failure_;
  if (!page.last || !SendsHistory()) return page;
  for (const auto& [id, lease] : store_->leases()->all()) {
    // A member that lies may have granted one without any time.
    AppendLease(id, std::max<int64_t>(lease.ttl, 1), page.bytes);
  }
  AppendRevision(store_->history()->now(), page.bytes);
  if (detail_ >= BackupDetail::kUsers) {
    for (const AuthChange& change : store_->auth().AsChanges())
      AppendAuth(change, users_page_);
    page.last = users_page_.empty();
  }
  return page;
}

std::vector<Value> BackupSession::NextValues() const {
  if (!read_through_)
    return store_->StoredValues("", started_ ? read_to_ + '\0' : "",
                                kPageEntries, kPageBytes);
  std::vector<Value> values;
  size_t bytes = 0;
  for (auto key = changed_.begin();
       key != changed_.end() && bytes < kCatchUpBytes; ++key) {
    const EntryPtr entry = store_->Peek(*key);
    const ValueView value = entry == nullptr ? ValueView() : entry->value;
    bytes += key->size() + value.size();
    if (value.is_stored()) values.push_back(value.stored());
  }
  return values;
}

BackupSession::Page BackupSession::NextOfStore() {
  Page page;
  const Store::Map& entries = store_->entries();
  auto it = started_ ? entries.upper_bound(read_to_) : entries.begin();
  started_ = true;
  for (int looked_at = 0; it != entries.end(); ++it, ++looked_at) {
    if (page.bytes.size() + skipped_bytes_ >= kPageBytes ||
        looked_at == kPageEntries)
      break;
    if (store_->IsLive(it->entry)) {
      it.CheckLong();
      AppendLive(it->key, it->entry, page);
    }
    read_to_ = std::string(it->key);
  }
  read_through_ = it == entries.end();
  page.last = read_through_ && changed_.empty();
  return page;
}

BackupSession::Page BackupSession::NextOfChanged() {
  Page page;
  while (!changed_.empty() &&
         page.bytes.size() + skipped_bytes_ < kCatchUpBytes) {
    const std::string& key = *changed_.begin();
    const EntryPtr entry = store_->Find(key);
    // An earlier page may hold an outdated value of a damaged key.
    if (entry == nullptr || !AppendLive(key, *entry, page))
      AppendDelete(key, page.bytes);
    changed_bytes_ -= key.size() + kChangedKeyBytes;
    changed_.erase(changed_.begin());
  }
  page.last = changed_.empty();
  return page;
}

}  // namespace distdb
