#include "core/apply/ordered_batch.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/apply/authorize.h"
#include "core/apply/quotas.h"
#include "core/etcd/apply.h"
#include "core/store/hybrid_clock.h"

namespace distdb {
namespace {

// Keys are looked up in a table that fits no cache: so far ahead of its turn
// each is asked for.
constexpr size_t kPrefetched = 8;

int64_t MillisecondsOf(const BatchView& batch) {
  return IsPossible(batch.timestamp)
             ? static_cast<int64_t>(batch.timestamp.value() / kMillisecond)
             : 0;
}

void SetEntryTime(int64_t time, Store& store) {
  if (store.history() != nullptr)
    store.history()->SetEntryTime(std::max(time, store.time()));
}

// It may have been set before the first grant, or under a larger quota.
void LimitRetention(const Grants& grants, KeyHistory& history) {
  uint64_t ceiling = KeyHistory::kBytesMax;
  for (const auto& [name, grant] : grants) {
    if (grant.CoversAll()) ceiling = etcd::RetentionCeiling(&grant);
  }
  HistoryRetention retention = history.retention();
  retention.bytes = std::min(retention.bytes, ceiling);
  history.SetRetention(retention);
}

Sliced<> ApplyTick(const ExpiryTick& tick, int64_t clock,
                   uint32_t configuration, const Version& version, Store& store,
                   Slicer& slicer, Applied& applied) {
  store.NoteTick(configuration, clock, version);
  const int64_t reached = store.voter_clocks().ReachedBy(tick.quorum);
  SetEntryTime(reached, store);  // No single voter dates an expiry.
  applied.expired = reached > store.time() ? store.LetTimeGoOn(reached, version)
                                           : store.RemoveExpired(version);
  if (store.leases() == nullptr) co_return;
  for (const auto& vote : tick.leases) {
    const int64_t lease = vote.first;
    const uint64_t renewal = vote.second;
    const int votes = store.leases()->Vote(lease, renewal, version.origin);
    if (votes == 0 || votes < tick.quorum) continue;
    store.BeginWrite();
    if (store.trace() != nullptr) store.trace()->NoteExpiry();
    applied.changed_leases.push_back(lease);
    co_await etcd::RemoveLease(lease, version, store, slicer);
  }
}

void TraceUser(const Account* account, Store& store) {
  if (store.trace() != nullptr && account != nullptr)
    store.trace()->NoteUser(account->name);
}

std::optional<Applied::Refusal> RefusalOfMutation(const BatchView& batch,
                                                  size_t index,
                                                  const WriteRules& rules,
                                                  Store& store) {
  const MutationView& mutation = batch.mutations[index];
  if (!MayWrite(batch.AccountOfMutation(index), mutation, store.auth()))
    return Applied::Refusal::kDenied;
  if (store.is_restoring()) return Applied::Refusal::kRestoring;
  if (rules.own != nullptr && !FitsQuotas(mutation, rules, store))
    return Applied::Refusal::kOverQuota;
  return std::nullopt;
}

}  // namespace

Applied ApplyInOrder(const InstanceId& instance, uint64_t position,
                     const BatchView& batch, size_t value_bytes_max,
                     Store& store, etcd::AnswerKeys keys, uint32_t format,
                     const Members* configuration, const ValueFactory* values) {
  Slicer slicer;
  return slicer.Finish(ApplyInOrder(instance, position, batch, value_bytes_max,
                                    store, keys, format, configuration, values,
                                    slicer));
}

Sliced<Applied> ApplyInOrder(const InstanceId& instance, uint64_t position,
                             const BatchView& batch, size_t value_bytes_max,
                             Store& store, etcd::AnswerKeys keys,
                             uint32_t format, const Members* configuration,
                             const ValueFactory* values, Slicer& slicer) {
  Applied applied;
  Version version{Timestamp(position), instance.origin, instance.seq, 0};
  store.BeginBatch(version);
  // Where each entry moves the store's time, no change in a snapshot is later than that.
  if (configuration == nullptr) SetEntryTime(store.time(), store);
  SetEntryTime(MillisecondsOf(batch), store);
  // A voter may have planted users before the first grant.
  if (configuration != nullptr && configuration->grants.has_value() &&
      !store.auth().empty())
    store.MutableAuth().Clear();
  WriteRules rules;
  if (configuration == nullptr) {
    if (IsPossible(batch.timestamp))
      applied.expired = store.LetTimeGoOn(MillisecondsOf(batch), version);
  } else if (batch.tick.has_value()) {
    co_await ApplyTick(*batch.tick, MillisecondsOf(batch),
                       configuration->number, version, store, slicer, applied);
    co_return std::move(applied);
  } else {
    applied.expired = store.RemoveExpired(version);
    rules = {.expires_by_votes = true,
             .has_format4 = format >= kEntryFormat4,
             .stamp = MillisecondsOf(batch),
             .changed_leases = &applied.changed_leases};
    if (configuration->grants.has_value()) {
      rules.grants = &*configuration->grants;
      rules.own = GrantOf(*rules.grants, instance.origin);
      store.CountUsage(configuration->number, *rules.grants);
      if (store.history() != nullptr)
        LimitRetention(*rules.grants, *store.history());
    }
  }
  rules.values = values;
  const std::vector<MutationView>& mutations = batch.mutations;
  applied.existed.reserve(mutations.size());
  auto transaction = batch.transactions.begin();
  for (size_t i = 0; i <= mutations.size(); ++i) {
    for (; transaction != batch.transactions.end() && transaction->place == i;
         ++transaction) {
      Outcome outcome{.is_denied = !MayWrite(batch.AccountOf(*transaction),
                                             *transaction, store.auth())};
      if (!outcome.is_denied) {
        outcome = co_await Transact(*transaction, version, value_bytes_max,
                                    store, keys, format, rules, slicer);
      }
      if (outcome.executed) TraceUser(batch.AccountOf(*transaction), store);
      applied.transactions.push_back(std::move(outcome));
      ++version.index;
    }
    if (i == mutations.size()) break;
    if (i + kPrefetched < mutations.size()) {
      store.Prefetch(mutations[i + kPrefetched].key);
    }
    if (const auto refusal = RefusalOfMutation(batch, i, rules, store)) {
      applied.refused.emplace(i, *refusal);
      applied.existed.push_back(false);
      continue;
    }
    const auto& [kind, key, value, expires_at] = mutations[i];
    store.BeginWrite();
    if (store.trace() != nullptr) store.trace()->NoteOperation(NameOf(kind));
    TraceUser(batch.AccountOfMutation(i), store);
    applied.existed.push_back(
        kind == MutationKind::kPut
            ? rules.Put(store, key, version, value, value.data(), expires_at)
            : store.Remove(key, version));
    ++version.index;
  }
  co_return std::move(applied);
}

}  // namespace distdb
