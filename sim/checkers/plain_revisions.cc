#include "sim/checkers/plain_revisions.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <variant>

#include "core/base/knob.h"
#include "core/etcd/permissions.h"
#include "core/etcd/refusals.h"
#include "core/store/auth_table.h"
#include "core/store/glob.h"
#include "sim/checkers/plain_grants.h"

namespace distdb::sim {

void PlainRevisions::Touch(const std::string& key) {
  if (!has_changed_) ++now_;
  has_changed_ = true;
  if (std::find(touched_.begin(), touched_.end(), key) == touched_.end()) {
    touched_.push_back(key);
  }
}

void PlainRevisions::HasPut(const std::string& key, PlainKey& put) {
  if (now_ == 0) return;
  Touch(key);
  Lineage& lineage = put.lineage;
  if (lineage.create_revision == 0) lineage.create_revision = now_;
  if (lineage.mod_revision != now_) ++lineage.version;
  lineage.mod_revision = now_;
}

void PlainRevisions::HasDeleted(const std::string& key) {
  if (now_ != 0) Touch(key);
}

void PlainRevisions::HasFlushed() {
  if (now_ == 0) return;
  // Between this revision and the last one that anybody has seen one is missing.
  now_ += has_changed_ ? 1 : 2;
  compacted_ = now_;
  has_changed_ = has_flushed_ = true;
  touched_.clear();
}

void PlainRevisions::EndWrite(const PlainKeys& keys) {
  if (now_ == 0 || !has_changed_) return;
  std::vector<Event>& events = events_[now_];
  for (const std::string& key : touched_) {
    Event& event = events.emplace_back(Event{.key = key});
    const auto before = versions_.find(key);
    if (before != versions_.end() && !has_flushed_) {
      event.before = before->second.rbegin()->second;
    }
    const auto after = keys.find(key);
    if (after != keys.end()) event.after = after->second;
    versions_[key][now_] = event.after;
  }
  kept_ = now_;
  if (has_flushed_) Keep(keys);
  touched_.clear();
  has_changed_ = has_flushed_ = false;
}

void PlainRevisions::Keep(const PlainKeys& keys) {
  kept_ = now_;
  for (auto& [key, versions] : versions_) {
    const bool was_there = versions.rbegin()->second.has_value();
    if (was_there && !keys.contains(key)) versions[now_].reset();
  }
  for (const auto& [key, is] : keys) {
    auto& versions = versions_[key];
    if (versions.empty() || versions.rbegin()->second != is) {
      versions[now_] = is;
    }
  }
}

PlainKeys PlainRevisions::KeysAt(uint64_t revision) const {
  if (past_ != nullptr) return past_->KeysAt(revision);
  PlainKeys keys;
  for (const auto& [key, versions] : versions_) {
    const auto later = versions.upper_bound(revision);
    if (later == versions.begin()) continue;
    const std::optional<PlainKey>& was = std::prev(later)->second;
    if (was.has_value()) keys.emplace(key, *was);
  }
  return keys;
}

// Carries out one request.
class PlainRevisions::Etcd {
 public:
  Etcd(uint64_t position, int64_t time, PlainKeys* keys,
       PlainRevisions* revisions)
      : position_(position),
        time_(time),
        now_(revisions->now_),
        before_(*keys),
        keys_(*keys),
        revisions_(*revisions) {}

  using Outcome = decltype(etcd::Answer::is);

  template <typename Request>
  Outcome Try(const Request& request) {
    const std::vector<std::string> touched = revisions_.touched_;
    const bool has_changed = revisions_.has_changed_;
    Outcome outcome = Do(request);
    if (!refusal_.has_value()) return outcome;
    keys_ = before_;
    revisions_.now_ = now_;
    revisions_.has_changed_ = has_changed;
    revisions_.touched_ = touched;
    return *refusal_;
  }

 private:
  friend class PlainRevisions;

  static etcd::KeyValue Tell(const std::string& key, const PlainKey& is) {
    return {key, is.value, is.lineage};
  }
  static bool IsIn(const std::string& key, const etcd::KeyRange& range) {
    if (range.end.empty()) return key == range.key;
    const bool has_end = range.end != std::string(1, '\0');
    return key >= range.key && (!has_end || key < range.end);
  }
  static std::vector<etcd::KeyValue> Select(const PlainKeys& keys,
                                            const etcd::KeyRange& range) {
    std::vector<etcd::KeyValue> selected;
    for (const auto& [key, is] : keys) {
      if (IsIn(key, range)) selected.push_back(Tell(key, is));
    }
    return selected;
  }

