// For tests in which the test speaks for a node that lies.

#ifndef DISTDB_CORE_ORDERED_TEST_UTIL_H_
#define DISTDB_CORE_ORDERED_TEST_UTIL_H_

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/digest.h"
#include "core/ordered/inspector.h"
#include "core/signer.h"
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

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_TEST_UTIL_H_
