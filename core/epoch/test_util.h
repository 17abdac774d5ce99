// Signatures and directives for the tests of epoch changes.

#ifndef DISTDB_CORE_EPOCH_TEST_UTIL_H_
#define DISTDB_CORE_EPOCH_TEST_UTIL_H_

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/epoch/messages.h"
#include "core/protocol/next_members.h"
#include "core/store/entry_codec.h"
#include "core/testing/cluster.h"

namespace distdb::epoch {

inline constexpr uint64_t kTestCluster = 7;

// A key is any name. The operator's is "admin".
class NameSigner final : public Signer {
 public:
  explicit NameSigner(std::string key) : key_(std::move(key)) {}

  Signature Sign(absl::string_view text) const override {
    return By(key_, text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return node == kOperator && VerifyBy("admin", text, signature);
  }
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override {
    return By(key, text) == signature;
  }

 private:
  static Signature By(absl::string_view key, absl::string_view text) {
    Signature signature;
    std::ranges::copy(
        testing::TestDigester().Compute({}, absl::StrCat(key, text)).bytes,
        signature.bytes.begin());
    return signature;
  }

  std::string key_;
};

// Node i has the key "i".
inline Members TestFounders(int nodes) {
  Members founders{.voters = NodeSet::FirstN(nodes)};
  for (const NodeId node : founders.voters)
    founders.machines[node].key = absl::StrCat(node.value());
  return founders;
}

inline Directive SignedDirective(uint64_t ballot, Directive::Kind kind,
                                 std::optional<Transition> transition = {}) {
  Directive directive{.cluster_id = kTestCluster,
                      .ballot = {ballot},
                      .kind = kind,
                      .transition = std::move(transition)};
  Sign(NameSigner("admin"), directive);
  return directive;
}

inline std::string RunOf(absl::string_view key, absl::string_view value,
                         uint64_t timestamp = 1) {
  std::string run;
  AppendEntry(
      run, key,
      {.version = {Timestamp(timestamp), NodeId(0), Seq(1)}, .value = value});
  return run;
}

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_TEST_UTIL_H_
