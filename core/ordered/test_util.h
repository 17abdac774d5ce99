// For tests in which the test speaks for a node that lies.

#ifndef DISTDB_CORE_ORDERED_TEST_UTIL_H_
#define DISTDB_CORE_ORDERED_TEST_UTIL_H_

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/ordered/inspector.h"
#include "core/ordered/proofs.h"
#include "core/protocol/signer.h"
#include "core/store/batch.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {

// The key of the first machine that was node `self` of a ChangingCluster, and no other one.
class OwnKey final : public Signer {
 public:
  OwnKey(const Digester* digester, int self)
      : digester_(*digester), self_(self) {}
  Signature Sign(absl::string_view text) const override {
    const Digest digest =
        digester_.Compute({}, absl::StrCat("the first of ", self_, ": ", text));
    Signature signature;
    std::copy(digest.bytes.begin(), digest.bytes.end(),
              signature.bytes.begin());
    return signature;
  }
  bool Verify(NodeId, absl::string_view, const Signature&) const override {
    return false;
  }

 private:
  const Digester& digester_;
  const int self_;
};

inline Inspector EngineAt(testing::Cluster& cluster, int node) {
  return Inspector(cluster.replica(node).replicator());
}
inline Inspector EngineOf(testing::ChangingCluster& group, int node) {
  return Inspector(group.ReplicatorOf(node));
}

inline Place LastPlaceAt(testing::Cluster& cluster, int node) {
  const Chain& chain = EngineAt(cluster, node).chain();
  return chain.PlaceAt(chain.last());
}

// Appends the origin's signature to a write of its first session, as the entry
// format at `node` requires it.
inline Payload SignedWrite(testing::Cluster& cluster, int node,
                           const Notary& origin, const InstanceId& id,
                           absl::string_view batch) {
  // Protocol 1 signs a write before it has a timestamp.
  std::string bytes = WithTimestamp(batch, Timestamp(0));
  const Purpose purpose = cluster.replica(node).EntryFormat() >= kEntryFormat3
                              ? Purpose::kStampedWrite
                              : Purpose::kWrite;
  AppendSignature(
      bytes,
      origin.Sign(purpose, 1, {id.seq.value(), cluster.DigestOf(id, bytes)}));
  return Payload(std::move(bytes));
}

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_TEST_UTIL_H_
