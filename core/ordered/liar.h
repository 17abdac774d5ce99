// Liar: a node that lies, for which a test speaks.

#ifndef DISTDB_CORE_ORDERED_LIAR_H_
#define DISTDB_CORE_ORDERED_LIAR_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/ordered/engine.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/protocol/digest_signer.h"
#include "core/store/batch.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {

struct Liar {
  Liar(testing::Cluster& all, int node)
      : cluster(all),
        self(node),
        key(&digester, NodeId(node)),
        notary{key, digester, all.config(0).epoch, Quorums(all.nodes())} {}

  // A write of its own, that may stand behind `base`.
  std::pair<Entry, Place> Write(const Place& base, int node, uint64_t ahead,
                                const std::string& name,
                                const std::string& value) {
    const InstanceId id = cluster.Id(
        self,
        cluster.replica(node).replicator().Watermark(NodeId(self)).value() +
            ahead);
    const Payload payload = SignedWrite(cluster, node, notary, id,
                                        testing::PutPayload(name, value));
    return {
        Entry{.term = 0, .life = 1, .instance = id, .payload = payload},
        Place{base.index + 1, Extend(digester, base.digest,
                                     digester.Compute(id, payload.bytes()))}};
  }
  void Order(int to, View view, const Entry& entry, Index index,
             uint32_t asked = 0) {
    cluster.Inject(self, to,
                   Tell(ordered::Order{.view = view,
                                       .life = entry.life,
                                       .index = index,
                                       .asked = asked},
                        entry.instance, entry.payload));
  }
  void Seal(int to, View view, const Place& place) {
    cluster.Inject(
        self, to,
        Tell(ordered::Seal{view, place.index}, cluster.Id(self, view),
             Payload(WriteSigned(
                 {place, notary.Sign(Purpose::kOrder, view, place)}))));
  }
  void Accept(int to, View view, const Place& place, Index decided,
              Index locked) {
    cluster.Inject(
        self, to,
        Tell(ordered::Accept{view, place.index, decided, locked},
             cluster.Id(self, view), Payload(WriteDigest(place.digest))));
  }
  // As the leader of that view: "we begin with this log, by these statements".
  void Begin(int to, View view, const Place& place,
             const std::map<int, Payload>& statements) {
    std::string choice =
        WriteSigned({place, notary.Sign(Purpose::kOrder, view, place)});
    for (const auto& [from, statement] : statements) {
      AppendNumbers(choice, static_cast<uint8_t>(from),
                    static_cast<uint32_t>(statement.size()));
      absl::StrAppend(&choice, statement.bytes());
    }
    cluster.Inject(self, to,
                   Tell(Choice{view, place.index}, cluster.Id(self, view),
                        Payload(choice)));
  }
  void Safe(int to, View view, const Place& place) {
    cluster.Inject(
        self, to,
        Tell(ordered::Safe{view, place.index}, cluster.Id(self, view),
             Payload(WriteSigned(
                 {place, notary.Sign(Purpose::kSafe, view, place)}))));
  }
  void GiveUp(int to, View view) {
    cluster.Inject(self, to,
                   Tell(ordered::GiveUp{view}, cluster.Id(self, view)));
  }

  testing::Cluster& cluster;
  const int self;
  const testing::TestDigester digester;
  const DigestSigner key;
  const Notary notary;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LIAR_H_
