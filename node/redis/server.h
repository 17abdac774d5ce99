// RespServer: serves clients that speak RESP2, the protocol of Redis, so that
// redis-cli, redis-benchmark and the client libraries work unmodified.
//
// README.md lists the commands. Our own, which the command line uses:
//
//   DISTDB.PUT key value [PX ms]           → "ORIGIN:SEQ", the write's token
//   DISTDB.DELETE key…                     → ["ORIGIN:SEQ", how many existed]
//   DISTDB.GET key [AT_LEAST ORIGIN:SEQ]   → the value, or nil
//   DISTDB.LIST prefix start limit [AT_LEAST ORIGIN:SEQ]
//                                          → [more 0|1, key, value, key, …]
//     `start` is inclusive; the next page starts at the last key and "\0"
//   DISTDB.NODES, DISTDB.STATUS [JSON]     → the Backend's lines
//   DISTDB.MEMBERS [ADD|REPLACE|REMOVE|LEAD …]   (node/members/encoding.h)
//   DISTDB.BACKUP 0|SESSION                → [session, last 0|1, page,
//                                             "CLUSTER", NODE]
//     0 begins a backup; its pages are for node/backup. HISTORY, USERS or EXPORT
//     after the 0 asks for more (node/api/backup_detail.h). With SKIPDAMAGED after
//     that, each reply ends with the keys that its page leaves out
//
// ORIGIN counts from 1. What cannot be done is refused with an error that says
// what to do instead.
//
// Order. Replies leave in the order of the requests, of which many are in
// flight together. A read waits for the earlier writes of its keys on its
// connection to be answered, and a write for the earlier reads of its keys, so
// that a pipeline sees its own writes and none from its future. SCAN and others
// that look at all keys wait for all earlier writes, and later writes for them.
// Writes of one connection take effect in their order. What other clients do
// may come between any two requests.
//
// Errors a client may meet, by their first word: ERR (the request is wrong),
// TRYAGAIN (too much in flight, or too few nodes up; nothing was done),
// UNAVAILABLE (the disk is full, nothing was done), TIMEOUT (a write may still
// take effect). A refusal leaves no gap in a pipeline (pipeline.h).
//
// Bounds, and what happens:
//   - beyond clients_max connections, or per_address_max of one address, the
//     newest is told so and closed;
//   - a client that has not signed in, where there are users, or not finished
//     its TLS handshake, is closed after sign_in_timeout, and earlier where
//     another one needs its place (admission.h). It may send small requests
//     only. Who tries many passwords is slowed down (sign_in_pace.h);
//   - a client may send all of a pipeline before it reads an answer: requests
//     and answers are kept in memory, up to client_bytes_max for one client and
//     all_clients_bytes_max for all. Beyond, a client is read only as it takes
//     its answers. One that then takes none for stuck_timeout waits for us as
//     we wait for it: its pipeline ends there, with an error that says so;
//   - what is queued between MULTI and EXEC counts there, too. Where that of all
//     clients takes half of all_clients_bytes_max, a transaction that gets large
//     is refused (multi.h);
//   - one that takes nothing of what is unsent for stall_timeout is closed, or
//     for crowded_stall_timeout if another client was refused for lack of a slot;
//   - a large request is refused if those that others are sending take all_clients_bytes_max;
//   - an answer of more than 32 MiB is refused;
//   - a request beyond the limits in request_parser.h is answered with an error
//     when all of it has come, and thrown away;
//   - one that is no RESP is answered with "-ERR Protocol error: …". Then the
//     connection is closed, as session.h tells, so that the error is read.
// Idle connections stay; those whose machine has vanished are found by TCP's
// keepalive (net/socket.h).
//
// Not thread-safe. Flush at the end of each loop turn.

#ifndef DISTDB_NODE_REDIS_SERVER_H_
#define DISTDB_NODE_REDIS_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "core/service/stall.h"
#include "net/descriptor_budget.h"
#include "net/event_loop.h"
#include "net/tls/client_port.h"
#include "net/unique_fd.h"
#include "node/api/backend.h"
#include "node/api/user_source.h"
#include "node/api/users.h"
#include "node/redis/command_stats.h"
#include "node/redis/subscriptions.h"

