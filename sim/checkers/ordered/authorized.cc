#include "sim/checkers/ordered/authorized.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/replica.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/plain_grants.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

template <typename Mutations>
Transaction WritingKeysOf(const Mutations& mutations) {
  Transaction transaction;
  for (const auto& each : mutations)
    transaction.operations.push_back(
        {OperationKind::kDelete, std::string(each.key)});
  return transaction;
}

std::string CheckRefusal(const Request& request, const Effects& effects,
                         const Replica& replica) {
  const auto reply = absl::c_find_if(effects.replies, [&](const Reply& each) {
    return each.request == request.request;
  });
  const absl::Status status =
      reply == effects.replies.end() ? absl::OkStatus() : reply->status;
  const Get* const get = std::get_if<Get>(&request.command);
  if (absl::IsInvalidArgument(status) || (get != nullptr && get->key.empty()))
    return "";
  Transaction asked;
  if (const auto* write = std::get_if<Write>(&request.command))
    asked = WritingKeysOf(write->mutations);
  if (const auto* transaction = std::get_if<Transaction>(&request.command))
    asked = *transaction;
  const bool may = PlainPermits(*replica.replicator().AppliedMembers(),
                                replica.config().self, asked);
  if (may != absl::IsPermissionDenied(status)) return "";
  return absl::StrCat(may ? "refuses" : "accepts", " request ",
                      request.request.value(), ", which its grant ",
                      may ? "permits" : "forbids");
}

}  // namespace

std::string Authorized::CheckEntry(const Delivery& delivery) const {
  const Members& configuration = *delivery.configuration;
  for (const auto& [name, grant] : configuration.grants.value_or(Grants())) {
    if ((grant.nodes & configuration.All()) != grant.nodes)
      return "leaves the grant " + name + " to a node that is not a member";
  }
  PlainBatch batch;
  ReadDelivery(delivery, batch);
  if (!batch.mutations.empty())
    batch.transactions.push_back({0, WritingKeysOf(batch.mutations)});
  bool may =
      absl::c_all_of(batch.transactions, [&](const PlainTransaction& each) {
        return PlainPermits(configuration, batch.origin, each.transaction);
      });
  if (batch.quorum > 0) {
    const NodeSet voters = configuration.number == 0
                               ? population().FirstVoters()
                               : configuration.voters;
    may = voters.Contains(batch.origin) &&
          static_cast<int>(batch.quorum) == (voters.size() - 1) / 3 + 1;
  }
  return may ? ""
             : absl::StrCat("applies ", Describe(delivery.instance), ", which ",
                            Describe(batch.origin), " may not write");
}

std::string Authorized::CheckUsage(const Replica& replica) {
  const Grants& grants = *replica.grants();
  const Store& store = replica.store();
  Counted now{replica.replicator().AppliedMembers()->number};
  for (const auto& [key, entry] : store.entries()) {
    now.bytes[PlainPayerOf(grants, key)] +=
        kPlainKeyBytes + std::ssize(key) + std::ssize(entry.value);
  }
  if (store.leases() != nullptr) {
    for (const auto& [id, lease] : store.leases()->all())
      now.bytes[PlainPayerOfLease(grants, lease.owner)] += kPlainLeaseBytes;
  }
  Counted before = std::exchange(usage_[replica.config().self], now);
  for (const auto& [name, grant] : grants) {
    const auto bytes = static_cast<uint64_t>(now.bytes[name]);
    if (bytes != store.BytesUsedBy(name))
      return absl::StrCat("counts ", store.BytesUsedBy(name),
                          " bytes for the grant ", name, ", which uses ",
                          bytes);
    if (before.configuration == now.configuration &&
        now.bytes[name] > before.bytes[name] && bytes > grant.quota) {
      return absl::StrCat("lets the grant ", name, " grow to ", bytes,
                          " bytes; its quota is ", grant.quota);
    }
  }
  return "";
}

void Authorized::OnState(Time at, NodeId node, const Event& event,
                         const Effects& effects, const Replica& replica) {
  const auto expect = [&](Property property, const std::string& wrong) {
    if (!wrong.empty())
      Report({.property = property,
              .at = at,
              .nodes = NodeSet::Of(node),
              .what = Describe(node) + " " + wrong});
  };
  for (const Delivery& delivery : effects.delivered) {
    if (delivery.configuration == nullptr || delivery.position <= position_)
      continue;
    position_ = delivery.position;
    expect(Property::kAuthorized, CheckEntry(delivery));
  }
  if (!effects.delivered.empty() && replica.grants() != nullptr)
    expect(Property::kWithinQuota, CheckUsage(replica));
  const Request* const request = std::get_if<Request>(&event);
  if (request != nullptr && replica.config().mode == Mode::kOrdered)
    expect(Property::kAuthorized, CheckRefusal(*request, effects, replica));
}

}  // namespace distdb::sim
