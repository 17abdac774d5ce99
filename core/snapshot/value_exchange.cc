#include "core/snapshot/value_exchange.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/numbers.h"
#include "core/snapshot/snapshot.h"
#include "core/snapshot/value_fetcher.h"
#include "core/snapshot/value_messages.h"

namespace distdb {

NodeSet ValueExchange::Peers() const {
  const Members* const listed = replicator_.AppliedMembers();
  return (listed == nullptr ? MembersOf(config_) : listed->All())
      .Without(config_.self);
}

void ValueExchange::Recover(absl::Span<const Record> records) {
  if (fetcher_ == nullptr) return;
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  for (const Record& record :
       records.subspan(place.has_value() ? place->end : 0)) {
    if (record.kind == RecordKind::kValues) fetcher_->Recover(record);
  }
}

bool ValueExchange::HandleMessage(const Receive& receive, Effects& effects) {
  const auto& [from, message] = receive;
  if (fetcher_ == nullptr || (message.kind != MessageKind::kWant &&
                              message.kind != MessageKind::kValues))
    return false;
  if (message.instance.epoch != config_.epoch) return true;
  if (message.kind == MessageKind::kWant) {
    // Who may download a snapshot is for the replicator to say.
    if (ReadNumbers<WantValues>(message.digest).index != 0 ||
        Peers().Contains(from))
      server_.HandleWant(from, message, effects);
  } else if (ReadNumbers<SomeValues>(message.digest).index == 0) {
    repair_.HandleValues(now_, from, message);
  } else {
    fetcher_->HandleValues(from, message, effects);
  }
  return true;
}

void ValueExchange::HandlePeerDown(NodeId peer) {
  server_.Forget(peer);
  HandleTransit({peer});
}

void ValueExchange::HandleTransit(const Transit& transit) {
  if (fetcher_ != nullptr) fetcher_->NoteTransit(transit);
}

void ValueExchange::NoteInstalled() {
  if (fetcher_ != nullptr) fetcher_->NoteInstalled();
}

uint64_t ValueExchange::HeldBytes() const {
  return fetcher_ == nullptr ? 0 : fetcher_->held_bytes();
}

void ValueExchange::NoteTime(Time now) {
  if (fetcher_ == nullptr) return;
  now_ = now;
  fetcher_->NoteTime(now);
  server_.NoteTime(now);
}

void ValueExchange::Tick(Effects& effects) {
  if (fetcher_ == nullptr) return;
  fetcher_->Tick(store_, effects);
  server_.Tick(now_, effects);
  if (now_ < RepairAt()) return;
  const auto is_up = [this](NodeId peer) { return replicator_.View(peer).up; };
  repair_.Tick(now_, Peers().Where(is_up), effects);
}

void ValueExchange::Keep(std::vector<Value> consumed) {
  if (consumed.empty() || Peers().empty()) return;
  for (Value& value : consumed) server_.Keep(std::move(value));
}

Time ValueExchange::NextDeadline() const {
  if (fetcher_ == nullptr) return kNever;
  return std::min(
      {fetcher_->NextDeadline(), server_.NextDeadline(now_), RepairAt()});
}

}  // namespace distdb
