// Sets of nodes in messages for the operator, who numbers them from 1.

#ifndef DISTDB_CORE_MEMBERSHIP_NODE_NAMES_H_
#define DISTDB_CORE_MEMBERSHIP_NODE_NAMES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb::membership {

// "node 4", "nodes 3 and 4". Requires at least one.
inline std::string Names(NodeSet nodes) {
  std::vector<uint32_t> numbers;
  for (const NodeId node : nodes) numbers.push_back(node.value() + 1);
  if (numbers.size() == 1) return absl::StrCat("node ", numbers[0]);
  const uint32_t last = numbers.back();
  numbers.pop_back();
  return absl::StrCat("nodes ", absl::StrJoin(numbers, ", "), " and ", last);
}

// "node 4 is", "nodes 3 and 4 are".
inline std::string NamesAre(NodeSet nodes) {
  return absl::StrCat(Names(nodes), nodes.size() == 1 ? " is" : " are");
}

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_NODE_NAMES_H_
