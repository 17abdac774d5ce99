#include "node/sim/etcd_client.h"

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <optional>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/sim/etcd_wire.h"
#include "sim/observe/etcd_phrases.h"

namespace distdb::node_sim {
namespace {

NodeId IdOf(const Node& node) {
  return NodeId(static_cast<uint32_t>(node.id - 1));
}

// The model's form of a request that it may refuse.
std::optional<etcd::Request> ForModel(const service::Request& request) {
  if (const auto* read = std::get_if<service::Read>(&request))
    return etcd::Txn{.success = {{read->range}}};
  if (const auto* call = std::get_if<service::Transact>(&request))
    return call->txn;
  if (const auto* put = std::get_if<etcd::Put>(&request)) return *put;
  if (const auto* compact = std::get_if<etcd::Compact>(&request))
    return *compact;
  if (const auto* grant = std::get_if<etcd::LeaseGrant>(&request))
    return *grant;
  if (const auto* revoke = std::get_if<etcd::LeaseRevoke>(&request))
    return *revoke;
  return std::nullopt;
}

// Whether the error is about the data, and not about the node or the user.
bool IsRefusalByStore(const absl::Status& status) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"mvcc: required revision",
                                         "key not found", "lease not found",
                                         "lease already exists"},
      [&](const char* text) {
        return absl::StrContains(status.message(), text);
      });
}

}  // namespace

EtcdClient::EtcdClient(const Plan& plan, const Node& node, Transport transport,
                       Dice dice, Reference* reference, Story* story)
    : plan_(plan),
      node_(node),
      dice_(dice),
      reference_(*reference),
      story_(*story),
      etcd_(node.access, transport),
      lease_(story->NewNumber()),
      requests_([this](uint64_t bound) { return dice_.Below(bound); }, "c",
                absl::StrCat("/", lease_, "/")) {}

absl::Status EtcdClient::AwaitHistory() {
  if (has_history_ && etcd_.is_connected()) return absl::OkStatus();
  absl::Status status = CallEtcd(etcd_, service::ListLeases()).status();
  has_history_ = status.ok();
  return status;
}

void EtcdClient::Adapt(etcd::KeyRange& keys) {
  // Large reads would take much of the capacity, or of the run's time.
  if (keys.IsOpen() &&
      (plan_.has_load() || (plan_.has_bulk && !dice_.OneIn(8))))
    keys.end = "d";
}

void EtcdClient::Adapt(etcd::Put& put) {
  const bool attaches = dice_.OneIn(3) && !put.ignore_lease &&
                        reference_.state().leases.contains(lease_);
  if (put.lease != 0 || attaches) put.lease = lease_;
  if (!put.ignore_value && dice_.OneIn(2))
    put.value.append(dice_.Below(plan_.value_bytes_max + 1), '\xfb');
}

void EtcdClient::Adapt(etcd::Txn& txn) {
  using enum etcd::Compare::Target;
  const sim::PlainKeys& keys = reference_.state().keys;
  for (etcd::Compare& compare : txn.compares) {
    if (dice_.OneIn(2) || !keys.contains(compare.keys.key)) continue;
    const sim::PlainKey& current = keys.at(compare.keys.key);
    if (compare.target == kValue) compare.value = current.value;
    if (compare.target == kLease) compare.number = current.lineage.lease;
  }
  for (auto* const branch : {&txn.success, &txn.failure}) {
    for (etcd::Operation& each : *branch) {
      if (auto* range = std::get_if<etcd::Range>(&each.is)) Adapt(range->keys);
      if (auto* put = std::get_if<etcd::Put>(&each.is)) Adapt(*put);
      if (auto* nested = std::get_if<etcd::Txn>(&each.is)) Adapt(*nested);
    }
  }
}

