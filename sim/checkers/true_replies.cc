#include "sim/checkers/true_replies.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "core/replica.h"
#include "core/service/command_bytes.h"
#include "sim/observe/describe.h"
#include "sim/observe/etcd_phrases.h"

namespace distdb::sim {
namespace {

// Moves what `request` asked for out of `from`, if it is there.
template <typename T>
std::optional<T> Take(std::pmr::multimap<RequestId, T>& from,
                      RequestId request) {
  const auto found = from.lower_bound(request);
  if (found == from.end() || found->first != request) return std::nullopt;
  return std::move(from.extract(found).mapped());
}

std::string Quote(absl::string_view bytes) {
  constexpr size_t kShown = 40;
  return absl::StrCat("\"", absl::CHexEscape(bytes.substr(0, kShown)),
                      bytes.size() > kShown ? "…\"" : "\"");
}

std::string Tell(const std::vector<KeyValue>& entries, bool more) {
  constexpr size_t kShown = 8;
  if (entries.empty()) return more ? "nothing, and more" : "nothing";
  std::string text;
  for (size_t i = 0; i < entries.size() && i < kShown; ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", Quote(entries[i].key), " = ",
                    Quote(entries[i].value));
  }
  if (entries.size() > kShown) text += ", …";
  return absl::StrCat(text, more ? ", and more" : "");
}

// "1", or "2 (0110)" where there are several keys.
std::string Tell(uint32_t existed, const std::vector<bool>& which) {
  std::string text = absl::StrCat(existed, which.empty() ? "" : " (");
  for (const bool flag : which) text += flag ? '1' : '0';
  return absl::StrCat(text, which.empty() ? "" : ")");
}

std::string Tell(const Result& result) {
  if (const auto answer = EtcdAnswerPhrase(result.bytes)) {
    return absl::StrCat("[", *answer, "]");
  }
  return absl::StrCat(
      result.kind == Result::Kind::kNothing   ? "nothing"
      : result.kind == Result::Kind::kOk      ? "OK"
      : result.kind == Result::Kind::kInteger ? absl::StrCat(result.integer)
                                              : Quote(result.bytes),
      result.left < 0 ? ""
                      : absl::StrCat(" for ", result.left, " ms, until ",
                                     result.expires_at_ms));
}

// What is wrong with what a transaction was answered; empty: nothing.
std::string CompareOutcome(const PlainOutcome& outcome, const Reply& reply,
                           bool damages_values) {
  if (reply.executed != outcome.executed ||
      reply.results.size() != outcome.results.size()) {
    return absl::StrCat("with a transaction that was ",
                        reply.executed ? "executed" : "not executed",
                        ", but according to its delivered writes it was ",
                        outcome.executed ? "executed" : "not executed");
  }
  for (size_t i = 0; i < outcome.results.size(); ++i) {
    if (reply.results[i] == outcome.results[i] ||
        (damages_values && LacksValue(reply.results[i])))
      continue;
    return absl::StrCat("with a wrong result for operation ", i + 1, ": ",
                        Tell(reply.results[i]),
                        ", but its delivered writes give ",
                        Tell(outcome.results[i]));
  }
  return "";
}

// Reads the deferred ranges of an etcd answer as the service would. False if the same step has
// compacted one of them.
bool ReadDeferred(const Store& store, Result& result) {
  etcd::Answer answer;
  if (!etcd::Decode(result.bytes, answer) || answer.deferred.empty())
    return true;
  const std::vector<etcd::DeferredRange> ranges =
      std::exchange(answer.deferred, {});
  for (const etcd::Range& range : ranges) {
    if (static_cast<Revision>(range.revision) < store.history()->intact())
      return false;
  }
  auto range = ranges.begin();
  etcd::ForEachDeferred(answer.is, [&](auto& each) {
    ValueReader reader;
    etcd::RangeAnswer read =
        etcd::Copy(etcd::Read(*range, store, reader, range->overlay),
                   range->keys_only, reader);
    ++range;
    if constexpr (requires { each.count; }) {
      each = std::move(read);
    } else {
      for (etcd::KeyValue& kv : read.kvs) AddKey(each, std::move(kv));
      each.is_deferred = false;
    }
  });
  result.bytes = etcd::Encode(answer);
  return true;
}

// The same of what a read says of a key beside its value. `key` is null where it
// is not there, and where there is no one order of all writes.
std::string CompareKey(const PlainKey* key, std::optional<int64_t> expiry,
                       int64_t time, const Reply& reply) {
  const uint64_t version = key == nullptr ? 0 : key->version;
  const int64_t expires_at = expiry.value_or(-1);
  // By the node's own clock there may be less left.
  const bool is_true =
      reply.version == version && reply.expires_at_ms == expires_at &&
      (expires_at < 0 ? reply.left == -1
                      : reply.left >= 0 && reply.left <= expires_at - time);
  if (is_true) return "";
  return absl::StrCat("with version ", reply.version, ", expiring at ",
                      reply.expires_at_ms, " in ", reply.left,
                      " ms, but its delivered writes give version ", version,
                      ", expiring at ", expires_at, ", and the time is ", time);
}

bool IsEqual(const PlainMutation& a, const Mutation& b) {
  return a.deletes == (b.kind == MutationKind::kDelete) && a.key == b.key &&
         a.value == b.value &&
         (!a.expires_at.has_value() || b.expiry.kind != Expiry::Kind::kNone);
}

}  // namespace

