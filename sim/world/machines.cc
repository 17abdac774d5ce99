#include "sim/world/machines.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/digest_signer.h"
#include "core/modes.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

// A key is the number under which its machine signs.
NodeId SignerOf(absl::string_view key) {
  uint32_t number = 0;
  return absl::SimpleAtoi(key, &number) ? NodeId(number) : kNobody;
}

}  // namespace

Signature Machines::Host::Sign(absl::string_view text) const {
  return DigestSigner(digester, SignerOf(key)).Sign(text);
}

bool Machines::Host::Verify(NodeId node, absl::string_view text,
                            const Signature& signature) const {
  if (node == kOperator) return VerifyBy(FirstKey(node), text, signature);
  const auto machine = files.machines.find(node);
  return machine != files.machines.end() &&
         VerifyBy(machine->second.key, text, signature);
}

bool Machines::Host::VerifyBy(absl::string_view by, absl::string_view text,
                              const Signature& signature) const {
  return DigestSigner(digester, SignerOf(by)).Sign(text) == signature;
}

Machines::Machines(RunState* run) : run_(*run) {
  if (!HasChanges(run_.plan)) return;
  latest_.voters = MembersOf(run_.plan.config);
  latest_ = Named(latest_);
  for (const NodeId node : NodeSet::FirstN(run_.plan.nodes())) {
    Host& host = hosts_.emplace_back(run_.digester);
    host.key = latest_.voters.Contains(node) ? FirstKey(node) : NewKey(node);
    host.files = latest_;
  }
}

std::string Machines::FirstKey(NodeId node) {
  return absl::StrCat(node.value());
}

std::string Machines::NewKey(NodeId node) {
  return absl::StrCat(SignerOfNew(node).value());
}

Members Machines::Named(Members members) const {
  if (!members.machines.empty()) return members;
  for (const NodeId node : members.All()) {
    members.machines[node].key = FirstKey(node);
  }
  return members;
}

void Machines::WriteFiles(NodeId node) {
  Members& files = HostOf(node).new_files;
  files = latest_;
  files.machines[node].key = NewKey(node);
}

bool Machines::MayStart(NodeId node) const {
  return !IsNew(node) || !HostOf(node).new_files.voters.empty();
}

bool Machines::WouldStrand(NodeId going) const {
  const Plan& plan = run_.plan;
  NodeSet absent = (plan.liars | plan.dead).With(going);
  for (const LeftOut& out : plan.left_out) absent.Insert(out.node);
  const auto stays = [&](NodeId node, const std::string& key) {
    const auto machine = latest_.machines.find(node);
    return !absent.Contains(node) && machine != latest_.machines.end() &&
           machine->second.key == key;
  };
  const auto is_stranded = [&](NodeId node) {
    const Host& host = HostOf(node);
    const Members& list =
        host.last_files.number > 0 ? host.last_files : host.files;
    if (!stays(node, host.key) || list.number == latest_.number ||
        (IsNew(node) && !HasArrived(node))) {
      return false;
    }
    const NodeSet known = list.voters.Without(node).Where([&](NodeId other) {
      // One that has yet to lose its disk could not help it then.
      return stays(other, list.machines.at(other).key) &&
             !plan.amnesiacs.Contains(other);
    });
    return known.size() <= RowOf(plan.config.mode).Liars(list.voters.size());
  };
  return !latest_.All().Where(is_stranded).empty();
}

void Machines::Configure(NodeId node, bool has_log, Config& config) {
  Host& host = HostOf(node);
  if (IsNew(node) && !std::exchange(host.has_started_anew, true)) {
    host.files = host.new_files;
    host.last_files = Members();
  }
  if (!has_log && host.last_files.number > 0) host.files = host.last_files;
  const bool joins = IsNew(node) || host.files.number > 0;
  config.members = config.mode != Mode::kOrdered ? host.files.All().With(node)
                   : joins ? host.files.voters.Without(node)
                           : host.files.voters;
  if (joins) config.raft.has_its_disk = false;
  config.signer = &host;
  host.known = host.files.machines;
  host.told.clear();
  ++host.relinks;
}

const Members* Machines::LaterList(const Host& host,
                                   const Members& last) const {
  const int liars = RowOf(run_.plan.config.mode).Liars(last.voters.size());
  const Members* latest = &last;
  for (const auto& [peer, told] : host.told) {
    const auto is_same = [number = told.number](const auto& each) {
      return each.second.number == number;
    };
    if (told.number > latest->number &&
        std::count_if(host.told.begin(), host.told.end(), is_same) > liars) {
      latest = &told;
    }
  }
  return latest == &last ? nullptr : latest;
}

void Machines::Learn(NodeId node, const Replicator& replicator) {
  Host& host = HostOf(node);
  const Members& applied = *replicator.AppliedMembers();
  const Members& last = *replicator.LastMembers();
  host.lists = {applied.number, last.number};
  if (last.number > 0) {
    // Who goes is there until it has gone.
    std::erase_if(host.known, [&](const auto& each) {
      return !applied.All().Contains(each.first);
    });
    for (const Members* list : {&applied, &last}) {
      for (const auto& [other, machine] : list->machines) {
        host.known[other] = machine;
      }
    }
  }
  if (const Members* later = LaterList(host, last)) {
    for (const auto& [other, machine] : later->machines) {
      host.known[other] = machine;
    }
  }
  const auto own = applied.machines.find(node);
  if (applied.number == last.number && own != applied.machines.end() &&
      own->second.key == host.key) {
    host.last_files = applied;
  }
}

void Machines::HearStep(NodeId node, const Replicator& replicator) {
  Host& host = HostOf(node);
  const Members& applied = *replicator.AppliedMembers();
  const Members& last = *replicator.LastMembers();
  if (applied.number > latest_.number) {
    latest_ = applied;
    run_.Count(FaultName::kMembersChange);
  }
  const std::pair lists(applied.number, last.number);
  if (std::exchange(host.lists, lists) == lists) return;
  // Who goes is to hear that before its channel closes.
  const NodeSet all = applied.All() | last.All();
  const bool has_gone = std::any_of(
      host.known.begin(), host.known.end(),
      [all](const auto& each) { return !all.Contains(each.first); });
  Relink(node, has_gone ? 2 * run_.plan.config.raft.election_timeout : 0);
}

void Machines::HearOfList(NodeId node, NodeId peer, const Members& members) {
  Host& host = HostOf(node);
  if (members.number <= std::max(host.lists.second, host.told[peer].number))
    return;
  host.told[peer] = members;
  Relink(node, 0);
}

void Machines::Relink(NodeId node, Duration after) {
  run_.agenda.Push(run_.now() + after, Agenda::Kind::kRelink, node, NodeId(),
                   ++HostOf(node).relinks);
}

bool Machines::Knows(NodeId node, NodeId other) const {
  if (run_.plan.liars.Contains(node)) return true;
  const std::map<NodeId, Machine>& known = HostOf(node).known;
  const auto machine = known.find(other);
  return machine != known.end() && machine->second.key == HostOf(other).key;
}

bool Machines::HasGone(NodeId node, const Replicator& replicator) const {
  const std::vector<std::string>& gone = replicator.AppliedMembers()->gone;
  return std::find(gone.begin(), gone.end(), HostOf(node).key) != gone.end();
}

}  // namespace distdb::sim
