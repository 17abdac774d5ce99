// EtcdRequests: draws what clients of etcd's API ask, of a few keys, so that requests meet.
//
//   EtcdRequests requests(below);
//   etcd::Request request = requests.Next();
//   …                            // as it is asked, not as it is drawn:
//   SettleRevisions(now, request);
//
// Whoever draws does not know which revision there will be. So requests name those near
// kNow, and get true ones as they are asked.

#ifndef DISTDB_SIM_PLAN_ETCD_REQUESTS_H_
#define DISTDB_SIM_PLAN_ETCD_REQUESTS_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/request.h"
#include "core/service/messages.h"
#include "core/store/lineage.h"

namespace distdb::sim {

class EtcdRequests {
 public:
  static constexpr int64_t kNow = int64_t{1} << 40;

  // `below(n)`: a number from 0 to n - 1. All keys that are written begin with `prefix`.
  // With a `tag`, no two puts have the same value, and few name a lease.
  explicit EtcdRequests(std::function<uint64_t(uint64_t)> below,
                        std::string prefix = "c", std::string tag = "")
      : below_(std::move(below)),
        prefix_(std::move(prefix)),
        tag_(std::move(tag)) {}

  // What the store applies.
  etcd::Request Next();
  // What a client of the KV service sends.
  service::Request NextCall();
  std::string Key();
  // It may reach beyond the prefix.
  etcd::KeyRange AnyKeys();

 private:
  // What a transaction has written so far: it may write no key twice.
  struct Touched {
    std::set<std::string> puts;
    std::vector<etcd::KeyRange> deletes;
  };

  int64_t Below(uint64_t n) { return static_cast<int64_t>(below_(n)); }
  bool IsOneIn(uint64_t n) { return below_(n) == 0; }
  int64_t NearNow() { return kNow + 1 - Below(8); }
  // One that may have been granted.
  int64_t Lease() { return 1 + Below(2); }
  // Of the keys with the prefix.
  etcd::KeyRange OwnKeys();
  etcd::Range Range();
  etcd::Put Put();
  etcd::DeleteRange DeleteRange();
  etcd::Compare Compare();
  etcd::Txn Txn(int depth, Touched& touched);
  etcd::Restore Restore();
  std::vector<etcd::Operation> Operations(int depth, Touched& touched);

  const std::function<uint64_t(uint64_t)> below_;
  const std::string prefix_;
  const std::string tag_;
  uint64_t puts_ = 0;
  bool only_reads_ = false;  // The transaction that is being drawn.
};

// In place of those near kNow: as far from `now`, the latest that a client has been told.
void SettleRevisions(Revision now, etcd::Request& request);
void SettleRevisions(Revision now, service::Request& request);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_ETCD_REQUESTS_H_
