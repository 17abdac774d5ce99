// TtlGate: holds the writes that set a TTL while the node does not know the time (timekeeper.h).
//
// A client's later writes wait behind those, and share their fate. Other clients' writes pass.

#ifndef DISTDB_CORE_REPLICA_TTL_GATE_H_
#define DISTDB_CORE_REPLICA_TTL_GATE_H_

#include <cstddef>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/replica/timekeeper.h"

namespace distdb {

class TtlGate {
 public:
  TtlGate(const Config& config, const Timekeeper& time)
      : config_(config), time_(time) {}

  size_t bytes() const { return bytes_; }
  // When RefuseOverdue is due.
  Time deadline() const { return deadline_; }

  bool MustHold(const Request& request) const;
  // Returns false if too much waits already.
  bool Hold(const Request& request, Effects& effects);
  // All, once the time is known. Each has the rest of its timeout.
  std::vector<Request> TakeReleased(Effects& effects);
  void RefuseOverdue(const absl::Status& why, Effects& effects);

  void Fields(auto& archive) { archive(held_, clients_, bytes_, deadline_); }

 private:
  struct Held {
    Request request;
    Time since;

    void Fields(auto& archive) { archive(request, since); }
  };

  std::vector<Held> TakeAll();
  Time RefusalTime(const Held& held) const;
  void Add(Held held);

  const Config& config_;
  const Timekeeper& time_;
  std::vector<Held> held_;
  std::set<ClientId> clients_;
  size_t bytes_ = 0;
  Time deadline_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_TTL_GATE_H_
