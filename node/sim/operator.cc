#include "node/sim/operator.h"

#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "node/config/config.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/bystander.h"
#include "node/sim/connections.h"
#include "node/sim/dialogue.h"
#include "node/sim/dialogue_scripts.h"
#include "node/sim/revocation.h"
#include "node/sim/tls_clients.h"
#include "node/sim/undo_check.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kCommandTimeMax = 60 * kSecond;
constexpr char kStartNode[] = "Start node ";

std::string Between(const std::string& text, const std::string& begin,
                    char end) {
  const size_t at = text.find(begin) + begin.size();
  return text.substr(at, text.find(end, at) - at);
}

// The revision after it, or 0.
int64_t Put(EtcdConnection& etcd, const std::string& key,
            const std::string& value) {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  etcdserverpb::PutResponse response;
  return etcd.Call("kv/put", request, &response).ok()
             ? response.header().revision()
             : 0;
}

// What makes an operator replace a machine that is not dead.
int Falter(const Node& node, Dice dice) {
  host::Host& host = *host::Host::Current();
  while (node.is_up()) {
    const Duration length = dice.Within(3 * kSecond);
    host.network().Reset(node.machine);
    Stall(node, length, dice);
    host.Sleep(length + 200 * kMillisecond);
  }
  return 0;
}

}  // namespace

bool Persist(const Plan& plan, absl::FunctionRef<bool()> attempt) {
  host::Host& host = *host::Host::Current();
  const Time deadline = std::max(host.now(), plan.heals_at) + kPatience;
  for (Duration pause = 100 * kMillisecond; !attempt();
       pause = std::min(2 * pause, 5 * kSecond)) {
    if (host.now() > deadline) return false;
    host.Sleep(pause);
  }
  return true;
}

void Operator::RunProcedures(bool has_healed) {
  for (const Action& action : plan_.actions) {
    if (action.is_fault() || action.is_late() != has_healed ||
        action.act == Act::kRestore)
      continue;
    host_.Sleep(std::max<Duration>(action.at - host_.now(), 0));
    dice_ = action.dice;
    story_.Count(action.act);
    Carry(action.act);
    cluster_.CopyMembersFile();
  }
}

void Operator::Carry(Act act) {
  if (!plan_.has_log() &&
      (act == Act::kAdd || act == Act::kReplace || act == Act::kRemove))
    return epochs_.Run(act, dice_.For("epoch"));
  switch (act) {
    case Act::kLead:
      return Lead();
    case Act::kAdd:
      return Add(/*votes=*/!dice_.OneIn(3));
    case Act::kReplace:
      return Replace();
    case Act::kRemove:
      return Remove();
    case Act::kGrant: {
      const uint64_t mebibytes = 100 + dice_.Below(100);
      Insist({"grant", "app", absl::StrCat("--quota=", mebibytes, "MiB"),
              "--yes"});
      return ExpectPrinted({"grant"}, absl::StrCat("quota=", mebibytes << 20));
    }
    case Act::kBackup:
      return BackUp();
    case Act::kUndo: {
      const Node& server = cluster_.PickServer(dice_);
      return UndoAndCheck(plan_, dice_.For("undo"), /*is_large=*/false, server,
                          *this, *reference_, story_);
    }
    case Act::kCompact:
      return Compact();
    case Act::kRenewal:
      return RenewCertificate(*cluster_.Pick(dice_));
    case Act::kMove:
      return Move();
    case Act::kRevocation:
      return RevokeAndCheck(plan_, dice_, cluster_, story_);
    case Act::kReload:
      return Reload();
    case Act::kBystander:
      return DisturbAndCheck(plan_, dice_, cluster_, story_);
    case Act::kSurvivor:
      return BackUpSurvivor();
    default:
      return LookAround();
  }
}

