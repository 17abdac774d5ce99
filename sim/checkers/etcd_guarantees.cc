#include "sim/checkers/etcd_guarantees.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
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
  } else if (const auto* swap = std::get_if<service::Transact>(&request)) {
    keys = swap->txn.compares.at(0).keys;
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
  const PlainRevisions& model = log_.revisions();
  const Revision before = model.now();
  PlainBatch batch;
  std::vector<bool> existed;
  std::vector<PlainOutcome> outcomes;
  ReadDelivery(delivery, first_entry_format_, batch);
  log_.ApplyInOrder(delivery.position, batch, existed, outcomes);
  committed_at_.try_emplace(model.now(), at);
  for (auto each = model.events().upper_bound(before);
       each != model.events().end(); ++each) {
    for (const PlainRevisions::Event& event : each->second) {
      if (!event.after.has_value()) continue;
      written_values_.emplace(event.after->value, each->first);
      if (refused_values_.contains(event.after->value))
        Report(Property::kEtcdLinearizable, at, delivery.instance.origin,
               absl::StrCat("commits a put that it has refused: key ",
                            absl::CEscape(event.key),
                            refused_values_[event.after->value],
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
         (txn != nullptr && txn->serializable);
}

void EtcdGuarantees::Abandon(Time at, const Call& call) {
  if (call.is_local)
    Report(Property::kEtcdProgress, at, call.node,
           "blocks a serializable read");
}

void EtcdGuarantees::Begin(Call& call) {
  call.floor = floor_;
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
           absl::StrCat("at revision ", revision, " ", wrong.what, ": key ",
                        absl::CEscape(wrong.key),
                        LastWrite(wrong.key, wrong.revision),
                        reuses_revision ? call.witness : "", line()));
  }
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

bool EtcdGuarantees::Wrote(const etcd::Put& put, Revision revision) {
  return absl::c_any_of(EventsAt(revision), [&](const auto& event) {
    return event.key == put.key && event.after.has_value() &&
           event.after->value == put.value &&
           event.after->lineage.lease == put.lease;
  });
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

EtcdGuarantees::Mismatch EtcdGuarantees::CompareRange(
    const std::vector<etcd::KeyValue>& got, const etcd::KeyRange& range,
    Revision revision) {
  auto next = got.begin();
  for (const auto& [key, is] : log_.revisions().KeysAt(revision)) {
    if (!range.Contains(key)) continue;
    if (next == got.end() || next->key > key) {
      return {"omits a key", key, revision};
    }
    if (Text(*next) != Text(key, is.value, is.lineage)) break;
    ++next;
  }
  if (next == got.end()) return {};
  return {"returns a version that the log does not have there", next->key,
          revision};
}

EtcdGuarantees::Mismatch EtcdGuarantees::Compare(
    const Call& call, const service::Response& response) {
  const PlainRevisions& model = log_.revisions();
  const Revision revision = response.revision;
  if (const auto* read = std::get_if<service::Read>(&call.request)) {
    const auto at = static_cast<Revision>(read->range.revision);
    const auto& answer = std::get<etcd::RangeAnswer>(response.is);
    Mismatch mismatch =
        CompareRange(answer.kvs, read->range.keys, at > 0 ? at : revision);
    if (mismatch.what.empty() && answer.count != std::ssize(answer.kvs))
      return {"miscounts the keys", read->range.keys.key, revision};
    return mismatch;
  }
  if (const auto* put = std::get_if<etcd::Put>(&call.request)) {
    if (revision > call.floor && Wrote(*put, revision)) return {};
    return {"acknowledges a put that the log does not have there", put->key,
            revision};
  }
  if (const auto* range = std::get_if<etcd::DeleteRange>(&call.request)) {
    const auto& answer = std::get<etcd::DeleteAnswer>(response.is);
    const Mismatch left = CompareRange({}, range->keys, revision);
    if (!left.what.empty())
      return {"acknowledges a delete of keys that remain", left.key, revision};
    if (answer.deleted == 0) return {};
    return CompareRange(answer.previous, range->keys, revision - 1);
  }
  if (const auto* swap = std::get_if<service::Transact>(&call.request)) {
    // Clients compare one mod_revision, and then put, or else read.
    const auto& [compares, success, failure] = swap->txn;
    const auto& answer = std::get<etcd::TxnAnswer>(response.is);
    const Revision compared =
        answer.succeeded && !success.empty() ? revision - 1 : revision;
    const PlainKeys keys = model.KeysAt(compared);
    const auto found = keys.find(compares[0].keys.key);
    const Revision modified =
        found == keys.end() ? 0 : found->second.lineage.mod_revision;
    if (answer.succeeded !=
        (static_cast<int64_t>(modified) == compares[0].number))
      return {"takes the wrong branch of a transaction", compares[0].keys.key,
              compared};
    if (!answer.succeeded) {
      return CompareRange(
          std::get<etcd::RangeAnswer>(answer.responses.at(0).is).kvs,
          std::get<etcd::Range>(failure[0].is).keys, revision);
    }
    for (const etcd::Operation& each : success) {
      const auto& put = std::get<etcd::Put>(each.is);
      if (!Wrote(put, revision))
        return {"applies a transaction partially", put.key, revision};
    }
    return {};
  }
  if (const auto* owner = std::get_if<service::Owner>(&response.is)) {
    const PlainKeys keys = model.KeysAt(revision);
    for (const auto& [key, is] : keys) {
      if (key.starts_with(owner->name + "/") &&
          is.lineage.create_revision < owner->kv.lineage.create_revision)
        return {"grants a lock that another client holds", key, revision};
    }
    return CompareRange({owner->kv}, {owner->kv.key, ""}, revision);
  }
  return {};
}

void EtcdGuarantees::Fail(Time at, const Call& call,
                          const absl::Status& status) {
  // The first grant deletes replicated users.
  if (!call.account.name.empty() &&
      (!call.is_intruder || call.account.password != 0) && !has_grants_ &&
      status == service::PermissionDenied())
    Report(Property::kEtcdPermissions, at, call.node,
           "denies a user a key that was granted before");
  if (call.needs_history && absl::IsUnimplemented(status) &&
      !std::holds_alternative<etcd::ChangeAuth>(call.request))
    Report(Property::kEtcdProgress, at, call.node,
           absl::StrCat("refuses a request that all members support: ",
                        status.message()));
  if (absl::IsDeadlineExceeded(status)) {
    Abandon(at, call);
    // With other words this code says that the outcome is unknown. Clocks drift.
    const Duration due =
        std::min(call.timeout, service::Service::kDefaultTimeout);
    if (absl::StrContains(status.message(), "in time") &&
        at - call.sent_at < due - due / 10) {
      Report(Property::kEtcdProgress, at, call.node,
             absl::StrCat("times out a request after ",
                          (at - call.sent_at) / kMillisecond,
                          " ms, although the client's timeout is ",
                          call.timeout / kMillisecond, " ms"));
    }
  } else if (const auto* put = std::get_if<etcd::Put>(&call.request)) {
    refused_values_[put->value] = LineOf(call, at, status.ToString());
    if (written_values_.contains(put->value))
      Report(
          Property::kEtcdLinearizable, at, call.node,
          absl::StrCat("refuses a put that has committed", KeysOf(call.request),
                       LastWrite(put->key, written_values_[put->value]),
                       refused_values_[put->value]));
  }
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
  const Revision last = update.events.empty()
                            ? response.revision
                            : update.events.back().kv.lineage.mod_revision;
  if (last + 1 < watch.next || last > model.now())
    return report(absl::StrCat("sends revision ", last));
  std::string got;
  for (const service::WatchEvent& event : update.events) got += Text(event.kv);
  std::string expected;
  for (auto each = model.events().lower_bound(watch.next);
       each != model.events().end() && each->first <= last; ++each) {
    for (const auto& [key, before, after] : each->second) {
      if (!watch.keys.Contains(key)) continue;
      expected += after.has_value()
                      ? Text(key, after->value, after->lineage)
                      : Text(key, "", {.mod_revision = each->first});
    }
  }
  if (got != expected) report(Difference(got, expected));
  watch.next = last + 1;
  if (last <= floor_) return;
  floor_ = last;
  witness_ = OperationLine(watch.node, at, at,
                           absl::StrCat("Watch(", EtcdPhrase(watch.keys),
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