void TrueReplies::NoteAsked(Node& node, RequestId request,
                            const Command& command) {
  if (IsWrite(command)) node.awaited.emplace(request, ++writes_);
  if (const Write* write = std::get_if<Write>(&command)) {
    node.open.push_back({request, writes_, write->mutations, nullptr});
  } else if (const auto* transaction = std::get_if<Transaction>(&command)) {
    node.open.push_back({request,
                         writes_,
                         {},
                         std::make_unique<const Transaction>(*transaction)});
  } else {
    node.reads.emplace(request, command);
  }
}

void TrueReplies::OnStep(Time, NodeId id, const Event& event,
                         const Effects& effects) {
  if (!population().honest.Contains(id)) return;
  Node& node = nodes_[id.value()];
  TellTime(id);
  for (const RequestId request : effects.released) {
    const auto is_its = [request](const Reply& reply) {
      return reply.request == request;
    };
    // One that is refused at once takes no place among the proposals.
    if (std::ranges::none_of(effects.replies, is_its))
      NoteAsked(node, request, Take(node.held, request).value());
  }
  if (const Request* request = std::get_if<Request>(&event)) {
    if (effects.held.empty()) {
      NoteAsked(node, request->request, request->command);
    } else {
      node.held.emplace(request->request, request->command);
    }
  }
  size_t forgotten = effects.forgotten;
  const auto forget_until = [&](const auto& is_kept) {
    for (; forgotten > 0 && !node.open.empty() && !is_kept(node.open.front());
         --forgotten) {
      node.awaited.erase({node.open.front().request, node.open.front().number});
      node.open.pop_front();
    }
  };
  for (const Proposal& proposal : effects.proposed) {
    // One step can drop the writes that have timed out, and then propose those behind them.
    if (forgotten > 0) ReadBatch(proposal.payload.bytes(), batch_);
    forget_until([this](const AskedWrite& write) {
      return IsAtEnd({}) || IsAt({}, write) || IsTogetherAt({}, write);
    });
    NoteProposal(node, proposal);
  }
  forget_until([](const AskedWrite&) { return false; });
  effects.ForEachNew([&](const Delivery& delivery) {
    Deliver(node, delivery, delivery.instance.origin == id,
            /*ends_transfer=*/!effects.skipped.empty());
  });
  if (!effects.skipped.empty()) {
    FindAhead(id, /*also_gone=*/true);
  } else if (!node.ahead.empty() && !effects.delivered.empty()) {
    std::erase_if(node.ahead, [&](const auto& write) {
      return node.store.Has(write.first, write.second);
    });
  }
}

