// ReadGate: the one path from a front end to the store.
//
// A read states its needs, and gets a view of the store after these steps:
//
//   1. The node has started, and has a grant if the cluster has any.
//   2. The barrier has passed, so the store has all that the read must see.
//   3. No write is half applied, and no restore is running.
//   4. The user is still permitted.
//   5. Its values have been fetched from the disk, once. After that wait, 3 and 4 are repeated.
//
// A read is served or refused at most once, and never after its reader was cancelled. One that
// need not wait is served within the call. A reader's reads leave in the order in which they reach
// step 3. The front ends bound how many wait.
//
// A long read pins its revision. It then takes each slice with TryRead and AwaitsValues.

#ifndef DISTDB_CORE_READ_READ_GATE_H_
#define DISTDB_CORE_READ_READ_GATE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/client/command.h"
#include "core/read/replica_status.h"
#include "core/read/store_view.h"

namespace distdb {

// The unusual states in which a request is served all the same.
struct AllowedStates {
  bool loading = false;  // Only for a request that reads no store.
  bool no_grant = false;
  bool restoring = false;
};
inline constexpr AllowedStates kOnceLoaded{.no_grant = true, .restoring = true};

// OK, or the refusal that the replica's state calls for.
absl::Status CheckStates(const ReplicaStatus& status, AllowedStates allowed);

// The defaults are the strictest.
struct ReadNeeds {
  static constexpr Duration kNoTimeout = kNever.value();

  enum class Freshness : uint8_t {
    kLocal,         // No barrier.
    kSerializable,  // The node must take stale reads.
    kLinearizable,
  };
  using Permission = std::function<absl::Status()>;

  // For the rest of a request that has written. It is never refused, which would deny the write.
  static ReadNeeds AfterWrite() {
    return {.freshness = Freshness::kLocal,
            .timeout = kNoTimeout,
            .allowed = kOnceLoaded};
  }

  Freshness freshness = Freshness::kLinearizable;
  // For step 2, and again for step 3. 0: ReplicaStatus::RequestTimeout.
  Duration timeout = 0;
  AllowedStates allowed = {};
  // Null if the front end cancels the reader when its user loses rights.
  std::shared_ptr<const Permission> permission = nullptr;
  std::function<std::vector<Value>(const StoreView&)> values = nullptr;
  Duration disk_timeout = kNoTimeout;
};

class ReadGate {
 public:
  // A connection or a call of the front end.
  using Reader = uint64_t;
  using Serve = std::function<void(const StoreView&)>;
  using Refuse = std::function<void(const absl::Status&)>;

  // None of these may call the gate.
  class Host {
   public:
    virtual ~Host() = default;
    virtual Time Now() const = 0;
    // Hands the command to the replica, and calls OnBarrier with the reply.
    virtual RequestId SendBarrier(Reader reader, Command barrier,
                                  Duration timeout) = 0;
    // Whether reading these would wait for the disk. If so, it fetches them, and calls OnFetched.
    virtual bool Prefetch(Reader reader, absl::Span<const Value> values) = 0;
  };

  // Both outlive it.
  ReadGate(const ReplicaStatus* status, Host* host)
      : status_(*status), host_(*host) {}
  ReadGate(const ReadGate&) = delete;
  ReadGate& operator=(const ReadGate&) = delete;

  void Read(Reader reader, ReadNeeds needs, Serve serve, Refuse refuse);
  // The same with another barrier than that of `needs.freshness`.
  void ReadAfter(Command barrier, Reader reader, ReadNeeds needs, Serve serve,
                 Refuse refuse);
  // Must follow for each reader, unless it has nothing here.
  void Cancel(Reader reader);

  // --- For the slices of long reads, and for listeners of writes ---

  // Whether steps 1 and 3 would pass now.
  bool IsOpen(AllowedStates allowed) const;
  // Serves it if so, and returns that.
  bool TryRead(AllowedStates allowed,
               absl::FunctionRef<void(const StoreView&)> serve) const;
  // Step 5. After true, ask again once the reader no longer IsFetching. That answer is false, so
  // a read makes progress even if nothing stays cached.
  bool AwaitsValues(Reader reader,
                    absl::FunctionRef<std::vector<Value>()> values);
  // In place of that second question: whether the first one was answered with true.
  bool TakeAwaited(Reader reader) { return awaited_.erase(reader) > 0; }
  // Starts to fetch them, and returns false if all are cached.
  bool Prefetch(Reader reader, absl::Span<const Value> values);
  bool IsFetching(Reader reader) const { return fetches_.contains(reader); }

  // --- For the host ---

  void OnBarrier(Reader reader, const Reply& reply);
  void OnFetched(Reader reader);
  // By NextDeadline, and also between two long writes.
  void Poll();
  Time NextDeadline() const;
  // Those with a read at step 3 or 5.
  std::set<Reader> WaitingReaders() const;
  bool IsIdle() const { return at_barrier_.empty() && waiting_.empty(); }

 private:
  struct Pending {
    ReadNeeds needs;
    Serve serve;
    Refuse refuse;
    Time since = kNever;  // Of its present wait.
    bool awaits_disk = false;
  };

  void Enter(Reader reader, Pending&& read);
  // Takes steps 3 to 5. Not set: the read must wait.
  std::optional<absl::Status> Advance(Reader reader, Pending& read);
  bool IsBlocked(Reader reader, const Pending& read) const;
  Time DeadlineOf(const Pending& read) const;
  Time EarliestDeadline() const;
  void AwaitBarrier(Command&& barrier, Reader reader, Pending&& read);
  void Finish(const Pending& read, const absl::Status& outcome) const;

  const ReplicaStatus& status_;
  Host& host_;
  std::map<std::pair<Reader, RequestId>, Pending> at_barrier_;
  std::multimap<Reader, Pending> waiting_;
  std::multiset<Reader> fetches_;  // One for each that is under way.
  std::set<Reader> awaited_;
  // While a write is half applied, no read can leave before this. So many of them cost no time.
  Time blocked_until_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_READ_GATE_H_
