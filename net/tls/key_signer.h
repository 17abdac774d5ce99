// KeySigner: what the nodes of a cluster sign for each other, by the keys that they are known
// by (keys.h).

#ifndef DISTDB_NET_TLS_KEY_SIGNER_H_
#define DISTDB_NET_TLS_KEY_SIGNER_H_

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/protocol/signer.h"
#include "net/tls/keys.h"

namespace distdb {

class KeySigner final : public Signer {
 public:
  // `members`: their keys, by node. `its_operator`: who may change them; not set: nobody.
  KeySigner(const PrivateKey& key, std::vector<PublicKey> members,
            std::optional<PublicKey> its_operator = std::nullopt)
      : key_(key), members_(std::move(members)), operator_(its_operator) {}

  Signature Sign(absl::string_view text) const override;
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override;
  // `key`: as ToString has it.
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override;

 private:
  const PrivateKey key_;
  const std::vector<PublicKey> members_;
  const std::optional<PublicKey> operator_;
};

}  // namespace distdb

#endif  // DISTDB_NET_TLS_KEY_SIGNER_H_
