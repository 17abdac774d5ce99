#include "node/demo/local_cluster.h"

#include <fcntl.h>
#include <signal.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "net/event_loop.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/config/client_tls.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/key_file.h"
#include "node/config/roster.h"
#include "node/demo/port_reservation.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"

namespace distdb {
namespace {

constexpr Duration kWaitMax = 30 * kSecond;
constexpr Duration kChangeMax = 300 * kSecond;
constexpr Duration kEndMax = 5 * kSecond;
constexpr Duration kAskInterval = 5 * kMillisecond;

// Between two questions.
void Pause() {
  const timespec pause{0, kAskInterval};
  nanosleep(&pause, nullptr);
}

absl::StatusOr<PortReservation> ReservePort(uint16_t port) {
  absl::StatusOr<PortReservation> reserved = PortReservation::Reserve(port);
  if (reserved.ok() || !absl::IsAlreadyExists(reserved.status())) {
    return reserved;
  }
  return absl::AlreadyExistsError(
      absl::StrCat("port ", port,
                   " is in use; choose others with --base_port=PORT, or "
                   "--base_port=0 to select free ports"));
}

// At `port`, or at any that is free: a demo needs no certain one for this.
absl::StatusOr<PortReservation> ReserveThatOrAnyPort(uint16_t port) {
  absl::StatusOr<PortReservation> reserved = PortReservation::Reserve(port);
  if (!absl::IsAlreadyExists(reserved.status())) return reserved;
  return PortReservation::Reserve(0);
}

std::string LogPath(const std::string& dir, int id) {
  return absl::StrCat(dir, "/node-", id, ".log");
}

std::string LastLine(const std::string& path) {
  std::ifstream file(path);
  std::string line, last;
  while (std::getline(file, line)) last = line;
  return last;
}

}  // namespace

absl::StatusOr<std::unique_ptr<LocalCluster>> LocalCluster::Create(
    const LocalClusterOptions& options) {
  std::string dir = options.dir;
  const bool temporary = dir.empty();
  if (temporary) {
    absl::StatusOr<std::string> created = MakeTemporaryDir("distdb-demo");
    if (!created.ok()) return created.status();
    dir = *std::move(created);
  }
  std::unique_ptr<LocalCluster> cluster(
      new LocalCluster(dir, temporary, options));
  std::error_code ignored;  // It will be told when the files are written.
  cluster->existing_ = std::filesystem::exists(ConfigPath(dir, 1), ignored);
  absl::Status status =
      cluster->existing_ ? cluster->UseExisting() : cluster->PlanNew(options);
  if (!status.ok()) return status;
  cluster->Resize(cluster->endpoints_.size());
  return cluster;
}

LocalCluster::LocalCluster(std::string dir, bool temporary,
                           const LocalClusterOptions& options)
    : dir_(std::move(dir)),
      temporary_(temporary),
      program_(options.program.empty() ? OwnPath() : options.program),
      log_(options.log),
      insecure_(options.insecure) {}

LocalCluster::~LocalCluster() {
  const std::lock_guard<std::mutex> lock(children_mutex_);
  EndAll();
}

absl::Status LocalCluster::PlanNew(const LocalClusterOptions& options) {
  const int all = options.nodes + options.endpoints;
  for (int id = options.nodes + 1; id <= all; ++id) endpoint_ids_.insert(id);
  std::vector<NodePorts> all_ports =
      options.base_port == 0 ? std::vector<NodePorts>(all)
                             : ConsecutivePorts(all, options.base_port);
  for (NodePorts& ports : all_ports) {
    for (uint16_t* port : {&ports.client, &ports.peer}) {
      absl::StatusOr<PortReservation> reserved = ReservePort(*port);
      if (!reserved.ok()) return reserved.status();
      *port = reserved->port();
      reservations_.push_back(*std::move(reserved));
    }
    endpoints_.push_back({"127.0.0.1", ports.client});
  }
  http_addresses_.resize(all_ports.size());
  for (size_t i = 0; i < all_ports.size() && options.http; ++i) {
    const int port =
        options.base_port == 0
            ? 0
            : options.base_port + kHttpPortOffset + static_cast<int>(i);
    absl::StatusOr<PortReservation> reserved =
        ReserveThatOrAnyPort(static_cast<uint16_t>(port));
    if (!reserved.ok()) return reserved.status();
    all_ports[i].http = reserved->port();
    http_addresses_[i] = ToString(Endpoint{"127.0.0.1", reserved->port()});
    reservations_.push_back(*std::move(reserved));
  }
  mode_ = options.mode;
  absl::StatusOr<ClusterPlan> plan =
      DrawPlan(options.mode, std::move(all_ports));
  if (!plan.ok()) return plan.status();
  plan->value_bytes_max = options.value_bytes_max;
  plan->memory_max = options.memory_max;
  plan->endpoints = static_cast<size_t>(options.endpoints);
  plan->quota = DefaultQuota(options.memory_max);
  return WriteClusterFiles(*plan, dir_);
}

absl::Status LocalCluster::UseExisting() {
  absl::StatusOr<DirectoryNodes> all = NodesIn(dir_);
  if (!all.ok()) return all.status();
  // The quorum may still need them. One that has been removed learns it from the others.
  for (const uint32_t id : all->leaving)
    all->current.insert(all->removed.extract(id));
  if (all->current.empty())
    return absl::NotFoundError(dir_ + " has no configuration file of a member");
  for (const auto& [id, config] : all->current) {
    const absl::Status status = UseNode(static_cast<int>(id), config);
    if (!status.ok()) {
      return absl::Status(status.code(), absl::StrCat(ConfigPath(dir_, id),
                                                      ": ", status.message()));
    }
  }
  return absl::OkStatus();
}

absl::Status LocalCluster::UseNode(int id, const NodeConfig& config) {
  if (ServesTls(config) || config.users_size() > 0) {
    return absl::FailedPreconditionError(
        "this cluster uses client TLS or authentication, which demo does not "
        "support; pass another --dir, or start the nodes manually with `distdb "
        "serve`");
  }
  const Member& member = FindMember(config, config.node_id());
  if (!member.has_client_address() || !member.has_peer_address()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", id,
        " has no addresses; demo needs fixed ports, so pass another --dir, "
        "or start the nodes manually with `distdb serve`"));
  }
  for (const std::string& address :
       {member.client_address(), member.peer_address()}) {
    const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(address);
    if (!endpoint.ok()) return endpoint.status();
    absl::StatusOr<PortReservation> reserved = ReservePort(endpoint->port);
    if (!reserved.ok()) {
      return absl::Status(
          reserved.status().code(),
          absl::StrCat("port ", endpoint->port,
                       " is in use; stop the process that holds it"));
    }
    reservations_.push_back(*std::move(reserved));
  }
  NoteNode(id, config);
  const absl::StatusOr<Endpoint> http = ParseEndpoint(http_address(id));
  if (!http.ok() || !IsLoopback(http->host)) return absl::OkStatus();
  absl::StatusOr<PortReservation> reserved =
      PortReservation::Reserve(http->port);
  if (reserved.ok()) reservations_.push_back(*std::move(reserved));
  return absl::OkStatus();
}

