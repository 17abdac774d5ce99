#include "node/sim/world.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "node/sim/apply_hooks.h"
#include "node/sim/audit.h"
#include "node/sim/authenticity.h"
#include "node/sim/bad_byte.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/faults.h"
#include "node/sim/full_disks.h"
#include "node/sim/load.h"
#include "node/sim/operator.h"
#include "node/sim/program.h"
#include "node/sim/reference.h"
#include "node/sim/restoration.h"
#include "node/sim/story.h"
#include "node/sim/workload.h"
#include "node/sim/write_ahead.h"
#include "sim/host/host.h"
#include "sim/run/workers.h"

// Null unless the program measures its coverage.
extern "C" __attribute__((weak)) void __gcov_dump();

namespace distdb::node_sim {
namespace {

constexpr uint64_t kEventsMax = 5'000'000;
// So often in a row a node may report ready, and then fail a request.
constexpr int kFalseReadyMax = 8;

// A new cluster has all its voters.
Plan ForNewCluster(Plan plan) {
  plan.is_grown = false;
  return plan;
}

class World {
 public:
  World(const Plan& plan, const std::string& dir, const Narration& narration)
      : plan_(plan),
        dir_(dir),
        host_({.seed = plan.seed,
               .network = plan.network,
               .sync_time_max = plan.sync_time_max,
               .events_max = kEventsMax,
               .on_line = std::bind_front(&World::TellLine, this),
               .on_abort = std::bind_front(&World::NoteAbort, this)}),
        story_(&host_, narration) {}

  sim::RunResult Run() {
    const bool has_ended = host_.Run([this] { Play(); });
    story_.Expect(Property::kHang, has_ended,
                  "the run does not end; does a process spin?");
    sim::RunResult result = story_.Result();
    result.mode = plan_.mode;
    result.nodes = plan_.voters + plan_.endpoints;
    return result;
  }

 private:
  void TellLine(const host::Process& process, absl::string_view line) {
    constexpr size_t kLineBytesMax = 300;
    // The story has its own column for a node's time and number.
    if (const size_t end = line.find("] ");
        absl::StartsWith(line, "20") && end != line.npos)
      line.remove_prefix(end + 2);
    if (process.name == "init" && absl::StartsWith(line, "ssh ")) return;
    story_.Tell(process.name, absl::StrReplaceAll(line, {{dir_ + "/", ""},
                                                         {program_, "distdb"}})
                                  .substr(0, kLineBytesMax));
    if (absl::StartsWith(line, "serving clients on")) {
      for (WriteAhead& each : write_ahead_) each.NoteOpened(process);
    }
    // A restart would hide that it has stopped serving for good.
    if (!absl::StrContains(line, "has withdrawn from the cluster, and")) return;
    const Node* const node = cluster_.Find(process);
    story_.Expect(
        Property::kCrash,
        node == nullptr || node->is_byzantine || node->is_leaving,
        process.name + " has withdrawn, though nobody else has its key");
  }

  void NoteAbort(const host::Process& process) {
    story_.Expect(
        Property::kCrash, false,
        absl::StrCat(process.name, " aborted: ", LastLineOf(process)));
  }

  void Play() {
    if (plan_.Has(Act::kByzantine) || plan_.Has(Act::kReplace))
      authenticity_.emplace(cluster_, &story_);
    write_ahead_.emplace_back(cluster_, &story_);
    write_ahead_.emplace_back(next_cluster_, &story_);
    cluster_.Create();
    faults_.ChooseByzantine();
    if (plan_.is_grown) operator_.Add(/*votes=*/true);
    if (plan_.has_load()) {
      for (const Node* const node : cluster_.Nodes()) AwaitService(*node);
      load_.Start();
    }
    faults_.Start();
    workload_.Start();
    operator_.RunProcedures(/*has_healed=*/false);
    faults_.AwaitHealing();
    if (plan_.has_load()) load_.AwaitRecoveryAndCheck();
    workload_.Stop();
    operator_.CheckEpochChanges();
    for (const Node* const node :
         cluster_.Nodes([](const Node& each) { return !each.is_byzantine; }))
      AwaitService(*node);
    operator_.CheckCertificates();
    if (plan_.mode == Mode::kBracha) AwaitConvergence();
    workload_.Check();
    CheckAccusations();
    host_.Sleep(kMicrosecond);  // A violation ends the run here.
    if (plan_.audit != 0) AuditCluster(plan_, cluster_, reference_, story_);
    operator_.RunProcedures(/*has_healed=*/true);
    const auto restore =
        std::ranges::find(plan_.actions, Act::kRestore, &Action::act);
    if (restore != plan_.actions.end())
      RestoreAndCheck(next_plan_, restore->dice, cluster_, reference_,
                      next_cluster_, story_);
    if (plan_.disk_check.has_value()) CheckDisks(*plan_.disk_check);
  }

