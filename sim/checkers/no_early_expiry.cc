#include "sim/checkers/no_early_expiry.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "sim/checkers/batch_reader.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void NoEarlyExpiry::NoteRequest(Time at, const Transaction& transaction) {
  constexpr int64_t kDayMs = 86'400'000;
  for (const Operation& operation : transaction.operations) {
    const auto [kind, milliseconds] = operation.expiry;
    if (operation.kind == OperationKind::kRename)
      earliest_[operation.value] = Time(0);
    if (kind == Expiry::Kind::kAt) earliest_[operation.key] = Time(0);
    if (kind != Expiry::Kind::kIn) continue;
    // Clocks run up to 5% fast.
    const Duration ttl =
        std::clamp<int64_t>(milliseconds, 0, kDayMs) * kMillisecond;
    Time& earliest = earliest_.try_emplace(operation.key, kNever).first->second;
    earliest = std::min(earliest, at + (ttl - ttl / 20));
  }
}

void NoEarlyExpiry::OnStep(Time at, NodeId node, const Event& event,
                           const Effects& effects) {
  if (const auto* request = std::get_if<Request>(&event)) {
    if (const auto* transaction = std::get_if<Transaction>(&request->command)) {
      NoteRequest(at, *transaction);
    }
  }
  for (const Delivery& delivery : effects.delivered) {
    if (delivery.configuration == nullptr ||
        population().honest.Contains(delivery.instance.origin))
      continue;
    // A Byzantine member that may write a key may also stamp it as it likes.
    PlainBatch batch;
    ReadDelivery(delivery, batch);
    for (const PlainTransaction& each : batch.transactions)
      NoteRequest(Time(-kNever.value()), each.transaction);
  }
  const Duration skew = at.value() / 1'000'000 * skew_ppm_;
  for (const std::string& key : effects.expired) {
    const auto found = earliest_.find(key);
    if (found == earliest_.end() || found->second <= at + kSlack + skew)
      continue;
    Report({.property = Property::kNoEarlyExpiry,
            .at = at,
            .nodes = NodeSet::Of(node),
            .what = absl::StrCat(Describe(node), " expires the key \"",
                                 absl::CHexEscape(key), "\" ",
                                 (found->second - at) / kMillisecond,
                                 " ms before its TTL has passed")});
  }
}

}  // namespace distdb::sim