void TrueReplies::FindAhead(NodeId id, bool also_gone) {
  const Replica* const replica =
      find_replica_ == nullptr ? nullptr : find_replica_(id);
  if (replica == nullptr || !replica->replicator().MaySkip()) return;
  Node& node = nodes_[id.value()];
  node.ahead.clear();
  for (const auto& [key, entry] : replica->store().entries()) {
    if (node.store.Has(key, entry.version)) continue;
    node.ahead.emplace(key, entry.version);
  }
  if (!also_gone) return;
  // Of a delete nothing stays where all have it.
  node.store.ForEachLive([&](const std::string& key, Version last) {
    if (replica->store().Find(key)) return;
    ++last.index;
    node.ahead.emplace(key, last);
  });
}

void TrueReplies::TellTime(NodeId node) {
  const Replica* const replica =
      find_replica_ == nullptr ? nullptr : find_replica_(node);
  if (replica == nullptr) return;
  is_write_lost_ = is_write_lost_ || replica->transfer().HasGivenUp();
  // The time of a node that does not know it stands still.
  nodes_[node.value()].store.TellTime(
      replica->CheckKnowsTime().ok()
          ? std::max<int64_t>(replica->wall_now().value(), 0) / kMillisecond
          : replica->store().time());
}

void TrueReplies::NoteProposal(Node& node, const Proposal& proposal) {
  ReadBatch(proposal.payload.bytes(), batch_);
  // Writes are proposed in the order in which they were asked for.
  for (Place place; !IsAtEnd(place) && !node.open.empty();) {
    AskedWrite write = std::move(node.open.front());
    node.open.pop_front();
    if (IsTogetherAt(place, write)) {
      write.is_together = true;
      write.mutations.clear();
      write.transaction = std::make_unique<const Transaction>(
          batch_.transactions[place.transactions].transaction);
    }
    Pass(write, place);
    write.seq = proposal.instance.seq;
    node.proposed.push_back(std::move(write));
  }
}

bool TrueReplies::IsAtEnd(const Place& place) const {
  return place.mutations >= batch_.mutations.size() &&
         place.transactions >= batch_.transactions.size();
}

bool TrueReplies::IsTogetherAt(const Place& place,
                               const AskedWrite& write) const {
  if (write.transaction != nullptr || write.mutations.size() < 2 ||
      place.transactions >= batch_.transactions.size() ||
      batch_.transactions[place.transactions].place != place.mutations) {
    return false;
  }
  // A key that is put is looked at before.
  const std::vector<Operation>& operations =
      batch_.transactions[place.transactions].transaction.operations;
  auto next = operations.begin();
  for (const Mutation& mutation : write.mutations) {
    const bool deletes = mutation.kind == MutationKind::kDelete;
    if (!deletes && next != operations.end() &&
        next->kind == OperationKind::kLook && next->key == mutation.key) {
      ++next;
    }
    const OperationKind kind =
        deletes ? OperationKind::kDelete : OperationKind::kSet;
    if (next == operations.end() || next->kind != kind ||
        next->key != mutation.key || next->value != mutation.value) {
      return false;
    }
    ++next;
  }
  return next == operations.end();
}

bool TrueReplies::IsAt(const Place& place, const AskedWrite& write) const {
  if (write.transaction != nullptr) {
    return place.transactions < batch_.transactions.size() &&
           batch_.transactions[place.transactions].place == place.mutations &&
           batch_.transactions[place.transactions].transaction ==
               *write.transaction;
  }
  const std::vector<PlainMutation>& all = batch_.mutations;
  return place.mutations + write.mutations.size() <= all.size() &&
         std::equal(write.mutations.begin(), write.mutations.end(),
                    all.begin() + static_cast<ptrdiff_t>(place.mutations),
                    [](const Mutation& a, const PlainMutation& b) {
                      return IsEqual(b, a);
                    });
}

void TrueReplies::Pass(const AskedWrite& write, Place& place) {
  place.mutations += write.mutations.size();
  place.transactions += write.transaction != nullptr ? 1 : 0;
}

