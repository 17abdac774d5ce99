// ForgedLog: lets a Byzantine node of the simulator or of a test sign writes, and order
// them after its log, past all checks of its own engine. The server does not include it.

#ifndef DISTDB_CORE_ORDERED_FORGED_LOG_H_
#define DISTDB_CORE_ORDERED_FORGED_LOG_H_

#include <cstdint>
#include <string>
#include <utility>

#include "core/ordered/inspector.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/store/batch.h"
#include "core/store/store.h"

namespace distdb::ordered {

class ForgedLog {
 public:
  // `replicator` is that of `self`, has protocol 2, and outlives this object.
  ForgedLog(const Replicator& replicator, NodeId self)
      : engine_(replicator),
        notary_(engine_.notary()),
        session_(engine_.log().SessionOf(self).life),
        id_{notary_.epoch, self, engine_.log().SessionOf(self).seq},
        head_(engine_.chain().PlaceAt(engine_.chain().last())) {}

  bool IsLeading() const { return engine_.IsLeading(); }

  // Signs the batch as the node's next write, after `gap` numbers that stay unused.
  void Append(std::string batch, uint64_t gap = 0) {
    const Digester& digester = notary_.digester;
    id_.seq = id_.seq + (gap + 1);
    AppendSignature(
        batch, notary_.Sign(Purpose::kStampedWrite, session_,
                            {id_.seq.value(), digester.Compute(id_, batch)}));
    entry_ = Payload(std::move(batch));
    head_ = {head_.index + 1, Extend(digester, head_.digest,
                                     digester.Compute(id_, entry_.bytes()))};
  }

  // These are about the last write.
  Message AsProposal() const {
    return Tell(sequence::Propose{engine_.view(), session_}, id_, entry_);
  }
  Message AsOrder() const {
    return Tell(Order{engine_.view(), session_, head_.index}, id_, entry_);
  }
  Message AsSeal() const {
    const SignedPlace head{
        head_, notary_.Sign(Purpose::kOrder, engine_.view(), head_)};
    return Tell(Seal{engine_.view(), head_.index}, Sender(),
                Payload(WriteSigned(head)));
  }
  Message AsCommitted() const {
    return Tell(Accept{engine_.view(), head_.index, head_.index, head_.index},
                Sender(), Payload(WriteDigest(head_.digest)));
  }

 private:
  InstanceId Sender() const {
    return {id_.epoch, id_.origin, Seq(engine_.view())};
  }

  const Inspector engine_;
  const Notary notary_;
  const uint32_t session_;
  InstanceId id_;
  Place head_;
  Payload entry_;
};

// A tick by which every key and lease is over.
inline std::string FalseTick(const Store& store, int quorum) {
  ExpiryTick tick{.quorum = quorum};
  if (store.leases() != nullptr) {
    for (const auto& [id, lease] : store.leases()->all()) {
      if (tick.leases.size() < kTickLeasesMax)
        tick.leases.emplace_back(id, lease.renewal);
    }
  }
  return TickBatch(kClocksEnd, tick);
}

inline std::string BatchWith(const Operation& operation) {
  BatchBuilder batch;
  batch.Add(Transaction{.operations = {operation}});
  return batch.Build(Timestamp(0));
}

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_FORGED_LOG_H_
