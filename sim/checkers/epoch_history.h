// EpochHistory: the properties of the data in a run with epoch changes (core/epoch/README.md).
//
//   NoLoss            each key enters the next epoch, and ends the run, with the newest write that
//                     any node ever delivers, a newer one, or a Byzantine member's. No read returns
//                     a state from before the node's epoch
//   Convergence       all keepers begin with equal stores, and in mode bracha all members end so
//   OneListPerNumber  all SWITCHes of an epoch have the same transition
//   Agreement         no two values are delivered in one instance
//
// A write is acknowledged only after its delivery. In mode broadcast, the deliveries of members
// that --yes has excluded do not count, and in the last epoch only a node's own do.

#ifndef DISTDB_SIM_CHECKERS_EPOCH_HISTORY_H_
#define DISTDB_SIM_CHECKERS_EPOCH_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/epoch/messages.h"
#include "core/replica.h"
#include "core/store/store.h"
#include "sim/checkers/checker.h"
#include "sim/choice/about.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class EpochHistory final : public StateChecker {
 public:
  // Both outlive it.
  EpochHistory(const Plan* plan, Verdict* verdict)
      : StateChecker({}, verdict), plan_(*plan) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  // A command has signed it.
  void NoteSwitch(Time at, const epoch::Directive& directive);
  // A keeper begins the configuration of this number with `log`.
  void NoteKeeper(Time at, NodeId node, uint32_t number,
                  absl::Span<const Record> log);
  // A Byzantine member has reported this mutation as pending.
  void NoteInvented(uint32_t number, const std::string& key,
                    const std::string& value);
  // What is wrong if the run ends with these members of the last epoch.
  std::optional<Violation> FindWrongStore(
      absl::Span<const Replica* const> replicas) const;

 private:
  struct Content {
    std::string Text() const;
    friend bool operator==(const Content&, const Content&) = default;

    std::optional<std::string> value;
    int64_t expires_at = kNoExpiry;
  };
  using Contents = std::map<std::string, Content>;
  struct Written {
    Version version;
    Content content;
    bool is_byzantine = false;
    NodeSet delivered_by;
  };
  struct OfEpoch {
    NodeId keeper = kNobody;  // The first to enter it,
    Contents first;           // and its store.
    std::map<std::string, std::vector<Written>> writes;
    std::optional<epoch::Transition> end;
    NodeSet excluded;
  };

  static Contents ContentsOf(const Store& store);
  static Content Find(const Contents& contents, const std::string& key);
  uint32_t NumberOf(Epoch of) const {
    return of.value() - plan_.config.epoch.value();
  }
  bool AreAlike(const Content& a, const Content& b) const;
  // These three return "" if all is well. Only the deliveries of `witnesses` count.
  std::string WhyWrong(const OfEpoch& history, const std::string& key,
                       const Content& held, NodeSet witnesses) const;
  std::string WhyWrong(const OfEpoch& history, const Contents& held,
                       NodeSet witnesses) const;
  std::string Difference(const Contents& a, const Contents& b) const;

  void NoteBatch(const InstanceId& id, const Payload& payload,
                 NodeSet delivered_by);
  void CheckEnd(Time at, uint32_t number);
  void CheckRead(Time at, NodeId node, uint32_t number, const Reply& reply);
  void Fail(Property property, Time at, NodeSet nodes, std::string what);

  const Plan& plan_;
  std::map<uint32_t, OfEpoch> epochs_;  // By the number of the configuration.
  std::map<InstanceId, Digest> digests_;
  std::map<RequestId, std::string> reads_;  // Their keys.
  int64_t latest_clock_ = 0;                // Of any store.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_EPOCH_HISTORY_H_