void TrueReplies::Deliver(Node& node, const Delivery& delivery, bool is_own,
                          bool ends_transfer) {
  ReadDelivery(delivery, batch_);
  outcomes_.clear();
  // The write may take the place of the very key of which that is so.
  const bool was_unsure = is_own && node.store.IsUnsure();
  if (delivery.position != 0) {
    if (delivery.position >= node.store.position()) node.may_lag = false;
    node.store.ApplyInOrder(delivery.position, batch_, existed_, outcomes_);
  } else {
    // Without an order of all writes there are no transactions.
    if (!batch_.transactions.empty()) batch_ = PlainBatch();
    node.store.Apply(delivery.instance, batch_, existed_);
  }
  const InstanceId& id = delivery.instance;
  // What was proposed before a restart has nobody who waits.
  if (!is_own) return;
  Place place;
  while (!node.proposed.empty() && node.proposed.front().seq == id.seq) {
    const AskedWrite& write = node.proposed.front();
    Applied applied{.token = {id.origin, id.seq}};
    // What a transfer has brought ahead of the streams is known only after this step.
    applied.was_unsure = was_unsure || ends_transfer || IsAhead(node, write);
    Note(write, place, applied);
    Pass(write, place);
    if (node.awaited.erase({write.request, write.number}) > 0) {
      node.applied.emplace(write.request, std::move(applied));
    }
    node.proposed.pop_front();
  }
}

bool TrueReplies::IsAhead(const Node& node, const AskedWrite& write) {
  return std::any_of(write.mutations.begin(), write.mutations.end(),
                     [&](const Mutation& mutation) {
                       return node.ahead.contains(mutation.key);
                     });
}

void TrueReplies::Note(const AskedWrite& write, const Place& place,
                       Applied& applied) {
  const size_t begin = place.mutations;
  const size_t end = begin + write.mutations.size();
  if (end > existed_.size()) return;
  const auto first = existed_.begin() + static_cast<ptrdiff_t>(begin);
  const auto last = existed_.begin() + static_cast<ptrdiff_t>(end);
  applied.existed = static_cast<uint32_t>(std::count(first, last, true));
  if (end > begin + 1) applied.which_existed.assign(first, last);
  applied.is_as_asked = IsAt(place, write);
  if (applied.is_as_asked && write.transaction != nullptr) {
    applied.outcome = std::move(outcomes_[place.transactions]);
  }
  if (!write.is_together) return;
  for (const Result& result : applied.outcome.results) {
    if (result.kind != Result::Kind::kInteger) continue;
    applied.which_existed.push_back(result.integer == 1);
    applied.existed += static_cast<uint32_t>(result.integer);
  }
  applied.outcome = PlainOutcome();
}

void TrueReplies::OnRecovered(Time, NodeId id, const Recovered& recovered) {
  if (!population().honest.Contains(id)) return;
  // Most of it was delivered before. But a crash may have come between the
  // record of a delivery and the step that would have told of it.
  for (const Delivery& delivery : recovered.delivered) {
    Deliver(nodes_[id.value()], delivery, /*is_own=*/false,
            /*ends_transfer=*/false);
  }
  // Unless peers have sent it the state, it has lost what it lacks.
  FindAhead(id, /*also_gone=*/!recovered.skipped.empty());
}

void TrueReplies::OnCrash(Time, NodeId id, Token) {
  // Nobody waits any more.
  Node& node = nodes_[id.value()];
  node.open.clear();
  node.proposed.clear();
  node.awaited.clear();
  node.applied.clear();
  node.reads.clear();
  node.held.clear();
  node.may_lag = true;
}

