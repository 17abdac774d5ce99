#include "core/consensus/second_try.h"

#include "core/etcd/apply.h"
#include "core/store/batch.h"

namespace distdb::sequence {

namespace {

std::string BatchThatEndsLeases() {
  BatchBuilder builder;
  builder.Add(Transaction{
      .guards = {}, .operations = {etcd::AsOperation(etcd::EndLeases())}});
  return builder.Build(Timestamp(0));
}

}  // namespace

std::optional<std::string> ForSecondTry(absl::string_view batch) {
  static const std::string& known = *new std::string(BatchThatEndsLeases());
  const bool ends_leases = batch.size() == known.size() &&
                           WithTimestamp(batch, Timestamp(0)) == known;
  if (!ends_leases) return std::nullopt;
  return EmptyBatch(Timestamp(0));
}

}  // namespace distdb::sequence
