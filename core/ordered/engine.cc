#include "core/ordered/engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/foreign_record.h"
#include "core/ordered/recovery.h"

namespace distdb::ordered {
namespace {

// Each view that is too slow doubles the patience with later ones, up to this.
constexpr uint32_t kVainMax = 12;

}  // namespace

Engine::Engine(const Config& config, WellFormed well_formed)
    : config_(config),
      well_formed_(well_formed),
      peers_(static_cast<size_t>(config.nodes)),
      pace_(config.nodes),
      again_wait_(config.resend_interval),
      sum_(config.digester) {}

bool Engine::IsLeading() const { return views_.Leads() && TakesPart(); }

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  if (config.signer == nullptr) {
    return absl::InvalidArgumentError(
        "nodes of this mode sign what they say: give the members keys");
  }
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  absl::Status status = engine->Recover(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

// --- Events ---

void Engine::GoOn(Effects& effects) {
  if (fetch_.has_value() && fetch_->view == views_.installed().view &&
      fetch_->place.index <= log_.commit_index()) {
    fetch_.reset();
    draft_.reset();
  }
  votes_.Count(views_.installed().view);
  MatchSeals(effects);
  MaybeAccept(effects);
  MaybeLock(effects);
  const Index decided = log_.commit_index();
  MaybeDecide();
  if (log_.commit_index() > decided)
    MaybeAccept(effects);  // It may have waited for that.
  Deliver(effects);
  if (pace_.IsSlow(now_) && views_.IsNormal()) GiveUpLeader(effects);
  MaybeTakeMembers(effects);
  MaybeLeave(effects);
  DropLostDrafts();
  // A new view would have it fetch another log, and drop the one that it needs.
  const bool fetches_end = fetch_.has_value() &&
                           configuration_.certificate().has_value() &&
                           fetch_->place == configuration_.certificate()->place;
  if (!fetches_end) {
    MaybeChoose(effects);
    MaybeJudge(effects);
    MaybeBegin(effects);
  }
  MaybeTakeBack(effects);
  std::erase_if(pleas_, [&](const auto& plea) {
    const Session& session = log_.entries().SessionOf(plea.first);
    return session.life > plea.second.life ||
           (session.life == plea.second.life && session.seq >= plea.second.seq);
  });
  NoteWaiting();
  if (!HasToSayAgain()) {
    again_at_ = kNever;
    again_wait_ = configuration_.IsVoter() ? config_.resend_interval
                                           : config_.watermark_interval;
  } else if (configuration_.IsVoter() && views_.IsNormal() &&
             told_ < log_.applied_index()) {
    // A node that lacks the votes of liars learns from this word alone what is decided. So news
    // does not wait as long as what has been said in vain.
    again_wait_ = config_.resend_interval;
    again_at_ = std::min(again_at_, now_ + again_wait_);
  } else if (again_at_ == kNever) {
    again_at_ = now_ + again_wait_;
  }
  WriteIntake(effects);
  MaybeBeginSnapshot(effects);
}

void Engine::NoteWaiting() {
  if (!std::exchange(wait_.is_on, Waits()) && wait_.is_on) wait_.since = now_;
  if (!std::exchange(lacks_, Lacks()) && lacks_) behind_since_ = now_;
}

void Engine::HandleTick(Time now, Effects& effects) {
  times_.Tick(now);
  const bool is_due = now >= NextDeadline();
  now_ = now;
  if (has_ticked_ && !is_due) return;
  if (!has_ticked_) {
    has_ticked_ = true;
    wait_.since = wait_.begun_at = now_;
    proposals_.RestartWait(now_);
    if (!disk_.is_admitted() && configuration_.IsVoter()) {
      if (configuration_.OtherVoters().empty()) Join(effects);
      if (!disk_.is_admitted())
        AskWhoKnows(configuration_.OtherVoters(), effects);
    }
  }
  if (now_ >= own_disk_.ask_at)
    AskWhoKnows(configuration_.OtherVoters(), effects);
  AskToCount(effects);
  wal_.Tick(now, effects);
  CheckSignatures(effects);
  SealLine(effects);
  GiveUpInTime(effects);
  if (now_ >= HandOverAt()) {
    proposals_.SetRetryInterval(std::clamp(2 * proposals_.retry_interval(),
                                           OwnInterval(),
                                           config_.resend_interval_max));
    HandOverAll(
        /*to_all=*/now_ - LeftOutSince() >= config_.raft.election_timeout / 2,
        effects);
  }
  const bool is_overdue =
      reads_.waits() && now_ >= reads_.asked_at() + OwnInterval();
  if (reads_.is_wanted() || is_overdue) {
    const Look look = reads_.Ask(
        now_, TakesPart() ? std::optional(log_.read_index()) : std::nullopt);
    Say(configuration_.others(), look, effects);
    FindReadable();
  }
  if (lacks_ && now_ >= behind_since_ + OwnInterval()) {
    FindWhatIsLacking(effects);
  }
  if (now_ >= again_at_) {
    SayAgain(configuration_.others(), effects);
    if (configuration_.IsVoter()) {
      again_wait_ = std::min(2 * again_wait_, config_.resend_interval_max);
    }
    again_at_ = now_ + again_wait_;
  }
  GoOn(effects);
}

void Engine::GiveUpInTime(Effects& effects) {
  const bool is_mine = leader() == config_.self;
  // An earlier process may have led this view.
  const bool cannot_lead = is_mine && !views_.MayLead();
  const bool is_gone = is_leader_gone_ && !is_mine && !PeerOf(leader()).up;
  const bool is_late = now_ >= ImpatientAt();
  if (is_late && gave_up_ != views_.current() && TakesPart()) {
    wait_.vain = std::min(wait_.vain + 1, kVainMax);
    wait_.eased_at = now_;
  }
  const bool is_over = views_.current() <= over_;
  const bool lets_time_stand =
      views_.IsNormal() && now_ >= times_.OverdueAt(wait_.begun_at);
  if (cannot_lead || is_gone || is_late || is_over || lets_time_stand) {
    GiveUpLeader(effects);
  }
  is_leader_gone_ = false;
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  const InstanceId& id = message.instance;
  if (id.epoch != config_.epoch || !configuration_.others().Contains(from))
    return;
  if (!Has(message.kind, message_traits::kNumbers) ||
      id.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  const Digest& numbers = message.digest;
  switch (message.kind) {
    case MessageKind::kPropose:
      HandlePropose(from, message, effects);
      break;
    case MessageKind::kOrder:
      HandleOrder(from, message, effects);
      // Nothing follows from a part of a log. And to weigh long statements anew for each is slow.
      if (fetch_.has_value() && ReadNumbers<ordered::Order>(numbers).asked != 0)
        return;
      break;
    case MessageKind::kSeal:
      HandleSeal(from, message, effects);
      break;
    case MessageKind::kAccept:
      HandleAccept(from, message, effects);
      break;
    case MessageKind::kAsk:
      HandleAsk(from, message, effects);
      break;
    case MessageKind::kGiveUp:
      HandleGiveUp(from, ReadNumbers<GiveUp>(numbers));
      break;
    case MessageKind::kLeft:
      HandleLeft(from, message);
      break;
    case MessageKind::kChoice:
      HandleChoice(from, message);
      break;
    case MessageKind::kSafe:
      HandleSafe(from, message, effects);
      break;
    case MessageKind::kBegun:
      HandleBegun(from, message, effects);
      break;
    case MessageKind::kLook:
      if (!TakesPart()) break;
      Say(NodeSet::Of(from),
          Looked{ReadNumbers<Look>(numbers).ticket, log_.read_index()},
          effects);
      break;
    case MessageKind::kLooked:
      reads_.Hear(from, ReadNumbers<Looked>(numbers));
      FindReadable();
      break;
    case MessageKind::kVouch:
      HandleVouch(from, message, effects);
      break;
    case MessageKind::kGet:
      if (!shelf_.Serve(from, ReadNumbers<Get>(numbers), now_, effects)) {
        SayVouches(NodeSet::Of(from), effects);
      }
      break;
    case MessageKind::kPiece:
      HandlePiece(from, message, effects);
      break;
    case MessageKind::kKnow:
      HandleKnow(from, ReadNumbers<Know>(numbers), effects);
      break;
    default:
      return;
  }
  GoOn(effects);
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  while (const std::optional<Record> record = wal_.PopDurable(token)) {
    switch (record->kind) {
      case RecordKind::kView:
        if (wal_.durable_views() == disk_.admission_record())
          SayAgain(configuration_.others(), effects);
        break;
      case RecordKind::kHeld:

        log_.NoteDurable(wal_.durable_entries(), record->token);
        if (draft_.has_value()) {
          draft_->NoteDurable(wal_.durable_entries(), record->token);
        }
        for (Draft& draft : vouched_) {
          draft.NoteDurable(wal_.durable_entries(), record->token);
        }
        break;
      case RecordKind::kSealed:
      case RecordKind::kBegin:
        pace_.NoteDurable(now_, wal_.durable_seals());
        break;
      default:
        FinishSnapshotRecord(*record, effects);
    }
  }
  GoOn(effects);
}

void Engine::HandlePersistFailed(Token token, Effects&) {
  wal_.snapshots().Refuse(token, now_);
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  PeerOf(peer).up = true;
  PeerOf(peer).way.Reopen();
  if (!configuration_.others().Contains(peer))
    return;  // It is about to come, or has gone.
  if (peer == leader()) proposals_.SetRetryInterval(0);
  if (own_disk_.ask_at != kNever) AskWhoKnows(NodeSet::Of(peer), effects);
  SayAgain(NodeSet::Of(peer), effects);
  GoOn(effects);
}

void Engine::HandlePeerDown(NodeId peer) {
  PeerOf(peer).up = false;
  PeerOf(peer).gives_up = 0;  // It says so again, if it still does.
  PeerOf(peer).way.Reopen();
  is_leader_gone_ = is_leader_gone_ || peer == leader();
}

void Engine::HandleRoundTrip(NodeId peer, Duration time) {
  PeerOf(peer).way.HearRoundTrip(time);
}

void Engine::HandleTransit(const Transit& transit) {
  PeerOf(transit.peer).way.HearTransit(transit);
}

// --- What others may not have heard ---

bool Engine::HasToSayAgain() const {
  if (!configuration_.IsVoter()) return told_ < log_.applied_index();
  return !views_.IsNormal() || gave_up_ != 0 ||
         configuration_.pending().has_value() ||
         log_.last_index() > log_.commit_index() ||
         told_ < log_.applied_index() ||
         std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
           return peer.up && peer.decided < log_.commit_index();
         });
}

void Engine::SayAgain(NodeSet to, Effects& effects) {
  if (!configuration_.IsVoter()) return SayAccepted(to, effects);
  if (!TakesPart()) return;
  SayEnd(to, effects);
  if (!views_.IsNormal() && wal_.IsViewDurable()) {
    Say(to, Left{views_.current()}, effects, next_log_.statement);
    const Message* const own = PeerOf(config_.self).ChoiceFor(views_.current());
    if (own != nullptr) effects.send.push_back({to, *own});
    if (next_log_.safe.has_value() &&
        wal_.durable_entries() >= next_log_.safe_needs) {
      Say(to, Safe{views_.current(), next_log_.safe->place.index}, effects,
          WriteSigned(*next_log_.safe));
    }
  }
  if (gave_up_ != 0) Say(to, GiveUp{gave_up_}, effects);
  SayAccepted(to, effects);
  if (!IsLeading() || sealed_ == views_.installed().place.index) return;
  const Place place = log_.chain().PlaceAt(sealed_);
  Say(to & configuration_.quorums().voters, Seal{views_.current(), sealed_},
      effects,
      WriteSigned({place, configuration_.notary().Sign(
                              Purpose::kOrder, views_.current(), place)}));
}

void Engine::FindReadable() {
  // Those that the next list names may have answered later writes.
  if (!configuration_.pending().has_value()) reads_.Find(log_.applied_index());
}

bool Engine::Lacks() const {
  const bool lacks_sealed =
      !seals_.empty() && seals_.back().at.place.index > log_.last_index();
  return fetch_.has_value() || lacks_sealed || intake_.has_value() ||
         IsStateTold() || votes_.IsAnyAhead(views_.installed().view);
}

// --- What others ask ---

Time Engine::NextDeadline() const {
  const bool has_to_seal = IsLeading() && sealed_ < log_.last_index();
  const bool has_more =
      !at_mark_ && log_.applied_index() <
                       std::min(log_.commit_index(), log_.entries().durable());
  const bool has_to_save = wal_.snapshots().IsOverdue() && MayBeginSnapshot();
  if (has_more || has_to_save || reads_.is_wanted() || has_to_seal ||
      is_leader_gone_ || HasToCheck()) {
    return now_;
  }
  Time next = std::min({wal_.journal().NextDeadline(), again_at_, HandOverAt(),
                        lock_.at, own_disk_.ask_at});
  if (configuration_.members().listeners.Contains(config_.self)) {
    next = std::min(next, lists_.count_at);
  }
  if (gave_up_ != views_.current() && !configuration_.OtherVoters().empty() &&
      TakesPart()) {
    next = std::min(next, views_.current() <= over_ ? now_ : ImpatientAt());
    if (views_.IsNormal())
      next = std::min(next, times_.OverdueAt(wait_.begun_at));
  }
  const Duration interval = OwnInterval();
  if (reads_.waits()) next = std::min(next, reads_.asked_at() + interval);
  if (lacks_) next = std::min(next, behind_since_ + interval);
  return std::max(next, now_);
}

absl::Status Engine::Admission() const {
  if (configuration_.members().listeners.Contains(config_.self)) {
    return absl::UnavailableError(
        "this node has yet to get its data; ask another");
  }
  return wal_.snapshots().Admission();
}

std::optional<Leadership> Engine::Leads() const {
  // Who has started again does not lead the view in which it finds itself.
  const bool has_led = leader() == config_.self && !views_.MayLead();
  if (!views_.IsNormal() || has_led)
    return Leadership{std::nullopt, views_.current()};
  return Leadership{leader(), views_.current()};
}

Seq Engine::Watermark(NodeId origin) const {
  return log_.applied_sessions()[origin.value()].seq;
}

PeerView Engine::View(NodeId peer) const {
  const Peer& other = PeerOf(peer);
  return {.up = other.up,
          .watermarks = log_.entries().WritesUpTo(
              std::max(other.decided, compactor_.replicated_index()),
              log_.applied_index(), log_.applied_sessions())};
}

MemoryUse Engine::Memory() const {
  return {.open_payloads = proposals_.bytes(),
          .retained_payloads = log_.entries().bytes(),
          .journal = wal_.journal().size() * sizeof(Record) +
                     wal_.snapshots().payload_bytes()};
}

void Engine::Describe(StateListener& listener) const {
  listener.OnLine(
      "ordered", views_.IsNormal() ? "is in" : "comes to",
      absl::StrCat("view ", views_.current(), ", led by p", leader().value()));
  if (gave_up_ == views_.current()) {
    listener.OnLine("ordered", "leader", "is given up by this node");
  }
  if (!views_.IsNormal() && LineLeader() != config_.self) {
    const char* why = "was given up";
    if (pace_.IsSlow(now_)) why = "was slow";
    if (now_ >= times_.OverdueAt(wait_.begun_at)) why = "let nothing expire";
    if (views_.is_abandoned()) why = "broke a rule";
    if (!PeerOf(LineLeader()).up) why = "is out of reach";
    listener.OnLine("ordered", "last leader", why);
  }
  listener.OnLine("ordered", "log",
                  absl::StrCat("up to ", log_.last_index(), ", accepted up to ",
                               log_.accepted_index(), ", decided up to ",
                               log_.commit_index()));
  if (configuration_.pending().has_value()) {
    listener.OnLine(
        "ordered", "members",
        absl::StrCat("change with entry ", configuration_.pending_index(),
                     ", once enough nodes know"));
  }
}

absl::Status Engine::Recover(absl::Span<const Record> records,
                             std::vector<Delivery>& recovered) {
  absl::StatusOr<RecoveredState> state =
      RecoverState(config_, records, validator_, configuration_);
  if (!state.ok()) return state.status();
  for (const Record& record : records) {
    if (!wal_.Recover(record)) return NoSuchInstance(record);
    if (IsOfSnapshot(record.kind)) NoteSnapshotRecord(record);
  }
  log_.Restore(*state);
  views_.Restore(state->view, state->installed);
  vouched_ = std::move(state->endorsed);
  PeerOf(config_.self).safe_in = state->endorsed_view;
  disk_.Admit(state->disk, /*record=*/0);
  if (!state->is_admitted) disk_.Revoke();
  lists_.counted = configuration_.first_view().place.index;
  reads_.SetQuorums(configuration_.quorums());
  while (log_.applied_index() < log_.commit_index()) {
    const Entry& entry = log_.ApplyNext();

    if (entry.IsWrite())
      recovered.push_back(log_.DeliveryOf(log_.applied_index()));
  }
  if (log_.applied_index() > log_.entries().base())
    configuration_.NoteApplied(log_.entries().At(log_.applied_index()),
                               log_.applied_index());
  const bool goes = configuration_.pending().has_value() &&
                    configuration_.pending()->changed == config_.self;
  if (log_.applied_sessions()[config_.self.value()].disk > disk_.generation() &&
      !goes) {
    disk_.Revoke();
  }
  proposals_.Renew(
      log_.entries()
              .SessionsAt(log_.verified_index())[config_.self.value()]
              .life +
          1,
      now_);
  const bool is_alone = configuration_.OtherVoters().empty();
  if (!records.empty() && !is_alone) views_.Fence();
  if (views_.MayLead() && leader() == config_.self) views_.Lead();
  lock_.up_to = log_.locked_index();
  sealed_ = is_alone ? std::max(log_.accepted_index(), log_.entries().base())
                     : log_.last_index();
  if (!views_.IsNormal()) next_log_.statement = MyStatement();
  return absl::OkStatus();
}

void Engine::ForgetPeer(NodeId node) {
  PeerOf(node).ForgetWords();
  votes_.Forget(node);
}

}  // namespace distdb::ordered