void LocalCluster::NoteNode(int id, const NodeConfig& config) {
  mode_ = config.mode();
  Resize(std::max(id, nodes()));
  endpoints_[id - 1] =
      *ParseEndpoint(FindMember(config, config.node_id()).client_address());
  const bool has_http =
      ParseEndpoint(config.http_address()).value_or(Endpoint()).port != 0;
  http_addresses_[id - 1] = has_http ? config.http_address() : "";
  if (!config.application().empty()) endpoint_ids_.insert(id);
}

std::string LocalCluster::LogFile(int id) const { return LogPath(dir_, id); }

bool LocalCluster::IsRunning(int id) {
  const std::lock_guard<std::mutex> lock(children_mutex_);
  std::optional<ChildProcess>& child = children_[id - 1];
  return child.has_value() && !child->Poll().has_value();
}

pid_t LocalCluster::Pid(int id) {
  const std::lock_guard<std::mutex> lock(children_mutex_);
  const std::optional<ChildProcess>& child = children_[id - 1];
  return child.has_value() ? child->pid() : 0;
}

std::vector<int> LocalCluster::Members() const {
  std::vector<int> members;
  for (int id = 1; id <= nodes(); ++id) {
    if (endpoint(id).port != 0) members.push_back(id);
  }
  return members;
}