const host::Process& Operator::Run(const Words& words, bool may_kill) {
  host::Process& command = cluster_.StartCommand(words);
  command_ = &command;
  Time deadline = host_.now() + kCommandTimeMax;
  if (may_kill && dice_.OneIn(4)) {
    command.calls_left =
        static_cast<int>(1 + dice_.Below(dice_.OneOf<uint64_t>({10, 60, 200})));
  } else if (may_kill && dice_.OneIn(4)) {
    deadline =
        host_.now() + dice_.Within(dice_.OneOf({30 * kMillisecond, kSecond}));
  }
  size_t looked_at = 0;
  do {
    host_.AwaitEnd(command,
                   std::min(deadline, host_.now() + 100 * kMillisecond));
    const size_t start = command.output.find(kStartNode, looked_at);
    if (start == std::string::npos) continue;
    looked_at = start + sizeof(kStartNode) - 1;
    if (dice_.OneIn(2)) host_.Sleep(dice_.Within(4 * kSecond));
    cluster_.Deploy(std::stoi(command.output.substr(looked_at)), *next_machine_,
                    next_votes_);
  } while (command.is_alive() && host_.now() < deadline);
  host_.Kill(command);
  const bool is_killed = command.status == host::kKilled;
  if (is_killed) story_.Count(Act::kKilledCommand);
  story_.Tell(words[0],
              is_killed ? "(is killed)"
                        : absl::StrCat("(exits with ", *command.status, ")"));
  return command;
}

void Operator::SignalCommand(int signal) {
  if (command_ != nullptr && command_->is_alive())
    host_.Signal(*command_, signal);
}

host::Machine& Operator::ProvideMachine(bool votes) {
  next_machine_ = &cluster_.NewMachine();
  next_votes_ = votes;
  return *next_machine_;
}

void Operator::Insist(const Words& words,
                      const std::function<bool()>& is_done) {
  int tries = 0;
  const bool has_succeeded = Persist(plan_, [&] {
    if (++tries > 1 && is_done != nullptr && is_done()) return true;
    return Run(words, /*may_kill=*/tries <= 3).status == 0;
  });
  story_.Expect(Property::kLiveness, has_succeeded,
                absl::StrCat("the command ", words[0],
                             " never succeeds: ", absl::StrJoin(words, " ")));
}

bool Operator::Prints(const Words& words, absl::string_view text) {
  return absl::StrContains(Run(words).output, text);
}

void Operator::ExpectPrinted(const Words& words, absl::string_view text) {
  story_.Expect(Own().commands,
                Persist(plan_, [&] { return Prints(words, text); }),
                absl::StrCat("a command has succeeded, but ", words[0],
                             " does not show its effect: ", text));
}

void Operator::PutAndDelete() {
  const std::string key = absl::StrCat("note-", story_.NewNumber());
  if (Run({"put", key, "written"}).status != 0) return;
  ExpectPrinted({"get", key}, "written");
  if (Run({"delete", key}).status != 0) return;
  story_.Expect(Own().commands, !Prints({"get", key}, "written"),
                "a delete has succeeded, but the key is there");
}

void Operator::Lead() {
  const Node& node = *cluster_.Pick(dice_);
  if (Run({"lead", absl::StrCat(node.id)}, /*may_kill=*/true).status != 0 ||
      plan_.Has(Act::kByzantine))
    return;
  // It may have lost the lead again. Also, a leader that restarts keeps it until the view ends.
  story_.Expect(Own().commands,
                absl::StrContains(node.earlier_output + node.process->output,
                                  node.name() + " leads"),
                "lead has succeeded, but the node has never led");
}

void Operator::LookAround() {
  if (plan_.has_log() && dice_.OneIn(3)) PutAndDelete();
  Run(dice_.OneOf<Words>({{"status"},
                          {"status", "--json"},
                          {"nodes"},
                          {"members"},
                          {"retention"},
                          {"list"},
                          {"nodes", "--json"},
                          {"grant"},
                          {"retention", "--max_age=1h"},
                          {"put", "note", "1"},
                          {"get", "note"},
                          {"delete", "note"}}));
  EtcdConnection pages(cluster_.Pick(dice_)->access, Transport::kJson);
  for (const char* const path : {"/", "/metrics", "/status", "/health",
                                 "/livez?verbose", "/instances", "/history"})
    pages.Get(path);
}

