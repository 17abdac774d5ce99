#include "node/run/auth_barrier.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "core/apply/permits.h"

namespace distdb {

void AuthBarrier::Hold(Request write, UserSource& users) {
  const Duration timeout = write.timeout;
  held_.emplace(++last_, std::move(write));
  users.CatchUp(timeout, [this, number = last_](const absl::Status& read) {
    Release(number, read);
  });
}

void AuthBarrier::Release(uint64_t number, const absl::Status& read) {
  if (!read.ok()) {
    if (const auto late = held_.extract(number)) refuse_(late.mapped(), read);
    return;
  }
  // The read began after the earlier ones had arrived, too.
  while (!held_.empty() && held_.begin()->first <= number)
    pass_(std::move(held_.extract(held_.begin()).mapped()));
}

void AuthBarrier::Revoke(absl::FunctionRef<bool(ClientId)> has_kept_rights) {
  std::erase_if(held_, [&](const auto& each) {
    if (has_kept_rights(each.second.client)) return false;
    refuse_(each.second, UsersHaveChanged());
    return true;
  });
}

}  // namespace distdb