std::vector<int> LocalCluster::Running() {
  std::vector<int> running;
  for (int id = 1; id <= nodes(); ++id) {
    if (IsRunning(id)) running.push_back(id);
  }
  return running;
}

std::vector<int> LocalCluster::Serving() {
  std::vector<int> running = Running();
  std::erase_if(running, [this](int id) { return !Serves(id); });
  return running;
}

absl::Status LocalCluster::StartAll() {
  absl::Status status;
  for (int id = 1; id <= nodes() && status.ok(); ++id) {
    // A voter reports an endpoint that it has not yet admitted as a wrong key.
    if (has_endpoints() && id == FirstServer() && !existing_) {
      status = WaitUntil("the voters to admit the endpoints", [&] {
        const std::vector<int> running = Running();
        return static_cast<int>(running.size()) < voters() ||
               absl::c_all_of(running,
                              [&](int voter) { return KnowsGrant(voter); });
      });
    }
    if (status.ok() && endpoint(id).port != 0) status = Launch(id);
  }
  if (!status.ok()) return status;
  status = WaitUntil("the nodes to be connected",
                     [&] { return Running() != Members() || SeeEachOther(); });
  for (const int id : Members()) status.Update(CheckLaunched(id));
  for (const int id : Members()) {
    if (status.ok()) status = WaitUntilCaughtUp(id);
  }
  for (const int id : endpoint_ids_) {
    if (!status.ok() || existing_) break;
    status = WaitUntil(absl::StrCat("node ", id, " to get its grant"), [&] {
      absl::StatusOr<DatabaseClient> client = Connect(id);
      return client.ok() && client->Get("any", {}).ok() && KnowsGrant(id);
    });
  }
  return status;
}

absl::Status LocalCluster::Start(int id) {
  absl::Status status = Launch(id);
  if (!status.ok()) return status;
  status = WaitUntil(absl::StrCat("node ", id, " to be connected"),
                     [&] { return !IsRunning(id) || SeeEachOther(); });
  if (status.ok()) status = CheckLaunched(id);
  return status.ok() ? WaitUntilCaughtUp(id) : status;
}

absl::Status LocalCluster::Kill(int id) {
  {
    const std::lock_guard<std::mutex> lock(children_mutex_);
    std::optional<ChildProcess>& child = children_[id - 1];
    if (child.has_value()) {
      child->Signal(SIGKILL);
      child->Wait(kEndMax);
      child.reset();
    }
  }
  return WaitUntil(
      absl::StrCat("the other nodes to detect the failure of node ", id),
      [&] { return SeeEachOther(); });
}

absl::Status LocalCluster::CheckMayChange() const {
  if (!insecure_) return absl::OkStatus();
  return absl::UnimplementedError(
      "membership changes need the keys of the nodes; omit --insecure");
}

void LocalCluster::Resize(size_t nodes) {
  const std::lock_guard<std::mutex> lock(children_mutex_);
  children_.resize(nodes);
  endpoints_.resize(nodes);
  http_addresses_.resize(nodes);
}

void LocalCluster::Forget(int id) {
  {
    const std::lock_guard<std::mutex> lock(children_mutex_);
    children_[id - 1].reset();
  }
  endpoints_[id - 1] = Endpoint();
  endpoint_ids_.erase(id);
  Resize(Members().back());
}

