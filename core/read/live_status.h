// LiveStatus: the ReplicaStatus of a real Replica, for the node and the simulator.

#ifndef DISTDB_CORE_READ_LIVE_STATUS_H_
#define DISTDB_CORE_READ_LIVE_STATUS_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "core/protocol/entry_format.h"
#include "core/read/replica_status.h"
#include "core/replica.h"
#include "core/replica/health.h"

namespace distdb {

class LiveStatus final : public ReplicaStatus {
 public:
  struct Sources {
    bool has_log = true;
    // Returns null while the node is loading.
    std::function<const Replica*()> replica;
    // Whether this is a new endpoint, whose clients should retry until its grant is committed.
    std::function<bool()> awaits_first_grant = [] { return false; };
    std::function<const ReadScope*()> scope = [] { return nullptr; };
  };

  explicit LiveStatus(Sources sources) : sources_(std::move(sources)) {}

  bool IsLoading() const override { return replica() == nullptr; }
  bool ServesData() const override {
    return IsLoading() || replica()->ServesData() ||
           sources_.awaits_first_grant();
  }
  const ReadScope* Scope() const override { return sources_.scope(); }
  bool HasData() const override {
    return !IsLoading() && HasItsData(*replica());
  }
  bool HasLog() const override { return sources_.has_log; }
  bool HasGrants() const override {
    return !IsLoading() && replica()->grants() != nullptr;
  }
  uint32_t FirstFormat() const override {
    return IsLoading() ? kFirstEntryFormat
                       : FirstEntryFormat(replica()->config());
  }
  uint32_t Format() const override {
    return IsLoading() ? kFirstEntryFormat : replica()->EntryFormat();
  }
  Duration RequestTimeout() const override {
    return IsLoading() ? 0 : replica()->config().request_timeout;
  }
  int64_t LogTime() const override {
    return IsLoading() ? 0 : replica()->LogTime();
  }
  int64_t TimeLeftOf(int64_t lease) const override {
    return replica()->TimeLeftOf(lease);
  }
  absl::Status CheckKnowsTime() const override {
    return IsLoading() ? absl::OkStatus() : replica()->CheckKnowsTime();
  }
  int64_t ExpiriesAhead() const override {
    return IsLoading() ? 0 : replica()->ExpiriesAhead();
  }
  bool ExpiresByVotes() const override {
    return !IsLoading() && replica()->ExpiresByVotes();
  }

 private:
  const Replica* replica() const { return sources_.replica(); }
  const Store& store() const override {
    const Replica* const loaded = replica();
    return loaded == nullptr ? empty_ : loaded->store();
  }

  const Sources sources_;
  const Store empty_{};
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_LIVE_STATUS_H_
