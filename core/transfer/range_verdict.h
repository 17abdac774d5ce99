// What a node makes of the answers to one question: the rules of
// spec/Transfer.tla, key by key.
//
//   * Enough peers with what the node has, or something older, prove that.
//   * Enough peers with another entry prove that one. Those that have forgotten a
//     deleted key (tombstone_horizon.h) prove that it is gone. But a peer that lacks the key, and
//     has collected no tombstone as new as the node's entry, has lost data. The node keeps the key.
//   * Enough peers with something newer than the floor prove that the streams
//     bring the winner. Until then the key is in doubt (doubts.h).
//   * Else more peers have to be asked, or the same ones a little later. Correct
//     peers that still have the old winner will soon have what others have.
//   * But they may need this node's votes for that, and so its streams have to go
//     on. In the end it is enough if each has what the node has, or something
//     newer: then the node has the winner, or the streams bring it.
//   * And where it is known that enough correct nodes hold what is skipped, the key
//     is in doubt whatever they say, until they agree.
//
// Enough is one more than may lie. Among them is a correct node, which has
// delivered all up to the floor. Its entry is the winner of these writes, or it
// is newer and beats them all.

#ifndef DISTDB_CORE_TRANSFER_RANGE_VERDICT_H_
#define DISTDB_CORE_TRANSFER_RANGE_VERDICT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/types.h"
#include "core/store/store.h"
#include "core/transfer/doubts.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

// One peer's answer.
struct PeerClaim {
  NodeId peer;
  bool is_same = false;
  std::optional<std::string> last;  // See RangeReply.
  Store entries;
  Store doubtful;
  Collected collected = Collected::Unknown();
};

// Requires answers that ReadRangeReply has found good.
std::vector<PeerClaim> ReadClaims(const std::map<NodeId, RangeReply>& answers);

struct RangeVerdict {
  // Whether the keys of a beginning of the range are settled.
  bool is_settled = false;
  // Where that ends; not set: it is all of the range.
  std::optional<std::string> last;
  // What the node lacks there, encoded.
  std::string lacking;
  std::vector<Doubt> doubts;
  uint64_t keys = 0;  // Those that peers have named.
  uint64_t lost = 0;  // Those that enough peers lack, and cannot have deleted.
};

// How much the node insists on: each step less.
enum class Patience : uint8_t { kAsksOn, kAllAsked, kAllHeld };

// Whether a peer that lacks this key may have deleted it and collected the tombstone.
using MayBeCollected = absl::FunctionRef<bool(const std::string&)>;
inline bool AnyKey(const std::string&) { return true; }

// `proof`: so many peers are enough. Requires as many claims.
RangeVerdict Judge(const Store& own, const Floor& floor, const Range& range,
                   const std::vector<const PeerClaim*>& claims, int proof,
                   Patience patience, MayBeCollected may_be_collected = AnyKey);

// What the store is to hold of a key; without an entry: nothing.
struct Correction {
  std::string key;
  std::optional<KeptEntry> entry;
};

// What the node holds otherwise than enough peers, up to a floor that it has reached.
std::vector<Correction> FindWrong(const Store& own, const Floor& floor,
                                  const Range& range,
                                  const std::vector<PeerClaim>& claims,
                                  int proof);

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_RANGE_VERDICT_H_