service::Request EtcdClient::NextRequest() {
  if (dice_.OneIn(5)) {
    return dice_.OneOf<service::Request>(
        {LeaseGrant(), LeaseGrant(), etcd::LeaseRevoke{lease_},
         etcd::LeaseKeepAlive{lease_},
         service::TimeToLive{lease_, /*keys=*/true}, service::ListLeases()});
  }
  service::Request request = requests_.NextCall();
  // Frequent compactions would leave no history for an undo or a slow watch.
  if (std::holds_alternative<etcd::Compact>(request) && !dice_.OneIn(4))
    request = etcd::DeleteRange{{"c", "d"}, /*prev_kv=*/dice_.OneIn(2)};
  sim::SettleRevisions(reference_.state().revision, request);
  if (auto* read = std::get_if<service::Read>(&request))
    Adapt(read->range.keys);
  if (auto* put = std::get_if<etcd::Put>(&request)) Adapt(*put);
  if (auto* call = std::get_if<service::Transact>(&request)) Adapt(call->txn);
  return request;
}

absl::Status EtcdClient::Step() { return Call(NextRequest()); }

absl::Status EtcdClient::Call(const service::Request& request) {
  if (absl::Status status = AwaitHistory(); !status.ok()) return status;
  sim::EtcdGuarantees& guarantees = reference_.guarantees();
  sim::EtcdGuarantees::Call call{
      .node = IdOf(node_), .request = request, .sent_at = host_.now()};
  guarantees.Begin(call);
  // The checker does not see what the other clients have been told.
  if (call.floor < reference_.state().revision) call.witness.clear();
  call.floor = reference_.state().revision;
  etcdserverpb::ResponseHeader header;
  const auto response = CallEtcd(etcd_, request, &header);
  const absl::Status& status = response.status();
  const std::string exchange = absl::StrCat(
      sim::EtcdPhrase(request), " -> ",
      status.ok() ? sim::EtcdPhrase(*response) : status.ToString());
  story_.TellOperation(
      reference_.transcript().Add(call.sent_at, node_.name(), exchange),
      /*has_failed=*/!status.ok());
  if (status.ok()) {
    guarantees.Complete(host_.now(), call, *response, /*has_history=*/true);
    reference_.ReportVerdict();
    const std::string correct = CorrectLeaseResponse(request, *response);
    Expect(correct.empty(), correct);
    // Another node may have got the address of one that has left.
    Expect(node_.is_leaving ||
               header.member_id() == static_cast<uint64_t>(node_.id),
           absl::StrCat("member_id ", node_.id, ", not ", header.member_id()));
    return status;
  }
  if (!MayTakeEffect(status)) guarantees.Fail(host_.now(), call, status);
  reference_.ReportVerdict();
  if (IsRightRefusal(request, status, call.floor)) return absl::OkStatus();
  lease_ = story_.NewNumber();
  has_history_ = false;
  return absl::AbortedError(exchange);
}

bool EtcdClient::IsRightRefusal(const service::Request& request,
                                const absl::Status& status, Revision before) {
  if (MayTakeEffect(status) || !IsRefusalByStore(status)) return false;
  // An error names no revision, so it is judged only if there is just one that it can be of.
  const std::optional<etcd::Request> asked = ForModel(request);
  if (!asked.has_value() || reference_.state().revision != before ||
      sim::EtcdGuarantees::IsSerializable(request))
    return true;
  sim::PlainRevisions model = reference_.revisions();
  model.SetOrigin(NodeId(), /*configuration=*/nullptr);
  sim::PlainKeys keys = reference_.state().keys;
  const etcd::Answer answer =
      model.Do(*asked, /*position=*/0, /*time=*/0, keys);
  const auto* const refusal = std::get_if<etcd::Refusal>(&answer.is);
  if (refusal == nullptr) {
    Expect(false, "success");
  } else if (!std::holds_alternative<service::Transact>(request)) {
    // A transaction may have several errors.
    Expect(status.raw_code() == refusal->code &&
               absl::StrContains(status.message(), refusal->why),
           service::ToStatus(*refusal).ToString());
  }
  return true;
}

