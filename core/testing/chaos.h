// Chaos: members that come and go at random, in the middle of crashes, cut links, messages that
// are lost or late, full and lost disks, old copies of folders, and new leaders.
//
// At each moment no term has two leaders, all nodes apply the same entries, and no read misses
// what was answered before it. In the end no answered write is lost, and each member counts.

#ifndef DISTDB_CORE_TESTING_CHAOS_H_
#define DISTDB_CORE_TESTING_CHAOS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/config.h"
#include "core/members.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::testing {

class Chaos {
 public:
  Chaos(Mode mode, uint64_t seed);

  // `resumes`: now and then each replica makes way for one that goes on from its saved state.
  void Run(bool resumes = false);
  // Of all messages, with their times.
  uint64_t hash() const { return hash_; }

  // How much of each there was.
  uint32_t changes() const { return applied_.number; }
  int old_copies() const { return old_copies_; }
  int reads() const { return reads_; }

 private:
  static constexpr int kNumbers = ChangingCluster::kNumbers;

  uint64_t Draw(uint64_t n);
  int AnyNode() { return static_cast<int>(Draw(kNumbers)); }
  // By any list that somebody has.
  bool IsMember(int node);
  bool IsLost(const InFlight& sent);
  void Step();
  void Act();
  void Change(int node);
  void Crash(int node, size_t kept = 0);
  void StopThoseThatHaveGone();
  void ForgetLate(int node);
  uint64_t WritesAt(int node);
  void NoteLost(int node);
  bool MayBeReplaced(int node);
  void StartFromOldCopy(int node);
  void Read(int node);
  std::vector<std::string> Answered();

  void Heal();
  void Look();
  void LookAtReplies(int node);
  void LookAtDelivered(int node);
  void LookAtLeader(int node);
  void LookAtMember(int node, int leader);
  std::string Describe();

  const Mode mode_;
  uint64_t state_;
  ChangingCluster group_;
  Cluster& cluster_;

  // What happens in this run, and how often of 1,000.
  uint64_t lost_messages_ = 0;
  uint64_t late_messages_ = 0;
  bool fills_disks_ = false;
  bool replaces_ = false;
  bool changes_much_ = false;
  bool copies_ = false;

  uint64_t cut_ = 0;  // Those of one half do not hear the other one.
  bool is_healed_ = false;
  std::deque<InFlight> late_;  // Once more, some time.
  int lost_ = -1;              // Whose disk was lost last,
  uint64_t lost_at_ = 0;       // and how many writes there were.
  uint64_t keys_ = 0;
  uint64_t hash_ = 0;
  std::vector<std::string> asked_;
  int reads_ = 0;
  int old_copies_ = 0;

  size_t seen_replies_[kNumbers] = {};
  size_t seen_delivered_[kNumbers] = {};
  std::map<uint64_t, std::pair<InstanceId, std::string>> order_;
  std::map<uint64_t, int> leaders_;  // By term.
  Members applied_;
};

// So many seeds from 0 on, or $CHAOS_SEEDS from $CHAOS_FIRST on; returns what happened in them.
struct Happened {
  uint32_t changes = 0;
  int old_copies = 0;
  int reads = 0;
};
Happened RunChaos(Mode mode, uint64_t seeds);

// A field that a saved state lacks makes a run another one.
void ExpectSameWhenResumed(Mode mode, uint64_t seeds);

}  // namespace distdb::testing

#endif  // DISTDB_CORE_TESTING_CHAOS_H_
