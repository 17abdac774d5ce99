#include "core/service/plain_support.h"

#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"

namespace distdb::service {
namespace {

constexpr absl::string_view kLatestOnly =
    "earlier revisions and revision metadata require mode ordered or raft";
constexpr absl::string_view kReadsFirst =
    "in this mode nodes accept writes without coordination, so the previous "
    "value is unknown; this requires a cluster created with --mode=ordered or "
    "--mode=raft";
constexpr absl::string_view kLocalReadsOnly =
    "this mode has no linearizable reads, since a node may lack acknowledged "
    "writes; ask for a serializable Range (`etcdctl get --consistency=s`), or "
    "use a cluster created with --mode=ordered or --mode=raft";
constexpr absl::string_view kNoLeases =
    "leases require mode ordered or raft. To write an expiring key in this "
    "cluster, use the Redis API: SET key value EX seconds";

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
    Refuse(put.prev_kv, "prev_kv", kReadsFirst);
    Refuse(put.lease != 0, "lease", kNoLeases);
    Refuse(put.ignore_value, "ignore_value",
           "not supported in this cluster; set `value`");
    Refuse(put.ignore_lease, "ignore_lease", kNoLeases);
  }
  void operator()(const etcd::DeleteRange& range) {
    Refuse(range.prev_kv, "prev_kv", kReadsFirst);
  }
  void operator()(const Read& read) {
    (*this)(read.range);
    Refuse(!has_log_ && !read.serializable, "serializable", kLocalReadsOnly);
  }
  void operator()(const Transact& call) {
    Refuse(etcd::IsReadOnly(call.txn), "txn", kLocalReadsOnly);
    Refuse(true, "txn", kReadsFirst);
  }
  void operator()(const CreateWatch&) {
    Refuse(true, "watch",
           "this mode has no total order of writes; watches require a cluster "
           "created with --mode=ordered or --mode=raft. To be notified of "
           "changes in this cluster, use the Redis API: PSUBSCRIBE "
           "__keyspace@0__:PATTERN");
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
