// WriteAhead: checks that no vote or acknowledgement leaves a node before its record is durable.
//
// It asks the machine's disk model, so it needs no power failure. A record is durable if its bytes
// are in the synced part of a log segment whose name is synced. The rules are:
//   1. A replica gets Persisted only for durable records. It acknowledges to peers and clients
//      only after that event, which //sim checks.
//   2. A message of Effects::send_after_persist enters a link only when the records of its step,
//      and all earlier ones, are durable. Of equal messages, only the first is checked.
//   3. A node takes no step while a power failure could undo the renaming of its members file or
//      of its epoch's state.

#ifndef DISTDB_NODE_SIM_WRITE_AHEAD_H_
#define DISTDB_NODE_SIM_WRITE_AHEAD_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/steps.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

class WriteAhead : private StepObserver {
 public:
  // Both arguments outlive it. It is made before the nodes start.
  WriteAhead(const Cluster& cluster, Story* story)
      : cluster_(cluster), story_(*story) {}

  // A process may reopen its log, which drops what its last replica has left unwritten.
  void NoteOpened(const host::Process& process) {
    std::erase_if(logs_, [&](const auto& each) {
      return each.first.first == process.id;
    });
  }

 private:
  using MessageKey =
      std::tuple<MessageKind, InstanceId, decltype(Digest::bytes)>;
  struct Unchecked {
    Token token;
    RecordKind kind;
    std::string bytes;
  };
  // What one replica has handed to its driver.
  struct Log {
    std::deque<Unchecked> unchecked;
    Token last;
    std::map<MessageKey, Token>
        needs;  // The last record that each message waits for.
    // Where the last durable record was found.
    std::string segment;
    size_t offset = 0;
  };
  // It stands for the records that a full disk has refused, until they get new tokens.
  static constexpr Token kRefused{UINT64_MAX};

  void BeforeStep(const Replica& replica, const Event& event) override;
  void AfterStep(const Replica& replica, const Event& event,
                 const Effects& effects) override;
  void BeforeSend(const Message& message) override;

  // Null if the calling process is no node of the cluster.
  const Node* Caller() const;
  Log& LogOf(const Node& node, Epoch epoch) {
    return logs_[{node.process->id, epoch}];
  }
  void CheckRenames(const Node& node);
  void CheckDurable(const Node& node, Log& log, Token last,
                    absl::string_view action);
  static bool FindOnDisk(const Node& node, Log& log, absl::string_view bytes);

  const Cluster& cluster_;
  Story& story_;
  std::map<std::pair<int, Epoch>, Log> logs_;  // By process ID and epoch.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_WRITE_AHEAD_H_
