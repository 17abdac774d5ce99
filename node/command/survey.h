// Survey: what all members say of the cluster, and how much of that can be believed.
//
// Any f voters may lie. So a member counts as Byzantine only on the word of f + 1 voters, or by a
// proof that this command has checked. A lone node is believed only about damage to its own data.

#ifndef DISTDB_NODE_COMMAND_SURVEY_H_
#define DISTDB_NODE_COMMAND_SURVEY_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "node/command/database_client.h"

namespace distdb {

struct Survey {
  struct Answer {
    std::string status;
    DatabaseClient::Access access;  // To that node alone.
  };

  // Asks the members that the cluster directory names, all at once. Fails if none answers.
  static absl::StatusOr<Survey> Take(const std::string& dir);

  NodeSet Faulty() const;
  bool IsHealthy() const;
  // The node whose status agrees best with the others'.
  NodeId Speaker() const;
  // That status, with the health and the accusations that all answers show.
  std::string Status() const;
  // `members` is the speaker's array of them, from which this removes who is faulty.
  std::string StatusAsJson(const std::string& members) const;
  // The command that replaces a faulty member.
  std::string Remedy(NodeId faulty) const;

  std::string dir;
  NodeSet asked;
  NodeSet voters;
  int liars = 0;                     // So many voters may be Byzantine,
  int tolerated = 0;                 // and so many may fail.
  bool is_local = true;              // All members are on this machine.
  std::map<NodeId, Answer> answers;  // Not empty.
  NodeSet proven;                    // By a proof of equivocation.
};

// The members that one node's status calls Byzantine.
NodeSet FaultyInStatus(absl::string_view status);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_SURVEY_H_
