#include "sim/checkers/true_history.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/ordered/proofs.h"
#include "core/raft/messages.h"
#include "core/replica.h"
#include "sim/checkers/applied_index.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

constexpr Duration kRenewal = etcd::kRenewalMs * kMillisecond;
// A leader may be busy, and its clock slow.
constexpr Duration kPatience = 3 * kSecond;
// A run waits for the end of leases up to this TTL.
constexpr int64_t kShortSeconds = 10;

// Whether it is what a leader writes when leases are over, and nothing else.
bool HasOnly(const PlainBatch& batch, const etcd::Request& request) {
  return batch.transactions.size() == 1 && batch.mutations.empty() &&
         batch.transactions[0].transaction.operations.size() == 1 &&
         batch.transactions[0].transaction.operations[0].value ==
             etcd::Encode(request);
}

bool EndsLeases(const PlainBatch& batch) {
  return HasOnly(batch, etcd::EndLeases());
}

// The batches for which the leader of `term` answers. In mode ordered it has to take what others
// propose.
std::vector<Payload> Written(const Effects& effects, const Replica& replica,
                             uint64_t term) {
  std::vector<Payload> written;
  if (replica.config().mode != Mode::kRaft) {
    for (const Proposal& own : effects.proposed) written.push_back(own.payload);
    return written;
  }
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kEntry &&
        ReadNumbers<raft::EntryRecord>(record.digest).entry_term == term) {
      written.push_back(record.payload);
    }
  }
  return written;
}

// The batches of its own that it hands to other nodes.
std::vector<absl::string_view> HandedOver(const Effects& effects,
                                          const Config& config) {
  std::vector<absl::string_view> handed;
  for (const Envelope& envelope : effects.send) {
    const Message& message = envelope.message;
    if (message.kind != MessageKind::kPropose ||
        message.instance.origin != config.self ||
        message.instance.seq == Seq(0)) {
      continue;
    }
    const absl::string_view bytes = message.payload.bytes();
    handed.push_back(config.mode == Mode::kRaft ? bytes
                                                : ordered::BodyOf(bytes));
  }
  return handed;
}

}  // namespace

void TrueHistory::OnState(Time at, NodeId node, const Event&,
                          const Effects& effects, const Replica& replica) {
  for (const Delivery& delivery : effects.delivered) Deliver(delivery);
  NoteLeader(at, node, replica);
  expires_by_votes_ = replica.ExpiresByVotes();
  if (log_.revisions().now() == 0 && replica.store().history() == nullptr) {
    return;
  }
  if (replica.IsApplying()) return;
  Compare(at, node, replica);
  CheckLeases(at, node, effects, replica);
}

void TrueHistory::OnRecovered(Time, NodeId, const Recovered& recovered) {
  for (const Delivery& delivery : recovered.delivered) Deliver(delivery);
}

void TrueHistory::Deliver(const Delivery& delivery) {
  if (delivery.position <= log_.position()) return;
  ReadDelivery(delivery, batch_);
  log_.ApplyInOrder(delivery.position, batch_, existed_, outcomes_);
  if (log_.revisions().now() == 0) return;
  moments_[delivery.position] = MomentOf(log_.revisions());
}

void TrueHistory::Compare(Time at, NodeId id, const Replica& replica) {
  Node& node = nodes_[id.value()];
  const uint64_t applied = AppliedAt(replica);
  const KeyHistory* const history = replica.store().history();
  const uint64_t first = history == nullptr ? 0 : history->first();
  if (node.applied == applied && node.first == first) return;
  const auto after = moments_.upper_bound(applied);
  const PlainMoment moment =
      after == moments_.begin() ? PlainMoment() : std::prev(after)->second;
  // What was compared before is looked at again where some of it may have gone.
  const bool is_longer = node.applied.has_value() && node.first == first &&
                         node.moment.compacted == moment.compacted;
  const std::string wrong =
      CompareHistory(replica.store(), log_.revisions(), moment,
                     is_longer ? node.moment.now : 0);
  node.applied = applied;
  node.first = first;
  node.moment = moment;
  if (!wrong.empty()) {
    Say(at, id, absl::StrCat("after entry ", applied, " ", wrong));
  }
}

