#include "core/transfer/transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/base/largest.h"
#include "core/protocol/hello.h"
#include "core/store/entries_codec.h"
#include "core/transfer/range_verdict.h"

namespace distdb::transfer {
namespace {

// For so many intervals a stream may stand still before the node looks for
// another way. What is lost is sent again after one, two, four of them.
constexpr int kPatience = 8;
// The same in longest intervals, where payloads are on their way here: so long may
// one take. A liar may only say so.
constexpr int kPatienceWithSlow = 4;
// A node that has nothing looks so often whether payloads still come.
constexpr uint32_t kLooksWithSlow = 25;
// Of a stream that had nothing to deliver, and so was not stuck.
constexpr Seq kNotLagging{UINT64_MAX};

// How many times as long as the first answer the others may take. Where the way here
// is thin, they come one after the other.
constexpr int kAnswers = 3;

// After so many rounds of asking all peers the node doubts where they do not
// agree. One more, and it asks for something else.
constexpr uint32_t kRounds = 3;
// Where what one node has may come to no other one, keys stay in doubt for so many checks.
constexpr uint32_t kVainChecks = 50;

}  // namespace

void Transfer::RestoreDoubts(std::optional<std::vector<Doubt>> doubts,
                             Timestamp named) {
  named_ = named;
  if (doubts.has_value()) {
    for (Doubt& doubt : *doubts) doubts_.Add(std::move(doubt));
  } else {
    doubts_.AddAll();
  }
  has_records_ = false;  // Not of all that.
  phase_ = Phase::kWatching;
  deadline_ = Time(0);
}

std::optional<std::vector<Doubt>> Transfer::DoubtsOfSnapshot(bool skips) const {
  if (!skips) return DoubtsOfTold().ToList(config_.payload_bytes_max);
  Doubts doubts = found_;
  doubts.KeepOwn(doubts_);
  return doubts.ToList(config_.payload_bytes_max);
}

void Transfer::DoubtUntil(const std::string& key, const Version& version,
                          const Store& store) {
  Doubt doubt{.key = key, .holdings = {{kAnswered, version}}, .in_doubt = {}};
  has_records_ = has_records_ || doubts_.empty();
  doubts_.Add(std::move(doubt));
  doubts_.Review(key, store);
  if (doubts_.empty() || phase_ != Phase::kIdle) return;
  phase_ = Phase::kWatching;
  deadline_ = Time(0);
  rests_first_ = true;
}

void Transfer::Watch(Time now) {
  Forget();
  has_.clear();
  phase_ = Phase::kWatching;
  has_seen_ = false;
  looks_ = 0;
  deadline_ = now + kPatience * config_.resend_interval;
}

bool Transfer::HasReached(const Floor& floor, const Streams& streams) const {
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (streams.Watermark(origin) < floor[origin.value()]) return false;
  }
  return true;
}

void Transfer::NoteLag(Time now, const Streams& streams) {
  if (phase_ == Phase::kIdle) Watch(now);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (streams.Watermark(origin) > Seq(0)) return;
  }
  // No stream brings the store of the last epoch, so there is nothing to wait for.
  if (config_.start > Seq(0) && phase_ == Phase::kWatching) {
    deadline_ = std::min(deadline_, now + config_.resend_interval);
    has_seen_ = false;
    looks_ = kLooksWithSlow;
  }
  begun_ = floors_.Told(streams);
  if (HasReached(begun_, streams)) begun_.clear();
}

void Transfer::Forget() {
  floor_.clear();
  next_floor_.clear();
  positions_.clear();
  inquiry_.range = Range();
  inquiry_.End();
  runs_.clear();
  next_run_ = 0;
  bytes_ = keys_ = keys_told_ = 0;
  found_ = Doubts(proof_, config_.waiting_reads_bytes_max);
  found_collected_ = Collected();
}

