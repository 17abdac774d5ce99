#include "core/protocol/evidence.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace distdb {

size_t Evidence::IndexOf(NodeId node, FaultKind kind) const {
  const size_t kinds = std::size(kAllFaultKinds);
  const size_t place = static_cast<size_t>(kind) - 1;
  const size_t index = node.value() * kinds + place;
  DISTDB_CHECK(place < kinds && index < accounts_.size(),
               "a fault names a member and a kind");
  return index;
}

bool Evidence::Note(const Fault& fault) {
  Account& account = accounts_[IndexOf(fault.node, fault.kind)];
  ++account.count;
  std::vector<Fault>& proofs = account.proofs;
  const bool is_known =
      std::find(proofs.begin(), proofs.end(), fault) != proofs.end();
  const bool is_full = proofs.size() >= kProofsMax;
  if (is_known || is_full) return false;
  proofs.push_back(fault);
  ++proofs_;
  return true;
}

void Evidence::Sift(std::vector<Fault>& faults) {
  std::erase_if(faults, [this](const Fault& fault) { return !Note(fault); });
}

void Evidence::Forget(NodeId node) {
  for (const FaultKind kind : kAllFaultKinds) {
    proofs_ -= std::exchange(accounts_[IndexOf(node, kind)], {}).proofs.size();
  }
}

uint64_t Evidence::Count(NodeId node) const {
  uint64_t count = 0;
  for (const FaultKind kind : kAllFaultKinds) count += Count(node, kind);
  return count;
}

}  // namespace distdb