  void Refuse(uint8_t code, const std::string& why) {
    if (!refusal_.has_value()) refusal_ = {code, "etcdserver: " + why};
  }
  void RefuseCompacted() {
    Refuse(11, "mvcc: required revision has been compacted");
  }
  void RefuseFuture() {
    Refuse(11, "mvcc: required revision is a future revision");
  }

  // --- Keys ---

  static int64_t NumberOf(const etcd::KeyValue& kv,
                          etcd::Compare::Target target) {
    using Target = etcd::Compare::Target;
    switch (target) {
      case Target::kVersion:
        return static_cast<int64_t>(kv.lineage.version);
      case Target::kCreate:
        return static_cast<int64_t>(kv.lineage.create_revision);
      case Target::kMod:
        return static_cast<int64_t>(kv.lineage.mod_revision);
      case Target::kLease:
        return kv.lineage.lease;
      case Target::kValue:
        break;
    }
    return 0;
  }
  // `order`: less than 0 where the key has less.
  static bool Fits(etcd::Compare::Result result, int order) {
    using Result = etcd::Compare::Result;
    return (result == Result::kEqual && order == 0) ||
           (result == Result::kNotEqual && order != 0) ||
           (result == Result::kGreater && order > 0) ||
           (result == Result::kLess && order < 0);
  }
  bool Holds(const etcd::Compare& compare) const {
    const bool is_of_value = compare.target == etcd::Compare::Target::kValue;
    std::vector<etcd::KeyValue> all = Select(before_, compare.keys);
    if (all.empty() && is_of_value) return false;
    if (all.empty()) all.emplace_back();
    return std::all_of(all.begin(), all.end(), [&](const etcd::KeyValue& kv) {
      const int64_t number = NumberOf(kv, compare.target);
      const int order = is_of_value ? kv.value.compare(compare.value)
                        : number < compare.number ? -1
                        : number > compare.number ? 1
                                                  : 0;
      return Fits(compare.result, order);
    });
  }

  etcd::RangeAnswer Do(const etcd::Range& range) {
    PlainKeys older;
    const PlainKeys* keys = &keys_;
    if (range.revision > 0) {
      const auto revision = static_cast<uint64_t>(range.revision);
      if (revision > now_) RefuseFuture();
      if (revision < revisions_.compacted_) RefuseCompacted();
      if (refusal_.has_value()) return {};
      // Of now, all that this write has not changed yet.
      older =
          revision > revisions_.kept_ ? before_ : revisions_.KeysAt(revision);
      keys = &older;
    }
    std::vector<etcd::KeyValue> all = Select(*keys, range.keys);
    etcd::RangeAnswer answer{.count = static_cast<int64_t>(all.size())};
    if (range.count_only) return answer;
    std::erase_if(all, [&](const etcd::KeyValue& kv) {
      const auto modified = static_cast<int64_t>(kv.lineage.mod_revision);
      const auto created = static_cast<int64_t>(kv.lineage.create_revision);
      return (range.min_mod_revision != 0 &&
              modified < range.min_mod_revision) ||
             (range.max_mod_revision != 0 &&
              modified > range.max_mod_revision) ||
             (range.min_create_revision != 0 &&
              created < range.min_create_revision) ||
             (range.max_create_revision != 0 &&
              created > range.max_create_revision);
    });
    std::stable_sort(all.begin(), all.end(), [&](const auto& a, const auto& b) {
      return range.order == etcd::SortOrder::kDescend
                 ? IsLess(range.target, b, a)
                 : IsLess(range.target, a, b);
    });
    if (range.limit > 0 && all.size() > static_cast<size_t>(range.limit)) {
      all.resize(static_cast<size_t>(range.limit));
      answer.more = true;
    }
    for (etcd::KeyValue& kv : all) {
      if (range.keys_only) kv.value.clear();
    }
    answer.kvs = std::move(all);
    return answer;
  }
  static bool IsLess(etcd::SortTarget target, const etcd::KeyValue& a,
                     const etcd::KeyValue& b) {
    switch (target) {
      case etcd::SortTarget::kKey:
        return a.key < b.key;
      case etcd::SortTarget::kVersion:
        return a.lineage.version < b.lineage.version;
      case etcd::SortTarget::kCreate:
        return a.lineage.create_revision < b.lineage.create_revision;
      case etcd::SortTarget::kMod:
        return a.lineage.mod_revision < b.lineage.mod_revision;
      case etcd::SortTarget::kValue:
        return a.value < b.value;
    }
    return false;
  }