void Transfer::Look(const Store& store, const Streams& streams,
                    Effects& effects) {
  if (std::exchange(rests_first_, false)) return Watch(now_);
  const Duration patience =
      brings_.empty() ? kPatience * config_.resend_interval
                      : kPatienceWithSlow * config_.resend_interval_max;
  const Floor told = floors_.Told(streams);
  Floor own = WatermarksOf(streams, config_.nodes);
  const bool lags = own != told;
  const Floor furthest = floors_.Furthest(streams);
  // A node that has nothing was not away for a moment only.
  if (HasYetToBegin() && !has_seen_ && own != furthest) {
    // Where the streams still have all of it, it may be what is on its way.
    if (brings_.empty() || looks_ == kLooksWithSlow) {
      return Begin(Phase::kComparing, store, streams, effects);
    }
    ++looks_;
    deadline_ = now_ + kPatience * config_.resend_interval;
    return;
  }
  const bool was_long_ago = has_seen_ && now_ >= seen_at_ + patience;
  if (lags && was_long_ago) {
    for (size_t i = 0; i < own.size(); ++i) {
      if (own[i] == furthest[i] || own[i] != seen_[i]) continue;
      return Begin(Phase::kComparing, store, streams, effects);
    }
  }
  if (!has_seen_ || was_long_ago) {
    has_seen_ = true;
    seen_ = std::move(own);
    for (size_t i = 0; i < seen_.size(); ++i) {
      if (seen_[i] == furthest[i]) seen_[i] = kNotLagging;
    }
    seen_at_ = now_;
  }
  // Mostly the streams settle what is in doubt.
  const bool is_soon =
      has_records_ ? was_long_ago : was_long_ago || !lags || doubts_.is_full();
  if (!doubts_.empty() && is_soon) {
    return Begin(Phase::kChecking, store, streams, effects);
  }
  if (lags || !doubts_.empty()) {
    deadline_ = now_ + patience;
    return;
  }
  // Who told of more may be gone for good.
  begun_.clear();
  phase_ = Phase::kIdle;
  percent_ = 0;
  has_seen_ = false;
  seen_.clear();
  deadline_ = kNever;
}

void Transfer::Begin(Phase phase, const Store& store, const Streams& streams,
                     Effects& effects) {
  floors_.Begin(phase == Phase::kChecking, streams);
  wait_ = config_.resend_interval;
  AskFromStart(phase, store, streams, effects);
}

void Transfer::AskOtherwise(const Store& store, const Streams& streams,
                            Effects& effects) {
  if (is_best_effort_) begun_.clear();  // Who has that does not answer.
  // Peers that are ahead may have forgotten tombstones since this floor, and then answer no check.
  if (phase_ == Phase::kChecking && !inquiry_.HaveAllAnswered()) {
    const Floor told = floors_.Told(streams);
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      const Seq own = streams.Watermark(origin);
      if (own <= floor_[origin.value()] && own < told[origin.value()])
        return Begin(Phase::kComparing, store, streams, effects);
    }
  }
  floors_.Change(streams);
  const bool has_all =
      phase_ == Phase::kComparing
          ? floors_.Get(streams) == WatermarksOf(streams, config_.nodes)
          : doubts_.empty();
  if (has_all) return Watch(now_);
  AskFromStart(phase_, store, streams, effects);
  AskAll(effects);
}

void Transfer::AskFromStart(Phase phase, const Store& store,
                            const Streams& streams, Effects& effects) {
  Forget();
  phase_ = phase;
  floor_ = next_floor_ = floors_.Get(streams);
  floor_at_ = now_;
  late_ = NodeSet();
  AskFrom(phase == Phase::kChecking ? *doubts_.FirstFrom("") : "", store,
          effects);
}

void Transfer::GoOn(std::string first, const Store& store, Streams& streams,
                    Effects& effects) {
  if (phase_ == Phase::kComparing) {
    return AskFrom(std::move(first), store, effects);
  }
  if (!floors_.is_part() && now_ >= floor_at_ + config_.resend_interval) {
    floor_ = std::exchange(next_floor_, WatermarksOf(streams, config_.nodes));
    floor_at_ = now_;
  }
  const std::optional<std::string> doubtful = doubts_.FirstFrom(first);
  if (!doubtful.has_value()) return End(streams, effects);
  AskFrom(*doubtful, store, effects);
}

