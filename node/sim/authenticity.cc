#include "node/sim/authenticity.h"

#include <algorithm>
#include <functional>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/protocol/members.h"

namespace distdb::node_sim {
namespace {

size_t HashOf(const Message& message) {
  return std::hash<std::string>()(EncodeUnobserved(message));
}

// A node that is removed without a successor keeps its links for a moment, to learn of that.
bool KnowsReplaced(const Replica& replica, NodeId id, const Node& node) {
  const Members* const applied = replica.replicator().AppliedMembers();
  return applied != nullptr && applied->All().Contains(id) &&
         std::ranges::find(applied->gone, node.key) != applied->gone.end();
}

}  // namespace

Authenticity::Authenticity(const Cluster& cluster, Story* story)
    : cluster_(cluster), story_(*story) {}

const Node* Authenticity::Caller() const {
  return cluster_.Find(host::Host::Current()->self());
}

void Authenticity::BeforeStep(const Replica& replica, const Event& event) {
  const auto* const receive = std::get_if<Receive>(&event);
  const Node* const receiver = receive == nullptr ? nullptr : Caller();
  if (receiver == nullptr || receiver->is_byzantine) return;
  const int id = static_cast<int>(receive->from.value()) + 1;
  const size_t hash = HashOf(receive->message);
  const bool is_authentic =
      std::ranges::any_of(cluster_.all(), [&](const Node& sender) {
        return sender.id == id &&
               !KnowsReplaced(replica, receive->from, sender) &&
               (sender.is_byzantine || sent_[&sender].contains(hash));
      });
  story_.Expect(
      Own().authenticity, is_authentic,
      is_authentic
          ? ""
          : absl::StrCat(receiver->name(), " took a message from node ", id,
                         " that its present machine has not sent: ",
                         MessageKindName(receive->message.kind)));
}

void Authenticity::AfterStep(const Replica& /*replica*/, const Event& /*event*/,
                             const Effects& effects) {
  for (const auto* const all : {&effects.send, &effects.send_after_persist}) {
    for (const Envelope& envelope : *all) {
      sent_[Caller()].insert(HashOf(envelope.message));
    }
  }
}

}  // namespace distdb::node_sim