// Only this client changes its lease, so the log's current state is that of the response.
std::string EtcdClient::CorrectLeaseResponse(
    const service::Request& request, const service::Response& response) const {
  const auto& leases = reference_.state().leases;
  const int64_t ttl = leases.contains(lease_) ? leases.at(lease_) : 0;
  bool is_right = true;
  if (const auto* answer = std::get_if<etcd::LeaseAnswer>(&response.is))
    is_right = answer->id == lease_ && answer->ttl == ttl;
  if (const auto* is = std::get_if<service::LeaseStatus>(&response.is)) {
    is_right = is->id == lease_ && is->granted_ttl == ttl &&
               (ttl == 0 ? is->ttl == -1 : std::abs(is->ttl - ttl) < ttl / 10);
  }
  if (const auto* list = std::get_if<service::LeaseList>(&response.is))
    is_right = std::ranges::count(list->ids, lease_) == (ttl > 0 ? 1 : 0);
  if (const auto* grant = std::get_if<etcd::LeaseGrant>(&request))
    is_right &= ttl == grant->ttl;
  if (std::holds_alternative<etcd::LeaseRevoke>(request)) is_right = ttl == 0;
  return is_right ? ""
                  : absl::StrCat("what the log has: lease=", absl::Hex(lease_),
                                 ", ttl=", ttl);
}

void EtcdClient::Expect(bool holds, const std::string& expected) {
  story_.Expect(Property::kEtcdLinearizable, holds,
                holds ? ""
                      : absl::StrCat("an etcd response is wrong",
                                     reference_.transcript().Text(),
                                     "\n  expected: ", expected));
}

absl::Status EtcdClient::Watch() {
  service::CreateWatch request{.keys = requests_.AnyKeys(),
                               .id = dice_.OneOf({0, 7}),
                               .puts = !dice_.OneIn(6),
                               .deletes = !dice_.OneIn(6),
                               .prev_kv = dice_.OneIn(2),
                               .progress_notify = !dice_.OneIn(4),
                               .fragment = dice_.OneIn(2)};
  Adapt(request.keys);
  // These include the keys that Redis clients share.
  if (request.keys.IsEmpty() || dice_.OneIn(2)) request.keys = {"c", "l"};
  const Revision now = reference_.state().revision;
  if (dice_.OneIn(2))
    request.start_revision = static_cast<int64_t>(
        now - dice_.Below(std::min<Revision>(now, 30) + 1));
  return Watch(request, UINT64_MAX);
}

absl::Status EtcdClient::Watch(const service::CreateWatch& request,
                               Revision last) {
  constexpr Duration kSilenceMax = 4 * kSecond;
  sim::EtcdGuarantees::Watch watch{
      .node = IdOf(node_),
      .request = request,
      .next = static_cast<Revision>(request.start_revision)};
  absl::Status status = AwaitHistory();
  if (status.ok()) status = etcd_.Open("watch", ToWire(request));
  for (bool is_first = true; status.ok() && watch.next <= last;
       is_first = false) {
    etcdserverpb::WatchResponse next;
    status = etcd_.Next(&next, kSilenceMax);
    if (!status.ok()) break;
    if (next.canceled()) status = absl::CancelledError(next.cancel_reason());
    if (next.canceled() && next.compact_revision() == 0) break;
    const service::Response response = FromWire(next);
    reference_.transcript().Add(host_.now(), node_.name(),
                                absl::StrCat(sim::EtcdPhrase(request), " -> ",
                                             sim::EtcdPhrase(response)));
    story_.Expect(Property::kEtcdWatches,
                  next.watch_id() == request.id && next.created() == is_first,
                  "a watch response has a wrong watch_id or `created`" +
                      reference_.transcript().Text());
    reference_.guarantees().Receive(host_.now(), watch, response);
    reference_.ReportVerdict();
  }
  etcd_.EndStream();
  if (status.ok()) return status;
  return absl::AbortedError(
      absl::StrCat(sim::EtcdPhrase(request), " -> ", status.ToString()));
}

}  // namespace distdb::node_sim
