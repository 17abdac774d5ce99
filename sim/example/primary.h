// Primary: an example of a mode of one's own. p0 sends every write to its
// backups, and they hand theirs to it.
// What is lost is sent again, as watermarks tell. Nodes may crash if they come
// back; without the primary no write gets anywhere: f = 0.

#ifndef DISTDB_SIM_EXAMPLE_PRIMARY_H_
#define DISTDB_SIM_EXAMPLE_PRIMARY_H_

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "core/journal.h"
#include "core/replicator.h"

namespace distdb::example {

class Primary final : public Replicator {
 public:
  static absl::StatusOr<std::unique_ptr<Replicator>> Create(
      const Config& config, WellFormed, absl::Span<const Record> records,
      std::vector<Delivery>& recovered) {
    auto node = std::make_unique<Primary>(config);
    for (const Record& record : records) {
      node->journal_.Recover(record.token);
      node->StreamOf(record.instance).push_back(record.payload);
      recovered.push_back(node->Deliver(record));
    }
    return node;
  }

  explicit Primary(const Config& config)
      : config_(config),
        others_(NodeSet::FirstN(config.nodes).Without(config.self)),
        streams_(config.nodes),
        nodes_(config.nodes, {.watermarks = std::vector<Seq>(config.nodes)}),
        journal_(config.resend_interval) {}

  absl::Status Admission() const override { return journal_.Admission(); }

  InstanceId Propose(Payload payload, Effects& effects) override {
    const InstanceId id{config_.epoch, config_.self,
                        Seq(streams_[config_.self.value()].size() + 1)};
    Append(id, payload, effects);
    return id;
  }

  void HandleTick(Time now, Effects& effects) override {
    now_ = now;
    journal_.HandleTick(now, effects);
    if (now >= send_at_) SendWhatIsMissing(effects);
  }

  void HandleMessage(NodeId from, const Message& message,
                     Effects& effects) override {
    const InstanceId& id = message.instance;
    if (id.origin.value() >= streams_.size()) return;
    if (message.kind == MessageKind::kWatermark) {
      Seq& told = nodes_[from.value()].watermarks[id.origin.value()];
      told = std::max(told, id.seq);
    } else if (message.kind == MessageKind::kSend) {
      const Seq next(StreamOf(id).size() + 1);
      if (id.seq == next) Append(id, message.payload, effects);
      if (id.seq < next) TellWatermark(id.origin, effects);
    }
  }

  void HandlePersisted(Token token, Effects& effects) override {
    while (const auto record = journal_.PopDurable(token)) {
      effects.delivered.push_back(Deliver(*record));
      TellWatermark(record->instance.origin, effects);
      send_at_ = now_;
    }
  }
  void HandlePersistFailed(Token token, Effects&) override {
    journal_.Refuse(token, now_);
  }
  void HandlePeerUp(NodeId peer, Effects&) override {
    nodes_[peer.value()].up = true;
    send_at_ = now_;
  }
  void HandlePeerDown(NodeId peer) override { nodes_[peer.value()].up = false; }
  Time NextDeadline() const override {
    return std::min(journal_.NextDeadline(), send_at_);
  }
  Seq Watermark(NodeId origin) const override {
    return nodes_[config_.self.value()].watermarks[origin.value()];
  }
  PeerView View(NodeId peer) const override { return nodes_[peer.value()]; }

 private:
  std::vector<Payload>& StreamOf(const InstanceId& id) {
    return streams_[id.origin.value()];
  }

  void Append(const InstanceId& id, const Payload& payload, Effects& effects) {
    StreamOf(id).push_back(payload);
    journal_.Append(
        {.kind = RecordKind::kApplied, .instance = id, .payload = payload},
        effects);
  }

  Delivery Deliver(const Record& record) {
    const InstanceId& id = record.instance;
    nodes_[config_.self.value()].watermarks[id.origin.value()] = id.seq;
    return {id, config_.digester->Compute(id, record.payload.bytes()),
            record.payload};
  }

  void TellWatermark(NodeId origin, Effects& effects) const {
    if (others_.empty()) return;
    effects.send.push_back(
        {others_,
         {.kind = MessageKind::kWatermark,
          .instance = {config_.epoch, origin, Watermark(origin)}}});
  }

  void SendWhatIsMissing(Effects& effects) {
    send_at_ = kNever;
    for (const NodeId to : others_) {
      for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
        const bool is_mine = config_.self == NodeId(0)
                                 ? origin != to
                                 : to == NodeId(0) && origin == config_.self;
        const Seq has = nodes_[to.value()].watermarks[origin.value()];
        if (!is_mine || has >= Watermark(origin)) continue;
        const InstanceId id{config_.epoch, origin, has + 1};
        effects.send.push_back({NodeSet::Of(to),
                                {.kind = MessageKind::kSend,
                                 .instance = id,
                                 .payload = StreamOf(id)[has.value()]}});
        send_at_ = now_ + config_.resend_interval;
      }
    }
  }

  const Config config_;
  const NodeSet others_;
  std::vector<std::vector<Payload>> streams_;  // By origin.
  std::vector<PeerView> nodes_;                // This one included.
  Journal journal_;
  Time now_;
  Time send_at_ = kNever;
};

}  // namespace distdb::example

#endif  // DISTDB_SIM_EXAMPLE_PRIMARY_H_
