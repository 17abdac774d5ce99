// Locks: etcd's Lock and Election services.
//
// Both follow the recipe of etcd's client library, so the two can be mixed. Each
// contender puts the key NAME/LEASE under its lease, and the key with the lowest
// create_revision owns the lock or leads. All state that matters is in these keys.

#ifndef DISTDB_CORE_SERVICE_LOCKS_H_
#define DISTDB_CORE_SERVICE_LOCKS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/service/contenders.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/mvcc_calls.h"
#include "core/service/steps.h"

namespace distdb::service {

class Locks {
 public:
  // The pointers outlive it.
  Locks(Host* host, Steps* steps, Reads* reads, MvccCalls* calls)
      : host_(*host), steps_(*steps), reads_(*reads), calls_(*calls) {}

  void Handle(const Context& context, Acquire call);
  void Handle(const Context& context, Proclaim call);
  void Handle(const Context& context, const FindOwner& call);

  // Serves the waiters and observers of the queues that have changed.
  void Publish(const StoreView& view);
  // Continues with a queue that has too many keys for one step.
  void Tick(const StoreView& view);
  Time NextDeadline() const { return unfinished_.empty() ? kNever : Time(0); }
  // Whether its key is on the way into the log. That step must outlive the stream.
  bool IsEnqueuing(StreamId stream) const {
    return enqueuing_.contains(stream);
  }
  // A waiter that gives up leaves its queue.
  void End(StreamId stream);

 private:
  struct Client {
    Context context;
    std::string name;
    std::string key;  // Empty for an observer, and once it is the owner.
    // Of the key that a waiter has put, or that an observer got last.
    Revision create_revision = 0;
    Revision mod_revision = 0;
    Revision since = 0;  // The owners of earlier revisions do not concern it.
    bool asks_once = false;   // The call is Leader.
    size_t untold_bytes = 0;  // Of the responses that wait for the disk.
  };
  struct Queue {
    Contenders contenders;
    std::set<StreamId> streams;
    // The revisions whose owners are yet to be announced. They are served in rounds, and the
    // present one ends at `round_end`, or 0. If the pin fails, only the latest revision is served.
    std::set<Revision> revisions;
    Revision round_end = 0;
    std::shared_ptr<const void> pin;
  };

  void Enqueue(const Context& context, const Acquire& call);
  // Deletes the key, unless it has been written again.
  void Withdraw(const Client& waiter);
  void Listen(const StoreView& view, Client client);
  void Unlisten(const Client& client);
  // Confirms with a linearizable read that the waiter still has its key.
  void Grant(const Client& waiter);
  // `revisions`: of changes in this queue, which has clients.
  void Schedule(const StoreView& view, const std::string& name,
                std::set<Revision> revisions);
  // Takes one slice. `name` must outlive the queue.
  void Serve(const StoreView& view, const std::string& name);
  // `owner` is null if the queue has no key.
  void Announce(const std::string& name, Revision revision,
                const etcd::KeyValueView* owner, bool grants);
  // Responds once the owner's value has been fetched from the disk.
  void TellOwner(StreamId stream, Revision revision, const std::string& name,
                 const etcd::KeyValueView& owner);

  Host& host_;
  Steps& steps_;
  Reads& reads_;
  MvccCalls& calls_;
  Revision published_ = 0;
  std::set<StreamId> enqueuing_;
  std::vector<Client> failed_withdrawals_;  // Repeated when the log goes on.
  std::map<StreamId, Client> clients_;
  // Those of clients_ that wait for a change, by name.
  std::map<std::string, Queue, std::less<>> queues_;
  // Those of them that have revisions left. They take turns.
  std::set<std::string> unfinished_;
  std::string last_served_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_LOCKS_H_
