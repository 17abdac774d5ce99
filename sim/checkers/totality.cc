#include "sim/checkers/totality.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void Totality::OnStep(Time at, NodeId node, const Event&,
                      const Effects& effects) {
  delivered_.Raise(node, effects);
  for (const Delivery& decided : effects.decided) {
    seen_.Raise(node, decided.instance);
  }
  if (!due_.has_value()) return;
  for (; !due_->empty() && at >= due_->front().first; due_->pop_front()) {
    Judge(at, due_->front().second & population().correct, old_,
          ", although the faults ended long ago");
  }
}

void Totality::Await(Time since, NodeSet nodes) {
  due_->emplace_back(since + std::min(patience_, kNever - since), nodes);
}

void Totality::OnRecovered(Time at, NodeId node, const Recovered& recovered) {
  if (due_.has_value() && !started_.Contains(node))
    Await(at, NodeSet::Of(node));
  started_.Insert(node);
  delivered_.Raise(node, recovered);
}

void Totality::OnHeal(Time at) {
  old_ = Farthest();
  due_.emplace();
  Await(at, started_);
}

std::vector<Seq> Totality::Farthest() const {
  std::vector<Seq> farthest;
  for (const NodeId origin : NodeSet::FirstN(delivered_.nodes())) {
    farthest.push_back(
        std::max(delivered_.Farthest(population().honest, origin),
                 seen_.Farthest(population().honest, origin)));
  }
  return farthest;
}

bool Totality::HaveAll(const std::vector<Seq>& seqs) const {
  for (size_t i = 0; i < seqs.size(); ++i) {
    const NodeId origin(static_cast<uint32_t>(i));
    const NodeSet behind =
        delivered_.Behind(population().correct, origin, seqs[i]);
    if (!behind.empty()) return false;
  }
  return true;
}

void Totality::Judge(Time at, NodeSet nodes, const std::vector<Seq>& seqs,
                     absl::string_view why) {
  for (size_t i = 0; i < seqs.size(); ++i) {
    const NodeId origin(static_cast<uint32_t>(i));
    const NodeSet behind = delivered_.Behind(nodes, origin, seqs[i]);
    if (behind.empty()) continue;
    // The first instance that someone lacks.
    Seq first = seqs[i];
    for (const NodeId node : behind) {
      first = std::min(first, delivered_.Of(node, origin) + 1);
    }
    const NodeSet lacking = delivered_.Behind(nodes, origin, first);
    NodeSet having(
        population().honest.bits() &
        ~delivered_.Behind(population().honest, origin, first).bits());
    const InstanceId id{Epoch(1), origin, first};
    const std::string done =
        population().has_one_log
            ? absl::StrCat(" applied proposal ", first.value(), " of ",
                           Describe(origin))
            : absl::StrCat(" delivered ", Describe(id));
    Report({.property = Property::kTotality,
            .at = at,
            .nodes = lacking,
            .instance = id,
            .what = absl::StrCat(Describe(having), done, ", ",
                                 Describe(lacking), " never did", why)});
    return;
  }
}

}  // namespace distdb::sim
