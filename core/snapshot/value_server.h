// ValueServer: answers the requests of peers for stored values (value_messages.h).
//
// Each peer has at most one request in progress, and each step sends one message or searches one
// slice of the store. A value that cannot be read is left out. Its run then counts as unreadable,
// since a repair does not change the position that the run names.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_SERVER_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/base/value.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/replicator.h"
#include "core/store/store.h"
#include "core/store/value_walk.h"

namespace distdb {

class ValueServer {
 public:
  // All arguments outlive it.
  ValueServer(const Config& config, const Store& store, Replicator* replicator)
      : config_(config), store_(store), replicator_(*replicator) {}

  void HandleWant(NodeId from, const Message& message, Effects& effects);
  // Returns whether it has asked for this record. `run` is null if that could not be read.
  bool HandleLoaded(Token token, const Payload* run);
  // The values that it will read once HandleLoaded is given this record.
  std::vector<Value> WantedOf(const Record& record) const;
  void Forget(NodeId peer) { jobs_.erase(peer); }
  // A write such as APPEND has replaced this value by one made from it. A peer whose copy is
  // damaged needs it for the same write, so the last ones can be found for a while.
  void Keep(Value consumed);
  void NoteTime(Time now);
  void Tick(Time now, Effects& effects);
  Time NextDeadline(Time now) const;

  void Fields(auto& archive) {
    archive(jobs_, last_served_, search_at_, report_at_, kept_, kept_bytes_,
            forget_at_);
  }

 private:
  struct Job {
    uint64_t index = 0;
    std::set<Digest> wanted;
    Token run;  // 0 in a repair.
    bool is_loading = false;
    // Of a request by key: the keys that are left, and the change of the first to look at next.
    std::deque<std::pair<Digest, std::string>> keys;
    uint64_t next_change = 0;
    uint64_t unsent = 0;
    std::optional<ValueWalk> search;
    std::deque<Value> found;
    size_t found_bytes = 0;

    bool IsSearching() const { return search.has_value() || !keys.empty(); }
    void Consider(Value value);
    void LookUpSome(const Store& store);
    void Fields(auto& archive) {
      archive(index, wanted, run, is_loading, keys, next_change, unsent, search,
              found, found_bytes);
    }
  };

  Time DeadlineOf(const Job& job, Time now) const;
  void Send(NodeId to, uint64_t index, std::string values,
            Effects& effects) const;
  // Returns whether all values could be read.
  bool SendSome(NodeId to, Job& job, Effects& effects) const;

  const Config& config_;
  const Store& store_;
  Replicator& replicator_;
  std::map<NodeId, Job> jobs_;
  std::deque<Value> kept_;
  size_t kept_bytes_ = 0;
  Time forget_at_ = kNever;
  NodeId last_served_;
  Time search_at_;
  Time report_at_;  // Each report of an unreadable run may cost a snapshot.
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_SERVER_H_