  etcd::PutAnswer Do(const etcd::Put& put) {
    etcd::PutAnswer answer;
    const auto found = keys_.find(put.key);
    const bool is_there = found != keys_.end();
    if ((put.ignore_value || put.ignore_lease) && !is_there) {
      Refuse(3, "key not found");
    }
    if (put.lease != 0 && revisions_.leases_.count(put.lease) == 0) {
      Refuse(5, "requested lease not found");
    }
    CheckUse(put.lease);
    if (refusal_.has_value()) return answer;
    if (is_there && put.prev_kv) answer.previous = Tell(put.key, found->second);
    PlainKey& key = keys_[put.key];
    key.version = position_;
    key.expires_at.reset();
    if (!put.ignore_value) key.value = put.value;
    if (!put.ignore_lease) key.lineage.lease = put.lease;
    revisions_.HasPut(put.key, key);
    return answer;
  }

  etcd::DeleteAnswer Do(const etcd::DeleteRange& range) {
    const std::vector<etcd::KeyValue> all = Select(keys_, range.keys);
    Delete(all);
    return {.deleted = static_cast<int64_t>(all.size()),
            .previous = range.prev_kv ? all : std::vector<etcd::KeyValue>()};
  }
  void Delete(const std::vector<etcd::KeyValue>& all) {
    for (const etcd::KeyValue& kv : all) {
      keys_.erase(kv.key);
      revisions_.HasDeleted(kv.key);
    }
  }

  etcd::TxnAnswer Do(const etcd::Txn& txn) {
    etcd::TxnAnswer answer;
    answer.succeeded =
        std::all_of(txn.compares.begin(), txn.compares.end(),
                    [this](const auto& compare) { return Holds(compare); });
    for (const etcd::Operation& operation :
         answer.succeeded ? txn.success : txn.failure) {
      etcd::OperationAnswer done;
      std::visit([&](const auto& is) { done.is = Do(is); }, operation.is);
      done.revision = revisions_.now_;
      answer.responses.push_back(std::move(done));
    }
    return answer;
  }

  Outcome Do(const etcd::Compact& compact) {
    if (compact.revision > static_cast<int64_t>(now_)) {
      RefuseFuture();
    } else if (compact.revision <=
               static_cast<int64_t>(revisions_.compacted_)) {
      RefuseCompacted();
    } else {
      revisions_.compacted_ = static_cast<uint64_t>(compact.revision);
    }
    return etcd::Answer::Done();
  }

  // No client of this simulator restores. //node/sim checks that.
  static Outcome Do(const etcd::RestoreStep&) { return etcd::NoRestore(); }
  Outcome Do(const etcd::Trim& trim) {
    if (trim.revision > revisions_.now_)
      return Do(etcd::Restore{.revision = revisions_.now_ + 1});
    revisions_.compacted_ = std::max(revisions_.compacted_, trim.revision);
    return etcd::Answer::Done();
  }

  // --- Leases ---