void TrueReplies::OnReply(Time at, NodeId id, const Reply& reply) {
  if (!population().honest.Contains(id)) return;
  Node& node = nodes_[id.value()];
  TellTime(id);
  if (!reply.status.ok()) return Forget(node, reply);
  Reply whole = reply;
  if (whole.results.size() == 1 && find_replica_ != nullptr &&
      !ReadDeferred(find_replica_(id)->store(), whole.results[0])) {
    Take(node.applied, reply.request);
    return GiveUp();
  }
  const std::string wrong = Compare(node, whole);
  if (wrong.empty()) return;
  if (is_write_lost_) return GiveUp();
  Report({.property = Property::kTrueReplies,
          .at = at,
          .nodes = NodeSet::Of(id),
          .instance = std::nullopt,
          .what = absl::StrCat(Describe(id), " answered request ",
                               reply.request.value(), " ", wrong)});
}

void TrueReplies::Forget(Node& node, const Reply& reply) {
  if (Take(node.reads, reply.request).has_value()) return;
  if (Take(node.held, reply.request).has_value()) return;
  if (Take(node.applied, reply.request).has_value()) return;
  const auto first = node.awaited.lower_bound({reply.request, 0});
  const auto end = node.awaited.upper_bound({reply.request, ~uint64_t{0}});
  if (first == end) return;
  if (absl::IsDeadlineExceeded(reply.status)) {
    node.awaited.erase(first);  // It may still take effect.
    return;
  }
  // It was refused at once, so it is the last one with this RequestId.
  const auto last = std::prev(end);
  const auto refused = std::ranges::lower_bound(node.open, last->second, {},
                                                &AskedWrite::number);
  if (refused == node.open.end() || refused->number != last->second) return;
  node.open.erase(refused);
  node.awaited.erase(last);
}

std::string TrueReplies::Compare(Node& node, const Reply& reply) const {
  if (const auto read = Take(node.reads, reply.request)) {
    const Get* const get = std::get_if<Get>(&*read);
    const bool is_ahead =
        get == nullptr ? !node.ahead.empty() : node.ahead.contains(get->key);
    if (node.has_flipped || is_ahead || node.store.IsUnsure()) return "";
    if (node.may_lag && IsStaleRead(*read)) return "";
    return CompareRead(node.store, *read, reply);
  }
  const auto applied = Take(node.applied, reply.request);
  if (!applied.has_value()) return "with OK, but has not delivered the write";
  return CompareWrite(*applied, applied->was_unsure || node.store.IsUnsure(),
                      reply);
}

std::string TrueReplies::CompareWrite(const Applied& applied, bool is_unsure,
                                      const Reply& reply) const {
  const Dot& token = applied.token;
  const std::string instance =
      Describe(InstanceId{Epoch(1), token.origin, token.seq});
  if (reply.token != token) {
    return absl::StrCat(
        "with the token of ",
        Describe(InstanceId{Epoch(1), reply.token.origin, reply.token.seq}),
        ", but the write is in ", instance);
  }
  if (!applied.is_as_asked) {
    return absl::StrCat("with OK, but ", instance, " holds a different write");
  }
  std::string wrong =
      CompareOutcome(applied.outcome, reply, population().damages_values);
  if (!wrong.empty()) return wrong;
  if (is_unsure || (reply.existed == applied.existed &&
                    reply.which_existed == applied.which_existed)) {
    return "";
  }
  return absl::StrCat("with OK, reporting that ",
                      Tell(reply.existed, reply.which_existed),
                      " of its keys existed instead of ",
                      Tell(applied.existed, applied.which_existed));
}

std::string TrueReplies::CompareRead(const ReferenceStore& store,
                                     const Command& command,
                                     const Reply& reply) {
  std::vector<KeyValue> entries;
  bool more = false;
  if (const Get* get = std::get_if<Get>(&command)) {
    const std::string* value = store.Find(get->key);
    if (value != nullptr)
      entries.push_back({get->key, get->ReadsValue() ? *value : ""});
    std::string wrong = CompareKey(
        store.FindKey(get->key), store.ExpiryOf(get->key), store.time(), reply);
    if (!wrong.empty()) return wrong;
  } else {
    entries = store.Page(std::get<List>(command), more);
  }
  if (reply.entries == entries && reply.more == more) return "";
  return absl::StrCat("with ", Tell(reply.entries, reply.more),
                      ", but its delivered writes give ", Tell(entries, more));
}

}  // namespace distdb::sim
