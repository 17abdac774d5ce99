// MvccCalls: etcd's KV, Lease and Auth calls, on a store with an MVCC history.
//
// A write goes through the log. A read passes a barrier and then looks at the
// local store. The first request in a cluster starts the history.

#ifndef DISTDB_CORE_SERVICE_MVCC_CALLS_H_
#define DISTDB_CORE_SERVICE_MVCC_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "core/etcd/request.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/reads.h"
#include "core/service/scans.h"
#include "core/service/steps.h"

namespace distdb::service {

class MvccCalls {
 public:
  // The pointers outlive it.
  MvccCalls(Host* host, Steps* steps, Reads* reads, Scans* scans,
            size_t request_bytes_max)
      : host_(*host),
        steps_(*steps),
        reads_(*reads),
        scans_(*scans),
        request_bytes_max_(request_bytes_max) {}

  // The request has been validated, and its keys are permitted.
  void Handle(const Context& context, Read read);
  void Handle(const Context& context, Transact call);
  void Handle(const Context& context, etcd::LeaseGrant grant);
  void Handle(const Context& context, etcd::LeaseKeepAlive renewal);
  void Handle(const Context& context, TimeToLive call);
  void Handle(const Context& context, ListLeases call);
  void Handle(const Context& context, HashKv call);
  void Handle(const Context& context, etcd::Compact call);
  void Handle(const Context& context, ReadAuth call);
  // Any other write.
  void Handle(const Context& context, const etcd::Request& write);

  // The two primitives. On an error the stream fails, and `then` is not called.
  //
  // Calls `then` once the store has all that this read must see. The read stays
  // linearizable if it looks at the store later.
  void Barrier(const Context& context, bool serializable, ReadGate::Serve then);
  // Calls `then` once the request is applied.
  using OnResponse = std::function<void(Response response)>;
  void Write(const Context& context, const etcd::Request& request,
             OnResponse then);

  int64_t DrawLeaseId();

 private:
  // The wait counts towards the request's timeout.
  void WriteOnceFetched(Context context, const etcd::Request& write,
                        std::vector<Value> values);
  void WriteAndRespond(const Context& context, const etcd::Request& write);
  void Propose(const Context& context, const etcd::Request& request,
               OnResponse then);
  // After a wait for memory, these pass the gate `again`.
  void ServeRange(const StoreView& view, StreamId stream,
                  const ReadNeeds& again, const etcd::Range& range);
  void ServeTxn(const StoreView& view, StreamId stream, const ReadNeeds& again,
                const etcd::Txn& txn);
  void AwaitRoom(StreamId stream, const ReadNeeds& again,
                 const ReadGate::Serve& then);
  Revision revision() const { return host_.status().revision(); }

  Host& host_;
  Steps& steps_;
  Reads& reads_;
  Scans& scans_;
  const size_t request_bytes_max_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_MVCC_CALLS_H_
