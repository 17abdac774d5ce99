#include "core/ordered/recovery.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"
#include "core/base/types.h"
#include "core/numbers.h"
#include "core/ordered/checkpoint_header.h"
#include "core/ordered/choice.h"
#include "core/ordered/legacy.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/protocol/foreign_record.h"
#include "core/protocol/members.h"
#include "core/snapshot/snapshot.h"

namespace distdb::ordered {
namespace {

// Counts the entry in its session, or returns false if it is not the next there.
bool TakeIfNext(const sequence::Entry& entry,
                std::vector<sequence::Session>& sessions) {
  const sequence::Session& session = sessions[entry.instance.origin.value()];
  if (entry.life != 0 && !session.IsNext(entry.instance.seq, entry.life))
    return false;
  entry.Take(sessions);
  return true;
}

class Replayer {
 public:
  Replayer(const Config& config, const EntryValidator& validator,
           Configuration& configuration)
      : config_(config),
        validator_(validator),
        configuration_(configuration),
        state_{.entries = sequence::Log(config.nodes)} {
    state_.applied_sessions = log_.sessions();
  }

  void StartFrom(const CheckpointHeader& header);
  absl::Status ReplayAll(absl::Span<const Record> records);
  bool Has(const Place& place) const { return chain_.Has(place); }
  absl::StatusOr<RecoveredState> Finish();

 private:
  // A log head that this node may have voted for.
  struct Candidate {
    SignedPlace head;
    bool is_verified = false;
  };

  // Returns false for a record of another kind.
  bool Replay(const Record& record);
  void ReplayEntry(const Record& record);
  void ReplaySeal(const Record& record);
  void ReplayView(const ViewRecord& record);
  void ReplayBegin(const Record& record);
  void Install(const Beginning& installed);
  void InstallFirstView();
  void SetDisk(uint32_t disk);
  void TruncateAfter(Index index);
  void AttachDrafts();
  void DropStaleEntries();
  void AdoptConfigurations();
  void FindAccepted();

