#include "sim/checkers/applied_order.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace distdb::sim {

void AppliedOrder::Ask(NodeId node, size_t number, const Command& command) {
  if (const Write* write = std::get_if<Write>(&command)) {
    waiting_[node].push_back({number, write->mutations.size()});
  } else if (std::holds_alternative<Transaction>(command)) {
    waiting_[node].push_back({number, 0});
  }
}

void AppliedOrder::Refuse(NodeId node, size_t number) {
  std::deque<Waiting>& waiting = waiting_[node];
  const auto found =
      std::ranges::lower_bound(waiting, number, {}, &Waiting::number);
  if (found != waiting.end() && found->number == number) waiting.erase(found);
}

void AppliedOrder::NoteProposals(NodeId node, const Effects& effects) {
  if (effects.proposed.empty() && effects.forgotten == 0) return;
  std::deque<Waiting>& waiting = waiting_[node];
  for (const Proposal& proposal : effects.proposed) {
    ReadBatch(proposal.payload.bytes(), batch_);
    std::vector<size_t>& numbers = proposed_[proposal.instance];
    numbers.clear();  // A crash may have taken an earlier one back.
    size_t mutations = 0;
    auto transaction = batch_.transactions.begin();
    for (; !waiting.empty(); waiting.pop_front()) {
      // A write of several keys may have become a transaction, too.
      if (transaction != batch_.transactions.end() &&
          transaction->place <= mutations) {
        ++transaction;
      } else if (mutations < batch_.mutations.size()) {
        mutations += waiting.front().mutations;
      } else {
        break;
      }
      numbers.push_back(waiting.front().number);
    }
  }
  for (size_t i = 0; i < effects.forgotten && !waiting.empty(); ++i) {
    waiting.pop_front();
  }
}

std::vector<size_t> AppliedOrder::Take(const InstanceId& instance) {
  auto found = proposed_.extract(instance);
  return found.empty() ? std::vector<size_t>() : std::move(found.mapped());
}

}  // namespace distdb::sim
