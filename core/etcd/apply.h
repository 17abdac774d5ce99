// Carries out a request of etcd's API (request.h) that has its place in the log.
//
// A function of the store and of the request alone. Either all of it is done, as one
// revision, or nothing.

#ifndef DISTDB_CORE_ETCD_APPLY_H_
#define DISTDB_CORE_ETCD_APPLY_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/sliced.h"
#include "core/client/transaction.h"
#include "core/etcd/account.h"
#include "core/etcd/request.h"
#include "core/etcd/txn_writer.h"
#include "core/store/entry.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/store/write_rules.h"

namespace distdb::etcd {

std::string Encode(const Request& request);
// The one by which the request gets its place in the log.
distdb::Operation AsOperation(const Request& request,
                              const std::optional<Account>& account = {});
std::string Encode(const Answer& answer);
// Of what Encode has made; false for other bytes.
bool Decode(absl::string_view bytes, Request& request,
            std::optional<Account>* account = nullptr);
// The same, but the values of puts stay in `bytes`. Only Put::bytes() has them.
bool DecodeInPlace(absl::string_view bytes, Request& request,
                   std::optional<Account>* account = nullptr);
bool Decode(absl::string_view bytes, Answer& answer);

// Of an encoded request, which these do not decode.
bool HasAccount(absl::string_view bytes);
bool IsRestoreStep(absl::string_view bytes);
// Whether it may grant or renew a lease.
bool StartsLeases(absl::string_view bytes);

// Null unless the request is a Txn, also inside a Restricted.
const Txn* TxnOf(const Request& request);

// The first entry format that has it (core/protocol/entry_format.h).
uint32_t FormatOf(const Request& request);

// The most history that the holder of this grant may have retained. Null: there are no grants.
uint64_t RetentionCeiling(const Grant* grant);

// Of keys and values that it may write.
size_t BytesAdded(const Request& request);

// Where nobody waits for the answer, that has no keys and no values.
Answer Apply(const Request& request, const Version& version, Store& store,
             AnswerKeys keys = AnswerKeys::kAll, const WriteRules& rules = {});
// The same in slices.
Sliced<Answer> Apply(const Request& request, const Version& version,
                     Store& store, AnswerKeys keys, const WriteRules& rules,
                     Slicer& slicer);

// Removes a lease that exists. All its keys go in one revision, in their order.
Sliced<> RemoveLease(int64_t id, const Version& version, Store& store,
                     Slicer& slicer);

// How long a lease lives on after its leader has changed, so that it can be kept alive.
inline constexpr int64_t kRenewalMs = 5'000;

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_APPLY_H_
