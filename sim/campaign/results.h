// Results: what a campaign, or some of its shards, has run and found. They do
// not depend on the order in which seeds are added or shards are merged.
//
// The names in Fields are those of the file that --json writes (results_file.h).

#ifndef DISTDB_SIM_CAMPAIGN_RESULTS_H_
#define DISTDB_SIM_CAMPAIGN_RESULTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/observe/verdict.h"
#include "sim/run/seed_report.h"

namespace distdb::sim {

// Results can be resumed or merged only if all of this is equal.
struct Campaign {
  std::string build;    // Another build makes other runs of the same seeds.
  std::string options;  // As flags, each behind a space.
  uint64_t first_seed = 1;
  uint64_t seeds = 0;  // Of all shards together; 0 if only --time ends it.
  uint64_t shards = 1;

  std::string Arguments()
      const;  // "fuzz --seeds=100 --first_seed=1 --mode=all"
  // FailedPrecondition says how `other` differs.
  absl::Status CheckSame(const Campaign& other) const;

  void Fields(auto& field) {
    field("build", build);
    field("options", options);
    field("first_seed", first_seed);
    field("seeds", seeds);
    field("shards", shards);
  }
};

// The seeds of a shard are counted from 0. Jobs finish them out of order.
struct ShardProgress {
  uint64_t next = 0;         // All before this one have run,
  std::set<uint64_t> ahead;  // and so have these.
  bool complete = false;     // It has used up its seeds or its --time.
  double seconds = 0;
  uint64_t jobs = 1;

  bool HasRun(uint64_t number) const {
    return number < next || ahead.contains(number);
  }
  void NoteRun(uint64_t number);
  uint64_t seeds() const { return next + ahead.size(); }

  void Fields(auto& field) {
    field("next", next);
    field("ahead", ahead);
    field("complete", complete);
    field("seconds", seconds);
    field("jobs", jobs);
  }
};

struct Results {
  // The lowest seeds are listed. All failures are counted, and have a cause.
  static constexpr size_t kFailuresMax = 500;

  struct Runs {
    uint64_t seeds = 0;
    uint64_t failed = 0;
    uint64_t events = 0;

    void operator+=(const Runs& other);
    void Fields(auto& field) {
      field("seeds", seeds);
      field("failed", failed);
      field("events", events);
    }
  };
  struct Strikes {
    uint64_t count = 0;
    uint64_t seeds = 0;

    void operator+=(const Strikes& other);
    void Fields(auto& field) {
      field("count", count);
      field("seeds", seeds);
    }
  };
  struct Failure {
    uint64_t seed = 0;
    std::string options;
    std::string property;
    uint64_t events = 0;

    std::string Flags() const;  // "--seed=7 --mode=raft"
    void Fields(auto& field) {
      field("seed", seed);
      field("options", options);
      field("property", property);
      field("events", events);
    }
  };
  struct Cause {
    uint64_t seeds = 0;
    Failure shortest;

    void operator+=(const Cause& other);
    void Fields(auto& field) {
      field("seeds", seeds);
      field("shortest", shortest);
    }
  };
  template <typename T>
  using ByName = std::map<std::string, T>;

  Campaign campaign;
  std::map<uint64_t, ShardProgress> shards;
  Runs total;
  // These two lack the seeds that killed their process.
  ByName<Runs> modes;
  std::map<uint64_t, Runs> sizes;  // By the number of nodes.
  ByName<Runs> properties;         // The runs that checked it.
  ByName<Strikes> faults;
  std::map<uint64_t, Failure> failures;  // By seed.
  ByName<Cause> causes;
  ByName<uint64_t> untraced;  // By reason.
  uint64_t excused = 0;       // These two count seeds; see RunResult.
  uint64_t gave_up = 0;
  // "decisions" and "replies", if the mode is declared. Earlier releases' files lack them.
  ByName<uint64_t> outputs;

  // `options` are the flags that replay the seed, if it has failed.
  void Add(const SeedReport& report, const std::string& options);
  // Refuses another campaign, and a shard that is here already.
  absl::Status Merge(const Results& other);

  // What is missing, for a person. Empty if the shards that are here are complete
  // and, with `needs_all_shards`, none is absent.
  std::string Missing(bool needs_all_shards) const;
  std::vector<std::string> UncheckedProperties() const;
  // Those that the modes which have run can have.
  std::vector<absl::string_view> RelevantFaults() const;
  std::vector<std::pair<std::string, Cause>> CausesByFrequency() const;
  Strikes StrikesOf(absl::string_view fault) const;
  double Seconds() const;  // Of the slowest shard.
  uint64_t PerSecond(uint64_t count) const;
  double PercentOfSeeds(uint64_t count) const;

  void Fields(auto& field) {
    field("campaign", campaign);
    field("shards", shards);
    field("total", total);
    field("modes", modes);
    field("sizes", sizes);
    field("properties", properties);
    field("faults", faults);
    field("failures", failures);
    field("causes", causes);
    field("untraced", untraced);
    field("excused", excused);
    field("gave_up", gave_up);
  }
};

// What failures of one kind have in common: the assertion that failed, or the
// checker's sentence with `_` for its nodes, numbers and values.
std::string CauseOf(const Violation& violation);

// A campaign without a failure that has not run to its end exits with this.
inline constexpr int kExitIncomplete = 3;

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_RESULTS_H_