absl::Status LocalCluster::PlanNode(int id) {
  const absl::StatusOr<DirectoryNodes> all = NodesIn(dir_);
  if (!all.ok()) return all.status();
  std::vector<Member> members;
  for (const auto& [other, config] : all->current) {
    members.push_back(FindMember(config, other));
    members.back().set_joins(!config.application().empty());
  }
  DropDraft(dir_, id);
  const absl::StatusOr<NodeConfig> draft =
      DraftNode(dir_, id, /*host=*/"", members);
  if (!draft.ok()) return draft.status();
  // The next ports after those of the others may be taken.
  std::map<std::string, std::string> moved;
  const Member& member = FindMember(*draft, id);
  for (const std::string& address :
       {member.client_address(), member.peer_address(),
        draft->http_address()}) {
    absl::StatusOr<Endpoint> at = ParseEndpoint(address);
    if (!at.ok()) continue;
    absl::StatusOr<PortReservation> reserved = ReserveThatOrAnyPort(at->port);
    if (!reserved.ok()) return reserved.status();
    at->port = reserved->port();
    moved[address + '"'] = ToString(*at) + '"';
    reservations_.push_back(*std::move(reserved));
  }
  const std::string path = DraftedConfig(dir_, id);
  const std::string text = ContentsOf(path);
  std::ofstream(path) << absl::StrReplaceAll(text, moved);
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  if (config.ok()) NoteNode(id, *config);
  return config.status();
}

absl::StatusOr<std::string> LocalCluster::ChangeMembers(
    std::vector<std::string> words, int added) {
  const std::string path = dir_ + "/members.log";
  const UniqueFd log(
      open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  words.insert(words.begin(), {program_, "members", "--dir=" + dir_, "--yes"});
  absl::StatusOr<ChildProcess> command =
      ChildProcess::Start(words, {-1, log.get(), log.get()});
  if (!command.ok()) return command.status();
  if (added != 0) {
    absl::Status status = WaitUntil("the cluster to add the node", [&] {
      return !HasDraft(dir_, added) || command->Poll().has_value();
    });
    if (status.ok() && !command->Poll().has_value()) status = Launch(added);
    if (!status.ok()) return status;
  }
  if (command->Wait(kChangeMax) != ChildExit())
    return absl::FailedPreconditionError(
        absl::StripPrefix(LastLine(path), "distdb: "));
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (absl::StartsWith(line, "Configuration ")) return line + "\n";
  }
  return "";
}

absl::StatusOr<std::string> LocalCluster::AddNode() {
  int id = 1;
  while (id <= nodes() && endpoint(id).port != 0) ++id;
  absl::Status status = CheckMayChange();
  if (status.ok()) status = PlanNode(id);
  if (!status.ok()) return status;
  const absl::StatusOr<std::string> changed = ChangeMembers({"add"}, id);
  if (!NodesIn(dir_).value_or(DirectoryNodes()).current.contains(id) ||
      (!changed.ok() && !IsRunning(id))) {
    DropDraft(dir_, id);
    EndAwaiting(dir_, id);
    Forget(id);
  }
  status = changed.status();
  if (status.ok())
    status =
        WaitUntil("the nodes to be connected", [&] { return SeeEachOther(); });
  if (status.ok()) status = WaitUntilCaughtUp(id);
  if (!status.ok()) return status;
  return absl::StrCat("node ", id, " is up at ", ToString(endpoint(id)),
                      " and has fetched the data\n", *changed);
}

absl::StatusOr<std::string> LocalCluster::RemoveNode(int id) {
  if (absl::Status may = CheckMayChange(); !may.ok()) return may;
  if (endpoint_ids_ == std::set{id}) {
    return absl::FailedPreconditionError(
        absl::StrCat("node ", id,
                     " is the only endpoint, and no voter serves clients; "
                     "remove another node"));
  }
  absl::StatusOr<std::string> changed =
      ChangeMembers({"remove", absl::StrCat(id)}, /*added=*/0);
  if (!changed.ok()) return changed;
  Forget(id);
  absl::Status status =
      WaitUntil("the nodes to be connected", [&] { return SeeEachOther(); });
  if (!status.ok()) return status;
  return absl::StrCat("node ", id, " was removed\n", *changed);
}

