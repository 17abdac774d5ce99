#include "net/descriptor_budget.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/check.h"

namespace distdb {

DescriptorBudget::DescriptorBudget(size_t total) : total_(total) {
  // One use alone gets at least three quarters.
  for (Account& account : accounts_)
    account.reserve = std::min(total / 4, kOtherReservesMax) / 4;
  // Every connection to the HTTP port begins as a short one.
  Of(DescriptorUse::kShortHttp).reserve *= 2;
}

void DescriptorBudget::SetMemoryIsFull(bool is_full) {
  if (std::exchange(is_memory_full_, is_full) != is_full &&
      observer_ != nullptr)
    observer_();
}

size_t DescriptorBudget::Available(DescriptorUse use) const {
  size_t unused = total_;
  size_t reserved = 0;
  for (const Account& account : accounts_) {
    DISTDB_CHECK(account.used <= unused, "the shares fit the budget");
    unused -= account.used;
    reserved += account.UnusedReserve();
  }
  const size_t shared =
      is_memory_full_ ? 0 : unused - std::min(unused, reserved);
  return std::min(unused, shared + Of(use).UnusedReserve());
}

bool DescriptorBudget::Admits(DescriptorUse use, size_t count) {
  if (count <= Available(use)) return true;
  for (Account& account : accounts_) {
    if (&account == &Of(use) || account.used > account.reserve)
      account.demand += count;
  }
  return false;
}

DescriptorBudget::Share::Share(DescriptorBudget* budget, DescriptorUse use,
                               size_t count)
    : budget_(*budget), use_(use) {
  Set(use, count);
}

void DescriptorBudget::Share::ShrinkTo(size_t count) {
  DISTDB_CHECK(count <= count_, "a share never grows");
  Set(use_, count);
}

bool DescriptorBudget::Share::TryMoveTo(DescriptorUse use) {
  budget_.Of(use_).used -= count_;
  const bool fits = budget_.Admits(use, count_);
  budget_.Of(use_).used += count_;
  if (fits) MoveTo(use);
  return fits;
}

void DescriptorBudget::Share::Set(DescriptorUse use, size_t count) {
  budget_.Of(use_).used -= count_;
  use_ = use;
  count_ = count;
  budget_.Of(use_).used += count_;
  if (budget_.observer_ != nullptr) budget_.observer_();
}

}  // namespace distdb
