// Grants and quotas in the plainest way, for checkers. It shares no code with core.

#ifndef DISTDB_SIM_CHECKERS_PLAIN_GRANTS_H_
#define DISTDB_SIM_CHECKERS_PLAIN_GRANTS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "core/protocol/members.h"
#include "sim/checkers/plain_revisions.h"

namespace distdb::sim {

// The name of the node's grant. Empty if it has none, or `configuration` is null.
std::string PlainGrantOf(const Members* configuration, NodeId node);
bool PlainCovers(const Grant& grant, absl::string_view key);
// The owner of a restored lease, until a grant renews it.
inline constexpr char kPlainUnclaimed[] = "*";
// The grant that is charged for a lease of this owner.
std::string PlainPayerOfLease(const Grants& grants, const std::string& owner);
// The grant that is charged for the key; empty if there is none.
std::string PlainPayerOf(const Grants& grants, absl::string_view key);

inline constexpr int64_t kPlainKeyBytes = 128;
inline constexpr int64_t kPlainLeaseBytes = 256;

// As core/apply/permits.h says.
bool PlainPermits(const Members& configuration, NodeId origin,
                  const Transaction& transaction);
// As core/apply/quotas.h says. It changes neither `keys` nor `revisions`.
bool PlainFits(const Members* configuration, NodeId origin,
               const Transaction& transaction, PlainKeys& keys,
               PlainRevisions& revisions);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PLAIN_GRANTS_H_
