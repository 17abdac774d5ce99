#include "node/sim/cluster.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/modes.h"
#include "node/config/config.h"
#include "node/sim/program.h"
#include "node/sim/tls_clients.h"
#include "sim/run/write_file.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kRestartDelay = 50 * kMillisecond;
constexpr uint16_t kHttpPortOffset = 200;

}  // namespace

std::string TextOf(const std::string& path) {
  return sim::ReadWholeFile(path).value_or("");
}

std::string WithField(const std::string& config, const std::string& name,
                      const absl::AlphaNum& value) {
  std::vector<absl::string_view> lines = absl::StrSplit(config, '\n');
  std::erase_if(lines, [&](absl::string_view line) {
    return absl::StartsWith(line, name + ":");
  });
  return absl::StrCat(absl::StrJoin(lines, "\n"), name, ": ", value, "\n");
}

std::vector<std::string> LogFilesOf(const Node& node) {
  std::vector<std::string> files;
  for (const auto& file :
       std::filesystem::directory_iterator(node.data_dir())) {
    if (absl::StartsWith(file.path().filename().string(), "log"))
      files.push_back(file.path());
  }
  std::ranges::sort(files);
  return files;
}

void RemoveLog(const Node& node) {
  node.machine.disk.SyncAll();
  for (const std::string& file : LogFilesOf(node))
    std::filesystem::remove(file);
}

std::string LastLineOf(const host::Process& process) {
  const std::vector<std::string> lines =
      absl::StrSplit(process.output, '\n', absl::SkipEmpty());
  return lines.empty() ? "" : lines.back();
}

bool AdvisesToMoveLog(const host::Process& process) {
  return absl::StrContains(LastLineOf(process), "move the files log*");
}

void Stall(const Node& node, Duration length, Dice& dice) {
  node.process->calls_until_stall = static_cast<int>(1 + dice.Below(6));
  node.process->stall = length;
}

Cluster::Cluster(const std::string& name, const Plan& plan, host::Host* host,
                 Story* story)
    : dir_(name),
      plan_(plan),
      host_(*host),
      story_(*story),
      operator_machine_(host->AddMachine(name + "-operator")) {
  operator_machine_.disk.faults().short_write_one_in = plan.short_write_one_in;
}

host::Machine& Cluster::NewMachine() {
  host::Machine& machine =
      host_.AddMachine(absl::StrCat(dir_, "-", ++machines_));
  Dice dice = Dice(plan_.seed).For(machine.name);
  machine.drift_ppm =
      dice.Within(2 * plan_.drift_ppm_max) - plan_.drift_ppm_max;
  machine.wall_offset = dice.Within(plan_.drift_ppm_max * 100 * kMicrosecond);
  machine.open_files_max = plan_.open_files_max;
  machine.disk.faults().short_write_one_in = plan_.short_write_one_in;
  machine.disk.faults().nowait = plan_.nowait;
  return machine;
}

std::string Cluster::HostOf(const host::Machine& machine) const {
  if (plan_.layout == Plan::Layout::kLoopback) return "";
  return plan_.layout == Plan::Layout::kTlsNames
             ? machine.name
             : absl::StrCat("10.0.0.", machine.address % 256);
}

std::string Cluster::ConfigPath(int id) const {
  return absl::StrCat(dir_, "/node-", id, ".textproto");
}

void Cluster::Create() {
  std::vector<host::Machine*> machines;
  std::vector<std::string> voters;
  std::vector<std::string> endpoints;
  for (int i = 0; i < plan_.founders() + plan_.endpoints; ++i) {
    machines.push_back(&NewMachine());
    (i < plan_.voters ? voters : endpoints).push_back(HostOf(*machines.back()));
  }
  const bool is_local = plan_.layout == Plan::Layout::kLoopback;
  std::vector<std::string> words{
      "init", absl::StrCat("--mode=", RowOf(plan_.mode).name), "--dir=" + dir_,
      absl::StrCat("--memory_max=", plan_.memory_max >> 20, "MiB"),
      is_local ? absl::StrCat("--nodes=", plan_.founders())
               : "--hosts=" + absl::StrJoin(voters, ",")};
  if (!endpoints.empty()) {
    words.push_back("--endpoints=" + (is_local
                                          ? absl::StrCat(endpoints.size())
                                          : absl::StrJoin(endpoints, ",")));
  }
  if (plan_.layout == Plan::Layout::kOpenHosts)
    words.insert(words.end(), {"--open_to_all", "--allow_plain_http"});
  if (plan_.has_small_quota) words.push_back("--quota=32MiB");
  words.push_back(absl::StrCat("--base_port=", plan_.base_port));
  if (plan_.adds_tls) words.push_back("--client_tls");
  if (plan_.value_max != 0)
    words.push_back(absl::StrCat("--value_max=", plan_.value_max));
  const std::string own = dir_ + "-tls";
  if (plan_.layout == Plan::Layout::kOwnCertificates) {
    own_ca_.emplace(Dice(plan_.seed).For(own), own + "/ca.crt");
    own_ca_->IssueAnyForServers(own + "/server", Dice(plan_.seed).For(dir_));
    words.insert(words.end(), {"--cert_file=" + own + "/server.crt",
                               "--key_file=" + own + "/server.key",
                               "--trusted_ca_file=" + own + "/ca.crt"});
  }
  const host::Process& init = RunInit(words);
  story_.Expect(Property::kCrash, init.status == 0,
                "init failed: " + LastLineOf(init));
  for (int id = 1; init.status == 0 && id <= std::ssize(machines); ++id) {
    Deploy(id, *machines[static_cast<size_t>(id - 1)],
           /*votes=*/id <= plan_.voters);
  }
  if (init.status == 0 && !is_local) {
    const host::Process& found = StartLocalCommand({"found", "--dir=" + dir_});
    host_.AwaitEnd(found);
    story_.Expect(Property::kCrash, found.status == 0,
                  "found failed: " + LastLineOf(found));
  }
  host_.Sleep(kMicrosecond);  // A violation ends the run here.
}

