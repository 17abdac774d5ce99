#include "core/transfer/recovery.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/snapshot/snapshot.h"
#include "core/store/entries_codec.h"
#include "core/transfer/rollbacks.h"
#include "core/transfer/snapshot_trailer.h"
#include "core/transfer/topic.h"

namespace distdb::transfer {

Recovery::Recovery(const Config& config, const Bounds& bounds, Streams& streams,
                   Store& store, HybridClock& clock)
    : config_(config),
      streams_(streams),
      store_(store),
      clock_(clock),
      transfer_(config, bounds.proof),
      server_(config),
      scrub_(config, bounds.scrub_proof),
      recall_(config, bounds.proof, bounds.absent_max, bounds.spare_max),
      horizon_(config),
      rollbacks_(std::make_unique<Rollbacks>(config, streams,
                                             bounds.scrub_proof - 1)) {}

Recovery::~Recovery() = default;

void Recovery::Start(absl::Span<const Record> records) {
  DoubtWhatMayBeDecided();
  if (!IsAlone(config_) && streams_.MaySkip()) {
    recall_.Start(ProcessNumber(config_.raft.process, records.empty()),
                  /*has_written=*/streams_.NextOwn() > Seq(1));
  }
  if (streams_.MaySkip()) ReadSnapshotTrailer(records);
  horizon_.Recover(streams_);
  rollbacks_->Start();
}

void Recovery::ReadSnapshotTrailer(absl::Span<const Record> records) {
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  if (!place.has_value()) return;  // The log has every tombstone.
  SnapshotTrailer trailer;
  if (!ReadAll(records[place->end].payload.Borrow().bytes(), trailer)) {
    trailer = SnapshotTrailer();
    if (horizon_.is_on())
      trailer.collected = {clock_.applied(),
                           WatermarksOf(streams_, config_.nodes)};
  }
  horizon_.NoteCollected(trailer.collected);
  scrub_.NoteLostByPeers(trailer.lost_by_peers);
  has_saved_loss_ = trailer.lost_by_peers > 0;
  if (!streams_.IsDoubtful()) return;
  transfer_.RestoreDoubts(std::move(trailer.doubts), trailer.named);
  HearNamed();
  transfer_.ReviewAll(store_);
  transfer_.NoteSkipped(streams_);
  streams_.SetDoubtful(transfer_.IsDoubtful());
}

void Recovery::NoteSnapshotRun() {
  if (config_.mode != Mode::kBracha) return;
  const Seq number = streams_.SnapshotOf().number;
  // A doubt that ends later may be about an entry that the snapshot has passed.
  if (std::exchange(snapshot_, number) != number)
    snapshot_doubts_ = transfer_.DoubtsOfSnapshot(streams_.SnapshotSkips());
}

void Recovery::WriteSnapshotTrailer() {
  if (config_.mode != Mode::kBracha) return;
  const SnapshotTrailer trailer{.collected = horizon_.collected(),
                                .lost_by_peers = scrub_.lost_by_peers(),
                                .named = transfer_.named(),
                                .doubts = std::exchange(snapshot_doubts_, {})};
  has_saved_loss_ = trailer.lost_by_peers > 0;
  if (horizon_.is_on() || streams_.IsLogDoubtful() || trailer.lost_by_peers > 0)
    streams_.SetSnapshotTrailer(ToPayload(trailer));
}

void Recovery::DoubtWhatMayBeDecided() {
  std::map<std::string, Version> latest;
  for (const Proposal& voted : streams_.MaybeDecided()) {
    const absl::StatusOr<BatchView> batch = DecodeBatch(voted.payload.bytes());
    if (!batch.ok()) continue;
    const InstanceId& id = voted.instance;
    Version version{batch->timestamp, id.origin, id.seq, 0};
    for (const MutationView& mutation : batch->mutations) {
      Version& known = latest[std::string(mutation.key)];
      known = std::max(known, version);
      ++version.index;
    }
  }
  for (const auto& [key, version] : latest) {
    transfer_.DoubtUntil(key, version, store_);
  }
}

void Recovery::HandleTick(Time now, WallTime wall_now, Effects& effects) {
  now_ = now;
  const bool was_comparing = transfer_.IsTakingOver();
  transfer_.HandleTick(now, wall_now, store_, streams_, effects);
  if (!was_comparing && transfer_.IsTakingOver()) recall_.Begin(now);
  recall_.HandleTick(now, wall_now, streams_, effects);
  scrub_.HandleTick(now, store_, streams_, transfer_.up(),
                    !transfer_.SeeksNothing(), effects);
}

void Recovery::ForgetDeleted(Effects& effects) {
  // After a restart, the peers may have collected tombstones that are newer than the lost keys.
  const bool has_loss = scrub_.lost_by_peers() > 0;
  if (has_saved_loss_ != has_loss && !streams_.IsWritingSnapshot())
    streams_.RequestSnapshot(effects);
  // A mere suspicion does not survive a restart, so the peers get no promise meanwhile.
  const bool is_whole =
      transfer_.SeeksNothing() && !recall_.IsUnderWay() && !recall_.HasSaid() &&
      (has_saved_loss_ || !(scrub_.distrusts_peers() || scrub_.IsAuditing()));
  horizon_.HandleTick(now_, clock_.applied(), is_whole, transfer_, streams_,
                      store_, effects);
}

void Recovery::HandlePeerUp(NodeId peer, Effects& effects) {
  transfer_.HandlePeerUp(peer, effects);
  scrub_.HandlePeerUp(peer, store_);
  horizon_.HandlePeerUp(peer);
  recall_.HandlePeer(peer);
  rollbacks_->HandlePeerUp(peer);
}

void Recovery::HandleHello(NodeId from, const Hello& hello, Effects& effects) {
  using enum Hello::Meaning;
  if (hello.meaning == kProcess && HasNothing(hello.number)) {
    server_.AnswerVoteRecovery(from, hello.number, Seq(1), now_, horizon_,
                               streams_, effects);
  } else if (hello.meaning == kAsksWhoKnows || hello.meaning == kAsksToo) {
    effects.send.push_back({NodeSet::Of(from), Tell(Hello{kKnowsCompare})});
  }
}

void Recovery::HandleWatermark(NodeId from, const InstanceId& id) {
  rollbacks_->HandleWatermark(from, id);
  if (rollbacks_->ExceedFaultBudget()) scrub_.DistrustPeers();
  if (id.origin.value() < static_cast<uint32_t>(config_.nodes) &&
      id.seq > streams_.Watermark(id.origin) && streams_.MaySkip()) {
    transfer_.NoteLag(now_, streams_);
  }
}

void Recovery::HandleCompare(NodeId from, const Message& message,
                             Effects& effects) {
  if (TopicOf(message.instance.seq) == Topic::kPromises) {
    return horizon_.HandlePromises(from, message, store_, streams_, effects);
  }
  server_.Answer(from, message, now_, store_, transfer_.DoubtsOfTold(),
                 horizon_, streams_, effects);
}

Recovery::Change Recovery::HandleCompared(NodeId from, const Message& message,
                                          Effects& effects) {
  switch (TopicOf(message.instance.seq)) {
    case Topic::kPromises:
      horizon_.HandlePromises(from, message, store_, streams_, effects);
      return {};
    case Topic::kRecall:
      recall_.HandleAnswer(from, message, streams_, effects);
      clock_.Hear(recall_.promised());
      return {};
    case Topic::kScrub: {
      const std::vector<Correction> wrong =
          scrub_.HandleAnswer(from, message, store_, effects);
      for (const auto& [key, entry] : wrong) {
        store_.Remove(key, Version());
        if (entry.has_value()) store_.Restore(key, entry->get());
      }
      return {.store = !wrong.empty()};
    }
    case Topic::kEntries:
      break;
  }
  transfer_.set_distrusts_peers(scrub_.distrusts_peers());
  const bool was_doubtful = !transfer_.doubts().empty();
  const Payload run =
      transfer_.HandleAnswer(from, message, store_, streams_, effects);
  HearNamed();
  horizon_.NoteCollected(transfer_.inherited());
  scrub_.NoteLostByPeers(transfer_.TakeLostByPeers());
  if (run.has_value()) TakeRun(run);
  if (was_doubtful) streams_.SetDoubtful(transfer_.IsDoubtful());
  return {.store = run.has_value(), .doubts = was_doubtful};
}

// After a crash there may be nothing else from which the clock learns of writes that the
// streams have skipped.
void Recovery::HearNamed() { clock_.Hear(transfer_.named()); }

void Recovery::TakeRun(const Payload& run) {
  Store entries;
  const absl::Status status = DecodeEntries(run.bytes(), entries);
  DISTDB_CHECK(status.ok(), "a run was looked at when it came");
  for (const auto& [key, entry] : entries.entries()) {
    clock_.Observe(entry.version.timestamp);
    store_.Restore(key, entry);
  }
}

void Recovery::HandleSkipped(bool has_skipped) {
  for (const Payload& run : transfer_.Finish(now_, has_skipped)) TakeRun(run);
  HearNamed();
  transfer_.ReviewAll(store_);
  transfer_.NoteSkipped(streams_);
  transfer_.NoteDelivered(streams_);
  streams_.SetDoubtful(transfer_.IsDoubtful());
}

void Recovery::Review(const BatchView& batch) {
  for (const MutationView& mutation : batch.mutations) {
    transfer_.Review(mutation.key, store_);
  }
  streams_.SetDoubtful(transfer_.IsDoubtful());
}

}  // namespace distdb::transfer
