// Operator: carries out the procedures of a plan, one after the other, with the real commands.
//
// A command may be killed at any moment, and is repeated until it succeeds. What it reports as done
// must have taken effect.

#ifndef DISTDB_NODE_SIM_OPERATOR_H_
#define DISTDB_NODE_SIM_OPERATOR_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/epoch_changes.h"
#include "node/sim/plan.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

// How long anything may take once the faults have ended.
inline constexpr Duration kPatience = 180 * kSecond;

// Repeats `attempt` until it succeeds. Returns false if that takes longer than kPatience.
bool Persist(const Plan& plan, absl::FunctionRef<bool()> attempt);

class Operator {
 public:
  using Words = std::vector<std::string>;

  // All arguments outlive it. Backups and undos require a `reference`.
  Operator(const Plan& plan, Cluster* cluster, host::Host* host, Story* story,
           Reference* reference = nullptr)
      : plan_(plan),
        cluster_(*cluster),
        host_(*host),
        story_(*story),
        reference_(reference) {}

  // The late ones, or the others; but not the restore.
  void RunProcedures(bool has_healed);
  // `may_kill`: at a drawn moment, as a rule before its end.
  const host::Process& Run(const Words& words, bool may_kill = false);
  // Repeats the command until it succeeds, or `is_done`.
  void Insist(const Words& words,
              const std::function<bool()>& is_done = nullptr);
  void InsistOnBackup(const Words& words);
  void SetDice(Dice dice) { dice_ = dice; }
  // Does nothing unless Run has a command running.
  void SignalCommand(int signal);
  // The next node that a command writes files for is started there.
  host::Machine& ProvideMachine(bool votes);
  void AwaitFaultsOf(const Node& held);
  void Add(bool votes);
  void BackUp();
  void CheckEpochChanges() { epochs_.Check(); }
  // Each node whose certificate was renewed must come to serve the new one.
  void CheckCertificates();

 private:
  void Carry(Act act);
  // Whether the command succeeds, and prints `text`.
  bool Prints(const Words& words, absl::string_view text);
  void ExpectPrinted(const Words& words, absl::string_view text);

  void PutAndDelete();
  void Lead();
  void LookAround();
  void Replace();
  void Remove();
  // Stops the running command again and again, and writes meanwhile.
  void InterleaveWrites(Dice dice);
  // Of the last command, which has begun after so many entries of the reference.
  void CheckBackup(const std::string& file, size_t entries);
  void Compact();
  void RenewCertificate(const Node& node);
  void Move();
  void Reload();
  void BackUpSurvivor();

  const Plan& plan_;
  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  Reference* const reference_;
  EpochChanges epochs_{plan_, this, &cluster_, &host_, &story_};
  Dice dice_{0};
  host::Process* command_ = nullptr;  // The last one of Run.
  // Where a node is started for which a command has written the files, and whether it is to vote.
  host::Machine* next_machine_ = nullptr;
  bool next_votes_ = false;
  std::vector<const Node*> renewed_;
  std::vector<const Node*>
      left_out_;  // A move has not told them the addresses.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_OPERATOR_H_
