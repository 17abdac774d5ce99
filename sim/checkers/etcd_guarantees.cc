#include "sim/checkers/etcd_guarantees.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/apply/permits.h"
#include "core/service/service.h"
#include "sim/checkers/batch_reader.h"
#include "sim/observe/describe.h"
#include "sim/observe/etcd_phrases.h"
#include "sim/observe/request_phrases.h"

namespace distdb::sim {
namespace {

std::string Text(const std::string& key, const std::string& value,
                 const Lineage& is) {
  constexpr size_t kShown = 32;
  return absl::StrCat(absl::CEscape(key.substr(0, kShown)), "=",
                      absl::CEscape(value.substr(0, kShown)), "@",
                      is.mod_revision, "/", is.create_revision, "/", is.version,
                      "/", is.lease, " ");
}
std::string Text(const etcd::KeyValue& kv) {
  return Text(kv.key, kv.value, kv.lineage);
}

// ": key a" or ": keys [a, b)"; empty if the request names none.
std::string KeysOf(const service::Request& request) {
  etcd::KeyRange keys;
  if (const auto* read = std::get_if<service::Read>(&request)) {
    keys = read->range.keys;
  } else if (const auto* put = std::get_if<etcd::Put>(&request)) {
    keys.key = put->key;
  } else if (const auto* range = std::get_if<etcd::DeleteRange>(&request)) {
    keys = range->keys;
  } else if (const auto* lock = std::get_if<service::Acquire>(&request)) {
    keys.key = lock->name;
  } else {
    return "";
  }
  return absl::StrCat(keys.IsOne() ? ": key " : ": keys ", EtcdPhrase(keys));
}

std::string LineOf(const EtcdGuarantees::Call& call, Time at,
                   absl::string_view result) {
  return OperationLine(call.node, call.sent_at, at,
                       absl::StrCat(EtcdPhrase(call.request), " -> ", result));
}

// An answer, as a list of what it says about which key.
using Facts = std::vector<std::pair<std::string, std::string>>;

struct FactLister {
  void Add(const etcd::KeyValue& kv) {
    facts.emplace_back(kv.key, absl::StrCat(Text(kv), "\n", kv.value));
  }
  void operator()(const etcd::RangeAnswer& answer) {
    for (const etcd::KeyValue& kv : answer.kvs) Add(kv);
    facts.emplace_back(
        "", absl::StrCat("count=", answer.count, answer.more ? " more" : ""));
  }
  void operator()(const etcd::PutAnswer& answer) {
    if (answer.previous.has_value()) Add(*answer.previous);
    facts.emplace_back("", "OK");
  }
  void operator()(const etcd::DeleteAnswer& answer) {
    for (const etcd::KeyValue& kv : answer.previous) Add(kv);
    facts.emplace_back("", absl::StrCat("deleted=", answer.deleted));
  }
  void operator()(const etcd::TxnAnswer& answer) {
    std::string head = answer.succeeded ? "succeeded" : "failed";
    for (const etcd::OperationAnswer& each : answer.responses) {
      // As in etcd, a nested transaction has an empty header.
      if (!std::holds_alternative<etcd::TxnAnswer>(each.is))
        absl::StrAppend(&head, " @", each.revision);
    }
    facts.emplace_back("", head);
    for (const etcd::OperationAnswer& each : answer.responses)
      std::visit(*this, each.is);
  }
  void operator()(const etcd::Refusal& refusal) {
    facts.emplace_back("", refusal.why);
  }
  void operator()(const auto& /*other*/) {}

