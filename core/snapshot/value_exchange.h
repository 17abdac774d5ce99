// ValueExchange: a replica's traffic in stored values. It passes events on to the fetcher of a
// state transfer, to the server for peers, and to the repair of damaged values.
//
// It does nothing in modes without stored values.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_EXCHANGE_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_EXCHANGE_H_

#include <vector>

#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/record.h"
#include "core/replicator.h"
#include "core/snapshot/value_repair.h"
#include "core/snapshot/value_server.h"
#include "core/store/store.h"

namespace distdb {

class ValueExchange {
 public:
  // All arguments outlive it.
  ValueExchange(const Config& config, const Store& store,
                Replicator* replicator)
      : config_(config),
        store_(store),
        replicator_(*replicator),
        fetcher_(replicator->value_fetcher()),
        server_(config, store, replicator),
        repair_(config, store) {}

  // Of a start: the values of a transfer that it has interrupted are kept.
  void Recover(absl::Span<const Record> records);

  // These two return whether the event was for this class.
  bool HandleMessage(const Receive& receive, Effects& effects);
  // `run` is null if the record could not be read.
  bool HandleLoaded(Token token, const Payload* run) {
    return server_.HandleLoaded(token, run);
  }
  std::vector<Value> WantedOf(const Record& record) const {
    return server_.WantedOf(record);
  }
  void HandlePeerDown(NodeId peer);
  void HandleTransit(const Transit& transit);
  // See ValueFetcher.
  void NoteInstalled();
  uint64_t HeldBytes() const;
  void NoteTime(Time now);
  void Tick(Effects& effects);
  // See ValueServer::Keep.
  void Keep(std::vector<Value> consumed);

  Time NextDeadline() const;
  // This one may come closer without an event: a client's read may have found damage.
  Time RepairAt() const { return repair_.NextDeadline(now_); }

  void Fields(auto& archive) { archive(now_, server_); }

 private:
  NodeSet Peers() const;

  const Config& config_;
  const Store& store_;
  const Replicator& replicator_;
  ValueFetcher* const fetcher_;  // Null in modes without stored values.
  ValueServer server_;
  ValueRepair repair_;
  Time now_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_EXCHANGE_H_
