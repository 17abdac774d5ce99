#include "sim/plan/etcd_requests.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "absl/strings/str_cat.h"

namespace distdb::sim {

using etcd::KeyRange;
using etcd::Operation;

namespace {

constexpr int kDepthMax = 3;  // Of transactions in transactions.

}  // namespace

std::string EtcdRequests::Key() {
  // One is the next string after another one.
  static const std::string kEnds[] = {"", std::string(1, '\0'), "0", "1", "2"};
  return prefix_ + kEnds[below_(std::size(kEnds))];
}

KeyRange EtcdRequests::OwnKeys() {
  if (IsOneIn(2)) return {Key(), ""};
  std::string end = prefix_;
  ++end.back();
  return {Key(), IsOneIn(4) ? end : Key()};
}

KeyRange EtcdRequests::AnyKeys() {
  const std::string zero(1, '\0');
  if (IsOneIn(3)) return {IsOneIn(2) ? zero : Key(), zero};
  return OwnKeys();
}

etcd::Range EtcdRequests::Range() {
  etcd::Range range{.keys = AnyKeys()};
  if (!IsOneIn(3)) range.revision = NearNow();
  if (IsOneIn(4)) range.limit = Below(4);
  if (IsOneIn(4)) {
    range.order = static_cast<etcd::SortOrder>(below_(3));
    range.target = static_cast<etcd::SortTarget>(below_(5));
  }
  if (IsOneIn(8)) range.min_mod_revision = NearNow();
  if (IsOneIn(8)) range.max_mod_revision = NearNow();
  if (IsOneIn(8)) range.min_create_revision = NearNow();
  if (IsOneIn(8)) range.max_create_revision = NearNow();
  range.keys_only = IsOneIn(8);
  range.count_only = IsOneIn(8);
  return range;
}

etcd::Put EtcdRequests::Put() {
  etcd::Put put{.key = Key(), .prev_kv = IsOneIn(2)};
  put.ignore_value = IsOneIn(8);
  put.ignore_lease = IsOneIn(8);
  if (!put.ignore_value) put.value = absl::StrCat(below_(100));
  if (!put.ignore_value && !tag_.empty())
    absl::StrAppend(&put.value, tag_, ++puts_);
  if (!put.ignore_lease && IsOneIn(tag_.empty() ? 3 : 16)) put.lease = Lease();
  return put;
}

etcd::DeleteRange EtcdRequests::DeleteRange() {
  return {.keys = OwnKeys(), .prev_kv = IsOneIn(2)};
}

etcd::Compare EtcdRequests::Compare() {
  using Target = etcd::Compare::Target;
  etcd::Compare compare{.keys = IsOneIn(4) ? AnyKeys() : KeyRange{Key(), ""},
                        .result = static_cast<etcd::Compare::Result>(below_(4)),
                        .target = static_cast<Target>(below_(5))};
  if (compare.target == Target::kValue) {
    compare.value = absl::StrCat(below_(100));
  } else if (compare.target == Target::kCreate ||
             compare.target == Target::kMod) {
    compare.number = IsOneIn(3) ? 0 : NearNow();
  } else {
    compare.number = Below(4);
  }
  return compare;
}

std::vector<Operation> EtcdRequests::Operations(int depth, Touched& touched) {
  std::vector<Operation> operations;
  for (uint64_t count = below_(4); count > 0; --count) {
    const uint64_t kind = below_(only_reads_ ? 3 : 8);
    if (kind < 2 || (only_reads_ && depth == kDepthMax)) {
      operations.push_back({Range()});
    } else if (kind == 2 && depth < kDepthMax) {
      operations.push_back({Txn(depth + 1, touched)});
    } else if (kind < 5) {
      etcd::DeleteRange range = DeleteRange();
      const bool may = std::none_of(
          touched.puts.begin(), touched.puts.end(),
          [&](const std::string& key) { return range.keys.Contains(key); });
      if (!may) continue;
      touched.deletes.push_back(range.keys);
      operations.push_back({std::move(range)});
    } else {
      etcd::Put put = Put();
      const bool may =
          std::none_of(
              touched.deletes.begin(), touched.deletes.end(),
              [&](const KeyRange& keys) { return keys.Contains(put.key); }) &&
          touched.puts.insert(put.key).second;
      if (may) operations.push_back({std::move(put)});
    }
  }
  return operations;
}

etcd::Txn EtcdRequests::Txn(int depth, Touched& touched) {
  etcd::Txn txn;
  for (uint64_t count = below_(3); count > 0; --count) {
    txn.compares.push_back(Compare());
  }
  // Only one of the two is done.
  Touched of_failure = touched;
  txn.success = Operations(depth, touched);
  txn.failure = Operations(depth, of_failure);
  touched.puts.insert(of_failure.puts.begin(), of_failure.puts.end());
  touched.deletes.insert(touched.deletes.end(), of_failure.deletes.begin(),
                         of_failure.deletes.end());
  return txn;
}

etcd::Restore EtcdRequests::Restore() {
  etcd::Restore restore;
  if (IsOneIn(2)) restore.revision = kNow + below_(8);
  if (IsOneIn(2))
    restore.leases.push_back({.id = Lease(), .ttl = 1 + Below(3)});
  std::set<std::string> keys;
  for (uint64_t count = below_(3); count > 0; --count) keys.insert(Key());
  for (const std::string& key : keys) {
    restore.keys.push_back({.key = key,
                            .value = absl::StrCat(below_(100)),
                            .lease = IsOneIn(2) ? Lease() : 0,
                            .create_revision = IsOneIn(2) ? Revision{kNow} : 1,
                            .version = 1 + below_(4)});
  }
  return restore;
}

etcd::Request EtcdRequests::Next() {
  const uint64_t kind = below_(24);
  if (kind < 7) return Put();
  if (kind < 10) return DeleteRange();
  if (kind < 15) {
    Touched touched;
    return Txn(1, touched);
  }
  if (kind == 15) return etcd::Compact{NearNow()};
  // Some are over at once.
  if (kind < 19) return etcd::LeaseGrant{.id = Lease(), .ttl = Below(3)};
  if (kind < 21) return etcd::LeaseKeepAlive{Lease()};
  if (kind == 21) return etcd::LeaseRevoke{Lease()};
  if (kind == 22) return Restore();
  return etcd::EndLeases();
}

service::Request EtcdRequests::NextCall() {
  const uint64_t kind = below_(24);
  if (kind < 7) return Put();
  if (kind < 9) return DeleteRange();
  if (kind < 15) return service::Read{Range(), /*serializable=*/IsOneIn(4)};
  if (kind < 21) {
    only_reads_ = kind >= 19;
    Touched touched;
    // As in etcd, one with a nested transaction is not serializable.
    const bool is_serializable = only_reads_ && IsOneIn(2);
    service::Transact call{Txn(is_serializable ? kDepthMax : 1, touched),
                           is_serializable};
    only_reads_ = false;
    return call;
  }
  if (kind == 21) return service::HashKv{IsOneIn(2) ? 0 : NearNow()};
  return etcd::Compact{NearNow()};
}

namespace {

class Settler {
 public:
  explicit Settler(Revision now) : now_(static_cast<int64_t>(now)) {}

