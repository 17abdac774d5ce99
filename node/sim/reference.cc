#include "node/sim/reference.h"

#include <variant>

#include "core/apply/authorize.h"
#include "core/etcd/apply.h"
#include "core/etcd/permissions.h"

namespace distdb::node_sim {

void Reference::Deliver(const Delivery& delivery) {
  if (delivery.position <= guarantees_.log().position()) return;
  const host::Host& host = *host::Host::Current();
  const Node* const node = cluster_.Find(host.self());
  if (node == nullptr || node->is_byzantine) return;
  const Payload payload = delivery.payload.Borrow();
  // That may have waited for the disk.
  if (delivery.position <= guarantees_.log().position()) return;
  sim::PlainBatch batch{.origin = delivery.instance.origin,
                        .configuration = delivery.configuration.get()};
  if (const auto view = DecodeOrderedBatch(payload.bytes()); view.ok()) {
    batch.timestamp = view->timestamp.value();
    if (view->tick.has_value()) {
      batch.quorum = static_cast<size_t>(view->tick->quorum);
      batch.expired = view->tick->leases;
    }
    AddPermittedWrites(*view, batch);
  }
  guarantees_.Deliver(host.now(), delivery.position, batch);
  RecordChange();
  ReportVerdict();
}

void Reference::AddPermittedWrites(const BatchView& view,
                                   sim::PlainBatch& batch) {
  auto next = view.transactions.begin();
  for (size_t i = 0;; ++i) {
    for (; next != view.transactions.end() && next->place == i; ++next) {
      if (!MayWrite(view.AccountOf(*next), *next, users_.auth())) continue;
      Transaction transaction;
      for (const GuardView& guard : next->guards)
        transaction.guards.push_back({std::string(guard.key), guard.version});
      for (const OperationView& operation : next->operations)
        transaction.operations.push_back(WithoutUsers(operation));
      batch.transactions.push_back(
          {batch.mutations.size(), std::move(transaction)});
    }
    if (i == view.mutations.size()) return;
    const MutationView& mutation = view.mutations[i];
    if (!MayWrite(view.AccountOfMutation(i), mutation, users_.auth())) continue;
    sim::PlainMutation& plain = batch.mutations.emplace_back();
    plain.deletes = mutation.kind == MutationKind::kDelete;
    plain.key = mutation.key;
    plain.value = mutation.value;
  }
}

Operation Reference::WithoutUsers(const OperationView& view) {
  etcd::Request request;
  std::optional<Account> account;
  if (view.kind != OperationKind::kEtcd ||
      !etcd::Decode(view.value, request, &account)) {
    return {view.kind,       std::string(view.key), std::string(view.value),
            view.number,     view.condition,        view.expiry,
            view.returns_old};
  }
  if (account.has_value() &&
      etcd::Authorize(*account, request, users_).has_value())
    return {.kind = OperationKind::kLook};
  const auto* const auth = std::get_if<etcd::ChangeAuth>(&request);
  if (auth == nullptr) return etcd::AsOperation(request);
  for (const AuthChange& change : auth->changes) {
    if (!users_.MutableAuth().Apply(change, auth->overwrites).ok()) break;
  }
  return etcd::AsOperation(etcd::Begin());
}

void Reference::RecordChange() {
  Change& change = journal_.emplace_back();
  auto old = state_.keys.begin();
  for (const auto& [key, is] : guarantees_.log().keys()) {
    for (; old != state_.keys.end() && old->first < key; ++old)
      change.deleted.push_back(old->first);
    const bool existed = old != state_.keys.end() && old->first == key;
    if (!existed || old->second.version != is.version ||
        old->second.lineage != is.lineage)
      change.state.keys.emplace(key, is);
    if (existed) ++old;
  }
  for (; old != state_.keys.end(); ++old) change.deleted.push_back(old->first);
  for (const auto& [id, lease] : revisions().leases())
    change.state.leases[id] = lease.ttl;
  change.state.users = UserLines(users_.auth());
  change.state.revision = revisions().now();
  change.ApplyTo(state_);
}

void Reference::Change::ApplyTo(State& to) const {
  for (const std::string& key : deleted) to.keys.erase(key);
  for (const auto& [key, is] : state.keys) to.keys[key] = is;
  to.leases = state.leases;
  to.users = state.users;
  to.revision = state.revision;
}

std::string Reference::CompareBackup(const Backup& backup,
                                     size_t entries) const {
  State state;
  std::string difference;
  for (size_t i = 0; i <= journal_.size(); ++i) {
    if (i > 0) journal_[i - 1].ApplyTo(state);
    const bool may_fit =
        state.revision == 0 || state.revision == backup.state().revision;
    if (i < entries || (i > entries && !may_fit)) continue;
    difference = backup.CompareWithSource(plan_, state);
    if (difference.empty()) break;
  }
  return difference;
}

void Reference::ReportVerdict() {
  if (const auto& violation = verdict_.violation(); violation.has_value())
    story_.Expect(violation->property, false,
                  violation->what + transcript_.Text());
}

}  // namespace distdb::node_sim