void Operator::Add(bool votes) {
  ProvideMachine(votes);
  Words words{"members", "add", "--yes"};
  if (!next_votes_) words.push_back("--observer");
  if (const std::string host = cluster_.HostOf(*next_machine_); !host.empty())
    words.push_back("--host=" + host);
  const auto is_new = [&](const Node& node) {
    return &node.machine == next_machine_;
  };
  // Once it is complete, the same command would add another node.
  Insist(words, [&] {
    const std::vector<Node*> added = cluster_.Nodes(is_new);
    if (added.empty() ||
        std::filesystem::exists(
            absl::StrCat(cluster_.dir(), "/node-", added[0]->id, "/awaited")))
      return false;
    const host::Process& listing = Run({"members"});
    return absl::StrContains(listing.output, added[0]->key) &&
           absl::StrContains(listing.output, "change: none");
  });
  const std::vector<Node*> added = cluster_.Nodes(is_new);
  story_.Expect(Own().commands, !added.empty(),
                "members add has succeeded without a new node");
  if (added.empty()) return;
  const Node& node = *added[0];
  const std::string log =
      node.process == nullptr ? "" : node.earlier_output + node.process->output;
  // A power failure may come between the first two lines. A node that finds the configuration in
  // its log at a start logs neither, but no longer says that it has no data. In mode ordered it
  // may name the leader at once, which only a node with a configuration knows.
  story_.Expect(
      Own().commands,
      absl::StrContains(log, "caught up by state transfer") ||
          absl::StrContains(log, "membership configuration") ||
          (!node.earlier_output.empty() &&
           (absl::StrContains(node.process->output, "no leader is known\n") ||
            (plan_.mode == Mode::kOrdered &&
             absl::StrContains(node.process->output, " leads in term ")))),
      "members add has succeeded before the node has caught up");
  ExpectPrinted({"members"}, node.key);
}

void Operator::Replace() {
  // It takes all founders to start a cluster in mode raft.
  if (plan_.mode == Mode::kRaft) {
    Persist(plan_, [&] {
      const std::string& listing = Run({"members"}).output;
      return absl::StrContains(listing, " leads") &&
             absl::StrContains(listing, "change: none");
    });
  }
  Node& old = *cluster_.Pick(dice_, [this](const Node& node) {
    return plan_.Has(Act::kByzantine) ? node.is_byzantine : node.votes;
  });
  ProvideMachine(/*votes=*/true);
  Words words{"members", "replace", absl::StrCat(old.id), "--yes"};
  const std::string host = cluster_.HostOf(*next_machine_);
  if (!host.empty()) words.push_back("--host=" + host);
  old.is_leaving = true;
  host::Process* faltering = nullptr;
  // Elsewhere the old machine may run on, with its retired key.
  if (host.empty() || dice_.OneIn(4)) {
    story_.Tell("operator", old.name() + " is dead");
    ++old.holds;
    if (old.is_up()) host_.Kill(*old.process);
    AwaitFaultsOf(old);
  } else if (!dice_.OneIn(4)) {
    story_.Tell("fault", old.name() + " keeps stalling and losing its links");
    faltering = &host_.Spawn(
        host_.self().machine, "fault",
        [&old, dice = dice_.For("falter")] { return Falter(old, dice); });
  }
  Insist(words);
  if (faltering != nullptr) host_.Kill(*faltering);
  const Node* const next =
      cluster_.Pick(dice_, [&](const Node& node) { return node.id == old.id; });
  story_.Expect(Own().commands, next != nullptr,
                "members replace has succeeded without a new node");
  if (next != nullptr) ExpectPrinted({"members"}, next->key);
}

void Operator::Remove() {
  Node& node =
      *cluster_.Pick(dice_, [](const Node& each) { return each.votes; });
  node.is_leaving = true;
  const auto is_gone = [&] {
    const host::Process& listing = Run({"members"});
    return listing.status == 0 && !absl::StrContains(listing.output, node.key);
  };
  Insist({"members", "remove", absl::StrCat(node.id), "--yes"}, is_gone);
  story_.Expect(Own().commands, Persist(plan_, is_gone),
                "members remove has succeeded, but the node is listed");
  // The next node may get its address.
  ++node.holds;
  if (node.is_up() && !host_.AwaitEnd(*node.process, host_.now() + 5 * kSecond))
    host_.Kill(*node.process);
  AwaitFaultsOf(node);
}

// A stranger may still listen at its address.
void Operator::AwaitFaultsOf(const Node& held) {
  while (held.holds > 1) host_.Sleep(100 * kMillisecond);
}

void Operator::BackUp() {
  const std::string file = absl::StrCat("backup-", story_.NewNumber());
  Words words{"backup", file};
  if (dice_.OneIn(3)) words.push_back("--format=etcd");
  const size_t entries = reference_->entries();
  host::Process& writer = host_.Spawn(host_.self().machine, "writer",
                                      [this, dice = dice_.For("writer")] {
                                        // Only a backup of several pages meets writes.
                                        if (plan_.has_bulk && plan_.has_log())
                                          InterleaveWrites(dice);
                                        return 0;
                                      });
  const bool is_complete =
      Run(words, /*may_kill=*/host_.now() < plan_.heals_at).status == 0;
  host_.Kill(writer);
  if (is_complete) CheckBackup(file, entries);
  const host::Process& check =
      cluster_.StartLocalCommand({"restore", file, "--dry_run"});
  host_.AwaitEnd(check);
  story_.Expect(Own().commands, !is_complete || check.status == 0,
                "a backup has succeeded, but cannot be read");
}