  void operator()(etcd::Txn& txn) const {
    for (etcd::Compare& compare : txn.compares) Settle(compare.number);
    for (std::vector<Operation>* branch : {&txn.success, &txn.failure}) {
      for (Operation& operation : *branch) std::visit(*this, operation.is);
    }
  }
  void operator()(etcd::Range& range) const {
    Settle(range.revision);
    Settle(range.min_mod_revision);
    Settle(range.max_mod_revision);
    Settle(range.min_create_revision);
    Settle(range.max_create_revision);
  }
  void operator()(service::Read& read) const { (*this)(read.range); }
  void operator()(service::Transact& call) const { (*this)(call.txn); }
  void operator()(service::HashKv& call) const { Settle(call.revision); }
  void operator()(etcd::Compact& compact) const { Settle(compact.revision); }
  void operator()(etcd::Restore& restore) const {
    Settle(restore.revision);
    for (etcd::Restore::Key& key : restore.keys) Settle(key.create_revision);
  }
  template <typename Other>
  void operator()(Other&) const {}

 private:
  template <typename Number>
  void Settle(Number& number) const {
    if (number <= Number{EtcdRequests::kNow / 2}) return;
    number += static_cast<Number>(now_ - EtcdRequests::kNow);
  }

  const int64_t now_;
};

}  // namespace

void SettleRevisions(Revision now, etcd::Request& request) {
  std::visit(Settler(now), request);
}

void SettleRevisions(Revision now, service::Request& request) {
  std::visit(Settler(now), request);
}

}  // namespace distdb::sim
