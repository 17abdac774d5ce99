// The expected replies to requests that //sim's model does not know.
//
// Each line is `CHANNEL REQUEST => PATTERN` (see MatchPattern), and an indented line continues it.
// Any white space in a reply counts as one space. Each name of a channel is one connection.
//
//   redis…   inline commands, separated by "; ". Without any, it awaits a message.
//   etcd…    a method and its request in protobuf's text format, over the run's transport. "OK"
//            stands for a right header. "+METHOD" continues the stream, and "&METHOD" disconnects
//            after 2 s without a response.
//   grpc…    the same, but always over gRPC.
//   http     `METHOD PATH[; HEADER][ | BODY]`
//   distdb   a command of the program, for the run's cluster.
//   local    the same without the cluster's flags. After "&" it runs on, and @pid names it.
//   output   all that this process has printed. With "stop", it first gets SIGTERM.
//   file     `PATH` reads a file, and `PATH | TEXT` appends a line to it.
//   port     `PORT` makes new connections go to a local node with that client port.
//   sleep    waits for a second.
//
// A channel that ends in ":guest" authenticates as @guest with @secret, and one in ":nobody" not at
// all. @u is a word that is new in each dialogue. Dialogue and the audit set the other variables.

#ifndef DISTDB_NODE_SIM_DIALOGUE_SCRIPTS_H_
#define DISTDB_NODE_SIM_DIALOGUE_SCRIPTS_H_

namespace distdb::node_sim {

// For any mode.
extern const char kConnectionScript[];
extern const char kSubscriberScript[];
extern const char kHttpScript[];
extern const char kCommandScript[];
extern const char kStatusScript[];
// For the modes with a log.
extern const char kLuaScript[];
extern const char kLeaderScript[];
extern const char kEtcdErrorScript[];
extern const char kStreamScript[];
extern const char kElectionScript[];
extern const char kFlushScript[];
extern const char kRetentionScript[];
// Under grants.
extern const char kEndpointScript[];
// For a node that requires a password.
extern const char kPasswordScript[];
// The first adds the replicated user @guest, and the second changes and deletes it.
extern const char kAddUserScript[];
extern const char kDeleteUserScript[];
// For a @guest who may only read the keys that begin with "note".
extern const char kReaderScript[];

// Lists of clients and keys, and calls that are canceled. The second requires a log.
extern const char kClientListScript[];
extern const char kAbandonedCallsScript[];
// These need no cluster. The last one runs a node of its own.
extern const char kInitScript[];
extern const char kBadInputScript[];
extern const char kInstallationScript[];

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_DIALOGUE_SCRIPTS_H_
