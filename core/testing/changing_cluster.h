// ChangingCluster: replicas whose members come and go, in a mode whose log says who is one.
// The test is the operator, who also stops the process of whoever has gone.

#ifndef DISTDB_CORE_TESTING_CHANGING_CLUSTER_H_
#define DISTDB_CORE_TESTING_CHANGING_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/config.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/protocol/next_members.h"
#include "core/protocol/signer.h"
#include "core/replicator.h"
#include "core/testing/cluster.h"

namespace distdb::testing {

class ChangingCluster {
 public:
  static constexpr int kNumbers = 6;

  // The first `members` are there from the beginning.
  ChangingCluster(Mode mode, int members,
                  uint32_t entry_format = kLatestEntryFormat);
  ~ChangingCluster();

  Cluster& cluster() { return cluster_; }
  const Replicator& ReplicatorOf(int node) {
    return cluster_.replica(node).replicator();
  }
  // As of the end of its log.
  const Members& ListOf(int node) { return *ReplicatorOf(node).LastMembers(); }
  // Who leads in the latest term, as it says itself; -1: nobody.
  int Leader();

  // Asks `node` for the next list.
  void Add(int node, int added);
  void Observe(int node, int added);
  void Remove(int node, int removed);
  void Replace(int node, int replaced);
  void Upgrade(int node, uint32_t entry_format = kLatestEntryFormat);
  void SetGrant(int node, const std::string& name,
                const std::optional<Grant>& grant);

  // A machine that is new gets a configuration with all that there are, and itself.
  void Start(int node);
  void Stop(int node);
  // Who has found out that it is none of them any more.
  void StopThoseThatHaveGone();

  // Whether two nodes talk: each knows the machine of the other one by its key.
  bool AreLinked(int a, int b) { return Knows(a, b) && Knows(b, a); }
  bool Knows(int node, int other);
  bool WasThereFirst(int node) const;
  // Whether the list has the machine that runs under that number.
  bool Names(const Members& list, int node) const;

  // Whether a write at `node` is answered OK.
  bool CanWrite(int node, const std::string& key = "name");

 private:
  // Of one machine.
  class Key;

  Members NamedList(int node);  // With its machines, also the first list.
  // With the machine that runs under that number, or will.
  void Bring(int node, int number, Arrival arrival);
  void Ask(int node, Members next);

  const Mode mode_;
  const int first_members_;
  TestDigester digester_;
  std::vector<std::unique_ptr<Key>> keys_;
  Key* key_of_[kNumbers] = {};  // Of the machine that has the number.
  Cluster cluster_;
};

}  // namespace distdb::testing

#endif  // DISTDB_CORE_TESTING_CHANGING_CLUSTER_H_
