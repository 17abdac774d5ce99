// PlainCalls: etcd's KV calls on a store without an MVCC history. That is a store
// in mode bracha or broadcast, or in mode raft while a member runs a release that
// has no history.
//
// A call that reads and writes is optimistic. It reads locally, commits only if the
// keys that it read are unchanged, and otherwise starts again.

#ifndef DISTDB_CORE_SERVICE_PLAIN_CALLS_H_
#define DISTDB_CORE_SERVICE_PLAIN_CALLS_H_

#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "core/command.h"
#include "core/etcd/request.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/plain_reader.h"
#include "core/service/reads.h"
#include "core/service/steps.h"

namespace distdb::service {

class PlainCalls {
 public:
  static constexpr int kAttemptsMax = 100;

  // The pointers outlive it.
  PlainCalls(Host* host, Steps* steps, Reads* reads)
      : host_(*host), steps_(*steps), reads_(*reads) {}

  // A read, put, delete or transaction that has passed CheckPlainSupport.
  void Handle(const Context& context, Request request);

  // The log index of the last applied write, which stands in for the revision.
  // 0: it is unknown, or the mode has no log.
  void set_index(uint64_t index) { index_ = index; }
  uint64_t index() const { return index_; }

 private:
  using OnCommit = std::function<void(const StoreView& view,
                                      absl::StatusOr<Response> response)>;

  // On an error the stream fails, and `then` is not called.
  using OnWritten =
      std::function<void(const StoreView& view, const Reply& reply)>;
  void Execute(const Context& context, Command write, OnWritten then);
  // Returns `serve`, but the stream fails instead if the MVCC history has begun by then.
  ReadGate::Serve WhilePlain(StreamId stream, auto serve);
  PlainReader Reader(const StoreView& view) const {
    return {&*view, host_.status().HasLog()};
  }

  void ServeRange(const StoreView& view, StreamId stream,
                  const ReadNeeds& again, const etcd::Range& range);
  void Count(const StoreView& view, StreamId stream, const ReadNeeds& again,
             etcd::KeyRange rest, int64_t count);
  void Put(const Context& context, etcd::Put put);
  void Swap(const StoreView& view, const Context& context, etcd::Put put);
  // Deletes the keys that the range has now. Others may add some before that
  // commits, so a range takes two passes.
  void Delete(const StoreView& view, const Context& context,
              const etcd::DeleteRange& range, int passes,
              etcd::DeleteAnswer done);
  void Commit(const StoreView& view, const Context& context,
              const etcd::Txn& txn, int attempt, const OnCommit& then);

  Host& host_;
  Steps& steps_;
  Reads& reads_;
  uint64_t index_ = 0;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PLAIN_CALLS_H_
