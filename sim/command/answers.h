// Answers: where the answers of a replayed run come from: a seed, a tape or a
// fuzzer's bytes.

#ifndef DISTDB_SIM_COMMAND_ANSWERS_H_
#define DISTDB_SIM_COMMAND_ANSWERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sim/choice/choice.h"
#include "sim/command/flags.h"
#include "sim/observe/observer.h"
#include "sim/plan/plan.h"
#include "sim/plan/run_options.h"
#include "sim/run/run.h"

namespace distdb::sim {

class Answers {
 public:
  // From --seed, --tape or --bytes. An error names the file, and the line.
  absl::Status Load(const Flags& flags);

  // "seed=3", "tape=FILE" or "bytes=FILE".
  const std::string& name() const { return name_; }

  const Tape& tape() const { return tape_; }  // Empty without --tape.

  // For one run. Must not outlive this.
  std::unique_ptr<Driver> NewDriver(const RunOptions& options) const;

  Plan DrawPlan(const RunOptions& options) const;
  // `record`, if given, becomes the tape of the run.
  RunResult Run(const RunOptions& options,
                absl::Span<Observer* const> observers, Tape* record = nullptr);

  // After a run of a tape: how many of its decisions came to nothing, and the
  // first ones; "" if all applied.
  std::string TellNotApplied() const;
  // For the last line: " not_applied=K" of a tape, or nothing.
  std::string Suffix() const;

 private:
  enum class From : uint8_t { kSeed, kTape, kBytes };

  void NoteNotApplied(const TapeDriver& driver);

  From from_ = From::kSeed;
  uint64_t seed_ = 0;
  std::string name_;
  Tape tape_;
  std::string bytes_;
  std::vector<std::string> not_applied_;  // As lines of the tape.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_ANSWERS_H_
