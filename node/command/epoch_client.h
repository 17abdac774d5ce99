// EpochClient: does the I/O of an epoch::Coordinator. It polls the nodes' client ports, and keeps
// DIR/members.current current.
//
// Each call runs on a thread of its own, so a node that hangs delays no other.

#ifndef DISTDB_NODE_COMMAND_EPOCH_CLIENT_H_
#define DISTDB_NODE_COMMAND_EPOCH_CLIENT_H_

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/epoch/coordinator.h"
#include "core/membership/listing.h"
#include "net/event_loop.h"
#include "net/tls/key_signer.h"
#include "node/command/database_client.h"
#include "node/config/config.pb.h"
#include "node/run/signal_watch.h"

namespace distdb {

class EpochClient {
 public:
  // `client` outlives it. From now on, SIGINT and SIGTERM make an operation end with Cancelled,
  // after it has resumed writes.
  static absl::StatusOr<std::unique_ptr<EpochClient>> Open(
      DatabaseClient* client, const std::string& dir);

  const epoch::Coordinator& coordinator() const { return *coordinator_; }
  const NodeConfig& config() const { return config_; }
  // The coordinator's members, with the directory's addresses.
  membership::Listing Listing() const;
  // Polls this address too. It may be empty.
  void AddAddress(const std::string& address);
  // Ends the polling of this address, unless a member has it.
  void ForgetAddress(const std::string& address);
  // The reasons of members that run, but take no part, as of the last survey.
  std::map<uint32_t, std::string> Refusals() const;

  // Each runs the coordinator's operation to its end.
  absl::Status Survey();
  absl::Status Change(const membership::ChangeRequest& request);
  absl::Status Cancel(bool is_sure);

 private:
  struct Contact {
    Endpoint address;
    std::optional<NodeId> node;
    std::string refusal;
    Time poll_at;
    // While a call runs, only its thread uses the connection.
    std::optional<DatabaseClient> connection;
    std::atomic<bool> has_returned = false;
    std::future<absl::StatusOr<std::string>> call;
  };

  EpochClient(DatabaseClient* client, std::string dir, NodeConfig config,
              const PrivateKey& admin);

  void FindMembers();
  void BeginCall(Contact& contact);
  void EndCall(Contact& contact, Duration interval);
  void RecordSwitch();
  // `pauses`: the operation pauses writes.
  absl::Status Run(bool pauses);

  DatabaseClient& client_;
  const std::string dir_;
  const NodeConfig config_;
  const KeySigner admin_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<SignalWatch> signals_;
  std::optional<epoch::Coordinator> coordinator_;
  std::optional<epoch::Directive> recorded_;
  std::map<std::string, Contact> contacts_;  // By address.
};

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_EPOCH_CLIENT_H_