namespace distdb {

struct RespServerOptions {
  // From Listen().
  UniqueFd listener;
  size_t clients_max = 10'000;
  // Unless set, four fifths of that, and no limit for this machine itself.
  std::optional<size_t> per_address_max;
  // Shared with other ports; may be null. Without room there, the server counts as full.
  DescriptorBudget* descriptors = nullptr;
  Duration sign_in_timeout = 10 * kSecond;
  // Is told, at most once a minute, who was refused and why; may be null.
  std::function<void(absl::string_view what)> report;
  Users users;
  UserSource* user_source = nullptr;  // See CommandContext.
  // Null: clients talk in the clear.
  ClientTls tls;
  // Config::value_bytes_max.
  size_t value_bytes_max = kValueBytesMax;
  Duration stall_timeout = 60 * kSecond;
  Duration crowded_stall_timeout = service::kStallTime;
  // Of requests and answers that are kept in memory.
  size_t client_bytes_max = size_t{256} * 1024 * 1024;
  size_t all_clients_bytes_max = size_t{1024} * 1024 * 1024;
  Duration stuck_timeout = 5 * kSecond;
};

struct RespServerStats {
  uint64_t clients = 0;  // Now.
  uint64_t connections = 0;
  uint64_t refused_connections = 0;
  uint64_t refused_by_address = 0;  // Of those, for per_address_max.
  uint64_t strangers = 0;           // Now, among the clients (admission.h).
  uint64_t strangers_closed = 0;
  uint64_t failed_sign_ins = 0;
  uint64_t commands = 0;
  uint64_t protocol_errors = 0;
  uint64_t error_replies = 0;
  uint64_t keyspace_hits = 0;  // Keys that were read, and are there.
  uint64_t keyspace_misses = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  uint64_t channels = 0;  // Now, with subscribers.
  uint64_t patterns = 0;
  uint64_t clients_max = 0;
  uint64_t slow_readers_closed = 0;  // After stall_timeout.
  uint64_t pipelines_cut_off = 0;    // After stuck_timeout.
  uint64_t held_bytes = 0;  // Now, of requests and answers of all clients.
  std::vector<CommandStats::Use> uses;
};

class RespServer {
 public:
  virtual ~RespServer() = default;

  // Begins to accept. `loop` and `backend` outlive the server.
  static absl::StatusOr<std::unique_ptr<RespServer>> Create(
      RespServerOptions options, EventLoop* loop, Backend* backend);

  // The users from now on. Clients that have signed in stay, with the rights of today; but
  // a client of a user that there is no more, or that has another password, is closed. So is one
  // that loses rights while it waits for more than a write.
  virtual void SetUsers(Users users) = 0;
  // The node's ReadScope has shrunk. Clients that wait for a reply are closed.
  virtual void DropCheckedRequests() = 0;
  // For new connections. Requires that there was one before.
  virtual void SetTls(ClientTls tls) = 0;

  // The answer to an Execute. Replies to clients that have left are ignored.
  virtual void OnReply(Reply reply) = 0;

  // For those that subscribe to changes of keys (subscriptions.h).
  virtual bool HasSubscribers() const = 0;
  // They have missed changes, and the protocol has no other way to say so.
  virtual void DisconnectSubscribers() = 0;
  virtual void Publish(absl::string_view key, KeyEvent event) = 0;

  // Writes the replies of this turn, as far as the sockets take them.
  virtual void Flush() = 0;
  // For the keys of the events to Publish.
  virtual ReadGate& gate() = 0;

  // For an end in order: from now on nobody is accepted, and once it is idle,
  // every request that has come has its answer, and the client has been sent
  // it.
  virtual void StopAccepting() = 0;
  virtual bool IsIdle() const = 0;

  virtual RespServerStats Stats() const = 0;
  // About what its connections, requests and answers take.
  virtual size_t MemoryBytes() const = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SERVER_H_