  // A verdict is for good, so not even a lone false accusation may occur.
  void CheckAccusations() {
    const auto is_byzantine = [this](int id) {
      return std::ranges::any_of(cluster_.all(), [id](const Node& each) {
        return each.id == id && each.is_byzantine;
      });
    };
    for (const Node& accuser : cluster_.all()) {
      if (accuser.is_byzantine) continue;
      const std::string output =
          accuser.earlier_output +
          (accuser.process == nullptr ? "" : accuser.process->output);
      for (const Node& node : cluster_.all()) {
        story_.Expect(
            Property::kNoFalseConviction,
            is_byzantine(node.id) ||
                (!absl::StrContains(output,
                                    node.name() + " is proven faulty") &&
                 !absl::StrContains(output, node.name() + " is Byzantine")),
            absl::StrCat(accuser.name(), " accuses ", node.name(),
                         ", which is correct"));
      }
    }
  }

  void CheckDisks(const Action& check) {
    authenticity_.reset();
    cluster_.ShutDown();
    next_cluster_.ShutDown();
    story_.Count(check.act);
    const Plan& plan = disk_plan_.emplace(ForDiskCheck(plan_));
    Cluster& cluster = disk_cluster_.emplace("disks", plan, &host_, &story_);
    write_ahead_.emplace_back(cluster, &story_);
    cluster.Create();
    if (check.act == Act::kAllDisksFull) {
      FillAllDisksAndCheck(plan, check.dice, cluster, story_);
    } else if (check.act == Act::kOneDiskFull) {
      FillOneDiskAndCheck(plan, check.dice, cluster, story_);
    } else {
      DamageBytesAndCheck(plan, check.dice, cluster, story_);
    }
  }

  void AwaitService(const Node& node) {
    if (!node.votes && !node.serves) return;  // It waits for a grant.
    EtcdConnection pages(node.access, Transport::kJson);
    int false_readies = 0;
    std::string why;
    const bool serves = Persist(plan_, [&] {
      std::string page;
      const bool is_ready = pages.Get("/readyz", &page) == 200;
      std::vector<RespValue> values;
      const absl::Status probe =
          node.serves ? workload_.Probe(node, values) : absl::OkStatus();
      why =
          probe.ok() ? "/readyz fails: " + page : std::string(probe.message());
      false_readies = is_ready && !probe.ok() ? false_readies + 1 : 0;
      story_.Expect(Own().readiness, false_readies < kFalseReadyMax,
                    absl::StrCat(node.name(),
                                 " reports ready, but does not serve: ", why));
      return is_ready && probe.ok();
    });
    story_.Expect(
        Property::kLiveness, serves,
        absl::StrCat(
            node.name(),
            " does not serve long after the faults have ended: ", why));
    if (node.serves) return AwaitWrites(node);
    RespValue reply;
    const bool is_refused =
        Persist(
            plan_,
            [&] {
              reply = RedisConnection(node.access).Call({"SET", "probe", "2"});
              return StatusOf(reply).ok() ||
                     absl::StartsWith(reply.text, "NOPERM");
            }) &&
        !StatusOf(reply).ok();
    story_.Expect(
        Own().grants, is_refused,
        absl::StrCat(node.name(),
                     " does not refuse a write without a grant: ", reply.text));
  }

  void AwaitWrites(const Node& node) {
    story_.Expect(
        Property::kLiveness,
        Persist(plan_, [&] { return workload_.HaveKeysExpired(node); }),
        node.name() + " keeps a key long after its TTL");
    if (!workload_.HasKeysToKeep()) return;
    std::optional<std::string> lost;
    Persist(plan_, [&] {
      return !(lost = workload_.FindLostWrite(node)).has_value();
    });
    story_.Expect(Own().durability, !lost.has_value(),
                  absl::StrCat(node.name(), " lacks an acknowledged write: ",
                               lost.value_or("")));
  }

  void AwaitConvergence() {
    const bool are_equal = Persist(plan_, [&] {
      std::vector<std::vector<RespValue>> all;
      for (const Node* const node : cluster_.Nodes(
               [](const Node& each) { return !each.is_byzantine; })) {
        if (!workload_.Probe(*node, all.emplace_back()).ok() ||
            all.back() != all.front())
          return false;
      }
      return true;
    });
    story_.Expect(Property::kConvergence, are_equal,
                  "correct nodes keep different values");
  }

