// PlainCalls: etcd's KV calls on a store without an MVCC history. That is a store
// in mode bracha or broadcast. In the other modes it serves only a serializable
// read at a node that has no leader, and so cannot start the history.

#ifndef DISTDB_CORE_SERVICE_PLAIN_CALLS_H_
#define DISTDB_CORE_SERVICE_PLAIN_CALLS_H_

#include <cstdint>
#include <functional>

#include "core/client/command.h"
#include "core/etcd/request.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/plain_reader.h"
#include "core/service/reads.h"
#include "core/service/steps.h"

namespace distdb::service {

class PlainCalls {
 public:
  // The pointers outlive it.
  PlainCalls(Host* host, Steps* steps, Reads* reads)
      : host_(*host), steps_(*steps), reads_(*reads) {}

  // A read, put or delete that has passed CheckPlainSupport.
  void Handle(const Context& context, Request request);

  // The log index of the last applied write, which stands in for the revision.
  // 0: it is unknown, or the mode has no log.
  void set_index(uint64_t index) { index_ = index; }
  uint64_t index() const { return index_; }

 private:
  // On an error the stream fails, and `then` is not called.
  using OnWritten =
      std::function<void(const StoreView& view, const Reply& reply)>;
  void Execute(const Context& context, Command write, OnWritten then);
  PlainReader Reader(const StoreView& view) const {
    return {&*view, host_.status().HasLog()};
  }

  void ServeRange(const StoreView& view, StreamId stream,
                  const ReadNeeds& again, const etcd::Range& range);
  void Count(const StoreView& view, StreamId stream, const ReadNeeds& again,
             etcd::KeyRange rest, int64_t count);
  void Put(const Context& context, etcd::Put put);
  // Deletes the keys that the range has now. Others may add some before that
  // commits, so a range takes two passes.
  void Delete(const StoreView& view, const Context& context,
              const etcd::KeyRange& range, int passes, int64_t deleted);

  Host& host_;
  Steps& steps_;
  Reads& reads_;
  uint64_t index_ = 0;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PLAIN_CALLS_H_
