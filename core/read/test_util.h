// FakeStatus: the status of a store that a test writes itself.

#ifndef DISTDB_CORE_READ_TEST_UTIL_H_
#define DISTDB_CORE_READ_TEST_UTIL_H_

#include <cstdint>
#include <optional>

#include "core/protocol/entry_format.h"
#include "core/read/replica_status.h"
#include "core/store/store.h"

namespace distdb {

class FakeStatus : public ReplicaStatus {
 public:
  bool IsLoading() const override { return is_loading_; }
  bool ServesData() const override { return serves_data_; }
  bool HasData() const override { return has_data_; }
  bool HasLog() const override { return has_log_; }
  bool HasGrants() const override { return has_grants_; }
  uint32_t FirstFormat() const override {
    return first_format_.value_or(format_);
  }
  uint32_t Format() const override { return format_; }
  Duration RequestTimeout() const override { return 5 * kSecond; }
  int64_t LogTime() const override { return 0; }
  int64_t TimeLeftOf(int64_t lease) const override {
    return store().leases()->Find(lease)->ends_at - LogTime();
  }
  int64_t ExpiriesAhead() const override { return 0; }
  bool ExpiresByVotes() const override { return false; }

 protected:
  Store store_;
  uint32_t format_ = kLatestEntryFormat;
  std::optional<uint32_t> first_format_;  // If the cluster was upgraded.
  bool is_loading_ = false;
  bool serves_data_ = true;
  bool has_data_ = true;
  bool has_log_ = true;
  bool has_grants_ = false;

 private:
  const Store& store() const override { return store_; }
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_TEST_UTIL_H_
