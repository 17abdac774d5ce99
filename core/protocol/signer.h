// Signer: what a node signs, and whether another one has signed something.
//
// It is for modes whose nodes show each other what a third one has said. Like the
// digester it is injected: real nodes use Ed25519, simulated ones a stand-in that nobody
// forges. Whoever signs begins the text with what it is for, so that no signature can be
// taken for another's.

#ifndef DISTDB_CORE_PROTOCOL_SIGNER_H_
#define DISTDB_CORE_PROTOCOL_SIGNER_H_

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

struct Signature {
  std::array<uint8_t, 64> bytes{};

  friend bool operator==(const Signature&, const Signature&) = default;

  // See core/base/fields.h.
  void Fields(auto& archive) {
    for (uint8_t& byte : bytes) archive(byte);
  }
};

// Who changes the members of a cluster signs under this number.
inline constexpr NodeId kOperator(kNodesMax);

// Pure functions, as those of a Digester.
class Signer {
 public:
  virtual ~Signer() = default;

  // By this node.
  virtual Signature Sign(absl::string_view text) const = 0;
  // False also where there is no such node.
  virtual bool Verify(NodeId node, absl::string_view text,
                      const Signature& signature) const = 0;
  // By a machine that has come later, whose key this is (members.h).
  virtual bool VerifyBy(absl::string_view /*key*/, absl::string_view /*text*/,
                        const Signature&) const {
    return false;
  }
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_SIGNER_H_
