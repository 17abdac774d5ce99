#include "core/apply/permits.h"

#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/protocol/entry_format.h"

namespace distdb {

// There is no default, so a new request does not compile until it has a rule.
struct WriteReview::EtcdVisitor {
  void operator()(const etcd::Put& put) { review.NeedKey(put.key); }
  void operator()(const etcd::DeleteRange& request) {
    const etcd::KeyRange& range = request.keys;
    if (range.IsOne()) return review.NeedKey(range.key);
    if (review.own_ == nullptr || range.IsEmpty()) return;
    review.is_covered_ &= review.own_->second.CoversRange(
        range.key, range.IsOpen() ? "" : range.end);
  }
  void operator()(const etcd::Txn& txn) {
    for (const etcd::Compare& each : txn.compares)
      review.range_compares_ += each.keys.IsOne() ? 0 : 1;
    for (const etcd::Operation& each : txn.success) std::visit(*this, each.is);
    for (const etcd::Operation& each : txn.failure) std::visit(*this, each.is);
  }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  void operator()(const etcd::Compact&) { review.NeedKey(""); }
  // Earlier releases cannot decode it.
  void operator()(const etcd::Trim&) {
    review.is_covered_ &= review.format_ >= kEntryFormat4;
  }
  void operator()(const etcd::Retain&) { review.NeedKey(""); }
  void operator()(const etcd::Restore&) { review.NeedKey(""); }
  void operator()(const etcd::Import&) { review.NeedKey(""); }
  void operator()(const etcd::RestoreStep& step) {
    review.is_covered_ &= review.format_ >= kEntryFormat4;
    review.NeedKey("");
    if (!step.last_changes.empty()) (*this)(etcd::ChangeAuth());
  }
  // Under grants users are local: a node can claim any user, and voters would learn the hashes.
  void operator()(const etcd::ChangeAuth&) {
    review.is_covered_ &= !review.configuration_.grants.has_value();
  }
  void operator()(const etcd::LeaseKeepAlive&) { review.renews_ = true; }
  void operator()(const etcd::LeaseGrant&) {}
  void operator()(const etcd::LeaseRevoke&) {}
  void operator()(const etcd::Range&) {}
  void operator()(const etcd::Begin&) {}
  void operator()(const etcd::BeginAtOne&) {}
  // Ticks have replaced these.
  void operator()(const etcd::EndLeases&) { review.is_covered_ = false; }
  void operator()(const etcd::ExtendLeases&) { review.is_covered_ = false; }

  WriteReview& review;
};

WriteReview::WriteReview(const Members& configuration, NodeId origin,
                         uint32_t format)
    : configuration_(configuration),
      format_(format),
      origin_(origin),
      own_(configuration.grants.has_value()
               ? GrantOf(*configuration.grants, origin)
               : nullptr) {}

void WriteReview::NeedKey(absl::string_view key) {
  NeedGrant();
  if (own_ != nullptr) is_covered_ &= own_->second.Covers(key);
}

void WriteReview::AddOperation(OperationKind kind, absl::string_view key,
                               absl::string_view value) {
  switch (kind) {
    case OperationKind::kGet:
    case OperationKind::kLook:
    case OperationKind::kSkipIfThere:
      return;
    case OperationKind::kSet:
    case OperationKind::kExpire:
    case OperationKind::kPersist:
      renews_ = true;
      return NeedKey(key);
    case OperationKind::kRename:
      NeedKey(value);
      return NeedKey(key);
    case OperationKind::kFlush:
      return NeedKey("");
    case OperationKind::kEtcd:
      if (etcd::Request request; etcd::DecodeInPlace(value, request))
        return std::visit(EtcdVisitor{*this}, request);
      is_covered_ = false;
      return;
    default:
      return NeedKey(key);
  }
}

void WriteReview::Add(const Write& write) {
  for (const Mutation& each : write.mutations) NeedKey(each.key);
}

void WriteReview::Add(const Transaction& transaction) {
  NeedGrant();
  for (const Operation& each : transaction.operations)
    AddOperation(each.kind, each.key, each.value);
}

void WriteReview::Add(const BatchView& batch) {
  if (batch.tick.has_value())
    is_covered_ &= configuration_.voters.Contains(origin_);
  for (const MutationView& each : batch.mutations) NeedKey(each.key);
  for (const TransactionView& transaction : batch.transactions) {
    NeedGrant();
    for (const OperationView& each : transaction.operations)
      AddOperation(each.kind, each.key, each.value);
  }
}

absl::Status WriteReview::Verdict() const {
  if (IsPermitted()) return absl::OkStatus();
  if (is_covered_)
    return absl::InvalidArgumentError(
        "etcdserver: too many operations in txn request");
  if (!configuration_.Serves(origin_)) return HoldsNoGrant();
  if (own_ == nullptr || own_->second.CoversAll())
    return absl::PermissionDeniedError(
        "no member is permitted to propose this request");
  return OutsideGrant(*own_);
}

absl::Status OutsideGrant(const Grants::value_type& grant) {
  const auto quote = [](std::string* out, const std::string& prefix) {
    absl::StrAppend(out, "\"", absl::Utf8SafeCHexEscape(prefix), "\"");
  };
  return absl::PermissionDeniedError(absl::StrCat(
      "this node's grant, ", grant.first, ", covers only keys that begin with ",
      absl::StrJoin(grant.second.prefixes, " or ", quote),
      "; see `distdb grant`"));
}

absl::Status HoldsNoGrant() {
  return absl::PermissionDeniedError(
      "this node holds no grant, so it serves no data; connect to an endpoint "
      "(see `distdb grant` and `distdb members`)");
}

}  // namespace distdb
