// DigestSigner: a stand-in for signatures, in simulations and tests. Anybody could forge
// them, and nobody there does.

#ifndef DISTDB_CORE_PROTOCOL_DIGEST_SIGNER_H_
#define DISTDB_CORE_PROTOCOL_DIGEST_SIGNER_H_

#include <algorithm>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/protocol/signer.h"

namespace distdb {

class DigestSigner final : public Signer {
 public:
  // `digester` is not owned and outlives this.
  DigestSigner(const Digester* digester, NodeId self)
      : digester_(*digester), self_(self) {}

  Signature Sign(absl::string_view text) const override {
    return Of(self_, text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return Of(node, text) == signature;
  }

 private:
  Signature Of(NodeId node, absl::string_view text) const {
    // No instance is of epoch 0.
    const Digest digest = digester_.Compute({Epoch(0), node, Seq(0)}, text);
    Signature signature;
    std::copy(digest.bytes.begin(), digest.bytes.end(),
              signature.bytes.begin());
    return signature;
  }

  const Digester& digester_;
  const NodeId self_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_DIGEST_SIGNER_H_
