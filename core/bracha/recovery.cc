// From the records that survived a crash to the streams that they describe.
// Whatever prefix of the log a crash leaves is valid here; what no crash can
// explain is refused as DataLoss, because a node that guesses would break the
// promises it has made.

#include <algorithm>
#include <map>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/bracha/engine.h"
#include "core/snapshot/snapshot.h"

namespace distdb::bracha {
namespace {

absl::Status Contradiction(const Record& record, absl::string_view what) {
  return absl::DataLossError(absl::StrCat(
      "record ", record.token.value(), " (", RecordKindName(record.kind),
      " of instance ", record.instance.epoch.value(), "/",
      record.instance.origin.value() + 1, ":", record.instance.seq.value(),
      "): ", what));
}

bool IsVote(RecordKind kind) {
  return kind == RecordKind::kEcho || kind == RecordKind::kReady ||
         kind == RecordKind::kSnapshotEcho ||
         kind == RecordKind::kSnapshotReady;
}

// A record with the payload of what is delivered.
struct KeptRecord {
  Archived archived;
  bool is_renewed = false;  // See renewal.h.
};

Archived ArchivedIn(const Record& record) {
  return {.digest = record.digest,
          .payload = record.payload,
          .token = record.token,
          .bytes = record.payload.size()};
}

// Those of what is delivered where the snapshot with this header begins.
std::map<InstanceId, KeptRecord> FindKept(absl::Span<const Record> records,
                                          size_t begin,
                                          const SnapshotHeader& header) {
  std::map<InstanceId, Record> echoes;
  std::map<InstanceId, KeptRecord> kept;
  for (size_t index = 0; index < records.size(); ++index) {
    const Record& record = records[index];
    const InstanceId& id = record.instance;
    if (id.origin.value() >= header.positions.size()) continue;
    const SnapshotHeader::Position& position =
        header.positions[id.origin.value()];
    if (id.seq < position.floor || id.seq >= position.low) continue;
    // A vote, if a DELIVERED record follows. Else the payload has been written
    // again, which may have been after the snapshot began.
    if (record.kind == RecordKind::kSnapshotEcho &&
        record.payload.has_value()) {
      kept[id] = {ArchivedIn(record), /*is_renewed=*/true};
    }
    if (index > begin) continue;
    if (record.kind == RecordKind::kEcho ||
        record.kind == RecordKind::kSnapshotEcho) {
      echoes[id] = record;
    }
    if (record.kind != RecordKind::kDelivered) continue;
    kept.erase(id);
    const auto echo = echoes.find(id);
    const bool leans = !record.payload.has_value() && echo != echoes.end() &&
                       echo->second.digest == record.digest;
    const Record& holder = leans ? echo->second : record;
    // Else it was cut off: all members had it by then, or it was written again.
    if (!holder.payload.has_value()) continue;
    kept[id] = {ArchivedIn(holder), /*is_renewed=*/false};
  }
  return kept;
}

}  // namespace

absl::Status Engine::RecoverAll(absl::Span<const Record> all,
                                std::vector<Delivery>& recovered) {
  for (const Record& record : all) {
    if (!journal_.Recover(record.token)) {
      return Contradiction(record, "its token is out of order");
    }
  }
  absl::Span<const Record> records = all;
  if (const std::optional<SnapshotPlace> place = FindSnapshot(all)) {
    absl::Status status = RecoverBase(all, place->begin);
    if (!status.ok()) return status;
    records = all.subspan(place->begin);
  }
  absl::Status status = RecoverInOrder(records, recovered);
  if (!status.ok()) return status;
  for (Stream& stream : streams_) {
    stream.noted = stream.promised = stream.collected();
  }
  FindOwnRoom();
  for (const Record& record : all) {
    if (record.kind == RecordKind::kSnapshotBegin) NoteGeneration(record);
  }
  return absl::OkStatus();
}

absl::Status Engine::RecoverInOrder(absl::Span<const Record> records,
                                    std::vector<Delivery>& recovered) {
  // Votes from when the window was larger wait here until it has come so far.
  std::map<InstanceId, std::vector<Record>> ahead;
  for (const Record& record : records) {
    if (IsAhead(record)) {
      ahead[record.instance].push_back(record);
      continue;
    }
    absl::Status status = Recover(record, recovered);
    if (!status.ok()) return status;
    if (ahead.empty() || record.kind != RecordKind::kDelivered) continue;
    const NodeId origin = record.instance.origin;
    const Seq last = StreamOf(origin).watermark() + config_.window;
    const auto votes = ahead.extract(IdOf(origin, last));
    if (votes.empty()) continue;
    for (const Record& vote : votes.mapped()) {
      status = Recover(vote, recovered);
      if (!status.ok()) return status;
    }
  }
  if (ahead.empty()) return absl::OkStatus();
  return Contradiction(
      ahead.begin()->second.front(),
      "beyond the window; start the node with the former window");
}

bool Engine::IsAhead(const Record& record) const {
  const auto& [epoch, origin, seq] = record.instance;
  if (epoch != config_.epoch || !IsVote(record.kind) ||
      origin.value() >= static_cast<uint32_t>(config_.nodes)) {
    return false;
  }
  const Stream& stream = StreamOf(origin);
  return seq >= stream.low() && !stream.InWindow(seq);
}

absl::Status Engine::RecoverBase(absl::Span<const Record> records,
                                 size_t begin) {
  const absl::StatusOr<SnapshotHeader> header =
      DecodeSnapshotHeader(records[begin], config_.nodes);
  if (!header.ok()) return header.status();
  snapshots_.RecoverDoubtful(header->is_doubtful);
  next_note_ = note_ = header->note;
  std::map<InstanceId, KeptRecord> delivered =
      FindKept(records, begin, *header);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    const auto [floor, low, delivered_bytes] =
        header->positions[origin.value()];
    Seq first = low;
    uint64_t position = delivered_bytes;
    while (first > floor && delivered.contains(IdOf(origin, first - 1))) {
      first = first - 1;
      position -= std::min(
          position,
          RetainedCharge(delivered[IdOf(origin, first)].archived.bytes));
    }
    stream.Restore(first, position);
    if (!header->abstains_to.empty())
      stream.abstains_to = header->abstains_to[origin.value()];
    for (Seq seq = first; seq < low; ++seq) {
      const auto& [archived, is_renewed] = delivered[IdOf(origin, seq)];
      stream.Advance();
      stream.Archive(archived,
                     config_.retained_memory_bytes_max / config_.nodes);
      if (is_renewed) stream.Renew(seq, archived.token);
    }
  }
  next_own_ = header->positions[config_.self.value()].low;
  return absl::OkStatus();
}

