#include "sim/command/fuzz.h"

#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sim/campaign/mode_mix.h"
#include "sim/campaign/results_file.h"
#include "sim/command/interrupt.h"
#include "sim/command/summary.h"
#include "sim/external/node_program.h"
#include "sim/run/run.h"
#include "sim/run/workers.h"
#include "sim/run/write_file.h"
#include "sim/trace/tracer.h"
#include "sim/trace/write_trace.h"

namespace distdb::sim {
namespace {

using Clock = std::chrono::steady_clock;

double SecondsSince(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

// Whether traces go to standard output, and all else to standard error.
bool Streams(const Flags& flags) { return flags.traces == kTraceStream; }

// Whether nobody reads standard output any more.
bool IsOutputClosed() {
  pollfd output = {.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return poll(&output, 1, 0) > 0 && (output.revents & POLLERR) != 0;
}

std::string TraceFile(uint64_t seed, const Flags& flags) {
  return absl::StrCat(flags.traces, "/seed-", seed, ".ndjson");
}

RunResult RunTraced(uint64_t seed, const Flags& flags, SeedReport& report) {
  const Plan plan = PlanOfSeed(seed, flags.run);
  report.untraced = WhyUntraced(plan);
  const auto trace = MakeTracer(plan, absl::StrCat("seed ", seed));
  if (trace == nullptr) return RunSeed(seed, flags.run);
  Observer* const watching[] = {trace.get()};
  const RunResult result = RunSeed(seed, flags.run, watching);
  const absl::Status written =
      WriteTrace(trace->Text(), Streams(flags) ? std::string(kTraceStream)
                                               : TraceFile(seed, flags));
  if (!written.ok()) report.trace_error = errno != 0 ? errno : EIO;
  return result;
}

SeedReport RunOne(uint64_t seed, const RunOptions& options, const Flags& flags,
                  const SeedRunner& run) {
  SeedReport report;
  RunResult result;
  try {
    const bool is_traced = !flags.traces.empty();
    if (is_traced) result = RunTraced(seed, flags, report);
    if (run != nullptr) result = run(seed, options);
    if (run == nullptr && !is_traced) result = RunSeed(seed, options);
  } catch (const ProgramError& error) {
    absl::string_view(error.what())
        .copy(report.error.data(), report.error.size() - 1);
  }
  report.outputs = result.outputs;
  report.events = result.events;
  report.mode = result.mode;
  report.nodes = static_cast<uint8_t>(result.nodes);
  report.faults = result.faults;
  report.excused = result.excused;
  report.gave_up = result.gave_up;
  report.checked = result.checked;
  report.failed = result.violation.has_value();
  if (const auto& violation = result.violation) {
    report.property = violation->property;
    CauseOf(*violation).copy(report.cause.data(), report.cause.size() - 1);
  }
  return report;
}

// A line that is written over on a terminal, and one now and then elsewhere.
class ProgressLine {
 public:
  explicit ProgressLine(Clock::time_point start)
      : start_(start), is_terminal_(isatty(STDERR_FILENO) == 1) {}

  void Show(const Results& results, uint64_t seeds,
            std::optional<Duration> time) {
    const double now = SecondsSince(start_);
    if (now < next_) return;
    next_ = now + (is_terminal_ ? 0.2 : 10.0);
    if (now < 1.0 && !is_terminal_) return;
    const Results::Runs& total = results.total;
    const std::string line = absl::StrFormat(
        "%d seeds, %d failed, %d seeds/s, %d events/s", total.seeds,
        total.failed, results.PerSecond(total.seeds),
        results.PerSecond(total.events));
    std::string left;
    if (seeds > 0 && results.total.seeds > 0) {
      const double share =
          static_cast<double>(results.total.seeds) / static_cast<double>(seeds);
      double end = results.Seconds() / share;
      if (time.has_value())
        end = std::min(end, static_cast<double>(*time) / kSecond);
      left = absl::StrFormat(", %.0f s left",
                             std::max(end - results.Seconds(), 0.0));
    }
    std::fprintf(stderr, is_terminal_ ? "\r%s%s  " : "%s%s\n", line.c_str(),
                 left.c_str());
  }

  void Clear() {
    if (is_terminal_) std::fprintf(stderr, "\r%70s\r", "");
  }

 private:
  const Clock::time_point start_;
  const bool is_terminal_;
  double next_ = 0;
};

// Makes the folder for traces, or says why there is none.
bool MakeFolder(const std::string& path) {
  struct stat found = {};
  if (mkdir(path.c_str(), 0777) == 0) return true;
  int error = errno;
  if (error == EEXIST && stat(path.c_str(), &found) == 0) {
    if (S_ISDIR(found.st_mode)) return true;
    error = ENOTDIR;
  }
  std::fprintf(stderr, "sim: --traces=%s: cannot create the directory: %s\n",
               path.c_str(), std::strerror(error));
  return false;
}

// Empty results, or with --resume those of --json if that file exists.
absl::StatusOr<Results> InitialResults(const Flags& flags) {
  Results results;
  results.campaign = {.build = flags.json.empty() ? "" : BuildOfThisProgram(),
                      .options = (flags.all_modes ? " --mode=all" : "") +
                                 PrintOptions(flags.run),
                      .first_seed = flags.first_seed,
                      .seeds = flags.seeds.value_or(0),
                      .shards = flags.shard.count};
  if (!flags.resume) return results;
  absl::StatusOr<Results> saved = ReadResults(flags.json);
  if (absl::IsNotFound(saved.status())) return results;
  if (!saved.ok()) return saved;
  absl::Status same = results.campaign.CheckSame(saved->campaign);
  if (saved->shards.size() != 1 || !saved->shards.contains(flags.shard.index)) {
    same.Update(absl::FailedPreconditionError("it belongs to another shard"));
  }
  if (same.ok()) return saved;
  return absl::FailedPreconditionError(absl::StrCat(
      "--resume: ", flags.json, ": ", same.message(),
      "; pass another --json file, or start over without --resume"));
}

// Runs one shard. Its workers count the shard's seeds from 0.
class ShardRunner {
 public:
  ShardRunner(const Flags& flags, const SeedRunner& run, Results results)
      : flags_(flags), run_(run), results_(std::move(results)) {}

  // Returns the exit code.
  absl::StatusOr<int> Run() {
    progress_.jobs = Streams(flags_)
                         ? 1
                         : flags_.jobs.value_or(std::max(
                               std::thread::hardware_concurrency(), 1u));
    progress_.complete = false;
    CatchInterrupts();
    // That a file cannot be written is known before hours have passed.
    if (absl::Status saved = Save(); !saved.ok()) return saved;
    unprinted_ = results_.failures;
    RunSeeds();
    PrintFailures(~uint64_t{0});
    const std::string missing = Missing();
    status_.Update(WriteResultFiles(results_, missing, flags_));
    if (!has_program_error_) PrintSummary(results_, missing, out_);
    if (!status_.ok()) return status_;
    if (IsInterrupted() && !progress_.complete) {
      TellInterrupted("fuzz", progress_.seeds(),
                      flags_.seeds ? std::optional(seeds_) : std::nullopt);
    } else if (!progress_.complete) {
      std::fprintf(stderr,
                   "sim: fuzz: no run finished within the time limit; increase "
                   "--time\n");
      return 1;
    }
    return ExitCodeOf(results_, missing);
  }

 private:
  static constexpr uint64_t kEndless = uint64_t{1} << 48;
  static constexpr double kSaveSeconds = 5;

  uint64_t SeedOf(uint64_t number) const {
    return flags_.first_seed + flags_.shard.index + number * flags_.shard.count;
  }
  const RunOptions& OptionsOf(uint64_t seed) const {
    return flags_.all_modes ? mix_.OptionsOf(seed) : flags_.run;
  }
  std::string Missing() const {
    return results_.Missing(/*needs_all_shards=*/false);
  }

  // A terminal or a pipe gets the final results only.
  absl::Status Save() const {
    Flags files = flags_;
    for (std::string* path : {&files.json, &files.junit, &files.report}) {
      std::error_code error;
      if (std::filesystem::is_other(*path, error)) path->clear();
    }
    return WriteResultFiles(results_, Missing(), files);
  }

  // Whoever closes the stream of traces has seen enough.
  bool HasRunEnough() const {
    return (flags_.time.has_value() &&
            progress_.seconds >= static_cast<double>(*flags_.time) / kSecond) ||
           (Streams(flags_) && IsOutputClosed());
  }

  void RunSeeds() {
    const Clock::time_point start = Clock::now();
    const double earlier = progress_.seconds;
    double saved_at = earlier;
    ProgressLine line(start);
    Workers workers(progress_.next, seeds_ - progress_.next,
                    static_cast<int>(progress_.jobs), [this](uint64_t number) {
                      SeedReport report;
                      if (!progress_.HasRun(number)) {
                        report =
                            RunOne(SeedOf(number), OptionsOf(SeedOf(number)),
                                   flags_, run_);
                      }
                      report.seed = number;
                      return report;
                    });
    std::vector<SeedReport> reports;
    while (!workers.done() && !IsInterrupted() && status_.ok() &&
           !HasRunEnough()) {
      reports.clear();
      workers.Collect(/*milliseconds=*/100, reports);
      for (const SeedReport& report : reports) Add(report);
      progress_.seconds = earlier + SecondsSince(start);
      line.Show(results_, flags_.seeds ? seeds_ : 0, flags_.time);
      PrintFailures(SeedOf(workers.Frontier()));
      if (progress_.seconds >= saved_at + kSaveSeconds) {
        saved_at = progress_.seconds;
        status_.Update(Save());
      }
    }
    line.Clear();
    progress_.complete =
        status_.ok() &&
        (progress_.next == seeds_ || (HasRunEnough() && progress_.seeds() > 0));
  }

  void Add(SeedReport report) {
    if (progress_.HasRun(report.seed)) return;
    if (report.error[0] != 0) {
      has_program_error_ = true;
      return status_.Update(absl::InvalidArgumentError(absl::StrCat(
          "seed ", SeedOf(report.seed), ": ", report.error.data())));
    }
    progress_.NoteRun(report.seed);
    const uint64_t seed = report.seed = SeedOf(report.seed);
    const std::string options =
        report.failed ? PrintOptions(OptionsOf(seed)) : "";
    results_.Add(report, options);
    if (report.failed) {
      unprinted_[seed] = {seed, options,
                          std::string(PropertyName(report.property))};
    }
    if (report.trace_error == 0 || report.trace_error == EPIPE) return;
    status_.Update(absl::UnavailableError(absl::StrCat(
        "fuzz: stopped because a trace cannot be written: ",
        Streams(flags_) ? "standard output" : TraceFile(seed, flags_), ": ",
        std::strerror(report.trace_error),
        "; free up space, or pass another --traces")));
  }

  // Failures of seeds below `frontier`: none comes before them any more.
  void PrintFailures(uint64_t frontier) {
    while (!unprinted_.empty() && unprinted_.begin()->first < frontier) {
      PrintFailure(unprinted_.begin()->second, out_);
      unprinted_.erase(unprinted_.begin());
    }
    std::fflush(out_);
  }

  const Flags& flags_;
  const SeedRunner& run_;
  const ModeMix mix_{flags_.run};
  const uint64_t seeds_ = flags_.shard.ShareOf(flags_.seeds.value_or(kEndless));
  std::FILE* const out_ = Streams(flags_) ? stderr : stdout;
  Results results_;
  ShardProgress& progress_ = results_.shards[flags_.shard.index];
  std::map<uint64_t, Results::Failure> unprinted_;
  absl::Status status_;
  bool has_program_error_ = false;
};

// Tells Bazel that the test shards itself, and puts results where it collects them.
absl::Status JoinBazelTest(Flags& flags) {
  if (flags.junit.empty()) flags.junit = EnvironmentVariable("XML_OUTPUT_FILE");
  const std::string outputs =
      EnvironmentVariable("TEST_UNDECLARED_OUTPUTS_DIR");
  if (flags.json.empty() && !outputs.empty()) {
    flags.json = absl::StrCat(outputs, "/shard-", flags.shard.index, ".json");
  }
  const std::string status = EnvironmentVariable("TEST_SHARD_STATUS_FILE");
  return status.empty() ? absl::OkStatus() : WriteFile("", status);
}

absl::StatusOr<int> RunShard(Flags flags, const SeedRunner& run) {
  if (flags.is_bazel_test) {
    if (absl::Status joined = JoinBazelTest(flags); !joined.ok()) return joined;
  }
  for (std::string* path : {&flags.json, &flags.junit, &flags.report}) {
    absl::StrReplaceAll({{"{shard}", absl::StrCat(flags.shard.index)}}, path);
  }
  absl::StatusOr<Results> results = InitialResults(flags);
  if (!results.ok()) return RefuseCampaign(results.status().message(), flags);
  return ShardRunner(flags, run, *std::move(results)).Run();
}

}  // namespace

int Fuzz(const Flags& flags, const SeedRunner& run) {
  if (!flags.traces.empty() && !Streams(flags) && !MakeFolder(flags.traces)) {
    return 2;
  }
  // That nobody reads the traces any more must not kill a worker.
  if (Streams(flags)) signal(SIGPIPE, SIG_IGN);
  const absl::StatusOr<int> code = RunShard(flags, run);
  if (!code.ok()) absl::FPrintF(stderr, "sim: %s\n", code.status().message());
  return code.value_or(2);
}

}  // namespace distdb::sim
