#include "core/service/permissions.h"

#include <cstdint>
#include <set>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "core/store/auth_table.h"

namespace distdb::service {
namespace {

// There is no catch-all, so that a new request does not compile without a rule.
class Rules {
 public:
  Rules(const User* user, const ReplicaStatus& status)
      : user_(user), status_(status) {}

  template <typename Is>
  requires requires(const User* user, const Is& is) { etcd::Permits(user, is); }
  bool operator()(const Is& is) const { return etcd::Permits(user_, is); }
  bool operator()(const Read& read) const { return (*this)(read.range); }
  bool operator()(const Transact& call) const { return (*this)(call.txn); }
  // The hash reveals something of every value.
  bool operator()(const HashKv&) const {
    return etcd::MayAdminister(user_, kRightToRead);
  }
  bool operator()(const CreateWatch& watch) const {
    return Has(kRightToRead, watch.keys);
  }
  bool operator()(const Acquire& call) const {
    return Has(kRightToRead | kRightToWrite, QueueOf(call.name));
  }
  bool operator()(const Proclaim& call) const {
    return Has(kRightToRead | kRightToWrite, {call.key, ""});
  }
  bool operator()(const FindOwner& call) const {
    return Has(kRightToRead, QueueOf(call.name));
  }
  bool operator()(const TimeToLive& call) const {
    return !call.keys ||
           status_.MayAccessKeysOf(user_, kRightToRead, {call.lease});
  }
  bool operator()(const ReadAuth& read) const {
    if (read.what == ReadAuth::What::kStatus ||
        HasUnrestricted(user_, kAllRights))
      return true;
    if (!user_->is_replicated) return false;
    if (read.what == ReadAuth::What::kUser) return read.name == user_->name;
    return read.what == ReadAuth::What::kRole &&
           status_.users().users().at(user_->name).roles.contains(read.name);
  }

  // These name no keys. The keys of a lease are checked against the store.
  bool operator()(const etcd::LeaseGrant&) const { return true; }
  bool operator()(const etcd::LeaseRevoke&) const { return true; }
  bool operator()(const etcd::LeaseKeepAlive&) const { return true; }
  bool operator()(const ListLeases&) const { return true; }
  bool operator()(const CancelWatch&) const { return true; }
  bool operator()(const RequestProgress&) const { return true; }

 private:
  bool Has(uint8_t rights, const etcd::KeyRange& keys) const {
    return MayAccess(user_, rights, keys.key, keys.end);
  }

  const User* user_;
  const ReplicaStatus& status_;
};

// Open watches outlive the credentials that created them.
bool NeedsCredentials(const Request& request) {
  const auto* const read = std::get_if<ReadAuth>(&request);
  return !(read != nullptr && read->what == ReadAuth::What::kStatus) &&
         !std::holds_alternative<CancelWatch>(request) &&
         !std::holds_alternative<RequestProgress>(request);
}

}  // namespace

bool Permits(const User* user, const Request& request,
             const ReplicaStatus& status) {
  return user == nullptr || std::visit(Rules(user, status), request);
}

absl::Status CheckScope(const Request& request, const ReplicaStatus& status) {
  const ReadScope* const scope = status.Scope();
  const bool reads_no_keys =
      std::holds_alternative<etcd::Compact>(request) ||
      std::holds_alternative<etcd::ChangeAuth>(request) ||
      std::holds_alternative<ReadAuth>(request);
  if (scope == nullptr || reads_no_keys ||
      Permits(&scope->reader(), request, status))
    return absl::OkStatus();
  return scope->refusal();
}

absl::Status Authorize(const etcd::Account& account, const Request& request,
                       const ReplicaStatus& status) {
  if (!NeedsCredentials(request)) return absl::OkStatus();
  const auto user = etcd::Authenticate(account, status.users());
  if (!user.ok()) return user.status();
  if (!Permits(user->get(), request, status)) return PermissionDenied();
  return absl::OkStatus();
}

etcd::Restricted Restrict(const etcd::Request& request, const User& user) {
  const std::set<int64_t> leases = etcd::LeasesOf(request);
  etcd::Restricted restricted{.leases = {leases.begin(), leases.end()}};
  if ((user.rights & kRightToWrite) != 0) restricted.patterns = user.keys;
  if (const auto* txn = std::get_if<etcd::Txn>(&request)) {
    restricted.is = *txn;
  } else if (const auto* put = std::get_if<etcd::Put>(&request)) {
    restricted.is = *put;
  } else {
    restricted.is = std::get<etcd::LeaseRevoke>(request);
  }
  return restricted;
}

}  // namespace distdb::service