void TrueHistory::NoteLeader(Time at, NodeId id, const Replica& replica) {
  Node& node = nodes_[id.value()];
  const std::optional<Leadership> known = replica.replicator().Leads();
  if (!known.has_value() || known->leader != id) {
    node.leads.reset();
    node.overdue.reset();
    return;
  }
  if (!node.leads.has_value() || node.leads->first != known->term) {
    node.leads = {known->term, at};
    node.overdue.reset();
  }
}

void TrueHistory::CheckLeases(Time at, NodeId id, const Effects& effects,
                              const Replica& replica) {
  for (const absl::string_view batch : HandedOver(effects, replica.config())) {
    ReadBatch(batch, batch_);
    if (EndsLeases(batch_))
      return Say(at, id, "forwards a lease expiry to another node");
  }
  Node& node = nodes_[id.value()];
  if (!node.leads.has_value()) return;
  const Leases* const leases = replica.store().leases();
  if (leases == nullptr || leases->next_end() > replica.LogTime()) {
    node.overdue.reset();
  } else if (!node.overdue.has_value() ||
             leases->next_end() != node.overdue_end) {
    node.overdue = at;
    node.overdue_end = leases->next_end();
  }
  // What is delivered in the same step may have changed the leases since it asked.
  const bool is_early = effects.delivered.empty() && leases != nullptr &&
                        leases->next_end() > replica.store().time();
  for (const Proposal& own : effects.proposed) {
    if (!is_early) break;
    ReadBatch(own.payload.bytes(), batch_);
    if (!EndsLeases(batch_)) continue;
    return Say(at, id,
               "expires leases, although no entry was committed since they "
               "became due");
  }
  // After a stall of the log, clients get the same time as after an election.
  for (const Proposal& own : effects.proposed) {
    ReadBatch(own.payload.bytes(), batch_);
    if (HasOnly(batch_, etcd::ExtendLeases{etcd::kRenewalMs}))
      node.leads->second = at;
  }
  // Clocks run up to 5% fast.
  const Duration led_for = at - node.leads->second;
  if (led_for >= kRenewal - kRenewal / 10) return;
  for (const Payload& payload : Written(effects, replica, node.leads->first)) {
    ReadBatch(payload.bytes(), batch_);
    if (!EndsLeases(batch_)) continue;
    return Say(
        at, id,
        absl::StrCat(
            "expires leases ", led_for / kMillisecond,
            " ms after becoming leader, too soon for clients to renew them"));
  }
}

bool TrueHistory::IsSettled() const {
  const auto& leases = log_.revisions().leases();
  return !expires_by_votes_ ||
         population().correct.Where(population().can_know_time) !=
             population().correct ||
         std::none_of(leases.begin(), leases.end(), [](const auto& each) {
           return each.second.ttl <= kShortSeconds;
         });
}

void TrueHistory::Finish(Time at) {
  if (!IsSettled() && !population().correct.empty())
    Say(at, *population().correct.begin(),
        "keeps a lease that was not renewed");
  if (expires_by_votes_) return;
  for (const NodeId id : population().correct) {
    const Node& node = nodes_[id.value()];
    if (!node.leads.has_value() || !node.overdue.has_value() ||
        !population().can_know_time(id))
      continue;
    const Time since =
        std::max({node.leads->second + kRenewal, *node.overdue, healed_at_});
    if (since == kNever || at < since + kPatience) continue;
    return Say(at, id, "is the leader, but has not expired an overdue lease");
  }
}

void TrueHistory::Say(Time at, NodeId node, const std::string& what) {
  Report({.property = Property::kTrueHistory,
          .at = at,
          .nodes = NodeSet::Of(node),
          .instance = std::nullopt,
          .what = absl::StrCat(Describe(node), " ", what)});
}

}  // namespace distdb::sim
