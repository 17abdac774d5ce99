// The signatures of a simulated run: those of DigestSigner, and deferred ones.
//
// A Byzantine node can sign any text with its own key. But an adversary that knows
// no protocol cannot tell which text a signature in a changed message must cover.
// So it writes a deferred signature, which is valid for the first text that any
// node verifies it against, and for no other. The run is the same as if the
// adversary had known that text.

#ifndef DISTDB_SIM_ADVERSARY_SIGNATURES_H_
#define DISTDB_SIM_ADVERSARY_SIGNATURES_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/signer.h"

namespace distdb::sim {

class Signatures {
 public:
  // `digester` is not owned and outlives this.
  explicit Signatures(const Digester* digester) : digester_(digester) {}

  Signature Sign(NodeId signer, absl::string_view text) const {
    return DigestSigner(digester_, signer).Sign(text);
  }
  // Equal arguments give the same signature.
  Signature Defer(NodeId signer, uint64_t nonce) const;
  bool Verify(NodeId signer, absl::string_view text,
              const Signature& signature);

 private:
  const Digester* digester_;
  std::map<std::pair<NodeId, uint64_t>, std::string> texts_;
};

class NodeSigner final : public Signer {
 public:
  NodeSigner(Signatures* signatures, NodeId self)
      : signatures_(signatures), self_(self) {}

  Signature Sign(absl::string_view text) const override {
    return signatures_->Sign(self_, text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return signatures_->Verify(node, text, signature);
  }

 private:
  Signatures* signatures_;
  NodeId self_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_SIGNATURES_H_
