#include "node/run/proof_file.h"

#include <string>

#include "absl/status/statusor.h"
#include "core/protocol/signer.h"
#include "net/codec/sha256.h"
#include "net/tls/keys.h"

namespace distdb {
namespace {

class OneKeyVerifier final : public Signer {
 public:
  explicit OneKeyVerifier(const PublicKey& key) : key_(key) {}

  Signature Sign(absl::string_view) const override { return {}; }
  bool Verify(NodeId, absl::string_view text,
              const Signature& signature) const override {
    return distdb::Verify(
        key_, text,
        std::string(signature.bytes.begin(), signature.bytes.end()));
  }

 private:
  const PublicKey key_;
};

}  // namespace

bool IsProofAgainst(const ordered::Equivocation& proof, const std::string& key,
                    Epoch epoch) {
  const absl::StatusOr<PublicKey> parsed = ParsePublicKey(key);
  return parsed.ok() &&
         proof.IsProven({OneKeyVerifier(*parsed), Sha256Digester(), epoch,
                         ordered::Quorums(1)});
}

}  // namespace distdb
