// Locks: etcd's Lock and Election services.
//
// Both follow the recipe of etcd's client library, so the two can be mixed. Each
// contender puts the key NAME/LEASE under its lease, and the key with the lowest
// create_revision owns the lock or leads. All state that matters is in these keys.

#ifndef DISTDB_CORE_SERVICE_LOCKS_H_
#define DISTDB_CORE_SERVICE_LOCKS_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/mvcc_calls.h"
#include "core/service/steps.h"

namespace distdb::service {

class Locks {
 public:
  // Calls fail while more keys have their name as a prefix.
  static constexpr int64_t kQueueKeysMax = 100'000;

  // All three outlive it.
  Locks(Host* host, Steps* steps, MvccCalls* calls)
      : host_(*host), steps_(*steps), calls_(*calls) {}

  void Handle(const Context& context, Acquire call);
  void Handle(const Context& context, Proclaim call);
  void Handle(const Context& context, const FindOwner& call);

  // Serves the waiters and observers of the queues that have changed.
  void Publish();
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
    std::string key;  // Empty for an observer.
    // Of the key that a waiter has put, or that an observer got last.
    Revision create_revision = 0;
    Revision mod_revision = 0;
  };

  void Enqueue(const Context& context, const Acquire& call);
  // Deletes the key, unless it has been written again.
  void Withdraw(const Client& waiter);
  void Listen(const Client& client);
  void Unlisten(const Client& client);
  // Confirms with a linearizable read that the waiter still has its key.
  void Grant(const Client& waiter);
  // `revisions`: of changes in this queue, which has clients.
  void Serve(const std::string& name, const std::set<Revision>& revisions);
  // `owner` is null if the queue has no key.
  void Announce(const std::string& name, Revision revision,
                const etcd::KeyValueView* owner, bool grants);

  Host& host_;
  Steps& steps_;
  MvccCalls& calls_;
  Revision published_ = 0;
  std::set<StreamId> enqueuing_;
  std::vector<Client> failed_withdrawals_;  // Repeated when the log goes on.
  std::map<StreamId, Client> clients_;
  // Those of clients_ that wait for a change, by name.
  std::map<std::string, std::set<StreamId>, std::less<>> queues_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_LOCKS_H_
