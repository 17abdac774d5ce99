// Health: whether this node can make progress.
//
// The host knows some causes at once: no leader, too few links, a disk that hangs.
// A periodic linearizable read finds the others, such as a one-way partition, a full
// disk or a leader that ignores this node.

#ifndef DISTDB_CORE_SERVICE_HEALTH_H_
#define DISTDB_CORE_SERVICE_HEALTH_H_

#include "core/base/types.h"
#include "core/service/host.h"
#include "core/service/steps.h"

namespace distdb::service {

class Health {
 public:
  static constexpr Duration kInterval = kSecond;
  // An election usually ends well within this time.
  static constexpr Duration kPatience = 3 * kSecond;
  // As etcd's request timeout. It allows for fsyncs of some seconds.
  static constexpr Duration kProbeTimeout = 7 * kSecond;

  // `host` and `steps` outlive it.
  Health(Host* host, Steps* steps)
      : host_(*host), steps_(*steps), healthy_at_(host->Now()) {}

  // Call it every kInterval. `probes`: whether some client depends on the result.
  void Check(bool probes);

  bool LacksLeader() const;
  // Whether that has lasted for kPatience.
  bool HasLostLeader() const {
    return LacksLeader() && host_.Now() >= healthy_at_ + kPatience;
  }

 private:
  Host& host_;
  Steps& steps_;
  Time healthy_at_;
  bool is_probing_ = false;
  bool is_stalled_ = false;  // The last probe has failed.
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_HEALTH_H_
