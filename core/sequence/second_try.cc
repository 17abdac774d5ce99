#include "core/sequence/second_try.h"

#include "core/etcd/apply.h"
#include "core/store/batch.h"

namespace distdb::sequence {

std::optional<std::string> ForSecondTry(absl::string_view batch) {
  BatchBuilder builder;
  builder.Add(Transaction{
      .guards = {}, .operations = {etcd::AsOperation(etcd::EndLeases())}});
  const bool ends_leases = batch.size() == builder.bytes() &&
                           batch == builder.Build(TimestampOfBatch(batch));
  if (!ends_leases) return std::nullopt;
  return EmptyBatch(Timestamp(0));
}

}  // namespace distdb::sequence