void Transfer::HandlePeerUp(NodeId peer, Effects& effects) {
  up_.Insert(peer);
  if (IsAsking() && inquiry_.asked.size() < proof_) AskAnother(effects);
}

void Transfer::AskFrom(std::string first, const Store& store,
                       Effects& effects) {
  number_at_ = now_;
  rounds_ = 0;
  inquiry_.Begin(std::move(first), floor_, store, config_);
  if (floors_.is_part() || !floors_.is_held()) AskAll(effects);
  while (inquiry_.asked.size() < proof_ && AskAnother(effects)) {
  }
  deadline_ = now_ + wait_;
}

void Transfer::AskAll(Effects& effects) {
  while (AskAnother(effects)) {
  }
}

bool Transfer::AskAnother(Effects& effects) {
  // Another one begins each time, so that nobody can hold up all questions.
  const auto nodes = static_cast<uint64_t>(config_.nodes);
  for (const bool may_be_late : {false, true}) {
    for (uint64_t i = 0; i < nodes; ++i) {
      const NodeId peer(
          static_cast<uint32_t>((inquiry_.number.value() + i) % nodes));
      if (!up_.Contains(peer) || inquiry_.asked.Contains(peer) ||
          (late_.Contains(peer) && !may_be_late)) {
        continue;
      }
      Ask(NodeSet::Of(peer), effects);
      return true;
    }
  }
  return false;
}

void Transfer::Ask(NodeSet peers, Effects& effects) {
  if (peers.empty()) return;
  inquiry_.Ask(
      peers,
      {.floor = floor_,
       .wants_positions = phase_ == Phase::kComparing && !HasPositions(),
       .has = has_},
      config_, effects);
}

void Transfer::Act(const Store& store, Streams& streams, Effects& effects) {
  switch (phase_) {
    case Phase::kIdle:
      deadline_ = kNever;
      return;
    case Phase::kWatching:
      return Look(store, streams, effects);
    case Phase::kSkipping:
      deadline_ = now_ + config_.resend_interval_max;
      if (streams.IsSkipping()) return;
      Watch(now_);  // It had no need any more.
      return streams.SetDoubtful(IsDoubtful());
    case Phase::kComparing:
    case Phase::kChecking:
      break;
  }
  for (const NodeId peer : inquiry_.asked) {
    if (!inquiry_.answers.contains(peer)) late_.Insert(peer);
  }
  if (!AskAnother(effects)) {
    // What is newer than the floor here and there will be so everywhere soon.
    Ask(inquiry_.asked, effects);
    if (static_cast<int>(inquiry_.answers.size()) < proof_) {
      const Duration longest = config_.resend_interval_max;
      wait_ = wait_ > longest / 2 ? longest : 2 * wait_;
    }
    ++rounds_;
    // A liar may be among those that do answer. And where all do, and one is ahead
    // of this floor, another one may settle it.
    const bool lacks_some = !inquiry_.HaveAllAnswered();
    if (rounds_ > (lacks_some ? kRounds : 2 * kRounds)) {
      return AskOtherwise(store, streams, effects);
    }
  }
  deadline_ = now_ + wait_;
}

Payload Transfer::HandleAnswer(NodeId from, const Message& message,
                               const Store& store, Streams& streams,
                               Effects& effects) {
  const bool is_first = inquiry_.answers.empty();
  if (!IsAsking() || !inquiry_.Hear(from, message, effects)) return Payload();
  late_.Erase(from);
  if (is_first) {
    first_took_ =
        std::min(now_ - number_at_, config_.resend_interval_max / kAnswers);
    deadline_ = std::max(deadline_, number_at_ + kAnswers * first_took_);
  }
  RangeReply& answer = inquiry_.answers[from];
  if (answer.positions.size() == static_cast<size_t>(config_.nodes)) {
    // Under load, a peer soon collects the instances whose positions it has told.
    std::vector<uint64_t>& known = positions_[from];
    known.resize(answer.positions.size(), kNoPosition);
    for (size_t i = 0; i < known.size(); ++i) {
      if (answer.positions[i] != kNoPosition) known[i] = answer.positions[i];
    }
  }
  keys_told_ = answer.keys;
  return Consider(store, streams, effects);
}

