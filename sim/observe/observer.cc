#include "sim/observe/observer.h"

namespace distdb::sim {

void Observer::OnBegin(const Replicas&) {}
void Observer::OnStep(Time, NodeId, const Event&, const Effects&) {}
void Observer::OnClock(Time, NodeId, const PeerClock&, Time) {}
void Observer::OnTransmission(Time, const Transmission&, const Message&) {}
void Observer::OnReply(Time, NodeId, const Reply&) {}
void Observer::OnStart(Time, NodeId, absl::Span<const Record>) {}
void Observer::OnRecovered(Time, NodeId, const Recovered&) {}
void Observer::OnCrash(Time, NodeId, Token) {}
void Observer::OnFsync(Time, NodeId, Token) {}
void Observer::OnPartition(Time, NodeSet, NodeSet, bool, bool) {}
void Observer::OnIncident(Time, NodeId, Incident, Duration) {}
void Observer::OnEpochChange(Time, NodeId, absl::string_view) {}
void Observer::OnHeal(Time) {}
void Observer::OnTampered(const Message&, const Message&) {}
void Observer::OnDecision(Time, NodeId, absl::string_view, absl::string_view) {}
void Observer::OnNodeState(Time, NodeId, absl::string_view) {}
void Observer::OnEnd() {}

absl::string_view FateName(Fate fate) {
  switch (fate) {
    case Fate::kSent:
      return "sent";
    case Fate::kDuplicated:
      return "duplicated";
    case Fate::kLost:
      return "lost";
    case Fate::kCut:
      return "cut";
    case Fate::kChannelDown:
      return "channel down";
    case Fate::kReceived:
      return "received";
    case Fate::kToCrashed:
      return "to a crashed node";
  }
  return "?";
}

}  // namespace distdb::sim
