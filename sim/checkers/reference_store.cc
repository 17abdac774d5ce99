#include "sim/checkers/reference_store.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/knob.h"
#include "core/store/hybrid_clock.h"
#include "sim/checkers/plain_grants.h"

namespace distdb::sim {

void ReferenceStore::Apply(const InstanceId& instance, const PlainBatch& batch,
                           std::vector<bool>& existed) {
  existed.clear();
  for (const PlainMutation& mutation : batch.mutations) {
    const Order order(batch.timestamp < kTimestampsEnd.value(), batch.timestamp,
                      instance.origin.value(), instance.seq.value(),
                      existed.size());
    auto found = entries_.lower_bound(mutation.key);
    const bool is_new = found == entries_.end() || found->first != mutation.key;
    if (is_new) {
      found = entries_.emplace_hint(found, std::string(mutation.key), Entry());
    }
    Entry& entry = found->second;
    existed.push_back(!is_new && IsLive(entry));
    if (!is_new && order <= entry.order) continue;
    entry.order = order;
    entry.deleted = mutation.deletes;
    entry.expires_at =
        mutation.expires_at.value_or(std::numeric_limits<int64_t>::max());
    expires_ = expires_ || mutation.expires_at.has_value();
    entry.value.assign(mutation.value.data(), mutation.value.size());
  }
}

bool ReferenceStore::ApplyInOrder(uint64_t position, const PlainBatch& batch,
                                  std::vector<bool>& existed,
                                  std::vector<PlainOutcome>& outcomes) {
  existed.clear();
  outcomes.clear();
  if (position <= position_) return false;
  position_ = position;
  const auto stamp = static_cast<int64_t>(
      batch.timestamp < kTimestampsEnd.value() ? batch.timestamp / 1'000'000
                                               : 0);
  revisions_.SetOrigin(batch.origin, batch.configuration);
  if (batch.configuration == nullptr) time_ = std::max(time_, stamp);
  if (batch.configuration != nullptr && batch.quorum > 0) {
    Tick(batch, stamp);
  } else {
    TakeExpired();
  }
  const auto fits = [&](const Transaction& transaction) {
    return PlainFits(batch.configuration, batch.origin, transaction, keys_,
                     revisions_);
  };
  const auto put_fits = [&](const PlainMutation& put) {
    return fits({{},
                 {{OperationKind::kSet, std::string(put.key),
                   std::string(put.value)}}});
  };
  auto next = batch.transactions.begin();
  for (size_t i = 0; i <= batch.mutations.size(); ++i) {
    for (; next != batch.transactions.end() && next->place == i; ++next) {
      outcomes.push_back(fits(next->transaction)
                             ? Transact(next->transaction, position,
                                        std::max(time_, stamp), keys_,
                                        revisions_, time_)
                             : PlainOutcome());
      for (const Operation& each : next->transaction.operations) {
        may_expire_.insert(each.key);
        if (each.kind == OperationKind::kRename) may_expire_.insert(each.value);
      }
    }
    if (i == batch.mutations.size()) break;
    const PlainMutation& mutation = batch.mutations[i];
    const std::string key(mutation.key);
    revisions_.BeginWrite();
    existed.push_back(FindKey(key) != nullptr);
    if (mutation.deletes) {
      if (keys_.erase(key) > 0) revisions_.HasDeleted(key);
    } else if (batch.configuration == nullptr || put_fits(mutation)) {
      PlainKey& put = keys_[key];
      put.value = std::string(mutation.value);
      put.version = position;
      put.expires_at.reset();
      put.lineage.lease = 0;
      revisions_.HasPut(key, put);
    }
    revisions_.EndWrite(keys_);
  }
  return true;
}

void ReferenceStore::Tick(const PlainBatch& tick, int64_t clock) {
  if (std::exchange(configuration_, tick.configuration->number) !=
      tick.configuration->number) {
    ticks_.clear();
    revisions_.DropVotes();
  }
  ticks_[tick.origin] = clock;
  for (const auto& each : ticks_) {
    const auto reached = std::count_if(
        ticks_.begin(), ticks_.end(),
        [&](const auto& other) { return other.second >= each.second; });
    if (static_cast<size_t>(reached) >= tick.quorum)
      time_ = std::max(time_, each.second);
  }
  TakeExpired();
  for (const auto& [lease, renewal] : tick.expired)
    revisions_.Vote(lease, renewal, tick.quorum, keys_);
}

void ReferenceStore::TakeExpired() {
  std::vector<std::pair<int64_t, std::string>> expired;
  std::erase_if(may_expire_, [&](const std::string& key) {
    return !keys_.contains(key) || !keys_.at(key).expires_at.has_value();
  });
  for (const std::string& key : may_expire_) {
    const int64_t at = *keys_.at(key).expires_at;
    if (at <= time_) expired.emplace_back(at, key);
  }
  std::sort(expired.begin(), expired.end());
  expired.resize(
      std::min(expired.size(), Lowered<size_t>(Knob::kExpiredKeys, 1'000)));
  revisions_.BeginWrite();
  for (const auto& [at, key] : expired) {
    keys_.erase(key);
    revisions_.HasDeleted(key);
  }
  revisions_.EndWrite(keys_);
}

void ReferenceStore::TellTime(int64_t clock) {
  constexpr int64_t kGoneAfter = 10'000;
  is_unsure_ = is_unsure_ || (expires_ && clock < clock_ - kGoneAfter);
  clock_ = clock;
  latest_ = std::max(latest_, clock);
}

bool ReferenceStore::IsUnsure() const {
  // While a key had ended by this clock, the others may have said that it is deleted.
  return is_unsure_ || (clock_ < latest_ &&
                        std::any_of(entries_.begin(), entries_.end(),
                                    [this](const auto& each) {
                                      return each.second.expires_at > clock_ &&
                                             each.second.expires_at <= latest_;
                                    }));
}

const PlainKey* ReferenceStore::FindKey(absl::string_view key) const {
  const auto found = keys_.find(key);
  return found == keys_.end() || !found->second.IsLive(time_) ? nullptr
                                                              : &found->second;
}

std::optional<int64_t> ReferenceStore::ExpiryOf(absl::string_view key) const {
  if (const PlainKey* found = FindKey(key)) return found->expires_at;
  const auto found = entries_.find(key);
  const bool expires =
      found != entries_.end() && IsLive(found->second) &&
      found->second.expires_at != std::numeric_limits<int64_t>::max();
  return expires ? std::optional(found->second.expires_at) : std::nullopt;
}

bool ReferenceStore::Has(absl::string_view key, const Version& version) const {
  const auto found = entries_.find(key);
  return found != entries_.end() &&
         found->second.order >= Order(version.timestamp < kTimestampsEnd,
                                      version.timestamp.value(),
                                      version.origin.value(),
                                      version.seq.value(), version.index);
}

const std::string* ReferenceStore::Find(absl::string_view key) const {
  if (const PlainKey* found = FindKey(key)) return &found->value;
  const auto found = entries_.find(key);
  const bool is_live = found != entries_.end() && IsLive(found->second);
  return is_live ? &found->second.value : nullptr;
}

std::vector<KeyValue> ReferenceStore::Page(const List& list, bool& more) const {
  std::vector<KeyValue> page;
  size_t bytes = 0;
  more = false;
  // False: the page has ended.
  const auto add = [&](const std::string& key, const std::string& value) {
    if (key.compare(0, list.prefix.size(), list.prefix) != 0) return false;
    more = page.size() == list.limit ||
           bytes >= Lowered(Knob::kListBytes, kListBytesMax);
    if (more) return false;
    page.push_back({key, value});
    bytes += key.size() + value.size();
    return true;
  };
  const std::string& first = std::max(list.start, list.prefix);
  for (auto each = entries_.lower_bound(first); each != entries_.end();
       ++each) {
    const auto& [key, entry] = *each;
    if (IsLive(entry) && !add(key, entry.value)) break;
  }
  // Only one of the two has any.
  for (auto each = keys_.lower_bound(first); each != keys_.end(); ++each) {
    if (each->second.IsLive(time_) && !add(each->first, each->second.value))
      break;
  }
  return page;
}

}  // namespace distdb::sim
