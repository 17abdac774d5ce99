// NamedSigner: the signatures of epoch changes. A key is any name, and nobody uses another's.

#ifndef DISTDB_SIM_ADVERSARY_NAMED_SIGNER_H_
#define DISTDB_SIM_ADVERSARY_NAMED_SIGNER_H_

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/signer.h"

namespace distdb::sim {

class NamedSigner final : public Signer {
 public:
  static constexpr char kAdmin[] = "admin";

  // `digester` outlives it.
  NamedSigner(const Digester* digester, std::string key)
      : signer_(digester, kOperator), key_(std::move(key)) {}

  Signature Sign(absl::string_view text) const override {
    return By(key_, text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return node == kOperator && VerifyBy(kAdmin, text, signature);
  }
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override {
    return By(key, text) == signature;
  }

 private:
  Signature By(absl::string_view key, absl::string_view text) const {
    return signer_.Sign(absl::StrCat(key, "\n", text));
  }

  DigestSigner signer_;
  std::string key_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_NAMED_SIGNER_H_