void LocalCluster::Signal(int id, int signal) {
  const std::lock_guard<std::mutex> lock(children_mutex_);
  std::optional<ChildProcess>& child = children_[id - 1];
  if (child.has_value()) child->Signal(signal);
}

absl::StatusOr<DatabaseClient> LocalCluster::Connect(int id) {
  return DatabaseClient::Connect(endpoint(id));
}

void LocalCluster::Abandon() {
  children_mutex_.lock();  // For good.
  EndAll();
}

void LocalCluster::EndAll() {
  for (std::optional<ChildProcess>& child : children_) child.reset();
  if (!temporary_) return;
  std::error_code ignored;
  std::filesystem::remove_all(dir_, ignored);
}

absl::Status LocalCluster::Launch(int id) {
  // Held while it starts: Abandon must find it, or it must not be started.
  const std::lock_guard<std::mutex> lock(children_mutex_);
  const std::string path = LogPath(dir_, id);
  const UniqueFd log(
      open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!log.is_open()) {
    return absl::UnavailableError(
        absl::StrCat("cannot open ", path, ": ", std::strerror(errno)));
  }
  const auto other = others_.find(id);
  std::vector<std::string> words = {
      other == others_.end() ? program_ : other->second, "serve",
      absl::StrCat("--config=", ConfigPath(dir_, static_cast<uint32_t>(id))),
      "--log=" + log_};
  if (insecure_) words.push_back("--insecure");
  absl::StatusOr<ChildProcess> child =
      ChildProcess::Start(words, {-1, log.get(), log.get()});
  if (!child.ok()) return child.status();
  children_[id - 1].emplace(*std::move(child));
  return absl::OkStatus();
}

absl::Status LocalCluster::CheckLaunched(int id) {
  if (IsRunning(id)) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "node ", id, " did not start: ", LastLine(LogPath(dir_, id))));
}

absl::Status LocalCluster::WaitUntil(const std::string& what,
                                     const std::function<bool()>& holds) {
  const Time deadline = EventLoop::ReadClock() + kWaitMax;
  while (!holds()) {
    if (EventLoop::ReadClock() >= deadline) {
      temporary_ = false;  // Somebody will look at these files.
      return absl::DeadlineExceededError(
          absl::StrCat("waited ", kWaitMax / kSecond, " seconds for ", what,
                       "; see ", dir_, "/node-*.log"));
    }
    Pause();
  }
  return absl::OkStatus();
}

bool LocalCluster::KnowsGrant(int id) {
  absl::StatusOr<DatabaseClient> client = Connect(id);
  return client.ok() && !ValueInStatus(client->Status().value_or(""),
                                       absl::StrCat("grant_", kFirstGrant))
                             .empty();
}

bool LocalCluster::SeeEachOther() {
  for (const int id : Running()) {
    absl::StatusOr<DatabaseClient> client = Connect(id);
    if (!client.ok()) return false;
    const absl::StatusOr<std::string> text = client->Nodes();
    if (!text.ok()) return false;
    for (const NodeLine& line : ParseNodeLines(*text)) {
      if (line.id > nodes() || line.up != IsRunning(line.id)) return false;
    }
  }
  return true;
}

bool LocalCluster::IsSaidToLackData(int id) {
  for (const int other : Running()) {
    absl::StatusOr<DatabaseClient> client = Connect(other);
    if (!client.ok()) continue;
    const absl::StatusOr<std::string> text = client->Nodes();
    if (!text.ok()) continue;
    for (const NodeLine& line : ParseNodeLines(*text)) {
      if (line.id == id && line.lacks_data) return true;
    }
  }
  return false;
}

