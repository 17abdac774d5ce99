#include "sim/world/epoch_hosts.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/epoch/closing_batch.h"
#include "core/epoch/participant.h"
#include "sim/adversary/named_signer.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

constexpr Duration kEpochRetry = 50 * kMillisecond;

bool NamesKey(const Members& members, NodeId node, const std::string& key) {
  return members.machines.contains(node) &&
         members.machines.at(node).key == key;
}

}  // namespace

std::string DirectivePhrase(const epoch::Directive& directive) {
  static constexpr const char* kKinds[] = {"DRAIN", "SEAL", "PROPOSE", "RESUME",
                                           "SWITCH"};
  std::string text =
      absl::StrCat(kKinds[static_cast<size_t>(directive.kind)],
                   "(configuration ", directive.configuration, ", ballot ",
                   directive.ballot.number, ".", directive.ballot.nonce);
  if (!directive.excluded.empty())
    absl::StrAppend(&text, ", excluding ", Describe(directive.excluded));
  if (directive.transition.has_value()) {
    const epoch::Transition& transition = *directive.transition;
    absl::StrAppend(&text, ", next ", Describe(transition.next.voters),
                    ", cut");
    for (const Seq seq : transition.cut)
      absl::StrAppend(&text, " ", seq.value());
    absl::StrAppend(&text, ", closing batch of ", transition.batch_bytes,
                    " bytes");
  }
  return text + ")";
}

struct EpochHosts::Server final : epoch::Participant::Host {
  Server(EpochHosts* all, NodeId number, uint32_t configuration)
      : hosts(*all),
        nodes(*all->world_.nodes),
        node(number),
        since(configuration),
        key(KeyOf(number, configuration)),
        signer(all->run_.digester, key) {}

  absl::Status Save(const epoch::DurableState& state) override {
    if (nodes.IsDiskFull(node))
      return absl::ResourceExhaustedError("the disk is full");
    if (state.prepared.has_value() && state.prepared != saved.prepared)
      hosts.world_.Narrate(node, "stores the closing batch");
    saved = state;
    return absl::OkStatus();
  }
  void Step(const SealEpoch& seal) override {
    hosts.CheckGuards(*this);
    nodes.StepWithoutCrash(node, seal);
    if (passed_on == participant->latest()) return;
    passed_on = participant->latest();
    hosts.NoteDirective(node, *passed_on);
  }
  const Replica& replica() const override { return *nodes.replica(node); }
  bool HasRoomForSnapshot() const override { return !nodes.IsDiskFull(node); }

  EpochHosts& hosts;
  Nodes& nodes;
  const NodeId node;
  const uint32_t since;  // The first configuration that names it.
  const std::string key;
  const NamedSigner signer;
  epoch::DurableState saved;
  // Of its last process.
  std::optional<epoch::Participant> participant;
  std::optional<epoch::Directive> passed_on;
};

EpochHosts::EpochHosts(EpochWorld* world, EpochHistory* history,
                       EpochGuards* guards)
    : world_(*world),
      run_(*world->run),
      history_(*history),
      guards_(*guards),
      relay_time_(world->OneOf(
          Decision::kEpochHardness,
          {kMillisecond, 30 * kMillisecond, kSecond, 3 * kSecond})),
      switch_time_(
          world->OneOf(Decision::kEpochHardness,
                       {kMillisecond, 20 * kMillisecond, 200 * kMillisecond})),
      servers_(static_cast<size_t>(run_.plan.nodes())) {
  founders_.voters = MembersOf(run_.plan.config);
  for (const NodeId node : founders_.voters) {
    founders_.machines[node].key = KeyOf(node, 0);
    if (!run_.plan.liars.Contains(node))
      servers_[node.value()] = std::make_unique<Server>(this, node, 0);
  }
}

EpochHosts::~EpochHosts() = default;

std::string EpochHosts::KeyOf(NodeId node, uint32_t since) {
  return absl::StrCat(Describe(node), "/", since);
}

const Members& EpochHosts::MembersAt(uint32_t number) const {
  return number == 0 ? founders_ : switches_.at(number - 1).transition->next;
}

void EpochHosts::RecordSwitch(const epoch::Directive& directive) {
  if (directive.configuration != latest()) return;
  switches_.push_back(directive);
  run_.Count(FaultName::kMembersChange);
}

EpochHosts::Server* EpochHosts::Running(NodeId node) const {
  return nodes_.replica(node) == nullptr ? nullptr
                                         : servers_[node.value()].get();
}

