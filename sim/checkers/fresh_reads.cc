#include "sim/checkers/fresh_reads.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/checkers/applied_index.h"

namespace distdb::sim {

void FreshReads::OnState(Time at, NodeId node, const Event& event,
                         const Effects& effects, const Replica& replica) {
  if (const auto* request = std::get_if<Request>(&event)) {
    const Get* const get = std::get_if<Get>(&request->command);
    const List* const list = std::get_if<List>(&request->command);
    // A new process may use the numbers of the last.
    const std::tuple key(node, request->client, request->request);
    needed_.erase(key);
    if ((get != nullptr && !get->stale) || (list != nullptr && !list->stale))
      needed_[key] = last_write_;
  }
  for (const Delivery& delivery : effects.delivered)
    last_write_ = std::max(last_write_, delivery.position);
  for (const Reply& reply : effects.replies) {
    const auto needed = needed_.extract({node, reply.client, reply.request});
    if (needed.empty() || !reply.status.ok() ||
        AppliedAt(replica) >= needed.mapped())
      continue;
    Defer(Property::kFreshReads, at, node,
          absl::StrCat("answers a read from entry ", AppliedAt(replica),
                       ", although entry ", needed.mapped(),
                       " was applied elsewhere before it began"));
  }
}

}  // namespace distdb::sim
