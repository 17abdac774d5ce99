// EpochChanges: runs `members add`, `replace`, `remove` and `cancel` in modes bracha and broadcast,
// and checks their effects.
//
// A change takes milliseconds, so the plan's faults seldom hit one. This class injects further
// faults when a node saves its epoch state or swaps its logs, and has a client of its own.

#ifndef DISTDB_NODE_SIM_EPOCH_CHANGES_H_
#define DISTDB_NODE_SIM_EPOCH_CHANGES_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

class Operator;

class EpochChanges {
 public:
  // All arguments outlive it.
  EpochChanges(const Plan& plan, Operator* commands, Cluster* cluster,
               host::Host* host, Story* story)
      : plan_(plan),
        operator_(*commands),
        cluster_(*cluster),
        host_(*host),
        story_(*story) {}

  // `act` is kAdd, kReplace or kRemove.
  void Run(Act act, Dice dice);
  // After the faults: each correct node must list the right members, and have this class's writes.
  void Check();

 private:
  using Words = std::vector<std::string>;

  struct Change {
    Words words;
    std::vector<Node*> members;  // Of the old epoch, without a dead one.
    Node* leaver = nullptr;
    const host::Machine* new_machine = nullptr;
    bool is_sure = false;   // It passes --yes.
    bool excludes = false;  // That declares the members that are down dead.
  };
  // A fault that begins at a rename in the node's data directory.
  struct Trap {
    absl::string_view target;  // The end of the new name.
    int renames = 1;
    Act act = Act::kCrashAtCall;
    int calls = 1;  // From that rename to a crash.
    Duration length = 0;
  };

  void Prepare(Act act);
  void Retire(Node& node);
  const Node* NewNode() const;
  bool HasJoined() const;
  // Returns whether the change is complete.
  bool RunInterrupted();
  void Cancel();
  Words MaybeFromStaleCopy(Words words);
  void CheckPauseSurvivesBlackout();

  void SetTraps();
  void HandleRename(Node& node, absl::string_view target);
  void Inject(const Trap& trap, Node& node);
  void StartFault(std::function<void()> fault);

  // Sets a new key, and deletes it unless `keeps`. Returns it if that is acknowledged, or else "".
  std::string Write(const Node& node, bool keeps);
  // `old_key` was written before the change.
  [[noreturn]] void RunClient(const std::string& old_key, Dice dice);
  // Empty if the node has all writes.
  std::string FindLostWrite(const Node& node) const;

  const Plan& plan_;
  Operator& operator_;
  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  Dice dice_{0};
  Change change_;
  std::map<int, Trap> traps_;  // By node.
  // The command is interrupted when the nodes have saved their state so often. 0: never.
  int saves_left_ = 0;
  std::vector<const host::Process*> faults_;
  int keys_ = 0;
  std::map<std::string, bool> is_kept_;  // By key.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_EPOCH_CHANGES_H_
