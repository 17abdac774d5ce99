// What a replica says of the leader that it has left, for the node's log.

#ifndef DISTDB_NODE_STATUS_LAST_LEADER_H_
#define DISTDB_NODE_STATUS_LAST_LEADER_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/protocol/state_listener.h"
#include "core/replicator.h"

namespace distdb {

// "was slow", for example. Empty where the mode does not say.
inline std::string WhyLeaderWent(const Replicator& replicator) {
  struct Listener final : StateListener {
    void OnVotes(const InstanceId&, absl::string_view, const Digest&, NodeSet,
                 int) override {}
    void OnChoice(const InstanceId&, absl::string_view,
                  const Digest&) override {}
    void OnNote(const InstanceId&, absl::string_view, std::string) override {}
    void OnLine(absl::string_view, absl::string_view what,
                std::string text) override {
      if (what == "last leader") why = std::move(text);
    }

    std::string why;
  } listener;
  replicator.Describe(listener);
  return listener.why;
}

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_LAST_LEADER_H_
