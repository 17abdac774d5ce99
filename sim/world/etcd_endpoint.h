// EtcdEndpoint: the etcd service (core/service) of one simulated process.

#ifndef DISTDB_SIM_WORLD_ETCD_ENDPOINT_H_
#define DISTDB_SIM_WORLD_ETCD_ENDPOINT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "core/read/live_status.h"
#include "core/replica.h"
#include "core/service/host.h"
#include "core/service/service.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

// A gRPC call, which its client and its endpoint share.
struct EtcdStream {
  uint32_t client = 0;
  NodeId node;
  service::StreamId id = 0;
  std::deque<service::Response> unread;
  // What has come in parts so far, and when the last one will have left the node.
  std::vector<etcd::RangeAnswer> ranges;
  Time busy_until;
  int64_t cold_reads = 0;  // Each takes a millisecond.
  Time cold_read_at;
  // The most values that the store may have had at the first of those.
  uint64_t values = 0;
  // The events of an incomplete response. Fragments are joined, too, as by etcd's client.
  std::vector<service::WatchEvent> held;
  Duration part_time = kMillisecond;  // What the client takes to read one.
  bool has_history = false;           // At the node, as of the last response.
  absl::Status error;                 // Cancelled: the node has crashed.
};

class EtcdEndpoint final : private service::Host {
 public:
  // `run` and `replica` outlive it.
  EtcdEndpoint(RunState* run, const Replica* replica);

  // Until then a slow client was reading a range, which may have held the memory for sorting.
  Time slow_read_until() const { return slow_read_until_; }

  // These reach the service in the node's next turn, which a pause delays.
  void Open(const std::shared_ptr<EtcdStream>& stream, bool requires_leader);
  void Send(const EtcdStream& stream, const service::Caller& caller,
            const service::Request& request);
  void Close(const EtcdStream& stream);

  // A kEtcdService has come up. Returns the commands for the replica.
  std::vector<Request> Turn();
  void OnStep(const Effects& effects);
  void OnReply(Reply reply);
  // The replica is gone already.
  void OnCrash();

  // Whether its turn waits behind the node's other events.
  bool IsOverloaded() const { return turn_at_ < Now(); }
  bool AwaitsRepair() const { return replica_.AwaitsRepair(); }
  bool HasHistory() const { return status_.HasHistory(); }
  bool HasGrants() const { return status_.HasGrants(); }
  bool LeadsWithOverdueLease() const;
  Revision revision() const { return service_.revision(); }

 private:
  void Schedule();
  // Wakes the client of an open stream. Null: the stream has ended.
  EtcdStream* Notify(service::StreamId id);

  // service::Host.
  Time Now() const override { return run_.now(); }
  uint64_t Random() override;
  const ReplicaStatus& status() const override { return status_; }
  bool HasLeader() const override;
  void Respond(service::StreamId id, service::Response response) override;
  void Fail(service::StreamId id, absl::Status status) override;
  size_t Unread(service::StreamId id) const override;
  bool Prefetch(service::StreamId id, absl::Span<const Value> values) override;
  bool HasRoom() const override { return true; }

  RunState& run_;
  const Replica& replica_;
  const LiveStatus status_;
  uint64_t draws_ = 0;
  Time turn_at_ = kNever;
  Time slow_read_until_;
  std::vector<std::function<void()>> inbox_;
  std::map<service::StreamId, std::shared_ptr<EtcdStream>> streams_;
  std::multimap<Time, service::StreamId> fetches_;  // By when they end.
  service::Service service_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ETCD_ENDPOINT_H_
