#include "core/service/health.h"

#include "core/client/command.h"

namespace distdb::service {

void Health::Check(bool probes) {
  if (!LacksLeader()) healthy_at_ = host_.Now();
  if (!host_.status().HasLog() || is_probing_ || !(probes || is_stalled_))
    return;
  // A probe would only prolong an outage that is known.
  if (!host_.HasLeader()) return;
  is_probing_ = true;
  steps_.Execute({.timeout = kProbeTimeout}, Get{.keys_only = true},
                 [this](Reply& reply) {
                   is_probing_ = false;
                   // A read that is refused for load shows nothing.
                   if (!absl::IsResourceExhausted(reply.status))
                     is_stalled_ = !reply.status.ok();
                 });
}

bool Health::LacksLeader() const {
  return host_.status().HasLog() && (is_stalled_ || !host_.HasLeader());
}

}  // namespace distdb::service
