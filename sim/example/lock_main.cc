// The simulator with a lock service, and with a wrong one.
//
//   ./bazelw run //sim/example:lock -- fuzz --mode=lock --seeds=1000
//   ./bazelw run //sim/example:lock -- fuzz --mode=forgetful_lock --seeds=1000

#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "sim/checkers/own_property.h"
#include "sim/command/main.h"
#include "sim/example/lock.h"
#include "sim/plan/declaration.h"

namespace distdb::example {
namespace {

// No two nodes own the lock at one time.
class OneOwner final : public sim::OwnProperty {
 public:
  using OwnProperty::OwnProperty;

  void OnState(Time at, NodeId node, const Event&, const Effects&,
               const Replica&) override {
    const Lock* const lock = Find<Lock>(node);
    if (lock == nullptr) return;
    if (lock->OwnedFor() == 0) {
      owned_until_.erase(node);
      return;
    }
    // Also where its clock runs 5% fast, it owns the lock for so long.
    owned_until_[node] = at + lock->OwnedFor() * 95 / 100;
    for (const auto& [other, until] : owned_until_) {
      if (other == node || until <= at) continue;
      Fail(at, NodeSet::Of(node).With(other),
           absl::StrCat("p", node.value(), " owns the lock, and p",
                        other.value(), " does, too, for ",
                        (until - at) / kMillisecond, " ms more"));
    }
  }

 private:
  std::map<NodeId, Time> owned_until_;  // As of their last steps.
};

// A token is larger than all before it. Whether the lock is free depends on the time, so
// that it may always be busy.
constexpr ClientModel kClients = {
    .draw =
        [](uint64_t, uint64_t random) {
          return std::string(random % 3 == 2 ? "release" : "acquire");
        },
    .answers =
        [](std::string& state, absl::string_view, const std::string* answer) {
          if (answer == nullptr || !absl::StartsWith(*answer, "token ")) {
            return true;
          }
          uint64_t last = 0;
          uint64_t token = 0;
          if (!state.empty() && !absl::SimpleAtoi(state, &last)) return false;
          state = answer->substr(6);
          return absl::SimpleAtoi(state, &token) && token > last;
        }};

constexpr MessageRow kMessages[] = {
    RowOfMessage<Claim>("CLAIM", 'C'),
    RowOfMessage<Grant>("GRANT", 'G'),
    RowOfMessage<Release>("RELEASE", 'R'),
};
constexpr RecordRow kRecords[] = {
    RowOfRecord<Granted>("GRANTED"),
};
constexpr PropertyClaim kClaims[] = {
    {"OneOwner", ClaimedWhile::kAtMostFFail},
    {"Linearizability", ClaimedWhile::kAtMostFFail},
    {"Liveness", ClaimedWhile::kAtMostFFail},
};

constexpr ModeRow kLock = {
    .mode = Mode{203},
    .name = "lock",
    .faults_max = [](int nodes) { return (nodes - 1) / 2; },
    .nodes_needed = [](int nodes) { return nodes / 2 + 1; },
    .make = &Lock::Create<>,
    .claims = kClaims,
    .clients = &kClients,
    .messages = kMessages,
    .records = kRecords,
};

ModeRow Forgetful() {
  ModeRow row = kLock;
  row.mode = Mode{204};
  row.name = "forgetful_lock";
  row.make = &Lock::Create</*kForgets=*/true>;
  return row;
}

// It is no mistake where nodes never restart.
ModeRow InMemory() {
  ModeRow row = Forgetful();
  row.mode = Mode{205};
  row.name = "in_memory_lock";
  return row;
}

}  // namespace
}  // namespace distdb::example

int main(int argc, char** argv) {
  distdb::sim::AddProperty<distdb::example::OneOwner>("OneOwner");
  distdb::AddMode(distdb::example::kLock);
  distdb::AddMode(distdb::example::Forgetful());
  const distdb::ModeRow in_memory = distdb::example::InMemory();
  distdb::AddMode(in_memory);
  distdb::sim::Declare(
      in_memory.mode,
      {.timeout = distdb::example::Lock::kLease, .tolerates_restart = false});
  return distdb::sim::Main(argc, argv);
}