const host::Process& Cluster::RunInit(const std::vector<std::string>& words) {
  const host::Process& first = StartLocalCommand(words);
  host_.AwaitEnd(first);
  if (!own_ca_.has_value() || first.status == 0) return first;
  story_.Tell("operator", "gets another certificate");
  RenewOwnCertificate();
  const host::Process& second = StartLocalCommand(words);
  host_.AwaitEnd(second);
  return second;
}

void Cluster::ShutDown() {
  for (Node& node : nodes_) {
    ++node.holds;
    if (node.is_up()) host_.Kill(*node.process);
  }
}

Access Cluster::Trusting(const std::string& ca_file,
                         const std::string& certificate) {
  Dice dice = Dice(plan_.seed).For(ca_file + certificate);
  return {
      .tls = NewTlsClient(dice, ca_file, certificate, /*is_http2=*/false),
      .http2_tls = NewTlsClient(dice, ca_file, certificate, /*is_http2=*/true)};
}

Access Cluster::IssueAccess(const std::string& name, Duration lifetime) {
  const std::string stem = absl::StrCat(dir_, "-tls/", name);
  own_ca_->IssueForClient(stem, name, lifetime);
  return Trusting(dir_ + "-tls/ca.crt", stem);
}

Access Cluster::AccessTo(const NodeConfig& config) {
  if (!plan_.has_tls()) return Access();
  const std::string folder =
      config.application().empty()
          ? dir_
          : absl::StrCat(dir_, "/for-", config.application());
  const auto [found, is_new] = credentials_.try_emplace(folder);
  Access& access = found->second;
  if (is_new && config.client_certificate_required()) {
    own_ca_->IssueForClient(folder + "/client", "application",
                            24 * 3'600 * kSecond);  // Commands find it there.
    access = Trusting(folder + "/ca.pem", folder + "/client");
  } else if (is_new) {
    access = Trusting(folder + "/ca.pem", "");
    access.password =
        std::string(absl::StripAsciiWhitespace(TextOf(folder + "/password")));
  }
  return access;
}

void Cluster::Deploy(int id, host::Machine& machine, bool votes) {
  const NodeConfig config = LoadNodeConfig(ConfigPath(id)).value();
  const Member& own = FindMember(config, static_cast<uint32_t>(id));
  for (Node& earlier : nodes_) {
    if (earlier.key == own.public_key()) return;
    if (earlier.id != id) continue;
    earlier.is_leaving = true;
    if (&earlier.machine != &machine) continue;
    ++earlier.holds;
    if (earlier.is_up()) host_.Kill(*earlier.process);
  }
  Node& node = nodes_.emplace_back(Node{
      .id = id,
      .machine = machine,
      .dir = absl::StrCat(machine.name, ".", nodes_.size()),
      .key = own.public_key(),
      .access = AccessTo(config),
      .peer = ParseEndpoint(own.peer_address()).value(),
      .votes = votes,
      .serves = plan_.endpoints == 0 ||
                (id > plan_.voters && id <= plan_.voters + plan_.endpoints)});
  node.access.redis = node.access.http =
      ParseEndpoint(own.client_address()).value();
  node.access.http.port += kHttpPortOffset;
  if (!root_password_.empty()) {
    node.access.user = "root";
    node.access.password = root_password_;
  }
  const std::string data = absl::StrCat("/node-", id);
  std::filesystem::create_directories(node.dir + data);
  std::filesystem::copy(dir_ + data, node.dir + data);
  CopyConfig(node);
  CopyMembersFile();
  host_.Spawn(operator_machine_, "supervisor", [this, &node] {
    Supervise(node);
    return 0;
  });
}

void Cluster::CopyConfig(const Node& node, const std::string& more) const {
  const bool is_local = plan_.layout == Plan::Layout::kLoopback;
  std::string config =
      WithField(TextOf(ConfigPath(node.id)), "http_address",
                absl::StrCat(is_local ? "\"127.0.0.1:" : "\"0.0.0.0:",
                             node.access.http.port, "\""));
  for (const auto& [name, value] : plan_.settings)
    config = WithField(config, name, value);
  std::ofstream(node.dir + "/node.textproto") << config << more;
}

void Cluster::CopyMembersFile() const {
  const std::string members = TextOf(dir_ + "/members.current");
  for (const Node& node : nodes_) {
    if (!members.empty() && !node.is_leaving && node.gets_members_file)
      std::ofstream(node.dir + "/members.current") << members;
  }
}

void Cluster::ChangeAddresses(const std::vector<Node*>& moved) {
  std::vector<std::pair<std::string, std::string>> edits;
  for (Node* const node : moved) {
    const std::string before = HostOf(node->machine);
    host_.ChangeAddress(node->machine);
    node->peer.host = node->access.redis.host = node->access.http.host =
        HostOf(node->machine);
    for (const char* const end : {":", "\""})
      edits.emplace_back(before + end, node->peer.host + end);
  }
  for (const Node* const node : Nodes()) {
    const std::string config = TextOf(ConfigPath(node->id));
    std::ofstream(ConfigPath(node->id)) << absl::StrReplaceAll(config, edits);
  }
}

void Cluster::UseRoot(const std::string& password) {
  root_password_ = password;
  std::ofstream(dir_ + "/root-password") << password;
  for (Node& node : nodes_) {
    node.access.user = "root";
    node.access.password = password;
  }
}

void Cluster::Supervise(Node& node) {
  for (;; host_.Sleep(kRestartDelay)) {
    if (node.holds > 0 || !node.machine.has_power) continue;
    const host::Disk::Faults& disk = node.machine.disk.faults();
    const uint64_t failures = disk.failed_syncs + disk.failed_reads;
    node.may_fail = node.is_told_to_stop = false;
    if (node.process != nullptr) node.earlier_output += node.process->output;
    node.process =
        &SpawnDistdb(host_, node.machine, node.name(),
                     {"serve", "--config=" + node.dir + "/node.textproto"});
    host_.AwaitEnd(*node.process);
    const int status = *node.process->status;
    if (status == host::kKilled) continue;
    story_.Tell(node.name(), absl::StrCat("(exits with ", status, ")"));
    if (node.is_corrupted && AdvisesToMoveLog(*node.process)) {
      story_.Tell("operator", "removes the log of " + node.name());
      RemoveLog(node);
      node.is_corrupted = false;
      node.may_fail = true;
    }
    const std::string& output = node.process->output;
    // It cannot close its log on a disk that is full or hangs.
    node.may_fail |=
        node.is_told_to_stop && (status == 0 || node.has_had_stuck_disk);
    node.may_fail |= disk.failed_syncs + disk.failed_reads > failures ||
                     (absl::StrContains(output, "No space left on device") &&
                      !absl::StrContains(output, "serving clients"));
    story_.Expect(
        Property::kCrash,
        node.is_byzantine ||
            (status != host::kReexecuted && (node.may_fail || node.is_leaving)),
        absl::StrCat(node.name(),
                     " exited without a cause: ", LastLineOf(*node.process)));
    if (node.is_leaving && !node.may_fail) return;
  }
}

const Node* Cluster::Find(const host::Process& process) const {
  const auto found = std::ranges::find(nodes_, &process, &Node::process);
  return found == nodes_.end() ? nullptr : &*found;
}

std::vector<Node*> Cluster::Nodes(
    const std::function<bool(const Node&)>& fits) {
  std::vector<Node*> found;
  for (Node& node : nodes_) {
    if (!node.is_leaving && !node.is_lost && (fits == nullptr || fits(node)))
      found.push_back(&node);
  }
  return found;
}

Node* Cluster::Pick(Dice& dice, const std::function<bool(const Node&)>& fits) {
  const std::vector<Node*> found = Nodes(fits);
  return found.empty() ? nullptr : found[dice.Below(found.size())];
}

Node& Cluster::PickServer(Dice& dice) {
  Node* const found = Pick(
      dice, [](const Node& node) { return node.serves && !node.is_byzantine; });
  DISTDB_CHECK(found != nullptr,
               "the last node that serves is neither removed nor Byzantine");
  return *found;
}

host::Process& Cluster::StartCommand(std::vector<std::string> words) {
  if (!absl::StartsWith(words.back(), "--dir="))
    words.push_back("--dir=" + dir_);
  if (!root_password_.empty())
    words.insert(words.end(),
                 {"--user=root", "--password_file=" + dir_ + "/root-password"});
  return StartLocalCommand(words);
}

host::Process& Cluster::StartLocalCommand(
    const std::vector<std::string>& words) {
  story_.Tell("operator", "$ distdb " + absl::StrJoin(words, " "));
  return SpawnDistdb(host_, operator_machine_, words[0], words);
}

}  // namespace distdb::node_sim