void Operator::InterleaveWrites(Dice dice) {
  constexpr int kWritesMax = 40;
  RedisConnection redis(cluster_.PickServer(dice).access);
  for (int i = 0; i < kWritesMax; ++i) {
    host_.Sleep(
        dice.Within(4 * (plan_.network.latency + plan_.network.jitter)));
    SignalCommand(SIGSTOP);
    // These sort before and after the bulk keys.
    const std::string key = absl::StrCat("a", i);
    const std::string last = absl::StrCat("a", i - 1);
    const RespValue reply =
        redis.CallAll({{"MSET", key, key, "z", key},
                       dice.OneOf<Words>({{"DEL", last},
                                          {"EXPIRE", last, "100000"},
                                          {"RENAME", last, "a"}})})[0];
    SignalCommand(SIGCONT);
    if (!StatusOf(reply).ok()) return;
  }
}

void Operator::CheckBackup(const std::string& file, size_t entries) {
  const std::string& output = command_->output;
  if (!plan_.has_log() ||
      absl::StrContains(output, "not known to be committed"))
    return;
  const bool may_lag =
      plan_.Has(Act::kByzantine) ||
      absl::StrContains(output, "may lack acknowledged writes");
  const absl::StatusOr<Backup> backup = Backup::Read(file);
  const std::string difference =
      backup.ok() ? reference_->CompareBackup(*backup, may_lag ? 0 : entries)
                  : ": " + backup.status().ToString();
  story_.Expect(
      Own().whole_state, difference.empty(),
      "a backup holds no state that the cluster had meanwhile" + difference);
}

void Operator::InsistOnBackup(const Words& words) {
  const size_t entries = reference_->entries();
  // It may be killed after it has given the complete file its name.
  Insist(words, [&] { return std::filesystem::exists(words[1]); });
  CheckBackup(words[1], entries);
}

void Operator::Compact() {
  EtcdConnection etcd(cluster_.PickServer(dice_).access);
  etcdserverpb::CompactionRequest request;
  request.set_revision(Put(etcd, "note", ""));
  story_.Tell("operator",
              absl::StrCat("compacts to revision ", request.revision(), ": ",
                           etcd.Call("kv/compaction", request).ToString()));
}

void Operator::Move() {
  const std::vector<Node*> moved =
      dice_.OneIn(2) ? cluster_.Nodes() : std::vector{cluster_.Pick(dice_)};
  for (Node* const node : moved) {
    story_.Tell("operator", "stops " + node->name() + ", to move it");
    ++node->holds;
    if (node->is_up()) host_.Kill(*node->process);
  }
  cluster_.ChangeAddresses(moved);
  const Duration pause_max = dice_.OneOf({kMillisecond, 2 * kSecond});
  for (Node* const node : moved) {
    host_.Sleep(dice_.Within(pause_max));
    plan_.has_tls() ? RenewCertificate(*node) : cluster_.CopyConfig(*node);
    --node->holds;
  }
  // The procedure may be cut short here. Those that have not moved then keep the old addresses.
  for (Node* const node : cluster_.Nodes()) {
    if (std::ranges::count(moved, node) > 0) continue;
    if (dice_.OneIn(2)) {
      left_out_.push_back(node);
      continue;
    }
    story_.Tell("operator", "restarts " + node->name() + " with the addresses");
    cluster_.CopyConfig(*node);
    if (node->is_up()) host_.Kill(*node->process);
    host_.Sleep(dice_.Within(pause_max));
  }
}