bool EpochHosts::IsPaused(NodeId node) const {
  return Running(node) != nullptr && Running(node)->participant->IsPaused();
}

bool EpochHosts::IsCurrent(NodeId node) const {
  return Running(node) != nullptr && !IsPaused(node) &&
         Running(node)->participant->configuration() == latest();
}

bool EpochHosts::IsGone(NodeId node, const std::string& key) const {
  const Server* const server = servers_[node.value()].get();
  if (server != nullptr && server->key == key) return nodes_.HasDied(node);
  return !NamesKey(MembersAt(latest()), node, key);
}

Config EpochHosts::ConfigOf(const Server& server) const {
  Config config = run_.plan.config;
  config.nodes = config.members.size();
  config.members = NodeSet();
  if (server.participant->IsJoining()) {
    config.nodes = run_.plan.nodes();
    config.start = Seq(1);
  }
  if (!server.saved.entered.has_value()) return config;
  config.raft.has_its_disk = false;  // As in a real node.
  return epoch::ConfigAfter(*server.saved.entered->transition, config.epoch,
                            config);
}

// --- Machines ---

void EpochHosts::Provision(std::optional<NodeId> added) {
  const Members& members = MembersAt(latest());
  for (const NodeId node : run_.plan.Replicas()) {
    std::unique_ptr<Server>& server = servers_[node.value()];
    if (server != nullptr) {
      // A removed machine runs on for a while.
      if (server->since > latest() || NamesKey(members, node, server->key) ||
          world_.Choose(Decision::kEpochRestart, 8, node) != 0)
        continue;
      world_.Narrate(node, "is no longer a member, and is switched off");
      nodes_.ReplaceLog(node, {});
      server = nullptr;
    }
    if (!members.voters.Contains(node) && node != added) continue;
    uint32_t since = latest() + 1;
    while (members.voters.Contains(node) &&
           !NamesKey(members, node, KeyOf(node, since)))
      --since;
    server = std::make_unique<Server>(this, node, since);
    world_.Narrate(node, "is now a new machine");
    world_.start(node);
  }
}

void EpochHosts::NoteLostDisk(NodeId node) {
  // Or only the log is lost.
  if (servers_[node.value()] != nullptr &&
      world_.Choose(Decision::kEpochFault, 2, node) == 1)
    servers_[node.value()]->saved = {};
}

bool EpochHosts::Open(NodeId node) {
  Server* const server = servers_[node.value()].get();
  if (server == nullptr) return false;
  server->passed_on.reset();
  epoch::Participant& participant = server->participant.emplace(
      epoch::Participant::Identity{.cluster_id = kEpochCluster,
                                   .self = node,
                                   .key = server->key,
                                   .is_founder = server->since == 0,
                                   .signer = &server->signer},
      server->saved, server);
  if (participant.IsRemoved()) return false;
  // A log without records still has its files.
  const bool has_log = nodes_.HasLog(node) || run_.plan.Honest().Contains(node);
  bool may_start = has_log || participant.NoteLogLost().ok();
  if (may_start && participant.MustSwitch() && !participant.MayBeKeeper())
    may_start = SwapLogs(*server, /*is_keeper=*/false);
  if (!may_start)
    world_.After(kEpochRetry, kNobody, [this, node] { world_.start(node); });
  nodes_.SetEpochConfig(node, ConfigOf(*server));
  return may_start;
}

void EpochHosts::CheckGuards(const Server& server) {
  const epoch::Participant& participant = *server.participant;
  if (participant.IsJoining()) return;
  guards_.NoteParticipant(run_.now(), server.node, participant.configuration(),
                          participant.state());
}

void EpochHosts::NoteStart(NodeId node) {
  if (Running(node) != nullptr) CheckGuards(*Running(node));
  if (IsPaused(node)) Running(node)->Step(Running(node)->participant->seal());
}

// --- The swap of logs ---

