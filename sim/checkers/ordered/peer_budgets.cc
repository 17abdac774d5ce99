#include "sim/checkers/ordered/peer_budgets.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/ordered/messages.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

std::string PeerBudgets::Process::CheckTimeout(
    const ordered::Inspector& engine) {
  const bool is_same_view =
      std::exchange(view_, engine.view()) == engine.view();
  if (std::exchange(timeout_, engine.timeout()) >= engine.timeout() ||
      !is_same_view)
    return "";
  return absl::StrCat("raises its timeout to ", timeout_ / kMillisecond,
                      " ms, although view ", view_, " goes on");
}

std::string PeerBudgets::Process::CheckReadmissions(
    Time at, const Effects& effects, const ordered::Inspector& engine) {
  if (!engine.IsLeading()) return "";
  for (const auto& [to, message] : effects.send) {
    if (message.kind != MessageKind::kOrder || message.instance.seq != Seq(0))
      continue;
    const auto order = ReadNumbers<ordered::Order>(message.digest);
    if (order.asked != 0 || to.size() < 2 || !engine.log().Holds(order.index) ||
        !engine.log().At(order.index).LetsInDisk())
      continue;
    const NodeId origin = message.instance.origin;
    const uint32_t generation = engine.log().SessionOf(origin).disk;
    const auto [last, session, then] =
        std::exchange(readmitted_[{ordered::ListOf(engine.view()), origin}],
                      {generation, order.life, at});
    // If the same one is ordered again, the first attempt never committed.
    if (last == 0 || generation <= last || session == order.life) continue;
    // The margin is for a fast clock. A machine that was added has begun with generation 2.
    const Duration first =
        (ordered::ListOf(engine.view()) == 0 ? 900 : 450) * kMillisecond;
    const Duration backoff = first << std::min(generation - 3, 9u);
    if (at < then + backoff) {
      return absl::StrCat("readmits disk ", generation, " of ",
                          Describe(origin), " only ",
                          (at - then) / kMillisecond, " ms after disk ", last);
    }
  }
  return "";
}

std::string PeerBudgets::Process::CheckWaste(const Effects& effects,
                                             const Replica& replica) {
  const Config& config = replica.config();
  for (const Record& record : effects.persist) {
    if (record.kind != RecordKind::kHeld) continue;
    const auto held = ReadNumbers<ordered::HeldRecord>(record.digest);
    if (held.view != held.begun) continue;
    if (std::exchange(installed_, held.begun) != held.begun) {
      uncommitted_.clear();
      replaced_bytes_ = 0;
      late_replacements_ = 0;
    }
    auto replaced = uncommitted_.lower_bound(held.index);
    if (replaced != uncommitted_.end() &&
        replaced_bytes_ > config.ordered.fetch_bytes)
      ++late_replacements_;
    for (; replaced != uncommitted_.end();
         replaced = uncommitted_.erase(replaced))
      replaced_bytes_ += replaced->second;
    uncommitted_.erase(uncommitted_.begin(),
                       uncommitted_.upper_bound(held.decided));
    uncommitted_[held.index] = record.payload.size();
  }
  // It may still fetch the log that each correct voter has voted for.
  if (late_replacements_ <= config.nodes || replica.Voters().size() < 4)
    return "";
  return absl::StrCat("has written ", replaced_bytes_,
                      " bytes of entries in view ", installed_,
                      " that were then replaced");
}

std::string PeerBudgets::Process::CheckRetention(const Event& event,
                                                 const Effects& effects,
                                                 const Replica& replica) {
  constexpr uint64_t kHeaderBytes = 64;
  if (const auto* const persisted = std::get_if<Persisted>(&event)) {
    const auto last = offsets_.find(persisted->token);
    if (last != offsets_.end()) durable_ = last->second;
  }
  for (const Record& record : effects.persist) {
    offsets_.emplace_hint(offsets_.end(), record.token, written_);
    largest_ = std::max(largest_, kHeaderBytes + record.payload.size());
    if (record.kind != RecordKind::kValues)
      written_ += kHeaderBytes + record.payload.size();
  }
  const ordered::Inspector engine(replica.replicator());
  const sequence::Log& log = engine.log();
  // A node compacts its log when it begins to apply a write.
  const bool begins = !std::exchange(is_applying_, replica.IsApplying()) &&
                      (is_applying_ || !effects.delivered.empty());
  if (!begins || engine.stable_checkpoint() <= log.base()) return "";
  offsets_.erase(offsets_.begin(),
                 offsets_.lower_bound(log.RecordOf(log.base() + 1)));
  const uint64_t bound =
      replica.config().retained_bytes_max + 5 * engine.checkpoint_interval();
  // The node samples its offsets, and so may overlook one record.
  if (offsets_.empty() ||
      durable_ <= offsets_.begin()->second + bound + largest_)
    return "";
  return absl::StrCat("keeps ", durable_ - offsets_.begin()->second,
                      " bytes of records for entries that a stable checkpoint "
                      "covers; the bound is ",
                      bound);
}

void PeerBudgets::OnState(Time at, NodeId node, const Event& event,
                          const Effects& effects, const Replica& replica) {
  if (!population().honest.Contains(node)) return;
  Process& process = processes_[node];
  // Refused records are written again, and a checkpoint hides the entries that it covers.
  if (std::holds_alternative<PersistFailed>(event) ||
      effects.restored.has_value())
    process = Process();
  const ordered::Inspector engine(replica.replicator());
  for (const std::string& excess :
       {process.CheckTimeout(engine),
        process.CheckReadmissions(at, effects, engine),
        process.CheckWaste(effects, replica),
        process.CheckRetention(event, effects, replica)}) {
    if (excess.empty()) continue;
    Report({.property = Property::kPeerBudgets,
            .at = at,
            .nodes = NodeSet::Of(node),
            .what = absl::StrCat(Describe(node), " ", excess)});
  }
}

}  // namespace distdb::sim