  const Config& config_;
  const EntryValidator& validator_;
  Configuration& configuration_;
  RecoveredState state_;
  sequence::Log& log_ = state_.entries;
  Chain& chain_ = state_.chain;
  std::vector<Candidate> candidates_;
};

void Replayer::StartFrom(const CheckpointHeader& header) {
  const State& state = header.state;
  state_.commit_index = state_.applied_index = state.place.index;
  state_.applied_sessions = state.sessions;
  state_.applied_bytes = state.log_bytes;
  state_.view = header.view;
  Install(header.installed);
  state_.locked_index = header.locked_index;
  state_.read_index = header.read_index;
  if (header.accepted_index > 0)
    candidates_.push_back({header.accepted_head, true});
  SetDisk(header.disk);
  for (const auto& [number, certificate] : header.configurations) {
    configuration_.Remember(certificate);
  }
  if (state.members.has_value())
    configuration_.Adopt(*state.members, state.listed);
  log_.Begin(header.base.index, 0);
  chain_.Begin(header.base);
  // A crash right after a state transfer leaves no record of this view, but votes in it may follow.
  InstallFirstView();
}

absl::Status Replayer::ReplayAll(absl::Span<const Record> records) {
  for (const Record& record : records) {
    const InstanceId& id = record.instance;
    if (id.epoch != config_.epoch ||
        id.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
      return NoSuchInstance(record);
    }
    if (!Replay(record) && !IsOfSnapshot(record.kind))
      return OfAnotherMode(record);
  }
  return absl::OkStatus();
}

bool Replayer::Replay(const Record& record) {
  switch (record.kind) {
    case RecordKind::kHeld:
      ReplayEntry(record);
      return true;
    case RecordKind::kSealed:
      ReplaySeal(record);
      return true;
    case RecordKind::kView:
      ReplayView(ReadNumbers<ViewRecord>(record.digest));
      return true;
    case RecordKind::kBegin:
      ReplayBegin(record);
      return true;
    default:
      return record.kind == RecordKind::kValues;
  }
}

absl::StatusOr<RecoveredState> Replayer::Finish() {
  const Index applied = state_.applied_index;
  if (applied < log_.base() || applied > log_.last()) {
    return absl::DataLossError(
        absl::StrCat("the log holds entries ", log_.base() + 1, " to ",
                     log_.last(), ", but the applied index is ", applied));
  }
  log_.SetSessions(applied, state_.applied_sessions);
  state_.commit_index = std::min(state_.commit_index, log_.last());
  DropStaleEntries();
  AdoptConfigurations();
  // As when the view was installed (choice.h).
  const Place& initial = state_.installed.place;
  const Index window = Protocol2Window(config_, configuration_.quorums());
  if (!legacy::HasUnboundedTail(configuration_) && chain_.Has(initial) &&
      initial.index > state_.commit_index + window) {
    state_.commit_index = initial.index - window;
  }
  FindAccepted();
  return std::move(state_);
}

void Replayer::ReplayEntry(const Record& record) {
  const auto held = ReadNumbers<HeldRecord>(record.digest);
  state_.commit_index = std::max(state_.commit_index, held.decided);
  sequence::Entry entry{.life = held.life,
                        .instance = record.instance,
                        .payload = record.payload};
  const Digest content =
      config_.digester->Compute(entry.instance, entry.payload.Borrow().bytes());
  if (held.view > held.begun) {
    // The entry belongs to a view that was only proposed at the time.
    state_.endorsed_view = held.view;
    std::deque<Draft>& drafts = state_.endorsed;
    const bool continues = held.is_first == 0 && !drafts.empty() &&
                           drafts.back().last() + 1 == held.index;
    if (!continues) drafts.push_back({.fork = {held.index - 1, {}}});
    drafts.back().items.push_back(
        {.entry = std::move(entry), .content = content, .token = record.token});
    return;
  }
  // Such a record is left over from before the checkpoint.
  if (held.index <= log_.base() || held.index > log_.last() + 1) return;
  // A node that discarded its state may have fetched checkpointed entries again.
  if (held.index <= std::min(state_.applied_index, log_.last()) &&
      chain_.ContentAt(held.index) == content) {
    return;
  }
  TruncateAfter(held.index - 1);
  chain_.Append(content,
                Extend(*config_.digester, *chain_.At(log_.last()), content));
  log_.Append(std::move(entry), /*record=*/0, record.token);
}

void Replayer::ReplaySeal(const Record& record) {
  const auto seal = ReadNumbers<SealRecord>(record.digest);
  if (seal.view == 0) state_.certificates = record.payload;
  state_.commit_index = std::max(state_.commit_index, seal.decided);
  if (seal.view != state_.installed.view || seal.view != state_.view) return;
  state_.locked_index = std::max(state_.locked_index, seal.locked);
  ByteReader reader(record.payload.bytes());
  candidates_.push_back({ReadSigned(seal.index, reader)});
  if (candidates_.back().head.place == AbstentionMark().place)
    state_.abstains_in = seal.view;
}

void Replayer::ReplayView(const ViewRecord& record) {
  state_.view = std::max(state_.view, record.view);
  SetDisk(record.disk);
  if (record.view <= state_.installed.view) return;
  // The view-change message reported exactly this much as accepted.
  state_.read_index = std::max(state_.read_index, record.accepted);
  std::erase_if(candidates_, [&](const Candidate& each) {
    return each.head.place.index > record.accepted;
  });
}

void Replayer::ReplayBegin(const Record& record) {
  ByteReader reader(record.payload.bytes());
  const std::optional<Beginning> begun = ReadBeginning(reader, config_.nodes);
  if (!begun.has_value()) return;
  const Place& start = begun->place;
  const Index committed = ReadNumbers<BeginRecord>(record.digest).decided;
  AttachDrafts();
  for (Draft& draft : state_.endorsed) {
    if (start.index <= committed || !draft.Connects(chain_, start)) continue;
    TruncateAfter(draft.fork.index);
    for (Draft::Item& item : draft.items) {
      chain_.Append(item.content, item.digest);
      log_.Append(std::move(item.entry), /*record=*/0, item.token);
    }
    break;
  }
  state_.endorsed.clear();
  const uint32_t number = ListOf(begun->view);
  if (number > 0 && begun->view == FirstViewOf(number) &&
      !begun->safes.empty()) {
    configuration_.Remember(*begun);
  }
  state_.commit_index = std::max(state_.commit_index, committed);
  TruncateAfter(std::max({start.index, log_.base(), committed}));
  if (begun->view <= state_.installed.view) return;
  Install(*begun);
  state_.read_index = start.index;
}

void Replayer::Install(const Beginning& installed) {
  state_.installed = installed;
  state_.locked_index = 0;
  candidates_.clear();
  // A node that left the view before it was installed never voted in it.
  if (state_.view > installed.view) return;
  state_.view = installed.view;
  candidates_.push_back({{installed.place, {}}, true});
}

void Replayer::SetDisk(uint32_t disk) {
  state_.is_admitted = disk != 0;
  if (disk != 0) state_.disk = disk;
}

void Replayer::TruncateAfter(Index index) {
  log_.Cut(index + 1);
  chain_.Cut(index + 1);
}

// Computes the digests of the drafts, which their records do not hold.
void Replayer::AttachDrafts() {
  std::erase_if(state_.endorsed, [this](Draft& draft) {
    draft.SkipTo(log_.base());
    const Index fork = draft.fork.index;
    if (fork < log_.base() || fork > log_.last()) return true;
    draft.fork = chain_.PlaceAt(fork);
    Digest last = draft.fork.digest;
    for (Draft::Item& item : draft.items) {
      last = item.digest = Extend(*config_.digester, last, item.content);
    }
    return false;
  });
}

// Records of a truncated log can end up after the checkpoint of a different log.
// A leader could sign that mixture and have a write applied twice, so the log
// and the drafts are kept only as far as they continue the sessions.
void Replayer::DropStaleEntries() {
  Index last = state_.commit_index;
  std::vector<sequence::Session> sessions = log_.SessionsAt(last);
  while (last < log_.last() && TakeIfNext(log_.At(last + 1), sessions)) ++last;
  TruncateAfter(last);

  AttachDrafts();
  const Place checkpoint = chain_.PlaceAt(state_.applied_index);
  std::erase_if(state_.endorsed, [&](Draft& draft) {
    if (draft.last() <= checkpoint.index || draft.Contradicts(checkpoint))
      return true;
    draft.SkipTo(checkpoint.index);  // Earlier sessions are unknown.
    draft.sessions = log_.SessionsAt(draft.fork.index);
    return !std::all_of(draft.items.begin(), draft.items.end(),
                        [&](const Draft::Item& item) {
                          return TakeIfNext(item.entry, draft.sessions);
                        });
  });
}

// A configuration is in force if this node has entered one of its views.
void Replayer::AdoptConfigurations() {
  state_.configurations[0] = configuration_.shared();
  for (Index index = log_.base() + 1; index <= log_.last(); ++index) {
    const sequence::Entry& entry = log_.At(index);
    if (!entry.ListsMembers()) continue;
    const std::optional<Members> next =
        ReadMembers(BodyOf(entry.payload.bytes()));
    if (!next.has_value()) break;
    if (next->number <= configuration_.number()) continue;
    if (next->number > ListOf(state_.view)) break;
    state_.commit_index = std::max(state_.commit_index, index);
    configuration_.AdoptEntry(*next, chain_.PlaceAt(index),
                              log_.SessionsAt(index));
    state_.configurations[index] = configuration_.shared();
  }
  InstallFirstView();
}

void Replayer::InstallFirstView() {
  const Beginning& first = configuration_.first_view();
  if (state_.installed.view >= first.view) return;
  Install(first);
  state_.read_index = std::max(state_.read_index, first.place.index);
}

void Replayer::FindAccepted() {
  const Beginning& installed = state_.installed;
  const NodeId leader = configuration_.quorums().LeaderOf(installed.view);
  // Correct nodes have verified committed entries, and a view's initial log.
  Index& verified = state_.verified_index;
  verified = state_.commit_index;
  if (chain_.Has(installed.place))
    verified = std::max(verified, installed.place.index);

  // The record of a lock repeats an earlier head, and may follow later ones.
  std::stable_sort(candidates_.begin(), candidates_.end(),
                   [](const Candidate& a, const Candidate& b) {
                     return a.head.place.index < b.head.place.index;
                   });
  // Heads are written before their signatures are verified.
  for (; !candidates_.empty(); candidates_.pop_back()) {
    const auto& [head, is_verified] = candidates_.back();
    if (!chain_.Has(head.place)) continue;
    if (!is_verified &&
        !configuration_.notary().Verify(leader, Purpose::kOrder, installed.view,
                                        head.place, head.signature)) {
      continue;
    }
    while (verified < head.place.index &&
           validator_.IsSigned(log_.At(verified + 1))) {
      ++verified;
    }
    if (verified < head.place.index) continue;
    state_.accepted_head = head;
    break;
  }
  const Index accepted = state_.accepted_head.place.index;
  state_.locked_index = std::min(state_.locked_index, accepted);
  state_.read_index = std::max(state_.read_index, accepted);
}

}  // namespace

absl::StatusOr<RecoveredState> RecoverState(const Config& config,
                                            absl::Span<const Record> records,
                                            const EntryValidator& validator,
                                            Configuration& configuration) {
  std::optional<CheckpointHeader> header;
  std::optional<State> attested;  // Only this has the digest of its entry.
  if (const std::optional<SnapshotPlace> place = FindSnapshot(records)) {
    const Record& begin = records[place->begin];
    header = ReadCheckpointHeader(begin.payload.bytes(), config.nodes);
    if (!header.has_value()) return OfAnotherCluster(begin);
    attested = ReadState(records[place->end].payload.bytes(), config.nodes);
  }
  std::optional<Replayer> replayer;
  const auto replay = [&] {
    replayer.emplace(config, validator, configuration);
    if (header.has_value()) replayer->StartFrom(*header);
    return replayer->ReplayAll(records);
  };
  absl::Status replayed = replay();
  if (replayed.ok() && attested.has_value() &&
      header->base != attested->place && !replayer->Has(attested->place)) {
    // A full disk frees the entries before the checkpoint, which holds their result.
    header->base = attested->place;
    replayed = replay();
  }
  if (!replayed.ok()) return replayed;
  return replayer->Finish();
}

}  // namespace distdb::ordered