void Operator::Reload() {
  const Node& node = cluster_.PickServer(dice_);
  // A reload adds users to those that a node has, but changes no limit.
  const bool adds_user = node.access.user == "default" &&
                         !node.access.password.empty() && dice_.OneIn(2);
  std::string change = "clients_per_address_max: 900\n";
  Access access = node.access;
  if (adds_user) {
    const host::Process& user = cluster_.StartLocalCommand(
        {"user", "reader", "--rights=read", "--keys=note*"});
    host_.AwaitEnd(user);
    change = "users {" + Between(user.output, "users {", '}') + "}";
    access.user = "reader";
    access.password = Between(user.output, "once): ", '\n');
  }
  cluster_.CopyConfig(node, change);
  const host::Process& reload =
      cluster_.StartLocalCommand({"reload", absl::StrCat(node.process->id)});
  host_.AwaitEnd(reload);
  // A move that was cut short may have left it running with old addresses.
  const bool must_restart =
      !adds_user || (std::ranges::count(left_out_, &node) > 0 &&
                     absl::StrContains(reload.output, "the change of members"));
  story_.Expect(
      Own().commands, (reload.status != 0) == must_restart,
      "reload does not report what it has applied: " + LastLineOf(reload));
  story_.Expect(
      Own().commands,
      Persist(
          plan_,
          [&] {
            return StatusOf(RedisConnection(access).Call({"GET", "note"})).ok();
          }),
      "a user cannot read after a reload");
  if (adds_user) {
    absl::Status status;
    Persist(plan_, [&] {
      status = Dialogue(node, AnyTransport(dice_),
                        {{"@guest", access.user}, {"@secret", access.password}},
                        &cluster_, &story_)
                   .Run(kReaderScript);
      return status.ok();
    });
    story_.Expect(
        Own().dialogues, status.ok(),
        absl::StrCat("a new user has wrong permissions: ", status.message()));
  }
  cluster_.CopyConfig(node);
}

void Operator::BackUpSurvivor() {
  const Node& survivor = cluster_.PickServer(dice_);
  const std::vector<Node*> others =
      cluster_.Nodes([&](const Node& each) { return &each != &survivor; });
  story_.Tell("operator", "stops all nodes but " + survivor.name());
  for (Node* const node : others) {
    ++node->holds;
    if (node->is_up()) host_.Kill(*node->process);
  }
  EtcdConnection pages(survivor.access, Transport::kJson);
  story_.Expect(Own().readiness,
                Persist(plan_, [&] { return pages.Get("/readyz") == 503; }),
                "a node without a quorum keeps reporting ready");
  story_.Expect(
      Own().durability,
      !StatusOf(RedisConnection(survivor.access).Call({"SET", "note", "alone"}))
           .ok(),
      "a node without a quorum acknowledges a write");
  story_.Expect(Own().commands, Run({"status"}).status != 0,
                "status succeeds without a quorum");
  InsistOnBackup({"backup", "survivor-backup", "--stale"});
  for (Node* const node : others) --node->holds;
}

void Operator::CheckCertificates() {
  for (const Node* const node : renewed_) {
    if (node->is_leaving || node->is_byzantine) continue;
    const NodeConfig config =
        LoadNodeConfig(cluster_.ConfigPath(node->id)).value();
    const std::string wanted =
        config.has_client_certificate_file()
            ? CertificateInFile(config.client_certificate_file())
            : config.issued_certificate();
    for (const Endpoint& port : {node->access.redis, node->access.http}) {
      story_.Expect(
          Own().commands,
          Persist(plan_, [&] { return CertificateAt(port) == wanted; }),
          node->name() + " does not serve its renewed certificate");
    }
  }
}

void Operator::RenewCertificate(const Node& node) {
  renewed_.push_back(&node);
  if (plan_.layout == Plan::Layout::kOwnCertificates && node.serves) {
    story_.Tell("operator", "renews the servers' certificate");
    cluster_.RenewOwnCertificate();
    return cluster_.CopyConfig(node);
  }
  // As for a load balancer.
  std::ofstream(cluster_.ConfigPath(node.id), std::ios::app)
      << "client_names: \"balancer-" << renewed_.size() << "\"\n";
  const Words words{"certificate", "--renew", cluster_.ConfigPath(node.id)};
  if (dice_.OneIn(3)) {
    host::Process& killed = cluster_.StartLocalCommand(words);
    killed.calls_left = static_cast<int>(1 + dice_.Below(4));
    host_.AwaitEnd(killed);
  }
  const host::Process& renewal = cluster_.StartLocalCommand(words);
  host_.AwaitEnd(renewal);
  story_.Expect(Property::kLiveness, renewal.status == 0,
                "a certificate cannot be renewed");
  cluster_.CopyConfig(node);
  if (node.is_up()) host_.Signal(*node.process, SIGHUP);
}

}  // namespace distdb::node_sim