absl::Status Engine::Recover(const Record& record,
                             std::vector<Delivery>& recovered) {
  const InstanceId& id = record.instance;
  if (record.kind == RecordKind::kBallot || record.kind == RecordKind::kEntry) {
    return Contradiction(record,
                         "written in mode raft; start the node in that mode");
  }
  if (id.epoch != config_.epoch ||
      id.origin.value() >= static_cast<uint32_t>(config_.nodes) ||
      id.seq == Seq(0)) {
    return Contradiction(record, "no such instance in this configuration");
  }
  // What was written again is part of no snapshot, even if it stands within one.
  const bool is_renewed = record.kind == RecordKind::kSnapshotEcho &&
                          id.seq < StreamOf(id.origin).low();
  if (!is_renewed) snapshots_.Recover(record);
  if (record.kind == RecordKind::kSnapshotBegin ||
      record.kind == RecordKind::kSnapshotEntries ||
      record.kind == RecordKind::kSnapshotEnd) {
    return absl::OkStatus();
  }
  if (record.kind == RecordKind::kCollected) return RecoverCollected(record);
  if (record.kind == RecordKind::kNote) {
    next_note_ = note_ = record.payload;
    return absl::OkStatus();
  }
  // A READY may be for what this node wrote before it lost its disk.
  const bool is_ready = record.kind == RecordKind::kReady ||
                        record.kind == RecordKind::kSnapshotReady;
  if (id.origin == config_.self && !is_ready) {
    next_own_ = std::max(next_own_, id.seq + 1);
  }
  switch (record.kind) {
    case RecordKind::kEcho:
    case RecordKind::kReady:
    case RecordKind::kSnapshotEcho:
    case RecordKind::kSnapshotReady:
      return RecoverVote(record);
    case RecordKind::kDelivered:
      return RecoverDelivery(record, recovered);
    case RecordKind::kApplied:
      return Contradiction(
          record, "written in mode broadcast; start the node in that mode");
    default:
      break;
  }
  return Contradiction(record, "unknown record kind");
}