bool EpochHosts::SwapLogs(Server& server, bool is_keeper) {
  epoch::Participant& participant = *server.participant;
  std::vector<Record> log;
  if (is_keeper) {
    const Replica& replica = server.replica();
    const Config next =
        epoch::ConfigAfter(*participant.state().next->transition,
                           run_.plan.config.epoch, replica.config());
    const absl::Status status =
        epoch::WriteFirstSnapshot(replica.store(), participant.state().batch,
                                  next, [&](const Record& record) {
                                    log.push_back(record);
                                    return absl::OkStatus();
                                  });
    DISTDB_CHECK(status.ok(), "only the disk can fail");
    guards_.NoteKeeper(run_.now(), server.node, participant.state().batch, log);
  }
  if (!participant.Enter().ok()) return false;
  world_.Narrate(
      server.node,
      absl::StrCat("enters configuration ", participant.configuration(),
                   is_keeper ? " as a keeper" : " with an empty log"));
  if (is_keeper)
    history_.NoteKeeper(run_.now(), server.node, participant.configuration(),
                        log);
  nodes_.ReplaceLog(server.node, std::move(log));
  return true;
}

void EpochHosts::Switch(NodeId node) {
  Server* const server = Running(node);
  if (server == nullptr || !server->participant->MustSwitch()) return;
  if (world_.Strikes(Decision::kEpochRestart, 150, node))
    return CrashFor(node, switch_time_);
  if (!SwapLogs(*server, server->participant->IsKeeper()))
    return world_.After(kEpochRetry, node, [this, node] { Switch(node); });
  CrashFor(node, switch_time_);
}

void EpochHosts::CrashFor(NodeId node, Duration at_most) {
  nodes_.Apply(Crash{.node = node});
  world_.After(world_.Delay(Decision::kEpochRestart, at_most, node), kNobody,
               [this, node] { world_.start(node); });
}

// --- Directives ---

std::optional<std::string> EpochHosts::HandleQuery(NodeId node,
                                                   const std::string& query) {
  if (Running(node) == nullptr) return std::nullopt;
  absl::StatusOr<std::string> response =
      Running(node)->participant->HandleQuery(query);
  if (!response.ok()) return std::nullopt;
  // With an excluded member, no vote recovery could end.
  if (epoch::Decode<epoch::Response>(*response)->report.has_value() &&
      Running(node)->participant->latest()->excluded.empty())
    guards_.NoteReport(run_.now(), Running(node)->replica());
  return *std::move(response);
}

void EpochHosts::NoteDirective(NodeId node, const epoch::Directive& directive) {
  world_.Narrate(node, "obeys " + DirectivePhrase(directive));
  for (const NodeId peer : run_.plan.Replicas()) {
    if (world_.channels->Of(node, peer) != 0) Relay(node, peer, directive);
  }
  if (directive.kind == epoch::Directive::Kind::kSwitch)
    world_.After(world_.Delay(Decision::kEpochRestart, switch_time_, node),
                 node, [this, node] { Switch(node); });
}

void EpochHosts::Relay(NodeId from, NodeId to,
                       const epoch::Directive& directive) {
  const Duration delay = world_.Delay(
      Decision::kEpochRelay, run_.healed ? kMillisecond : relay_time_, to);
  ++relays_;
  world_.After(delay, to, [this, from, to, directive] {
    --relays_;
    if (Running(to) != nullptr && !world_.traffic->IsCut(from, to))
      Running(to)->participant->Obey(directive).IgnoreError();
  });
}

bool EpochHosts::Knows(const Server& server, const Server& peer) const {
  // The files of a new machine name the members of its time.
  const uint32_t number = server.participant->IsJoining()
                              ? server.since - 1
                              : server.participant->configuration();
  return NamesKey(MembersAt(number), peer.node, peer.key);
}

bool EpochHosts::Handshake(NodeId a, NodeId b) {
  if (run_.plan.liars.Contains(a)) std::swap(a, b);
  const Server* const first = Running(a);
  const Server* const second = Running(b);
  if (first == nullptr) return false;
  if (run_.plan.liars.Contains(b)) {
    // A Byzantine node stays active in every epoch of which it is a member.
    if (first->participant->IsJoining() ||
        !first->replica().Members().Contains(b))
      return false;
    world_.liars->SetEpoch(b, a, ConfigOf(*first));
    return true;
  }
  if (!Knows(*first, *second) || !Knows(*second, *first)) return false;
  const bool is_same_epoch = first->participant->configuration() ==
                             second->participant->configuration();
  for (const auto& [from, to] : {std::pair(first, b), std::pair(second, a)}) {
    const std::optional<epoch::Directive>& directive =
        is_same_epoch ? from->participant->latest() : from->saved.entered;
    if (directive.has_value()) Relay(from->node, to, *directive);
  }
  return is_same_epoch;
}

}  // namespace distdb::sim