  const Plan& plan_;
  const Plan next_plan_ = ForNewCluster(plan_);
  const std::string dir_;
  const std::string program_ = std::filesystem::read_symlink("/proc/self/exe");
  host::Host host_;
  Story story_;
  Cluster cluster_{"old", plan_, &host_, &story_};
  Cluster next_cluster_{"new", next_plan_, &host_, &story_};
  Reference reference_{plan_, cluster_, &story_};
  ApplyHooks hooks_{plan_, cluster_,
                    std::bind_front(&Reference::Deliver, &reference_), &story_};
  Operator operator_{plan_, &cluster_, &host_, &story_, &reference_};
  Workload workload_{plan_, &cluster_, &host_, &story_, &reference_};
  Load load_{plan_, &cluster_, &host_, &story_};
  Faults faults_{plan_, &workload_, &cluster_, &host_, &story_};
  std::optional<Authenticity> authenticity_;
  std::optional<Plan> disk_plan_;
  std::optional<Cluster> disk_cluster_;
  std::list<WriteAhead> write_ahead_;  // One for each cluster.
};

// A RunResult in memory that the child shares with its parent.
struct SharedResult {
  bool is_complete = false;
  uint64_t events = 0;
  Time end;
  sim::FaultCounters faults;
  sim::PropertySet checked;
  bool gave_up = false;
  std::array<char, 17> hash = {};
  std::optional<Property> violated;
  std::array<char, 4096> what = {};
};

[[noreturn]] void BeChild(const Plan& plan, const std::string& dir,
                          SharedResult& shared) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const itimerval limit{.it_value = {.tv_sec = sim::kSeedSecondsMax}};
  setitimer(ITIMER_VIRTUAL, &limit, nullptr);
  alarm(10 *
        sim::kSeedSecondsMax);  // A fiber that really blocks takes no CPU time.
  const std::filesystem::path home = std::filesystem::current_path();
  const sim::RunResult result = RunHere(plan, dir, Narration());
  shared = {true,          result.events,  result.end,
            result.faults, result.checked, result.gave_up};
  result.hash.copy(shared.hash.data(), shared.hash.size() - 1);
  if (result.violation.has_value()) {
    shared.violated = result.violation->property;
    result.violation->what.copy(shared.what.data(), shared.what.size() - 1);
  }
  if (__gcov_dump != nullptr && chdir(home.c_str()) == 0) __gcov_dump();
  _exit(0);
}

}  // namespace

sim::RunResult RunHere(const Plan& plan, const std::string& dir,
                       const Narration& narration) {
  DISTDB_CHECK(chdir(dir.c_str()) == 0, "the directory exists");
  PrepareProcess();
  if (plan.has_service_manager) {
    setenv("NOTIFY_SOCKET", "@systemd", /*replace=*/1);
    setenv("WATCHDOG_USEC", "10000000", /*replace=*/1);
  }
  // It is never destroyed, like the processes that are still running in it.
  static World* const world = new World(plan, dir, narration);
  return world->Run();
}

sim::RunResult RunInChild(const Plan& plan, const std::string& dir,
                          bool shifts_addresses) {
  void* const memory =
      mmap(nullptr, sizeof(SharedResult), PROT_READ | PROT_WRITE,
           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  DISTDB_CHECK(memory != MAP_FAILED, "there is memory for a result");
  SharedResult& shared = *new (memory) SharedResult();
  std::fflush(nullptr);
  const pid_t child = fork();
  DISTDB_CHECK(child >= 0, "there is a process for each run");
  if (child == 0) {
    std::vector<std::string> ballast;
    for (size_t size = 16; shifts_addresses && size < 3'000; size += 16)
      ballast.emplace_back(size, ' ');
    BeChild(plan, dir, shared);
  }
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  sim::RunResult result{.mode = plan.mode,
                        .nodes = plan.voters + plan.endpoints,
                        .events = shared.events,
                        .hash = shared.hash.data(),
                        .end = shared.end,
                        .faults = shared.faults,
                        .gave_up = shared.gave_up,
                        .checked = shared.checked};
  if (!shared.is_complete) {
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    result.violation = {
        .property = signal == SIGVTALRM || signal == SIGALRM ? Property::kHang
                                                             : Property::kCrash,
        .what = absl::StrCat("the real process ended by ", strsignal(signal))};
  } else if (shared.violated.has_value()) {
    result.violation = {.property = *shared.violated,
                        .at = shared.end,
                        .what = shared.what.data()};
  }
  munmap(memory, sizeof(SharedResult));
  return result;
}

}  // namespace distdb::node_sim
