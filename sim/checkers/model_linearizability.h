// ModelLinearizability: the property Linearizability of a mode whose clients ask in
// words of their own. All of them see one object, in which each request takes effect at
// one moment between its call and its answer.
//
//   H: what was asked and answered, at all nodes of Honest
//   H has an order as transaction_history.h says, in which each answer is one that
//     ClientModel::answers allows after what comes before it
//
// What was never answered, or may have happened all the same, took effect at any time
// after its call, or never. What was refused did not. What an amnesiac answered is not
// believed, and what liars ask for nobody knows.
//
// It looks once, at the end of the run. A verdict names the few requests whose answers
// conflict, whether or not each other request takes effect, and however late.

#ifndef DISTDB_SIM_CHECKERS_MODEL_LINEARIZABILITY_H_
#define DISTDB_SIM_CHECKERS_MODEL_LINEARIZABILITY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/client_model.h"
#include "core/linearizability/register_history.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class ModelLinearizability final : public Checker {
 public:
  // `model` is not owned and outlives this.
  ModelLinearizability(const Population& population, Verdict* verdict,
                       const ClientModel* model)
      : Checker(population, verdict, kInRequests), model_(*model) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void Finish(Time at) override;

 private:
  struct Asked {
    NodeId node;
    RequestId request;
    std::string words;
    std::string answer;
    uint64_t called = 0;
    uint64_t answered = history::kNeverAnswered;
    Time called_at;
    Time answered_at;
    bool is_refused = false;
  };

  // Searches for an order as if only `answered`, ascending indexes into `asked_`, had
  // been answered. Returns a request that no order gets past.
  std::optional<size_t> Search(const std::vector<size_t>& answered,
                               bool* gives_up) const;
  std::string DescribeConflict(std::vector<size_t> answered,
                               size_t unexplained) const;

  const ClientModel& model_;
  uint64_t moment_ = 0;  // Counts what clients do and hear.
  std::vector<Asked> asked_;
  // Those that are not answered yet.
  std::map<std::pair<NodeId, RequestId>, size_t> waiting_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_MODEL_LINEARIZABILITY_H_