  Facts facts;
};

Facts FactsOf(const auto& answer) {
  FactLister lister;
  std::visit(lister, answer);
  return std::move(lister.facts);
}

Facts FactsOfKeys(const PlainKeys& keys) {
  FactLister lister;
  for (const auto& [key, is] : keys) lister.Add({key, is.value, is.lineage});
  return std::move(lister.facts);
}

// The key of the first fact in which they differ; nothing if they do not.
std::optional<std::string> FirstDifference(const Facts& a, const Facts& b) {
  const auto [in_a, in_b] = absl::c_mismatch(a, b);
  if (in_a == a.end() && in_b == b.end()) return std::nullopt;
  const std::string of_a = in_a == a.end() ? "" : in_a->first;
  const std::string of_b = in_b == b.end() ? "" : in_b->first;
  return of_a.empty() || of_b.empty() ? of_a + of_b : std::min(of_a, of_b);
}

// Two lines of a verdict: both lists, from the first fact in which they differ.
std::string Contrast(absl::string_view label, const Facts& got,
                     const Facts& expected) {
  const auto rest = [](auto from, const Facts& all) {
    constexpr int kListed = 3;
    std::string text = from == all.begin() ? "" : " …";
    for (int i = 0; i < kListed && from != all.end(); ++i, ++from)
      absl::StrAppend(&text, " ",
                      from->second.substr(0, from->second.find('\n')));
    return text + (from == all.end() ? "" : " …");
  };
  const auto [in_got, in_expected] = absl::c_mismatch(got, expected);
  return absl::StrCat("\n  ", label, " (key=value@mod/create/version/lease):",
                      rest(in_got, got),
                      "\n  expected:", rest(in_expected, expected));
}

std::string Difference(const std::string& got, const std::string& expected) {
  return got == expected
             ? ""
             : absl::StrCat("returns [", got, "] instead of [", expected, "]");
}

}  // namespace

void EtcdGuarantees::Report(Property property, Time at, NodeId node,
                            const std::string& what) {
  verdict_.Report({.property = property,
                   .at = at,
                   .nodes = NodeSet::Of(node),
                   .instance = std::nullopt,
                   .what = absl::StrCat(Describe(node), " ", what)});
}

const std::vector<PlainRevisions::Event>& EtcdGuarantees::EventsAt(
    Revision revision) {
  static const auto& none = *new std::vector<PlainRevisions::Event>();
  const auto& events = log_.revisions().events();
  return events.contains(revision) ? events.at(revision) : none;
}

void EtcdGuarantees::Deliver(Time at, const Delivery& delivery) {
  if (delivery.position <= log_.position()) return;
  PlainBatch batch;
  ReadDelivery(delivery, batch);
  Deliver(at, delivery.position, batch);
}

void EtcdGuarantees::Deliver(Time at, uint64_t position,
                             const PlainBatch& batch) {
  const PlainRevisions& model = log_.revisions();
  const Revision before = model.now();
  std::vector<bool> existed;
  std::vector<PlainOutcome> outcomes;
  log_.ApplyInOrder(position, batch, existed, outcomes);
  committed_at_.try_emplace(model.now(), at);
  for (auto each = model.events().upper_bound(before);
       each != model.events().end(); ++each) {
    for (const PlainRevisions::Event& event : each->second) {
      if (!event.after.has_value()) continue;
      const OwnValue value(batch.origin, event.after->value);
      written_values_.emplace(value, each->first);
      if (refused_values_.contains(value))
        Report(Property::kEtcdLinearizable, at, batch.origin,
               absl::StrCat("commits a put that it has refused: key ",
                            absl::CEscape(event.key), refused_values_[value],
                            LastWrite(event.key, each->first)));
    }
  }
  for (const auto& [id, lease] : model.leases()) leases_.try_emplace(id);
  for (auto& [id, lease] : leases_) {
    if (lease.ended_at != kNever || model.leases().contains(id)) continue;
    lease.ended_at = at;
    lease.ended_after = before;
    CheckLease(at, id);
  }
}

void EtcdGuarantees::CheckLease(Time at, int64_t id) {
  const Lease& lease = leases_[id];
  if (!trusts_time_ || lease.may_be_revoked ||
      lease.ended_at >= lease.promised_until)
    return;
  Report(Property::kEtcdLeases, at, lease.node,
         absl::StrCat("has renewed a lease that expires ",
                      (lease.promised_until - lease.ended_at) / kMillisecond,
                      " ms early"));
}

bool EtcdGuarantees::IsSerializable(const service::Request& request) {
  const auto* read = std::get_if<service::Read>(&request);
  const auto* txn = std::get_if<service::Transact>(&request);
  return (read != nullptr && read->serializable) ||
         (txn != nullptr && txn->serializable) ||
         std::holds_alternative<service::HashKv>(request);
}

void EtcdGuarantees::Abandon(Time at, const Call& call) {
  if (call.is_local)
    Report(Property::kEtcdProgress, at, call.node,
           "blocks a serializable read" + LineOf(call, at, "no response"));
}

void EtcdGuarantees::Begin(Call& call) {
  call.floor = floor_;
  call.compacted = compacted_;
  call.witness = witness_;
  const auto* revoke = std::get_if<etcd::LeaseRevoke>(&call.request);
  if (revoke != nullptr) leases_[revoke->id].may_be_revoked = true;
}

void EtcdGuarantees::Complete(Time at, const Call& call,
                              const service::Response& response,
                              bool has_history) {
  const Revision revision = has_history ? response.revision : 0;
  if (call.is_intruder) CheckIntruder(at, call, revision);
  const auto line = [&] { return LineOf(call, at, EtcdPhrase(response)); };
  if ((revision < call.floor && !IsSerializable(call.request)) ||
      revision > log_.revisions().now()) {
    return Report(
        Property::kEtcdLinearizable, at, call.node,
        absl::StrCat("answers at revision ", revision,
                     ", although clients had seen ", call.floor,
                     " and the log is at ", log_.revisions().now(),
                     KeysOf(call.request),
                     revision < call.floor ? call.witness : "", line()));
  }
  if (!has_history) return;
  if (revision > floor_) {
    floor_ = revision;
    witness_ = line();
  }
  if (const Mismatch wrong = Compare(call, response); !wrong.what.empty()) {
    const bool reuses_revision =
        std::holds_alternative<etcd::Put>(call.request) &&
        revision == call.floor;
    Report(Property::kEtcdLinearizable, at, call.node,
           absl::StrCat(
               "at revision ", revision, " ", wrong.what,
               wrong.key.empty()
                   ? ""
                   : absl::StrCat(": key ", absl::CEscape(wrong.key),
                                  LastWrite(wrong.key, wrong.revision)),
               reuses_revision ? call.witness : "", line(), wrong.expected));
  }
  if (const auto* compact = std::get_if<etcd::Compact>(&call.request))
    compacted_ = std::max(compacted_, static_cast<Revision>(compact->revision));
  const auto* renewal = std::get_if<etcd::LeaseAnswer>(&response.is);
  if (renewal == nullptr || renewal->ttl == 0) return;
  // The log counts whole milliseconds, on a clock that a node reads once per turn.
  constexpr Duration kRounding = 100 * kMillisecond;
  Lease& lease = leases_[renewal->id];
  lease.node = call.node;
  lease.promised_until = call.sent_at + (renewal->ttl * kSecond - kRounding);
  CheckLease(at, renewal->id);
}

void EtcdGuarantees::CheckIntruder(Time at, const Call& call,
                                   Revision revision) {
  const auto* revoke = std::get_if<etcd::LeaseRevoke>(&call.request);
  if (revoke == nullptr)
    return Report(Property::kEtcdPermissions, at, call.node,
                  call.account.password != 0
                      ? "accepts a token whose password was changed before"
                      : "serves a user who has no permission for these keys");
  if (revision <= leases_[revoke->id].ended_after) return;
  for (const PlainRevisions::Event& event : EventsAt(revision)) {
    if (!event.after.has_value() && event.before.has_value() &&
        event.before->lineage.lease == revoke->id)
      Report(Property::kEtcdPermissions, at, call.node,
             "lets a user delete another user's key by revoking its lease");
  }
}

std::string EtcdGuarantees::LastWrite(const std::string& key,
                                      Revision revision) {
  const auto& events = log_.revisions().events();
  for (auto each = std::make_reverse_iterator(events.upper_bound(revision));
       each != events.rend(); ++each) {
    for (const auto& [written, before, after] : each->second) {
      if (written != key) continue;
      return absl::StrCat(
          "\n  the log, revision ", each->first, ": ",
          after.has_value()
              ? EtcdPhrase(etcd::Put{key, after->value, after->lineage.lease})
              : EtcdPhrase(etcd::DeleteRange{{key, ""}}));
    }
  }
  return absl::StrCat("\n  the log has no such write up to revision ",
                      revision);
}

// The request has either made the response's revision, or changed nothing there.
EtcdGuarantees::Mismatch EtcdGuarantees::CompareKv(
    const etcd::Request& request, const service::Response& response,
    Revision floor) {
  const PlainRevisions& model = log_.revisions();
  const Revision revision = response.revision;
  const Facts got = FactsOf(response.is);
  const bool is_range = std::holds_alternative<etcd::RangeAnswer>(response.is);
  Mismatch mismatch{"acknowledges a write that the log does not have there", "",
                    revision};
  for (const Revision before : {revision, revision - 1}) {
    if (before == 0 || (before < revision && before < floor)) continue;
    PlainKeys keys;
    const etcd::Answer answer = model.DoAt(before, request, keys);
    if (answer.revision != revision) continue;
    Facts expected = FactsOf(answer.is);
    if (is_range && expected.size() > 1)
      expected.erase(expected.begin());  // Of its transaction.
    PlainKeys logged = model.KeysAt(revision);
    std::erase_if(keys, [&](const auto& each) {
      const auto other = logged.find(each.first);
      const bool is_same =
          other != logged.end() && other->second == each.second;
      if (is_same) logged.erase(other);
      return is_same;
    });
    if (const auto key =
            FirstDifference(FactsOfKeys(keys), FactsOfKeys(logged))) {
      mismatch.key = *key;
      mismatch.expected =
          Contrast("the log", FactsOfKeys(logged), FactsOfKeys(keys));
    } else if (const auto wrong = FirstDifference(got, expected)) {
      mismatch = {"answers what the log contradicts", *wrong, revision,
                  Contrast("the reply", got, expected)};
    } else {
      return {};
    }
  }
  return mismatch;
}

EtcdGuarantees::Mismatch EtcdGuarantees::CompareHash(
    const service::KvHash& hash) {
  const auto known =
      hashes_.try_emplace({hash.compacted, hash.revision}, hash.hash).first;
  return {known->second == hash.hash ? ""
                                     : "hashes the same revisions differently"};
}

EtcdGuarantees::Mismatch EtcdGuarantees::Compare(
    const Call& call, const service::Response& response) {
  const PlainRevisions& model = log_.revisions();
  const Revision revision = response.revision;
  if (const auto* read = std::get_if<service::Read>(&call.request)) {
    const int64_t at = read->range.revision;
    if (!read->serializable && at > 0 &&
        static_cast<Revision>(at) < call.compacted)
      return {"reads a revision whose compaction was acknowledged"};
    Mismatch mismatch =
        CompareKv(etcd::Txn{.success = {{read->range}}}, response, call.floor);
    if (at > 0) mismatch.revision = static_cast<Revision>(at);
    return mismatch;
  }
  if (const auto* put = std::get_if<etcd::Put>(&call.request))
    return CompareKv(*put, response, call.floor);
  if (const auto* range = std::get_if<etcd::DeleteRange>(&call.request))
    return CompareKv(*range, response, call.floor);
  if (const auto* txn = std::get_if<service::Transact>(&call.request))
    return CompareKv(txn->txn, response, call.floor);
  if (const auto* hash = std::get_if<service::KvHash>(&response.is))
    return CompareHash(*hash);
  if (const auto* lease = std::get_if<service::LeaseStatus>(&response.is)) {
    std::vector<std::string> attached;
    for (const auto& [key, is] : model.KeysAt(revision)) {
      if (is.lineage.lease == lease->id) attached.push_back(key);
    }
    return {attached == lease->keys
                ? ""
                : "lists other keys of a lease than the log has"};
  }
  if (const auto* owner = std::get_if<service::Owner>(&response.is)) {
    const PlainKeys keys = model.KeysAt(revision);
    for (const auto& [key, is] : keys) {
      if (key.starts_with(owner->name + "/") &&
          is.lineage.create_revision < owner->kv.lineage.create_revision)
        return {"grants a lock that another client holds", key, revision};
    }
    const auto own = keys.find(owner->kv.key);
    if (own == keys.end() ||
        Text(owner->kv) !=
            Text(own->first, own->second.value, own->second.lineage))
      return {"grants a lock whose key the log does not have", owner->kv.key,
              revision};
  }
  return {};
}

void EtcdGuarantees::CheckRefusedRead(Time at, const Call& call,
                                      const absl::Status& status) {
  const auto* read = std::get_if<service::Read>(&call.request);
  if (read == nullptr || !absl::IsOutOfRange(status)) return;
  const int64_t asked = read->range.revision;
  const bool is_right =
      asked > 0 &&
      (absl::StrContains(status.message(), "compacted")
           ? static_cast<Revision>(asked) < log_.revisions().compacted()
           : read->serializable || static_cast<Revision>(asked) > call.floor);
  if (!is_right)
    Report(Property::kEtcdLinearizable, at, call.node,
           absl::StrCat("refuses to read a revision that the log has",
                        LineOf(call, at, status.ToString())));
}

void EtcdGuarantees::Fail(Time at, const Call& call,
                          const absl::Status& status) {
  CheckRefusedRead(at, call, status);
  if (call.is_permitted && !has_grants_ &&
      status == service::PermissionDenied())
    Report(Property::kEtcdPermissions, at, call.node,
           absl::StrCat("denies a user what is permitted",
                        LineOf(call, at, status.ToString())));
  // The first grant deletes replicated users.
  if (!call.account.name.empty() &&
      (!call.is_intruder || call.account.password != 0) && !has_grants_ &&
      status == service::PermissionDenied())
    Report(Property::kEtcdPermissions, at, call.node,
           "denies a user a key that was granted before");
  if (absl::IsUnimplemented(status) &&
      !std::holds_alternative<etcd::ChangeAuth>(call.request))
    Report(Property::kEtcdProgress, at, call.node,
           absl::StrCat("refuses a request that all members support: ",
                        status.message()));
  if (absl::IsDeadlineExceeded(status)) {
    Abandon(at, call);
    // With other words this code says that the outcome is unknown. Clocks drift.
    const Duration due =
        std::min(call.timeout, service::Context::kDefaultTimeout);
    if (absl::StrContains(status.message(), "in time") &&
        at - call.sent_at < due - due / 10) {
      Report(Property::kEtcdProgress, at, call.node,
             absl::StrCat("times out a request after ",
                          (at - call.sent_at) / kMillisecond,
                          " ms, although the client's timeout is ",
                          call.timeout / kMillisecond, " ms"));
    }
  } else if (const auto* put = std::get_if<etcd::Put>(&call.request);
             put != nullptr && !put->ignore_value) {
    const OwnValue value(call.node, put->value);
    refused_values_[value] = LineOf(call, at, status.ToString());
    if (written_values_.contains(value))
      Report(
          Property::kEtcdLinearizable, at, call.node,
          absl::StrCat("refuses a put that has committed", KeysOf(call.request),
                       LastWrite(put->key, written_values_[value]),
                       refused_values_[value]));
  }
}

std::string EtcdGuarantees::Got(const Watch& watch) {
  std::string text;
  for (const service::WatchEvent& event : watch.fragments) {
    absl::StrAppend(&text, event.deletes ? "DELETE " : "", Text(event.kv));
    // A compaction may have taken the previous value.
    if (event.previous.has_value() &&
        event.kv.lineage.mod_revision > log_.revisions().compacted())
      absl::StrAppend(&text, "after ", Text(*event.previous));
  }
  return text;
}

std::string EtcdGuarantees::Expected(const Watch& watch, Revision last) {
  const PlainRevisions& model = log_.revisions();
  const service::CreateWatch& request = watch.request;
  std::string text;
  for (auto each = model.events().lower_bound(watch.next);
       each != model.events().end() && each->first <= last; ++each) {
    for (const auto& [key, before, after] : each->second) {
      // A key that one write has created and deleted has no event.
      const bool is_wanted = after.has_value()
                                 ? request.puts
                                 : request.deletes && before.has_value();
      if (!is_wanted || !request.keys.Contains(key)) continue;
      text += after.has_value()
                  ? Text(key, after->value, after->lineage)
                  : "DELETE " + Text(key, "", {.mod_revision = each->first});
      if (request.prev_kv && before.has_value() &&
          each->first > model.compacted())
        absl::StrAppend(&text, "after ",
                        Text(key, before->value, before->lineage));
    }
  }
  return text;
}

void EtcdGuarantees::Receive(Time at, Watch& watch,
                             const service::Response& response) {
  const PlainRevisions& model = log_.revisions();
  const auto& update = std::get<service::WatchUpdate>(response.is);
  const auto report = [&](const std::string& what) {
    Report(Property::kEtcdWatches, at, watch.node,
           absl::StrCat(what, " on a watch that is at revision ", watch.next));
  };
  if (update.created) {
    if (!update.canceled && watch.next == 0) watch.next = response.revision + 1;
    return;
  }
  // Its node has lost its grant. The client resumes at another one.
  if (update.canceled && update.reason.message() == HoldsNoGrant().message())
    return;
  if (update.canceled) {
    if (update.compact_revision <= watch.next ||
        update.compact_revision > model.compacted())
      report("reports an irrelevant compaction");
    watch.next = update.compact_revision;
    return;
  }
  absl::c_copy(update.events, std::back_inserter(watch.fragments));
  if (update.fragment) return;
  const Revision last = watch.fragments.empty()
                            ? response.revision
                            : watch.fragments.back().kv.lineage.mod_revision;
  if (last + 1 < watch.next || last > model.now())
    return report(absl::StrCat("sends revision ", last));
  const std::string got = Got(watch);
  const std::string expected = Expected(watch, last);
  watch.fragments.clear();
  if (got != expected) report(Difference(got, expected));
  watch.next = last + 1;
  if (last <= floor_) return;
  floor_ = last;
  witness_ =
      OperationLine(watch.node, at, at,
                    absl::StrCat("Watch(", EtcdPhrase(watch.request.keys),
                                 ") -> ", EtcdPhrase(response)));
}

void EtcdGuarantees::CheckStall(Time at, NodeId node, Time since,
                                Revision revision) {
  const auto missed = committed_at_.upper_bound(revision);
  if (missed == committed_at_.end() ||
      at < std::max(since, missed->second) + kStallMax)
    return;
  Report(
      Property::kEtcdProgress, at, node,
      absl::StrCat("has lacked revision ", missed->first, " for ",
                   (at - missed->second) / kSecond,
                   " s, but has not canceled a watch that requires a leader"));
}

}  // namespace distdb::sim
