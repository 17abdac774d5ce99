// StateListener: is told what a replicator holds, for people who look into a
// run. It gives digests and nodes the names that those people know.

#ifndef DISTDB_CORE_PROTOCOL_STATE_LISTENER_H_
#define DISTDB_CORE_PROTOCOL_STATE_LISTENER_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

class StateListener {
 public:
  // In an instance that is not delivered yet, `voters` have said `what` of this
  // digest; so many of them are enough.
  virtual void OnVotes(const InstanceId& id, absl::string_view what,
                       const Digest& digest, NodeSet voters, int enough) = 0;
  // What this node itself does with a digest: "echoes".
  virtual void OnChoice(const InstanceId& id, absl::string_view what,
                        const Digest& digest) = 0;
  // Anything else of an instance: "payload", "missing".
  virtual void OnNote(const InstanceId& id, absl::string_view what,
                      std::string text) = 0;
  // Anything else: "disk", "full", "records wait".
  virtual void OnLine(absl::string_view group, absl::string_view what,
                      std::string text) = 0;

 protected:
  ~StateListener() = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_STATE_LISTENER_H_