RangeVerdict Transfer::Decide(const Store& store) const {
  if (static_cast<int>(inquiry_.answers.size()) < proof_) return RangeVerdict();
  std::vector<PeerClaim> claims = ReadClaims(inquiry_.answers);
  for (PeerClaim& claim : claims)
    claim.collected = inquiry_.collected.at(claim.peer);
  Patience patience = rounds_ > 1 ? Patience::kAllAsked : Patience::kAsksOn;
  if (rounds_ >= kRounds && floors_.is_held()) patience = Patience::kAllHeld;
  std::vector<const PeerClaim*> all;
  all.reserve(claims.size());
  for (const PeerClaim& claim : claims) all.push_back(&claim);
  const auto may_be_collected = [this](const std::string& key) {
    // Mode broadcast keeps all tombstones.
    if (is_best_effort_ || distrusts_peers_) return false;
    // A check skips nothing, so only a key in doubt can have missed its delete.
    return phase_ == Phase::kComparing || DoubtsOfTold().IsAbout(key);
  };
  return Judge(store, floor_, inquiry_.range, all, proof_, patience,
               may_be_collected);
}

void Transfer::NoteNamed(const Doubt& doubt) {
  for (const auto& [peer, named] : doubt.holdings) {
    if (!IsPossible(named.timestamp)) continue;
    int holders = 0;
    for (const auto& [other, held] : doubt.holdings) {
      const bool holds = other.has_value() && !doubt.in_doubt.Contains(*other);
      if (holds && held.timestamp >= named.timestamp) ++holders;
    }
    if (named.timestamp >= kHearsayEnd && holders < proof_) continue;
    named_ = std::max(named_, named.timestamp);
  }
}

void Transfer::NoteCollected(const Streams& streams) {
  for (auto [peer, told] : inquiry_.collected) {
    // A correct peer would not have answered with a higher floor.
    told.floor.resize(floor_.size());
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      Seq& seq = told.floor[origin.value()];
      seq = std::min(
          seq, std::max(floor_[origin.value()], streams.Watermark(origin)));
    }
    (phase_ == Phase::kComparing ? found_collected_ : inherited_).Merge(told);
  }
}

Payload Transfer::Consider(const Store& store, Streams& streams,
                           Effects& effects) {
  // If this node is the one faulty member, any floor that two peers answer for is held. A lower one
  // may be no way out, because a peer answers for none below Collected::floor.
  if (phase_ == Phase::kComparing && rounds_ >= kRounds && proof_ == 2 &&
      inquiry_.answers.size() >= 2 && HasLostVotes(config_, streams))
    floors_.Reset();
  RangeVerdict verdict = Decide(store);
  if (!verdict.is_settled) {
    // Those that are asked may agree yet. Where all are, they soon will.
    if (inquiry_.HaveAllAnswered() && inquiry_.asked.size() >= proof_ &&
        !AskAnother(effects)) {
      deadline_ = std::min(deadline_, now_ + config_.watermark_interval);
    }
    return Payload();
  }
  // A liar that answers soon tells no place to go on from. Others do.
  const bool is_end =
      !verdict.last.has_value() && !inquiry_.range.last.has_value();
  if (is_end && LacksPosition(streams) &&
      (AskAnother(effects) || !inquiry_.HaveAllAnswered())) {
    return Payload();
  }
  wait_ =
      std::max({config_.resend_interval, wait_ / 2, kAnswers * first_took_});
  for (const Doubt& doubt : verdict.doubts) NoteNamed(doubt);
  NoteCollected(streams);
  lost_by_peers_ += verdict.lost;
  if (verdict.last.has_value()) inquiry_.range.last = std::move(verdict.last);
  keys_ += std::max(inquiry_.own_keys, verdict.keys);
  if (phase_ == Phase::kComparing) {
    // Peers may have more keys now than they told, or lie.
    const uint64_t percent = 100 * keys_ / std::max<uint64_t>(keys_told_, 1);
    percent_ =
        std::max(percent_, static_cast<int>(std::min<uint64_t>(percent, 99)));
  }
  Payload lacking;
  if (!verdict.lacking.empty()) {
    bytes_ += verdict.lacking.size();
    lacking = Payload(std::move(verdict.lacking));
  }
  if (phase_ == Phase::kComparing) {
    for (Doubt& doubt : verdict.doubts) found_.Add(std::move(doubt));
    if (lacking.has_value()) runs_.push_back(std::exchange(lacking, {}));
  } else {
    doubts_.Replace(inquiry_.range, std::move(verdict.doubts));
  }
  if (inquiry_.range.last.has_value()) {
    GoOn(Next(*inquiry_.range.last), store, streams, effects);
  } else {
    End(streams, effects);
  }
  return lacking;
}

