// How commands learn a cluster's membership configuration from its nodes.

#ifndef DISTDB_NODE_COMMAND_LOOK_H_
#define DISTDB_NODE_COMMAND_LOOK_H_

#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "node/command/database_client.h"
#include "node/members/encoding.h"

namespace distdb {

// How long a node may take that is asked beside the first one.
inline constexpr Duration kOtherNodeWait = 2 * kSecond;

// Returns `ask(item)` for each item. All run at once, so a node that hangs delays no other.
template <typename Item, typename Ask>
auto InParallel(const std::vector<Item>& items, const Ask& ask) {
  using Answer = std::invoke_result_t<const Ask&, const Item&>;
  std::vector<std::future<Answer>> asked;
  asked.reserve(items.size());
  for (const Item& item : items)
    asked.push_back(std::async(std::launch::async, [&] { return ask(item); }));
  std::vector<Answer> answers;
  answers.reserve(items.size());
  for (std::future<Answer>& answer : asked) answers.push_back(answer.get());
  return answers;
}

// Returns 0 for a release that does not report it.
uint32_t EntryFormatAt(DatabaseClient& client);

// Runs `ask` at each member that is up and `is_meant`, all at once, and returns the answers by
// number. If its own address fails, it is sought at those of --addr, such as forwarded ports.
std::map<uint32_t, absl::StatusOr<std::string>> AskEach(
    const DatabaseClient& client, const membership::Listing& listing,
    absl::FunctionRef<bool(uint32_t id, const membership::Listed&)> is_meant,
    absl::FunctionRef<absl::StatusOr<std::string>(DatabaseClient&)> ask);
inline bool IsVoter(uint32_t, const membership::Listed& member) {
  return member.IsVoter();
}

// One node's listing of that cluster. After a failure the next call has another connection.
absl::StatusOr<ClusterListing> Look(DatabaseClient& client,
                                    uint64_t cluster_id);

// What FindAgreedListing makes of the answers of the client's nodes.
absl::StatusOr<ClusterListing> AgreedListing(const DatabaseClient& client,
                                             uint64_t cluster_id);

// What ConfirmListing makes of the answers of the voters that `dir` names: at the addresses of
// --addr if these suffice, and else at those in `dir`. `first` is any node's listing.
absl::StatusOr<ClusterListing> ConfirmedListing(const DatabaseClient& client,
                                                const std::string& dir,
                                                const ClusterListing& first);
// What to report after ConfirmedListing has failed with `why`: that, unless `first` shows that
// `dir` is too far behind.
absl::Status ExplainUnconfirmed(const absl::Status& why, const std::string& dir,
                                const ClusterListing& first);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_LOOK_H_
