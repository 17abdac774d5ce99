// ViewChangeMessages: the latest view-change message (LEFT) of each node.
//
// Such a message is a signed statement of what its sender has accepted. It can be
// megabytes long, so it is verified only when it is needed, and only once.

#ifndef DISTDB_CORE_ORDERED_VIEW_CHANGE_MESSAGES_H_
#define DISTDB_CORE_ORDERED_VIEW_CHANGE_MESSAGES_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/ordered/choice.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

class ViewChangeMessages {
 public:
  explicit ViewChangeMessages(const NodeState& node)
      : node_(node), latest_(static_cast<size_t>(node.config.nodes)) {}

  // The highest view that `sender` claims to have entered.
  View ViewOf(NodeId sender) const { return latest_[sender.value()].view; }
  // The other voters that claim to have left the installed view.
  NodeSet VotersInLaterViews() const {
    return node_.OtherVoters().Where([this](NodeId voter) {
      return ViewOf(voter) > node_.installed_view();
    });
  }
  const Payload& StatementOf(NodeId sender) const {
    return latest_[sender.value()].statement;
  }
  // Returns null unless `sender` has a valid statement for this node's view.
  const Witness* WitnessOf(NodeId sender) {
    Latest& latest = latest_[sender.value()];
    if (latest.view != node_.view()) return nullptr;
    if (!std::exchange(latest.is_checked, true)) {
      latest.witness = ReadStatement(node_.notary(), sender, latest.view,
                                     latest.statement.bytes());
    }
    return latest.witness.has_value() ? &*latest.witness : nullptr;
  }

  // Only a sender's first message for a view counts.
  void Add(NodeId sender, View view, const Payload& statement) {
    if (view > ViewOf(sender)) latest_[sender.value()] = {view, statement};
  }
  void Forget(NodeId sender) { latest_[sender.value()] = {}; }

  void Fields(auto& archive) { archive(InPlace{latest_}); }

 private:
  struct Latest {
    View view = 0;
    Payload statement;
    bool is_checked = false;
    std::optional<Witness> witness;

    void Fields(auto& archive) {
      archive(view, statement, is_checked, witness);
    }
  };

  const NodeState& node_;
  std::vector<Latest> latest_;  // By node.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_VIEW_CHANGE_MESSAGES_H_
