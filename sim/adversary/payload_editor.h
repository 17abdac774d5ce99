// PayloadEditor: changes a payload of any protocol at any depth, and signs again.
//
// It knows no format. It is the digester of the Byzantine nodes' own replicas, and
// so recognizes the digests and signatures that these have computed. Everything
// else is a byte of a number, a length or a text.

#ifndef DISTDB_SIM_ADVERSARY_PAYLOAD_EDITOR_H_
#define DISTDB_SIM_ADVERSARY_PAYLOAD_EDITOR_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/digest.h"
#include "core/mix.h"
#include "core/types.h"
#include "sim/adversary/signatures.h"

namespace distdb::sim {

// Many choices from one decision, so that a tape has one line per lie.
class Dice {
 public:
  explicit Dice(uint64_t seed) : state_(seed) {}

  uint64_t Roll(uint64_t sides) { return (state_ = Mix64(state_ + 1)) % sides; }
  // An index into `size` things, most often one of the last.
  size_t Recent(size_t size) {
    const size_t reach = size_t{2} << Roll(8);
    return size - 1 - Roll(std::min(size, reach));
  }

 private:
  uint64_t state_;
};

class PayloadEditor final : public Digester {
 public:
  // `keys` are the signers that it may sign for. `digester` outlives this.
  PayloadEditor(const Digester* digester, std::vector<NodeId> keys)
      : digester_(*digester), keys_(std::move(keys)) {}

  Digest Compute(const InstanceId& id,
                 absl::string_view payload) const override;

  // Changes one field, or takes a part from `other`, a payload of the same kind.
  // `key` may take the place of another signer.
  void Edit(std::string& payload, absl::string_view other, NodeId key,
            Dice& dice) const;
  // Makes the signatures of its keys valid for whatever they now stand under.
  // `context` identifies the rest of the message.
  void SignAgain(std::string& payload, uint64_t context) const;

 private:
  // The offsets of the fields of each type.
  struct Layout {
    std::vector<size_t> bytes;  // Without the zeros that pad a number.
    std::vector<size_t> digests;
    std::vector<size_t> signatures;
  };

  Layout LayoutOf(absl::string_view payload) const;

  const Digester& digester_;
  const std::vector<NodeId> keys_;
  const Signatures signatures_{&digester_};
  // By its first word: who has signed, or kNobody for a plain digest.
  mutable absl::flat_hash_map<uint64_t, NodeId> seen_;  // not iterated
  mutable std::vector<Digest> digests_{Digest()};
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_PAYLOAD_EDITOR_H_
