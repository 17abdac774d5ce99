#include "sim/checkers/plain_permission.h"

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"

namespace distdb::sim {
namespace {

using Ranges = std::vector<etcd::KeyRange>;

// If any key of `keys` is missing, so is its first one, or the first one after a permitted range.
bool Covers(const Ranges& permitted, const etcd::KeyRange& keys) {
  const auto is_missing = [&](const std::string& key) {
    return keys.Contains(key) &&
           absl::c_none_of(permitted, [&](const auto& range) {
             return range.Contains(key);
           });
  };
  return !is_missing(keys.key) &&
         absl::c_none_of(permitted, [&](const etcd::KeyRange& range) {
           return is_missing(range.IsOne() ? range.key + '\0' : range.end);
         });
}

class Needs {
 public:
  explicit Needs(const PlainPermission* permission)
      : permission_(*permission) {}

  std::optional<bool> are_met() const {
    if (is_lacking_) return false;
    return is_unsure_ ? std::nullopt : std::optional(true);
  }

  void operator()(const service::Read& read) { (*this)(read.range); }
  void operator()(const service::Transact& call) { (*this)(call.txn); }
  void operator()(const service::CreateWatch& watch) {
    Need(permission_.readable, watch.keys);
  }
  void operator()(const etcd::Range& range) {
    Need(permission_.readable, range.keys);
  }
  void operator()(const etcd::Put& put) {
    is_unsure_ |= put.lease != 0;
    NeedToWrite({put.key, ""}, put.prev_kv);
  }
  void operator()(const etcd::DeleteRange& range) {
    NeedToWrite(range.keys, range.prev_kv);
  }
  void operator()(const etcd::Txn& txn) {
    for (const etcd::Compare& compare : txn.compares)
      Need(permission_.readable, compare.keys);
    for (const etcd::Operation& each : txn.success) std::visit(*this, each.is);
    for (const etcd::Operation& each : txn.failure) std::visit(*this, each.is);
  }
  void operator()(const auto& /*other*/) { is_unsure_ = true; }

 private:
  void Need(const Ranges& permitted, const etcd::KeyRange& keys) {
    is_unsure_ |= keys.IsEmpty();
    is_lacking_ |= !Covers(permitted, keys);
  }
  void NeedToWrite(const etcd::KeyRange& keys, bool also_reads) {
    Need(permission_.writable, keys);
    if (also_reads) Need(permission_.readable, keys);
  }

  const PlainPermission& permission_;
  bool is_lacking_ = false;
  bool is_unsure_ = false;
};

}  // namespace

std::optional<bool> PlainPermission::Permits(
    const service::Request& request) const {
  Needs needs(this);
  std::visit(needs, request);
  return needs.are_met();
}

}  // namespace distdb::sim
