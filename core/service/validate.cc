#include "core/service/validate.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/etcd/refusals.h"
#include "core/store/restore_state.h"

namespace distdb::service {
namespace {

constexpr size_t kOperationsMax = 128;
constexpr int64_t kLeaseSecondsMax = 9'000'000'000;

absl::Status NoKey() {
  return absl::InvalidArgumentError("etcdserver: key is not provided");
}

absl::Status CheckKey(const std::string& key) {
  if (key.empty()) return NoKey();
  if (key.size() <= kKeyBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "key is too large: ", key.size(), " bytes, the limit is ", kKeyBytesMax));
}

// Which keys a list of operations writes and deletes, at all depths.
struct Written {
  std::set<std::string> puts;
  std::vector<etcd::KeyRange> deletes;

  bool Deletes(const std::string& key) const {
    return std::any_of(
        deletes.begin(), deletes.end(),
        [&](const etcd::KeyRange& range) { return range.Contains(key); });
  }
};

// Adds what the operations write. False: a key is put twice, or put and deleted.
bool Collect(const std::vector<etcd::Operation>& operations, Written& written) {
  for (const etcd::Operation& each : operations) {
    if (const auto* range = std::get_if<etcd::DeleteRange>(&each.is)) {
      written.deletes.push_back(range->keys);
    }
  }
  for (const etcd::Operation& each : operations) {
    const auto* txn = std::get_if<etcd::Txn>(&each.is);
    if (txn == nullptr) continue;
    Written success;
    Written failure;
    if (!Collect(txn->success, success) || !Collect(txn->failure, failure)) {
      return false;
    }
    const auto is_free = [&](const std::string& key) {
      return !written.puts.contains(key) && !written.Deletes(key);
    };
    // Only one of the two branches is taken, so both may put the same key.
    if (!std::all_of(success.puts.begin(), success.puts.end(), is_free) ||
        !std::all_of(failure.puts.begin(), failure.puts.end(), is_free)) {
      return false;
    }
    // etcd overlooks this one. Nobody could be told of a key that comes and goes at once.
    const auto is_deleted = [&](const std::string& key) {
      return success.Deletes(key) || failure.Deletes(key);
    };
    if (std::any_of(written.puts.begin(), written.puts.end(), is_deleted)) {
      return false;
    }
    for (Written* branch : {&success, &failure}) {
      written.puts.merge(branch->puts);
      written.deletes.insert(written.deletes.end(), branch->deletes.begin(),
                             branch->deletes.end());
    }
  }
  return std::all_of(
      operations.begin(), operations.end(), [&](const etcd::Operation& each) {
        const auto* put = std::get_if<etcd::Put>(&each.is);
        return put == nullptr || (!written.Deletes(put->key) &&
                                  written.puts.insert(put->key).second);
      });
}

bool HasAtMost(const etcd::Txn& txn, size_t operations) {
  const size_t longest =
      std::max({txn.compares.size(), txn.success.size(), txn.failure.size()});
  const auto fits = [&](const etcd::Operation& each) {
    const auto* nested = std::get_if<etcd::Txn>(&each.is);
    return nested == nullptr || HasAtMost(*nested, operations - longest);
  };
  return longest <= operations && absl::c_all_of(txn.success, fits) &&
         absl::c_all_of(txn.failure, fits);
}

struct Validator {
  absl::Status operator()(const etcd::Range& range) const {
    return CheckKey(range.keys.key);
  }
  absl::Status operator()(const etcd::DeleteRange& range) const {
    return CheckKey(range.keys.key);
  }
  absl::Status operator()(const etcd::Put& put) const {
    absl::Status status = CheckKey(put.key);
    if (put.key == kRestoreMarkerKey)
      status.Update(absl::InvalidArgumentError(
          "this key is reserved for `distdb restore`; use another one"));
    if (put.ignore_value && !put.value.empty())
      status.Update(
          absl::InvalidArgumentError("etcdserver: value is provided"));
    if (put.ignore_lease && put.lease != 0)
      status.Update(
          absl::InvalidArgumentError("etcdserver: lease is provided"));
    return status;
  }
  absl::Status operator()(const etcd::Txn& txn) const {
    absl::Status status;
    for (const auto& each : txn.compares)
      status.Update(CheckKey(each.keys.key));
    for (const auto& each : txn.success)
      status.Update(std::visit(*this, each.is));
    for (const auto& each : txn.failure)
      status.Update(std::visit(*this, each.is));
    return status;
  }
  absl::Status operator()(const Read& read) const {
    return (*this)(read.range);
  }
  absl::Status operator()(const Transact& call) const {
    return (*this)(call.txn);
  }
  absl::Status operator()(const etcd::LeaseGrant& grant) const {
    if (grant.ttl <= kLeaseSecondsMax) return absl::OkStatus();
    return absl::OutOfRangeError("etcdserver: too large lease TTL");
  }
  absl::Status operator()(const CreateWatch& watch) const {
    if (!watch.keys.IsEmpty()) return absl::OkStatus();
    return absl::InvalidArgumentError("mvcc: watcher range is empty");
  }
  absl::Status operator()(const Proclaim& call) const {
    return CheckKey(call.key);
  }
  template <typename Other>
  absl::Status operator()(const Other&) const {
    return absl::OkStatus();
  }
};

}  // namespace

absl::Status Validate(const Request& request) {
  return std::visit(Validator(), request);
}

absl::Status ValidateOperations(const etcd::Txn& txn) {
  if (!HasAtMost(txn, kOperationsMax))
    return absl::InvalidArgumentError(
        "etcdserver: too many operations in txn request");
  Written success;
  Written failure;
  if (Collect(txn.success, success) && Collect(txn.failure, failure))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "etcdserver: duplicate key given in txn request");
}

}  // namespace distdb::service
