#include "sim/checkers/epoch_history.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "sim/checkers/claims.h"

namespace distdb::sim {
namespace {

std::string QuoteBriefly(absl::string_view text) {
  constexpr size_t kBytesMax = 40;
  return absl::StrCat("\"", absl::CHexEscape(text.substr(0, kBytesMax)), "\"");
}

}  // namespace

std::string EpochHistory::Content::Text() const {
  if (!value.has_value()) return "nothing";
  return QuoteBriefly(*value) +
         (expires_at == kNoExpiry ? "" : absl::StrCat(" until ", expires_at));
}

EpochHistory::Contents EpochHistory::ContentsOf(const Store& store) {
  Contents contents;
  for (const auto& [key, entry] : store.entries()) {
    if (!entry.deleted)
      contents[std::string(key)] = {std::string(entry.value), entry.expires_at};
  }
  return contents;
}

EpochHistory::Content EpochHistory::Find(const Contents& contents,
                                         const std::string& key) {
  return contents.contains(key) ? contents.at(key) : Content();
}

void EpochHistory::Fail(Property property, Time at, NodeSet nodes,
                        std::string what) {
  if (!Claims(plan_, property)) return;
  Report({.property = property,
          .at = at,
          .nodes = nodes,
          .what = std::move(what)});
}

// Each node deletes expired keys by its own clock.
bool EpochHistory::AreAlike(const Content& a, const Content& b) const {
  const auto is_gone = [this](const Content& content) {
    return !content.value.has_value() || content.expires_at <= latest_clock_;
  };
  return a == b || (is_gone(a) && is_gone(b));
}

void EpochHistory::NoteBatch(const InstanceId& id, const Payload& payload,
                             NodeSet delivered_by) {
  if (!payload.has_value()) return;
  const absl::StatusOr<BatchView> batch = DecodeBatch(payload.bytes());
  if (!batch.ok()) return;
  Version version{batch->timestamp, id.origin, id.seq, 0};
  for (const MutationView& mutation : batch->mutations) {
    Written write{.version = version,
                  .is_byzantine = plan_.liars.Contains(id.origin)};
    if (mutation.kind != MutationKind::kDelete)
      write.content = {std::string(mutation.value), mutation.expires_at};
    std::vector<Written>& writes =
        epochs_[NumberOf(id.epoch)].writes[std::string(mutation.key)];
    auto known = std::ranges::find_if(writes, [&](const Written& each) {
      return each.version == version && each.content == write.content;
    });
    if (known == writes.end()) known = writes.insert(known, std::move(write));
    known->delivered_by = known->delivered_by | delivered_by;
    ++version.index;
  }
}

void EpochHistory::NoteInvented(uint32_t number, const std::string& key,
                                const std::string& value) {
  epochs_[number].writes[key].push_back(
      {.content = {value}, .is_byzantine = true});
}

std::string EpochHistory::WhyWrong(const OfEpoch& history,
                                   const std::string& key, const Content& held,
                                   NodeSet witnesses) const {
  absl::Span<const Written> writes;
  if (history.writes.contains(key)) writes = history.writes.at(key);
  const Written* newest = nullptr;
  for (const Written& write : writes) {
    if (!(write.delivered_by & witnesses).empty() &&
        (newest == nullptr || newest->version < write.version))
      newest = &write;
  }
  for (const Written& write : writes) {
    const bool may_win = write.is_byzantine || newest == nullptr ||
                         write.version >= newest->version;
    if (may_win && AreAlike(write.content, held)) return "";
  }
  const Content first = Find(history.first, key);
  if (newest == nullptr && AreAlike(first, held)) return "";
  return absl::StrCat(
      held.Text(), " at key ", QuoteBriefly(key), ", instead of ",
      newest == nullptr
          ? first.Text() + " from an earlier epoch"
          : absl::StrCat(newest->content.Text(), ", which ",
                         Describe(newest->delivered_by), " delivered in ",
                         Describe(newest->version.origin), ":",
                         newest->version.seq.value()));
}

std::string EpochHistory::WhyWrong(const OfEpoch& history, const Contents& held,
                                   NodeSet witnesses) const {
  std::set<std::string> keys;
  for (const auto& [key, content] : held) keys.insert(key);
  for (const auto& [key, content] : history.first) keys.insert(key);
  for (const auto& [key, writes] : history.writes) keys.insert(key);
  for (const std::string& key : keys) {
    std::string why = WhyWrong(history, key, Find(held, key), witnesses);
    if (!why.empty()) return why;
  }
  return "";
}

std::string EpochHistory::Difference(const Contents& a,
                                     const Contents& b) const {
  for (const Contents* const contents : {&a, &b}) {
    for (const auto& [key, content] : *contents) {
      if (!AreAlike(Find(a, key), Find(b, key)))
        return absl::StrCat(Find(a, key).Text(), " and ", Find(b, key).Text(),
                            " at key ", QuoteBriefly(key));
    }
  }
  return "";
}

void EpochHistory::CheckEnd(Time at, uint32_t number) {
  const OfEpoch& next = epochs_[number + 1];
  if (next.keeper == kNobody) return;
  const OfEpoch& last = epochs_[number];
  const NodeSet given_up =
      plan_.config.mode == Mode::kBroadcast ? last.excluded : NodeSet();
  const std::string why = WhyWrong(last, next.first, NodeSet(~given_up.bits()));
  if (why.empty()) return;
  Fail(Property::kNoLoss, at, NodeSet::Of(next.keeper),
       absl::StrCat("configuration ", number + 1, " begins with ", why));
}

void EpochHistory::NoteSwitch(Time at, const epoch::Directive& directive) {
  OfEpoch& history = epochs_[directive.configuration];
  if (!history.end.has_value()) history.end = directive.transition;
  history.excluded = history.excluded | directive.excluded;
  if (history.end == directive.transition) return;
  Fail(Property::kOneListPerNumber, at, NodeSet(),
       absl::StrCat("two different SWITCHes end configuration ",
                    directive.configuration));
}

void EpochHistory::NoteKeeper(Time at, NodeId node, uint32_t number,
                              absl::Span<const Record> log) {
  if (!plan_.Honest().Contains(node)) return;
  Store store;
  for (const Record& record : log) {
    if (record.kind != RecordKind::kSnapshotEntries) continue;
    const absl::Status status = DecodeEntries(record.payload.bytes(), store);
    DISTDB_CHECK(status.ok(), "a keeper writes a valid snapshot");
  }
  OfEpoch& history = epochs_[number];
  if (history.keeper == kNobody) {
    history.keeper = node;
    history.first = ContentsOf(store);
    return CheckEnd(at, number - 1);
  }
  const std::string difference = Difference(history.first, ContentsOf(store));
  if (difference.empty()) return;
  Fail(Property::kConvergence, at, NodeSet::Of(node).With(history.keeper),
       absl::StrCat("the keepers ", Describe(history.keeper), " and ",
                    Describe(node), " begin configuration ", number, " with ",
                    difference));
}

// A node may lag within its epoch, but never behind the start of it.
void EpochHistory::CheckRead(Time at, NodeId node, uint32_t number,
                             const Reply& reply) {
  const auto read = reads_.extract(reply.request);
  if (read.empty() || !reply.status.ok() || !plan_.Honest().Contains(node))
    return;
  Content held;
  if (!reply.entries.empty())
    held.value = std::string(reply.entries.front().value);
  if (reply.expires_at_ms >= 0) held.expires_at = reply.expires_at_ms;
  const std::string why =
      WhyWrong(epochs_[number], read.mapped(), held, NodeSet());
  if (!why.empty())
    Fail(Property::kNoLoss, at, NodeSet::Of(node),
         absl::StrCat(Describe(node), " reads ", why));
}

void EpochHistory::OnState(Time at, NodeId node, const Event& event,
                           const Effects& effects, const Replica& replica) {
  const uint32_t number = NumberOf(replica.config().epoch);
  latest_clock_ = std::max(latest_clock_, replica.store().time());
  if (const auto* receive = std::get_if<Receive>(&event)) {
    const Message& message = receive->message;
    // A PAYLOAD from the origin can take the place of its SEND.
    if ((message.kind == MessageKind::kSend ||
         message.kind == MessageKind::kPayload) &&
        plan_.liars.Contains(receive->from) &&
        message.instance.origin == receive->from &&
        message.instance.epoch == replica.config().epoch)
      NoteBatch(message.instance, message.payload, NodeSet());
  } else if (const auto* request = std::get_if<Request>(&event)) {
    if (const auto* get = std::get_if<Get>(&request->command))
      reads_[request->request] = get->key;
  }
  for (const Proposal& proposal : effects.proposed)
    NoteBatch(proposal.instance, proposal.payload, NodeSet());
  for (const Delivery& delivery : effects.delivered) {
    const InstanceId& id = delivery.instance;
    NoteBatch(id, delivery.payload, NodeSet::Of(node));
    if (digests_.try_emplace(id, delivery.digest).first->second !=
        delivery.digest)
      Fail(Property::kAgreement, at, NodeSet::Of(node),
           absl::StrCat(Describe(node), " delivers a second value in ",
                        Describe(id)));
  }
  // A node that has missed the SWITCH may deliver long after it.
  if (!effects.delivered.empty()) CheckEnd(at, number);
  for (const Reply& reply : effects.replies) CheckRead(at, node, number, reply);
}

std::optional<Violation> EpochHistory::FindWrongStore(
    absl::Span<const Replica* const> replicas) const {
  const bool converges = plan_.config.mode == Mode::kBracha;
  for (const Replica* const replica : replicas) {
    const NodeId node = replica->config().self;
    const auto history = epochs_.find(NumberOf(replica->config().epoch));
    if (history == epochs_.end()) continue;
    const Contents held = ContentsOf(replica->store());
    std::string why = WhyWrong(history->second, held,
                               converges ? plan_.Honest() : NodeSet::Of(node));
    if (!why.empty()) {
      return Violation{
          .property = Property::kNoLoss,
          .nodes = NodeSet::Of(node),
          .what = absl::StrCat(Describe(node), " ends with ", why)};
    }
    if (converges)
      why = Difference(ContentsOf(replicas.front()->store()), held);
    if (why.empty()) continue;
    const NodeSet both =
        NodeSet::Of(node).With(replicas.front()->config().self);
    return Violation{.property = Property::kConvergence,
                     .nodes = both,
                     .what = absl::StrCat(Describe(both), " end with ", why)};
  }
  return std::nullopt;
}

}  // namespace distdb::sim