  uint64_t Renewal() const {
    return revisions_.configuration_ == nullptr ? 0 : position_;
  }
  std::string Owner() const {
    return PlainGrantOf(revisions_.configuration_, revisions_.origin_);
  }
  Lease NewLease(int64_t ttl) const {
    return {ttl, time_ + 1'000 * ttl, Renewal(), Owner()};
  }

  // Then a restore may attach the key for that owner.
  bool OwnerCovers(int64_t lease, const std::string& key) const {
    if (Owner().empty() || !revisions_.leases_.contains(lease)) return false;
    const Grants& grants = *revisions_.configuration_->grants;
    const auto owner = grants.find(revisions_.leases_.at(lease).owner);
    return owner != grants.end() && PlainCovers(owner->second, key);
  }

  // Under grants a lease is for its owner, while that covers all its keys.
  bool CheckUse(int64_t lease) {
    const std::string own = Owner();
    if (own.empty() || !revisions_.leases_.contains(lease)) return true;
    const Grants grants = revisions_.configuration_->grants.value_or(Grants());
    const std::string& owner = revisions_.leases_.at(lease).owner;
    bool may = owner == own || !grants.contains(owner);
    for (const auto& [key, is] : before_)
      may &= is.lineage.lease != lease || PlainCovers(grants.at(own), key);
    if (!may) Refuse(7, "permission denied");
    return may;
  }

  Outcome Do(const etcd::LeaseGrant& grant) {
    const bool is_new =
        revisions_.leases_.insert({grant.id, NewLease(grant.ttl)}).second;
    if (!is_new) Refuse(9, "lease already exists");
    return etcd::LeaseAnswer{grant.id, grant.ttl};
  }
  Outcome Do(const etcd::LeaseKeepAlive& alive) {
    const auto found = revisions_.leases_.find(alive.id);
    const bool lives = found != revisions_.leases_.end() &&
                       (Renewal() != 0 || found->second.ends_at > time_);
    if (!lives || !CheckUse(alive.id)) return etcd::LeaseAnswer{alive.id, 0};
    if (!Owner().empty() && found->second.owner == kPlainUnclaimed)
      found->second.owner = Owner();
    found->second.renewal = Renewal();
    found->second.votes = NodeSet();
    found->second.ends_at = time_ + 1'000 * found->second.ttl;
    return etcd::LeaseAnswer{alive.id, found->second.ttl};
  }
  Outcome Do(const etcd::LeaseRevoke& revoke) {
    if (revisions_.leases_.count(revoke.id) == 0) {
      Refuse(5, "requested lease not found");
    } else if (CheckUse(revoke.id)) {
      End(revoke.id);
    }
    return etcd::Answer::Done();
  }
  void End(int64_t lease) {
    std::vector<etcd::KeyValue> all;
    for (const auto& [key, is] : keys_) {
      if (is.lineage.lease == lease) all.push_back(Tell(key, is));
    }
    Delete(all);
    revisions_.leases_.erase(lease);
  }
  Outcome Do(const etcd::EndLeases&) {
    std::vector<std::pair<int64_t, int64_t>> over;
    for (const auto& [id, lease] : revisions_.leases_) {
      if (lease.ends_at <= time_) over.emplace_back(lease.ends_at, id);
    }
    std::sort(over.begin(), over.end());
    over.resize(
        std::min(over.size(), Lowered<size_t>(Knob::kExpiredLeases, 1'000)));
    for (const auto& [ends_at, id] : over) {
      revisions_.EndWrite(keys_);
      revisions_.BeginWrite();
      End(id);
    }
    return etcd::Answer::Done();
  }

  Outcome Do(const etcd::ExtendLeases& extend) {
    for (auto& [id, lease] : revisions_.leases_) {
      lease.ends_at = std::max(lease.ends_at, time_ + extend.ms);
    }
    return etcd::Answer::Done();
  }

  Outcome Do(const etcd::Restricted& request) {
    for (const auto& [key, is] : keys_) {
      bool is_permitted = true;
      for (const int64_t lease : request.leases)
        is_permitted &= lease == 0 || is.lineage.lease != lease;
      for (const std::string& pattern : request.patterns)
        is_permitted |= MatchesGlob(pattern, key);
      if (!is_permitted) return etcd::IsDenied();
    }
    return std::visit([this](const auto& is) { return Outcome(this->Do(is)); },
                      request.is);
  }
  // No run reaches its limits.
  static Outcome Do(const etcd::Retain&) { return etcd::Answer::Done(); }
  static Outcome Do(const etcd::BeginAtOne&) { return etcd::Answer::Done(); }
  static Outcome Do(const etcd::Begin&) { return etcd::Answer::Done(); }

  // No run has one.
  static Outcome Do(const etcd::Import&) { return etcd::Answer::Done(); }
  // A permission is revoked once, after it was granted.
  Outcome Do(const etcd::ChangeAuth& request) {
    const AuthChange& last = request.changes.back();
    if (last.kind == AuthChange::Kind::kGrantPermission) {
      revisions_.permitted_.insert(last.key);
      revisions_.password_ = etcd::PasswordId(request.changes[1].password);
    } else if (last.kind == AuthChange::Kind::kChangePassword) {
      revisions_.password_ = etcd::PasswordId(last.password);
    } else {
      revisions_.permitted_.erase(last.key);
    }
    return etcd::Answer::Done();
  }

  Outcome Do(const etcd::Restore& restore) {
    const int64_t lease = restore.leases.empty() ? 0 : restore.leases[0].id;
    for (const etcd::Restore::Key& each : restore.keys) {
      if (each.lease != 0 && each.lease != lease &&
          revisions_.leases_.count(each.lease) == 0) {
        Refuse(5, "requested lease not found");
        return etcd::Answer::Done();
      }
      if (!OwnerCovers(each.lease, each.key) && !CheckUse(each.lease))
        return etcd::Answer::Done();
    }
    if (restore.revision > revisions_.now_) {
      revisions_.EndWrite(keys_);
      revisions_.BeginWrite();
      revisions_.now_ = revisions_.compacted_ = restore.revision;
      revisions_.Keep(keys_);
    }
    for (const etcd::LeaseGrant& grant : restore.leases) {
      Lease restored = NewLease(grant.ttl);
      if (!restored.owner.empty()) restored.owner = kPlainUnclaimed;
      revisions_.leases_.insert({grant.id, restored});
    }
    for (const etcd::Restore::Key& each : restore.keys) {
      PlainKey& key = keys_[each.key];
      key = {};
      key.version = position_;
      key.value = each.value;
      revisions_.HasPut(each.key, key);
      const bool is_new = each.create_revision == 0;
      key.lineage = {.create_revision = is_new ? revisions_.now_
                                               : std::min(each.create_revision,
                                                          revisions_.now_),
                     .mod_revision = revisions_.now_,
                     .version = each.version,
                     .lease = each.lease};
    }
    return etcd::Answer::Done();
  }

  const uint64_t position_;
  const int64_t time_;
  const uint64_t now_;  // Before it.
  const PlainKeys before_;
  PlainKeys& keys_;
  PlainRevisions& revisions_;
  std::optional<etcd::Refusal> refusal_;
};

etcd::Answer PlainRevisions::Do(const etcd::Request& request, uint64_t position,
                                int64_t time, PlainKeys& keys) {
  if (now_ == 0) {
    const bool at_one =
        keys.empty() && std::holds_alternative<etcd::BeginAtOne>(request);
    now_ = compacted_ = at_one ? 1 : position;
    for (auto& [key, is] : keys) {
      is.lineage = {.create_revision = is.version,
                    .mod_revision = is.version,
                    .version = 1};
    }
    Keep(keys);
  }
  Etcd etcd(position, time, &keys, this);
  etcd::Answer answer;
  std::visit([&](const auto& is) { answer.is = etcd.Try(is); }, request);
  answer.revision = now_;
  return answer;
}

etcd::Answer PlainRevisions::DoAt(uint64_t revision,
                                  const etcd::Request& request,
                                  PlainKeys& keys) const {
  PlainRevisions earlier;
  earlier.now_ = earlier.kept_ = revision;
  earlier.past_ = this;
  for (const int64_t lease : etcd::LeasesOf(request))
    earlier.leases_.try_emplace(lease);
  keys = KeysAt(revision);
  return earlier.Do(request, /*position=*/0, /*time=*/0, keys);
}

bool PlainRevisions::Succeeds(const etcd::Txn& txn, PlainKeys& keys) {
  const Etcd etcd(0, 0, &keys, this);
  return std::all_of(txn.compares.begin(), txn.compares.end(),
                     [&](const auto& compare) { return etcd.Holds(compare); });
}

void PlainRevisions::Vote(int64_t lease, uint64_t renewal, size_t quorum,
                          PlainKeys& keys) {
  if (!leases_.contains(lease) || leases_.at(lease).renewal != renewal) return;
  NodeSet& votes = leases_.at(lease).votes;
  votes.Insert(origin_);
  if (static_cast<size_t>(votes.size()) < quorum) return;
  BeginWrite();
  Etcd(0, 0, &keys, this).End(lease);
  EndWrite(keys);
}

std::optional<etcd::Refusal> PlainRevisions::Authorize(
    const etcd::Account& account, const etcd::Request& request) const {
  if (account.name.empty()) return std::nullopt;
  if (account.password != 0 && account.password != password_)
    return etcd::RefusalOf(InvalidToken());
  const auto* const put = std::get_if<etcd::Put>(&request);
  if (put == nullptr || !permitted_.contains(put->key)) return etcd::IsDenied();
  return std::nullopt;
}

void PlainRevisions::DropVotes() {
  for (auto& [id, lease] : leases_) lease.votes = NodeSet();
}

}  // namespace distdb::sim