absl::Status Engine::RecoverCollected(const Record& record) {
  Stream& stream = StreamOf(record.instance.origin);
  const uint64_t position = record.instance.seq.value();
  if (position > stream.collected() + stream.kept()) {
    return Contradiction(
        record, "it garbage-collects instances that were not delivered");
  }
  stream.CollectUpTo(position);
  return absl::OkStatus();
}

absl::Status Engine::RecoverVote(const Record& record) {
  const InstanceId& id = record.instance;
  Stream& stream = StreamOf(id.origin);
  if (id.seq < stream.low()) return absl::OkStatus();
  stream.NoteVote(id.seq);
  Slot& slot = stream.At(id.seq);
  const bool is_echo = record.kind == RecordKind::kEcho ||
                       record.kind == RecordKind::kSnapshotEcho;
  const Digest* before =
      is_echo ? slot.instance.echoed() : slot.instance.readied();
  if (before != nullptr && *before != record.digest) {
    return Contradiction(record, "it contradicts an earlier vote of this node");
  }
  if (!is_echo) {
    slot.instance.RestoreReady(config_.self, record.digest);
    return absl::OkStatus();
  }
  stream.NotePayload(record.payload.size() - slot.echoed_payload.size());
  slot.echoed_payload = record.payload;
  slot.echo_token = record.token;
  slot.instance.RestoreEcho(config_.self, record.digest);
  return absl::OkStatus();
}

absl::Status Engine::RecoverDelivery(const Record& record,
                                     std::vector<Delivery>& recovered) {
  const InstanceId& id = record.instance;
  Stream& stream = StreamOf(id.origin);
  if (id.seq != stream.low()) {
    return Contradiction(record, "deliveries are out of sequence");
  }
  const Slot& slot = stream.At(id.seq);
  const Digest* echoed = slot.instance.echoed();
  Payload payload = record.payload;
  Token token = record.token;
  const bool has_echoed = echoed != nullptr && *echoed == record.digest;
  if (!payload.has_value() && has_echoed) {
    payload = slot.echoed_payload;
    token = slot.echo_token;
  }
  if (!payload.has_value()) {
    return Contradiction(record, "no earlier record has its payload");
  }
  recovered.push_back({id, record.digest, payload});
  stream.Advance();
  stream.Archive({.digest = record.digest,
                  .payload = payload,
                  .token = token,
                  .bytes = payload.size()},
                 config_.retained_memory_bytes_max / config_.nodes);
  return absl::OkStatus();
}

void Engine::Resume(Effects& effects) {
  resumed_ = true;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    MaybeCollect(origin, effects);  // Without peers it hears no watermark.
    Stream& stream = StreamOf(origin);
    const Seq top = stream.top();
    for (Seq seq = stream.low(); seq <= top; ++seq) {
      Slot& slot = stream.At(seq);
      Apply(IdOf(origin, seq), slot.instance.Resume(quorums_), effects);
    }
  }
}

}  // namespace distdb::bracha
