#include "core/membership/weak_quorum.h"

#include <iterator>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace distdb::membership {

WeakQuorum::WeakQuorum(KeysByNode voters, int faults)
    : voters_(std::move(voters)), faults_(faults) {
  DISTDB_CHECK(faults >= 0 && faults < std::ssize(*voters_),
               "some voter is correct");
}

bool WeakQuorum::Counts(NodeId node, const std::string& key) const {
  if (!voters_.has_value()) return true;
  return voters_->contains(node) && voters_->at(node) == key;
}

bool WeakQuorum::IsMetBy(const KeysByNode& senders) const {
  int count = 0;
  for (const auto& [node, key] : senders) count += Counts(node, key) ? 1 : 0;
  return count >= size();
}

}  // namespace distdb::membership
