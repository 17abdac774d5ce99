// Story: what happens in a run, line by line, and the first violation, which ends it.

#ifndef DISTDB_NODE_SIM_STORY_H_
#define DISTDB_NODE_SIM_STORY_H_

#include <cstdint>
#include <cstdio>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/sim/plan.h"
#include "sim/host/host.h"
#include "sim/observe/verdict.h"
#include "sim/run/run.h"

namespace distdb::node_sim {

using sim::Property;

// Those that //sim lacks.
struct OwnProperties {
  Property readiness;  // A node that reports ready serves.
  Property commands;   // A command that reports success has taken effect.
  Property revocation;
  Property whole_restore;
  Property locks;
  Property isolation;  // Others do not disturb a client.
  Property grants;
  Property authenticity;
  Property durability;
  Property recovery;  // A load that the cluster can carry is soon served again.
  Property light_load;  // Below half of the capacity, no put fails.
  Property stability;   // Overload alone costs no leader and no lease.
  Property traffic;     // Bytes sent per byte committed are bounded.
  Property space;       // Deleting and compacting frees disk space.
  Property
      one_disk;  // One full disk affects only its node, and only while the data does not fit.
  Property damage;       // A bad byte costs only what it has damaged.
  Property whole_state;  // Each copy or listing of the state has all of it.
  Property dialogues;
};
const OwnProperties& Own();
std::vector<Property> AllChecked();

struct Narration {
  std::FILE* out = nullptr;  // Null: nothing is printed.
  std::string violation;     // As an earlier run of the same plan has told it.
};

// The last requests and replies of a client, for the text of a violation.
class Transcript {
 public:
  // For the calling process, and a reply that has just come. Returns the new line.
  const std::string& Add(Time sent_at, absl::string_view node,
                         absl::string_view exchange);
  // It begins with a line break.
  std::string Text() const;

 private:
  std::deque<std::string> lines_;
};

class Story {
 public:
  // `host` outlives it.
  Story(host::Host* host, Narration narration)
      : host_(*host), narration_(std::move(narration)) {}

  bool is_printed() const { return narration_.out != nullptr; }
  void Tell(absl::string_view who, absl::string_view what);
  // Prints a client's operation only if it has failed, or the violation names it.
  void TellOperation(absl::string_view operation, bool has_failed);
  void Count(Act act) {
    result_.faults.Count(static_cast<sim::FaultName>(act));
  }
  // Each check of a property comes here, so the result can tell which were made.
  void Expect(Property property, bool holds, absl::string_view otherwise);
  // For names that no other client uses. It is above the explorers' lease IDs.
  int64_t NewNumber() { return ++number_; }
  void GiveUp() { result_.gave_up = true; }

  sim::RunResult Result() const;

 private:
  void Print(absl::string_view who, absl::string_view what) const;

  host::Host& host_;
  const Narration narration_;
  sim::RunResult result_;
  uint64_t hash_ = 0;
  int64_t number_ = 100;
};

// "1.234 s"
std::string TimeText(Time time);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_STORY_H_
