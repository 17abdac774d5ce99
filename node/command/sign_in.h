// How the subcommands reach the node that --addr names, and who they say they are.

#ifndef DISTDB_NODE_COMMAND_SIGN_IN_H_
#define DISTDB_NODE_COMMAND_SIGN_IN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/command/database_client.h"

namespace distdb {

// The flags that Connect reads, and more behind them.
std::vector<absl::string_view> WithConnectFlags(
    std::vector<absl::string_view> more = {});

// The flags that ConnectToData reads, followed by `more`.
std::vector<absl::string_view> WithDataFlags(
    std::vector<absl::string_view> more = {});

// Of --password_file; empty where that is not given. Passwords are no arguments, as all
// users of a machine can see these.
absl::StatusOr<std::string> ReadPasswordFile();

// Of DISTDB_PASSWORD; empty where there is none.
std::string PasswordOfEnvironment();

// InvalidArgument names a flag that is wrong. `dir`: the folder of a cluster's files, which
// say what no flag does; may be empty. Of the nodes there, the one of the number `last` is asked
// last: it is about to go, or its machine is dead and takes seconds to say nothing.
absl::StatusOr<DatabaseClient> ConnectAsAsked(const std::string& dir,
                                              uint32_t last = 0);
// The same without connecting.
absl::StatusOr<DatabaseClient::Access> AccessAsAsked(const std::string& dir,
                                                     uint32_t last = 0);

// The credentials for the endpoints of `application`, or with "" for the other members, without
// addresses. Neither side gets the password of the other.
absl::StatusOr<DatabaseClient::Access> AccessToMembers(
    const std::string& dir, const std::string& application);

// For commands that read or write keys. If --dir has endpoints, it connects to those of the
// application --for, or of the only one, because a voter is not trusted with data.
absl::StatusOr<DatabaseClient> ConnectToData();

// Tells why that failed, and returns the exit code.
int FailToConnect(const absl::Status& status);

// Whether --dir or --addr is given.
bool NamesCluster();
// Whether the configuration files in --dir say mode ordered. A node may lie about that.
bool IsOrderedByFiles();

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_SIGN_IN_H_