std::optional<uint64_t> Transfer::PositionOf(NodeId origin) const {
  std::map<uint64_t, int> told;
  for (const auto& [peer, positions] : positions_) {
    const uint64_t position = positions[origin.value()];
    if (position != kNoPosition && ++told[position] >= proof_) return position;
  }
  return std::nullopt;
}

bool Transfer::HasPositions() const {
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (!PositionOf(origin).has_value()) return false;
  }
  return true;
}

bool Transfer::LacksPosition(const Streams& streams) const {
  if (phase_ != Phase::kComparing) return false;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (streams.Watermark(origin) < floor_[origin.value()] &&
        !PositionOf(origin).has_value()) {
      return true;
    }
  }
  return false;
}

bool Transfer::HasGivenUp() const {
  return is_best_effort_ && vain_checks_ > kVainChecks;
}

void Transfer::End(Streams& streams, Effects& effects) {
  if (phase_ == Phase::kChecking) {
    Forget();
    vain_checks_ = doubts_.empty() ? 0 : vain_checks_ + 1;
    if (HasGivenUp()) {
      // Who had what was named is gone with it.
      doubts_ = Doubts(proof_, config_.waiting_reads_bytes_max);
    }
    // A peer may have the newer write. It repeats a lost watermark only in answer to a HELLO.
    if (is_best_effort_ && !doubts_.empty())
      effects.send.push_back({others_, Tell(Hello())});
    phase_ = Phase::kWatching;
    deadline_ = now_ + kPatience * config_.resend_interval;
    return;
  }
  if (LacksPosition(streams)) {
    // Peers have thrown away all up to a later point, so the node may go there.
    floors_.TryAnother();
    return Watch(now_);
  }
  std::vector<StreamPoint> points;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    points.push_back({floor_[origin.value()], PositionOf(origin).value_or(0)});
  }
  inherited_.Merge(found_collected_);
  phase_ = Phase::kSkipping;
  deadline_ = now_ + config_.resend_interval_max;
  inquiry_.End();
  streams.SetDoubtful(IsDoubtful());
  streams.SkipTo(std::move(points), effects);
}

Payload Transfer::NextRun() {
  return next_run_ < runs_.size() ? runs_[next_run_++] : Payload();
}

std::vector<Payload> Transfer::Finish(Time now, bool has_skipped) {
  std::vector<Payload> runs = std::exchange(runs_, {});
  if (has_skipped) {
    found_.KeepOwn(doubts_);
    doubts_ = found_;
    has_records_ = false;
    vain_checks_ = 0;
  }
  floors_.Reset();
  // What else was told is lost with the node that had it.
  if (is_best_effort_) begun_.clear();
  Watch(now);
  if (doubts_.is_full()) deadline_ = now;
  return runs;
}

std::optional<Transfer::Progress> Transfer::progress() const {
  if (!IsTakingOver()) return std::nullopt;
  return Progress{phase_ == Phase::kSkipping ? 99 : percent_, bytes_};
}

void Transfer::Describe(StateListener& listener) const {
  if (!doubts_.empty()) {
    listener.OnLine("transfer", "is in doubt",
                    doubts_.is_full()
                        ? std::string("about most keys")
                        : absl::StrCat("about ", doubts_.size(), " keys"));
  }
  if (!progress().has_value()) return;
  listener.OnLine("transfer",
                  phase_ == Phase::kComparing
                      ? "compares its keys with its peers"
                      : "writes the transferred state to disk",
                  absl::StrCat(bytes_, " bytes transferred so far"));
}

}  // namespace distdb::transfer