absl::Status LocalCluster::CanSpareDisk(int id) {
  const ModeRow& mode = RowOf(static_cast<Mode>(mode_));
  if (!mode.FillsDisks()) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot wipe node ", id, ": in mode ", mode.name,
                     " a node that restarts with an empty disk may contradict "
                     "its earlier messages"));
  }
  int others = 0;
  for (const int other : Running()) {
    if (other != id && !endpoint_ids_.contains(other) &&
        !IsSaidToLackData(other))
      ++others;
  }
  const int needed = mode.Proof(voters());
  // With one log the others let it in by an entry, which they decide without it.
  const int to_let_in =
      (mode.commands & kMayTransact) != 0 ? mode.nodes_needed(voters()) : 0;
  if (others >= std::max(needed, to_let_in)) return absl::OkStatus();
  if (to_let_in > 1 && to_let_in >= voters()) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot wipe node ", id,
                     ": the other nodes are too few to readmit it; start the "
                     "demo with more --nodes"));
  }
  const std::string why =
      others < needed
          ? absl::StrCat(" without permanent data loss: state transfer needs ",
                         needed, needed == 1 ? " other node" : " other nodes")
          : absl::StrCat(": readmission needs ", to_let_in, " other nodes");
  return absl::FailedPreconditionError(
      absl::StrCat("cannot wipe node ", id, why, ", but only ", others,
                   others == 1 ? " is up" : " are up",
                   " with all data; `restart` the others first"));
}

absl::Status LocalCluster::LoseDisk(int id) {
  const absl::StatusOr<NodeConfig> config =
      LoadNodeConfig(ConfigPath(dir_, id));
  if (!config.ok()) return config.status();
  // The key beside the log is not what a new disk lacks.
  std::vector<std::filesystem::path> files;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(config->data_dir(), error)) {
    const std::string name = entry.path().filename().string();
    if (absl::StartsWith(name, "log")) files.push_back(entry.path());
  }
  for (const std::filesystem::path& file : files) {
    if (!error) std::filesystem::remove(file, error);
  }
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "cannot remove ", config->data_dir(), ": ", error.message()));
}

std::optional<NodeLine> LocalCluster::LineOf(int id) {
  absl::StatusOr<DatabaseClient> client = Connect(id);
  if (!client.ok()) return std::nullopt;
  const absl::StatusOr<std::string> text = client->Nodes();
  if (!text.ok()) return std::nullopt;
  for (NodeLine& line : ParseNodeLines(*text)) {
    if (line.asked) return std::move(line);
  }
  return std::nullopt;
}

absl::Status LocalCluster::WaitUntilCaughtUp(int id) {
  // What some other node has now; what comes later is no arrears.
  std::vector<uint64_t> target(endpoints_.size(), 0);
  for (const int other : Running()) {
    const std::vector<uint64_t> theirs =
        LineOf(other).value_or(NodeLine()).delivered;
    for (size_t i = 0; i < theirs.size() && i < target.size(); ++i) {
      target[i] = std::max(target[i], theirs[i]);
    }
  }
  int filling = 0;  // The most that it has told.
  const auto has_all = [&] {
    const std::optional<NodeLine> line = LineOf(id);
    if (!line.has_value()) return false;
    if (line->filling > filling) {
      filling = line->filling;
      if (watcher_ != nullptr) watcher_(id, filling);
    }
    if (line->delivered.size() != target.size()) return false;
    for (size_t i = 0; i < target.size(); ++i) {
      if (line->delivered[i] < target[i]) return false;
    }
    return true;
  };
  // It takes as long as there is data: what must not stand still is the progress.
  const bool temporary = temporary_;
  absl::Status status;
  int before = -1;
  do {
    before = filling;
    status = WaitUntil(absl::StrCat("node ", id, " to catch up"), has_all);
  } while (absl::IsDeadlineExceeded(status) && filling > before);
  if (status.ok()) {
    temporary_ = temporary;
    status = WaitUntil(
        absl::StrCat("the other nodes to see that node ", id, " has caught up"),
        [&] {
          // Alone it gets nothing from anybody.
          return Running().size() == 1 || !IsSaidToLackData(id);
        });
  }
  if (status.ok() && filling > 0 && watcher_ != nullptr) watcher_(id, 100);
  return status;
}

}  // namespace distdb
