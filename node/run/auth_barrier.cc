#include "node/run/auth_barrier.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/status.h"

namespace distdb {

void AuthBarrier::Hold(Request write, UserSource& users) {
  const Duration timeout = write.timeout;
  ++counts_[write.client];
  held_.emplace(++last_, std::move(write));
  users.CatchUp(timeout, [this, number = last_](const absl::Status& read) {
    Release(number, read);
  });
}

void AuthBarrier::Release(uint64_t number, const absl::Status& read) {
  // A successful read also serves the writes that had arrived earlier.
  auto next = read.ok() ? held_.begin() : held_.find(number);
  while (next != held_.end() && next->first <= number) {
    Request write = std::move(next->second);
    next = held_.erase(next);
    if (--counts_[write.client] == 0) counts_.erase(write.client);
    release_(std::move(write), read);
  }
}

}  // namespace distdb
