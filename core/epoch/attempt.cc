#include "core/epoch/attempt.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/epoch/closing_batch.h"
#include "core/membership/node_names.h"

namespace distdb::epoch {
namespace {

// Larger than any window, so that the next epoch begins beyond every token of this one.
constexpr uint64_t kStartGap = 65'537;
// A step that lacks its quorum fails after this multiple of the patience.
constexpr int kTimeoutFactor = 3;
// The closing batch gets time for 1 MB/s.
constexpr Duration kTimePerBatchByte = kMillisecond / 1000;

bool Includes(NodeSet nodes, NodeSet part) { return (nodes & part) == part; }

}  // namespace

Attempt::Attempt(const ClusterInfo& cluster, Plan plan, Time now)
    : cluster_(cluster),
      plan_(std::move(plan)),
      now_(now),
      reports_(cluster.value_bytes_max, plan_.members.size()) {
  Issue(Directive::Kind::kDrain, Phase::kDraining);
}

void Attempt::Begin(Phase phase) {
  phase_ = phase;
  began_ = now_;
}

void Attempt::Issue(Directive::Kind kind, Phase phase) {
  using Kind = Directive::Kind;
  DISTDB_CHECK(kind != Kind::kResume || directive_.kind == Kind::kSeal,
               "a ballot that has proposed does not resume");
  directive_ = {.cluster_id = cluster_.id,
                .configuration = plan_.configuration,
                .ballot = plan_.ballot,
                .kind = kind,
                .excluded = plan_.excluded};
  if (kind == Kind::kPropose || kind == Kind::kSwitch)
    directive_.transition = transition_;
  Sign(*cluster_.admin, directive_);
  responses_.clear();
  Begin(phase);
}

void Attempt::FillQuery(std::optional<NodeId> to, Query& query) const {
  query.directive = directive_;
  if (!to.has_value()) return;
  query.offset = reports_.BytesOf(*to);
  if (phase_ != Phase::kPreparing || !Remaining(*plan_.next).Contains(*to))
    return;
  query.prepare = transition_;
  const uint64_t received =
      responses_.contains(*to) ? responses_.at(*to).batch_received : 0;
  query.offset = std::min<uint64_t>(received, batch_.size());
  query.page = batch_.substr(query.offset, kPageBytes);
}

void Attempt::HandleResponse(NodeId from, const Response& response) {
  if (response.promised != directive_ || plan_.excluded.Contains(from)) return;
  responses_[from] = response;
  if (phase_ == Phase::kSealing && response.report.has_value())
    reports_.Add(from, response.watermarks, *response.report);
}

NodeSet Attempt::Acknowledged() const {
  return plan_.members.Where(
      [this](NodeId node) { return responses_.contains(node); });
}

void Attempt::NoteShortfall(NodeSet have, int needed, absl::string_view what) {
  obstacle_ =
      absl::StrCat(have.empty() ? "no node" : "only " + membership::Names(have),
                   " ", what, " in time, and ", needed, " must");
}

// Equal watermarks are not enough: a write that only one node has decided would stay so under the
// seal. Nor are the first r members, one of which may be Byzantine.
bool Attempt::IsDrained() const {
  if (!Includes(Acknowledged(), plan_.up)) return false;
  if (!plan_.next.has_value()) return true;
  for (const auto& [origin, sender] : responses_) {
    if (!sender.is_idle && sender.has_data) return false;
    for (const auto& [node, receiver] : responses_) {
      if (receiver.has_data &&
          receiver.watermarks[origin.value()] < sender.last_proposal)
        return false;
    }
  }
  return true;
}

const Directive* Attempt::HighestAccepted() const {
  const Directive* highest = nullptr;
  for (const auto& [node, response] : responses_) {
    const std::optional<Directive>& accepted = response.accepted;
    // A Byzantine member may show any directive that it has seen.
    if (!accepted.has_value() || accepted->kind == Directive::Kind::kDrain ||
        accepted->ballot >= plan_.ballot)
      continue;
    if (highest == nullptr || accepted->rank() > highest->rank())
      highest = &*accepted;
  }
  return highest;
}

void Attempt::Drain() {
  if (!IsDrained() && !HasWaited(plan_.patience)) return;
  const Directive* const highest = HighestAccepted();
  const bool may_be_chosen =
      highest != nullptr && highest->transition.has_value();
  const NodeSet excluded =
      plan_.excluded | (may_be_chosen ? highest->excluded : NodeSet());
  const auto [promises, reports] =
      QuorumsOf(cluster_.mode, plan_.members, excluded);
  const int needed = may_be_chosen ? std::max(promises, reports) : promises;
  const NodeSet answered = Acknowledged().Where(
      [&](NodeId node) { return !excluded.Contains(node); });
  if (answered.size() < needed) {
    if (!HasWaited(kTimeoutFactor * plan_.patience)) return;
    NoteShortfall(answered, needed, "answered");
    return Begin(Phase::kStuck);
  }
  if (!may_be_chosen) return Issue(Directive::Kind::kSeal, Phase::kSealing);
  plan_.excluded = excluded;
  transition_ = highest->transition;
  Issue(Directive::Kind::kPropose, Phase::kProposing);
}

// Once enough members have accepted this SEAL, no later ballot can finish an earlier proposal.
void Attempt::GiveUp() {
  const int needed = std::min(quorums().promises, quorums().reports);
  if (Acknowledged().size() >= needed)
    return Issue(Directive::Kind::kResume, Phase::kResuming);
  if (!HasWaited(kTimeoutFactor * plan_.patience)) return;
  NoteShortfall(Acknowledged(), needed, "sealed the epoch");
  Begin(Phase::kStuck);
}

void Attempt::CollectReports() {
  const std::optional<Reports::Cut> cut = reports_.FindCut(quorums().reports);
  if (!cut.has_value()) {
    if (!HasWaited(kTimeoutFactor * plan_.patience)) return;
    obstacle_ = quorums().reports == 1
                    ? "no node reported its writes in time"
                    : absl::StrCat("fewer than ", quorums().reports,
                                   " nodes reported the same writes in time");
    return GiveUp();
  }
  // Further reports may do without the mutations that a Byzantine member has invented.
  if (!cut->reports.back().empty() && !Includes(cut->reached_by, plan_.up) &&
      !HasWaited(plan_.patience / 4))
    return;
  batch_ = ClosingBatch(cut->reports);
  transition_ = Transition{.sealed_by = plan_.ballot,
                           .cut = cut->watermarks,
                           .batch_bytes = batch_.size(),
                           .next = *plan_.next,
                           .start = *std::max_element(cut->watermarks.begin(),
                                                      cut->watermarks.end()) +
                                    kStartGap};
  Begin(Phase::kPreparing);
}

void Attempt::CollectReceipts() {
  const NodeSet remaining = Remaining(*plan_.next);
  const NodeSet keepers =
      (remaining & Acknowledged()).Where([this](NodeId node) {
        return responses_.at(node).keeps == plan_.ballot;
      });
  const int needed = KeepersNeeded(cluster_.mode, *plan_.next);
  const Duration upload =
      static_cast<Duration>(batch_.size()) * kTimePerBatchByte;
  if (keepers.size() >= needed) {
    // Any other member will need a state transfer.
    if (Includes(keepers, remaining & plan_.up) ||
        HasWaited(plan_.patience / 2))
      Issue(Directive::Kind::kPropose, Phase::kProposing);
  } else if (HasWaited(kTimeoutFactor * plan_.patience + upload)) {
    NoteShortfall(keepers, needed, "could take the data into the next epoch");
    GiveUp();
  }
}

void Attempt::Tick(Time now) {
  now_ = now;
  const NodeSet acknowledged = Acknowledged();
  const bool is_late = HasWaited(kTimeoutFactor * plan_.patience);
  switch (phase_) {
    case Phase::kDraining:
      return Drain();
    case Phase::kSealing:
      return plan_.next.has_value() ? CollectReports() : GiveUp();
    case Phase::kPreparing:
      return CollectReceipts();
    case Phase::kProposing:
      if (acknowledged.size() >= quorums().acceptors())
        return Issue(Directive::Kind::kSwitch, Phase::kSwitched);
      if (!is_late) return;
      NoteShortfall(acknowledged, quorums().acceptors(), "accepted the change");
      return Begin(Phase::kStuck);
    case Phase::kResuming:
      if (acknowledged.size() >= quorums().promises &&
          (Includes(acknowledged, plan_.up) || HasWaited(plan_.patience)))
        return Begin(Phase::kResumed);
      if (!is_late) return;
      NoteShortfall(acknowledged, quorums().promises, "resumed");
      return Begin(Phase::kStuck);
    default:
      return;
  }
}

}  // namespace distdb::epoch
