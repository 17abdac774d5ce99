#include "core/service/plain_support.h"

#include <set>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"

namespace distdb::service {
namespace {

constexpr absl::string_view kLatestOnly =
    "earlier revisions and revision metadata require mode ordered or raft, and "
    "that all members have been up with this release";
constexpr absl::string_view kReadsFirst =
    "in this mode nodes accept writes without coordination, so the previous "
    "value is unknown; this requires a cluster created with --mode=ordered or "
    "--mode=raft";
constexpr absl::string_view kLocalReadsOnly =
    "this mode has no linearizable reads, since a node may lack acknowledged "
    "writes; ask for a serializable Range (`etcdctl get --consistency=s`), or "
    "use a cluster created with --mode=ordered or --mode=raft";
constexpr absl::string_view kNoLeases =
    "leases require mode ordered or raft, and that all members have been up "
    "with this release. To write an expiring key in this cluster, use the "
    "Redis API: SET key value EX seconds";

// Keeps the first reason to refuse.
class Support {
 public:
  explicit Support(bool has_log) : has_log_(has_log) {}

  const absl::Status& status() const { return status_; }

  void operator()(const etcd::Range& range) {
    using enum etcd::SortTarget;
    Refuse(range.target == kVersion || range.target == kCreate ||
               (range.target == kMod && !has_log_),
           "sort_target", kLatestOnly);
    Refuse(range.revision != 0, "revision", kLatestOnly);
    Refuse(range.min_mod_revision != 0, "min_mod_revision", kLatestOnly);
    Refuse(range.max_mod_revision != 0, "max_mod_revision", kLatestOnly);
    Refuse(range.min_create_revision != 0, "min_create_revision", kLatestOnly);
    Refuse(range.max_create_revision != 0, "max_create_revision", kLatestOnly);
  }
  void operator()(const etcd::Put& put) {
    Refuse(put.prev_kv && !has_log_, "prev_kv", kReadsFirst);
    Refuse(put.lease != 0, "lease", kNoLeases);
    Refuse(put.ignore_value, "ignore_value",
           "not supported in this cluster; set `value`");
    Refuse(put.ignore_lease, "ignore_lease", kNoLeases);
  }
  void operator()(const etcd::DeleteRange& range) {
    Refuse(range.prev_kv && !has_log_, "prev_kv", kReadsFirst);
  }
  void operator()(const etcd::Txn&) {
    Refuse(true, "request_txn",
           "nested transactions are not supported in this cluster");
  }
  void operator()(const Read& read) {
    (*this)(read.range);
    Refuse(!has_log_ && !read.serializable, "serializable", kLocalReadsOnly);
  }
  void operator()(const Transact& call) {
    using enum etcd::Compare::Target;
    Refuse(!has_log_ && etcd::IsReadOnly(call.txn), "txn", kLocalReadsOnly);
    Refuse(!has_log_, "txn", kReadsFirst);
    for (const etcd::Compare& each : call.txn.compares) {
      Refuse(!each.keys.IsOne(), "compare.range_end",
             "not supported in this cluster; compare each key separately");
      Refuse(each.target == kLease, "compare.target", kNoLeases);
      Refuse((each.target == kVersion || each.target == kCreate) &&
                 each.number != 0,
             "compare.target", kLatestOnly);
    }
    CheckBranch(call.txn.success, "success");
    CheckBranch(call.txn.failure, "failure");
  }
  void operator()(const CreateWatch& watch) {
    Refuse(!has_log_, "watch",
           "this mode has no total order of writes; watches require a cluster "
           "created with --mode=ordered or --mode=raft. To be notified of "
           "changes in this cluster, use the Redis API: PSUBSCRIBE "
           "__keyspace@0__:PATTERN");
    Refuse(watch.prev_kv, "prev_kv", kLatestOnly);
    Refuse(watch.progress_notify, "progress_notify", kLatestOnly);
  }
  void operator()(const CancelWatch&) {}
  void operator()(const RequestProgress&) {}
  void operator()(const etcd::Compact&) {
    Refuse(true, "revision", kLatestOnly);
  }
  void operator()(const HashKv&) { Refuse(true, "revision", kLatestOnly); }
  // Leases, and the locks and elections that are built on them.
  template <typename Other>
  void operator()(const Other&) {
    Refuse(true, "lease", kNoLeases);
  }

 private:
  void Refuse(bool condition, absl::string_view field, absl::string_view why) {
    if (!condition || !status_.ok()) return;
    status_ = absl::UnimplementedError(absl::StrCat("`", field, "`: ", why));
  }

  // Refuses what would not be atomic, or would not see its own writes.
  void CheckBranch(const std::vector<etcd::Operation>& branch,
                   absl::string_view name) {
    std::set<absl::string_view> written;
    bool has_range_end = false;
    for (const etcd::Operation& each : branch) {
      std::visit(*this, each.is);
      if (!status_.ok()) return;
      if (const auto* put = std::get_if<etcd::Put>(&each.is)) {
        if (!written.insert(put->key).second)
          status_ = absl::InvalidArgumentError(
              "etcdserver: duplicate key given in txn request");
        continue;
      }
      const auto* read = std::get_if<etcd::Range>(&each.is);
      const etcd::KeyRange& keys =
          read != nullptr ? read->keys
                          : std::get<etcd::DeleteRange>(each.is).keys;
      has_range_end |= !keys.IsOne();
      Refuse(written.contains(keys.key), name,
             "this branch writes a key and then reads or deletes it; do only "
             "one of the two");
      if (read == nullptr) written.insert(keys.key);
    }
    Refuse(
        has_range_end && !written.empty(), name,
        "this branch combines a `range_end` with a write, and another client "
        "could add a key to the range concurrently; list each key separately");
  }

  const bool has_log_;
  absl::Status status_;
};

}  // namespace

absl::Status CheckPlainSupport(const Request& request, bool has_log) {
  Support support(has_log);
  std::visit(support, request);
  return support.status();
}

}  // namespace distdb::service
