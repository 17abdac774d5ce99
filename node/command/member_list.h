// How `distdb members` and `distdb grant` print a listing, as text or with --json.

#ifndef DISTDB_NODE_COMMAND_MEMBER_LIST_H_
#define DISTDB_NODE_COMMAND_MEMBER_LIST_H_

#include <optional>
#include <string>

#include "core/base/node_set.h"
#include "core/protocol/grants.h"
#include "node/command/database_client.h"
#include "node/members/encoding.h"

namespace distdb {

// The members that are proven to be Byzantine: by a Survey, or without `dir` by that node's word.
// Prints the remedy for each to standard error.
NodeSet FindFaulty(DatabaseClient& client, const std::string& dir);

// `text` is a node's listing.
void PrintMembers(const std::string& text, NodeSet faulty);
void PrintGrants(const std::optional<Grants>& grants);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_MEMBER_LIST_H_
