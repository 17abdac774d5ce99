#include "sim/adversary/ordered/tricks.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/ordered/disk_certificates.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/members.h"
#include "core/protocol/next_members.h"
#include "core/store/batch.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

using ordered::Index;
using ordered::Place;
using ordered::Purpose;
using ordered::View;

// By trick.
constexpr AdversaryName kPlayedBy[] = {
    AdversaryName::kEquivocation, AdversaryName::kTwins,
    AdversaryName::kWithholding,  AdversaryName::kWithholding,
    AdversaryName::kScheduler,    AdversaryName::kDoubleVotes,
    AdversaryName::kOtherStory,   AdversaryName::kFalseWatermarks,
    AdversaryName::kForgery,      AdversaryName::kForgery,
    AdversaryName::kFalseAnswers, AdversaryName::kFalseDeliveries,
    AdversaryName::kOtherStory,   AdversaryName::kMutation,
    AdversaryName::kOtherStory,   AdversaryName::kScheduler};
// By hardness: in how many of 1000 rounds a trick is played. Each lie that is found out ends a
// view, so most rounds have few.
constexpr uint64_t kPerMille[] = {0, 200, 400, 700};
// Divisible by the number of forms of each trick.
constexpr uint64_t kWays = 420;

// By Attack, from the first after kNone: its trick, and the form of that.
constexpr std::pair<Trick, uint64_t> kAttacks[] = {
    {Trick::kPads, 1}, {Trick::kPads, 2}, {Trick::kFalseAnswers, 3}};

// Kind 0: all.
constexpr MessageKind kWithheld[] = {MessageKind{0},       MessageKind::kOrder,
                                     MessageKind::kSeal,   MessageKind::kLeft,
                                     MessageKind::kAccept, MessageKind::kChoice,
                                     MessageKind::kSafe};

// With another last byte, where `behind` more follow.
Payload Altered(const Payload& payload, size_t behind = 0) {
  std::string bytes(payload.bytes());
  if (bytes.size() > behind) bytes[bytes.size() - behind - 1] ^= 1;
  return Payload(std::move(bytes));
}

// Well formed, and signed by nobody.
Payload BloatedEntry() {
  BatchBuilder batch;
  batch.Add({.key = "junk", .value = std::string(1'000, 'x')});
  return Payload(batch.Build(Timestamp(0)) +
                 std::string(sizeof(Signature::bytes), 's'));
}

// The log without its last entries, as far back as the chain goes.
Place Shortened(const ordered::Chain& chain, Index index, Index by) {
  const Index end = index - std::min(index, by);
  return chain.PlaceAt(std::clamp(end, chain.base(), chain.last()));
}

}  // namespace

Tricks::Tricks(Stage* stage, uint64_t round)
    : stage_(stage), members_change_(HasChanges(stage->plan())) {
  static_assert(std::size(kPlayedBy) == decltype(on_)().size());
  About about{.decision = Decision::kTrick, .occurrence = round};
  for (size_t i = 0; i < on_.size(); ++i) {
    about.digest_class = static_cast<uint32_t>(i);
    on_[i] = stage->Chance(about, kPerMille[stage->Hardness(kPlayedBy[i])]);
  }
  if (!stage->plan().corners) {
    on_.reset(static_cast<size_t>(Trick::kPads))
        .reset(static_cast<size_t>(Trick::kStopsClock));
  }
  const NodeSet replicas = stage->plan().Replicas();
  if (replicas.empty()) return;
  about = {.decision = Decision::kTrickVictim, .occurrence = round};
  victim_ = stage->ChooseNode(about, replicas);
  about.decision = Decision::kTrickWay;
  way_ = stage->Choose(about, kWays);
  if (const Attack attack = stage->plan().attack;
      attack != Attack::kNone && attack != Attack::kPatient) {
    const auto& [trick, way] = kAttacks[static_cast<size_t>(attack) - 1];
    on_[static_cast<size_t>(trick)] = true;
    way_ = way;
  }
  // In half of the rounds the victim is alone there.
  about.decision = Decision::kTwinSides;
  const bool is_alone = stage->Choose(about, 2) == 0;
  second_ = replicas.Where([&](NodeId node) {
    about.from = node;
    return node == victim_ || (!is_alone && stage->Choose(about, 2) == 1);
  });
}

size_t Tricks::FaceFor(NodeId node) const {
  const bool has_two = Has(Trick::kTwoFaces) || Has(Trick::kDeafFaces);
  return has_two && second_.Contains(node) ? 1 : 0;
}

Duration Tricks::Delay() const {
  if (!Has(Trick::kSlow)) return 0;
  const auto quarters = static_cast<Duration>(1 + way_ % 3);
  return stage_->plan().config.raft.election_timeout * quarters / 4;
}

bool Tricks::ShiftsClock(Time now) {
  if (!Has(Trick::kFalseClock)) return false;
  // A single jump stays within what the others tolerate.
  return way_ % 2 == 0 || IsChosenWrite(now);
}

bool Tricks::IsChosenWrite(Time now) {
  return now >= stage_->plan().heal_at && writes_led_++ == way_ % 7;
}

Signature Tricks::Sign(NodeId liar, Purpose purpose, View view,
                       const Place& place) const {
  const Config& config = stage_->plan().config;
  const DigestSigner signer(stage_->digester(),
                            SignerOfLiar(stage_->plan(), liar));
  const ordered::Notary notary{signer, *stage_->digester(), config.epoch,
                               ordered::Quorums(config.nodes)};
  return notary.Sign(purpose, view, place);
}

Message Tricks::SafeOf(NodeId liar, View view, const Place& place) const {
  const ordered::SignedPlace at{place, Sign(liar, Purpose::kSafe, view, place)};
  return Tell(ordered::Safe{view, place.index}, stage_->IdOf(liar, Seq(view)),
              Payload(WriteSigned(at)));
}

Message Tricks::SealOf(NodeId liar, View view, const Place& place) const {
  const ordered::SignedPlace at{place,
                                Sign(liar, Purpose::kOrder, view, place)};
  return Tell(ordered::Seal{view, place.index}, stage_->IdOf(liar, Seq(view)),
              Payload(WriteSigned(at)));
}

std::optional<Message> Tricks::Hear(const Message& message) const {
  if (message.kind != MessageKind::kPropose) return message;
  if (Has(Trick::kLeavesOut) && message.instance.origin == victim_) {
    stage_->Count(FaultName::kWithholding);
    return std::nullopt;
  }
  Message heard = message;
  if (Has(Trick::kForges) && way_ % 2 == 0 && heard.instance.seq != Seq(0)) {
    stage_->Count(FaultName::kForgery);
    heard.payload = Altered(heard.payload, sizeof(Signature::bytes));
  }
  return heard;
}

std::optional<Message> Tricks::Flatter(NodeId liar, NodeId from,
                                       const Message& message) const {
  if (!Has(Trick::kFlatters) || !second_.Contains(from)) return std::nullopt;
  // That is no vote. The tamperer could turn the reply into a query, which is answered with the
  // same certificate, and no budget would end the exchange.
  if (ordered::IsDiskCertificate(message)) return std::nullopt;
  if (message.kind == MessageKind::kSafe) {
    const auto safe = ReadNumbers<ordered::Safe>(message.digest);
    ByteReader reader(message.payload.bytes());
    return SafeOf(liar, safe.view, {safe.index, ordered::ReadDigest(reader)});
  }
  if (message.kind != MessageKind::kAccept) return std::nullopt;
  stage_->Count(FaultName::kDoubleVote);
  auto accept = ReadNumbers<ordered::Accept>(message.digest);
  accept.locked = accept.index;
  if (Has(Trick::kBoasts)) accept.decided = accept.index;
  return Tell(accept, stage_->IdOf(liar, Seq(accept.view)), message.payload);
}

std::vector<Message> Tricks::HandOutFalseLog(const Message& message) const {
  if (message.kind != MessageKind::kAsk) return {};
  const auto ask = ReadNumbers<ordered::Ask>(message.digest);
  ByteReader reader(message.payload.bytes());
  if (Place{ask.index, ordered::ReadDigest(reader)} != false_end_) return {};
  std::vector<Message> answers = false_log_;
  std::erase_if(answers, [&](const Message& each) {
    return ReadNumbers<ordered::Order>(each.digest).index <= ask.after;
  });
  for (Message& answer : answers) {
    auto order = ReadNumbers<ordered::Order>(answer.digest);
    order.asked = ask.number;
    answer.digest = WriteNumbers(order);
  }
  return answers;
}

std::optional<ChangeMembers> Tricks::ForgeList(const Replica& replica) const {
  if (!members_change_ || !Has(Trick::kForges)) return std::nullopt;
  Members next = *replica.replicator().LastMembers();
  if (!next.voters.Contains(victim_)) return std::nullopt;
  stage_->Count(FaultName::kForgery);
  // The first list names no machines.
  for (const NodeId node : next.All()) next.machines.try_emplace(node);
  next = ListWithout(std::move(next), victim_);
  const Config& config = replica.config();
  std::string signature;
  ordered::AppendSignature(signature, config.signer->Sign(OperatorsText(
                                          config.epoch, WriteMembers(next))));
  return ChangeMembers{std::move(next), std::move(signature)};
}

std::vector<Message> Tricks::Say(const Replica& replica, NodeId to,
                                 const Message& message) {
  const MessageKind kind = message.kind;
  const MessageKind withheld = kWithheld[way_ % std::size(kWithheld)];
  if (Has(Trick::kWithholds) && second_.Contains(to) &&
      (withheld == kind || withheld == MessageKind{0} ||
       (withheld == MessageKind::kOrder && kind == MessageKind::kSlice))) {
    stage_->Count(FaultName::kWithholding);
    return {};
  }
  if (Has(Trick::kFlatters) && kind == MessageKind::kAccept) return {};
  if (Has(Trick::kPads) && kind == MessageKind::kLooked) return {};
  std::vector<Message> said = {message};
  if (Has(Trick::kDenies) && kind == MessageKind::kLeft) Deny(replica, said);
  if (Has(Trick::kForges) && way_ % 2 == 1) Repeat(replica, said);
  if (Has(Trick::kFalseAnswers)) AnswerFalsely(said.front());
  if (Has(Trick::kFalseViews) && kind == MessageKind::kChoice) {
    ChooseFalsely(replica, said);
  }
  if (Has(Trick::kFalseViews) && kind == MessageKind::kLeft) {
    BeginFalsely(replica, said);
  }
  if (Has(Trick::kFalseViews) && members_change_ &&
      kind == MessageKind::kSeal) {
    const auto seal = ReadNumbers<ordered::Seal>(message.digest);
    ByteReader reader(message.payload.bytes());
    const View view = ordered::FirstViewOf(ordered::ListOf(seal.view) + 1);
    const Place signed_now{seal.index, ordered::ReadDigest(reader)};
    const Place place = way_ % 2 == 0 ? signed_now : Place();
    said.push_back(SafeOf(replica.config().self, view, place));
  }
  if (Has(Trick::kRenumbers) && kind == MessageKind::kOrder &&
      message.instance.seq == Seq(0) && second_.Contains(to)) {
    stage_->Count(FaultName::kForgery);
    auto order = ReadNumbers<ordered::Order>(message.digest);
    order.life += 100;
    said.front().digest = WriteNumbers(order);
  }
  if (Has(Trick::kTakesBack) && kind == MessageKind::kAccept) {
    TakeBack(replica, said);
  }
  if (Has(Trick::kPads)) Pad(replica, to, said);
  if (Has(Trick::kBoasts)) Boast(said);
  return said;
}

void Tricks::Deny(const Replica& replica, std::vector<Message>& said) const {
  stage_->Count(FaultName::kOtherStory);
  const Config& config = replica.config();
  const ordered::Notary notary{*config.signer, *config.digester, config.epoch,
                               ordered::Quorums(config.nodes)};
  const View view = ReadNumbers<ordered::Left>(said.front().digest).view;
  // It knows of no view but the first, or it has seen the last one begin.
  const ordered::Beginning& begun =
      ordered::Inspector(replica.replicator()).begun();
  ordered::Statement nothing;
  if (way_ % 2 == 1 && begun.view < view) nothing.begun = begun;
  said.front().payload = Payload(WriteStatement(notary, view, nothing));
}

void Tricks::Boast(std::vector<Message>& said) const {
  Message& message = said.front();
  const InstanceId self = message.instance;
  if (message.kind == MessageKind::kLooked) {
    auto looked = ReadNumbers<ordered::Looked>(message.digest);
    looked.index = way_ % 3 == 0 ? ~Index{0} : 0;
    message.digest = WriteNumbers(looked);
  } else if (message.kind == MessageKind::kAccept) {
    auto accept = ReadNumbers<ordered::Accept>(message.digest);
    accept.locked = accept.index;
    accept.decided = accept.index + way_ % 2;
    message.digest = WriteNumbers(accept);
    said.push_back(Tell(ordered::GiveUp{accept.view}, self));
    if (way_ % 5 == 0) {
      said.push_back(Tell(ordered::Left{accept.view + 3}, self, Payload("?")));
    }
  } else {
    return;
  }
  stage_->Count(FaultName::kFalseWatermark);
}

void Tricks::Repeat(const Replica& replica, std::vector<Message>& said) {
  const Message message = said.front();
  if (message.kind == MessageKind::kOrder) last_order_ = message;
  if (message.kind != MessageKind::kSeal || !last_order_.has_value()) return;
  const auto seal = ReadNumbers<ordered::Seal>(message.digest);
  auto order = ReadNumbers<ordered::Order>(last_order_->digest);
  if (order.view != seal.view || order.index != seal.index) return;
  stage_->Count(FaultName::kForgery);
  const InstanceId& id = last_order_->instance;
  ByteReader reader(message.payload.bytes());
  const Place place{
      ++order.index,
      ordered::Extend(*stage_->digester(), ordered::ReadDigest(reader),
                      stage_->DigestOf(id, last_order_->payload))};
  said.push_back(Tell(order, id, last_order_->payload));
  said.push_back(SealOf(replica.config().self, seal.view, place));
}

void Tricks::AnswerFalsely(Message& message) const {
  if (message.kind == MessageKind::kKnow) {
    auto know = ReadNumbers<ordered::Know>(message.digest);
    if (know.answer == ordered::Know::kIsKnown) {
      know = {ordered::Know::kIsNew, 0};
    } else if (know.answer == ordered::Know::kIsNew) {
      know = {ordered::Know::kIsKnown, 1};
    }
    message.digest = WriteNumbers(know);
  } else if (message.kind == MessageKind::kOrder) {
    if (ReadNumbers<ordered::Order>(message.digest).asked == 0) return;
    const bool bloats = way_ % 3 == 0 && message.instance.seq != Seq(0);
    message.payload = bloats
                          ? BloatedEntry()
                          : Altered(message.payload, sizeof(Signature::bytes));
  } else if (message.kind == MessageKind::kPiece) {
    // It lacks all its keys, and is well formed; or it is not.
    message.payload =
        way_ % 4 != 0 ? Payload(std::string()) : Altered(message.payload);
    if (way_ % 4 == 1) message.payload = BloatedEntry();
  } else if (message.kind == MessageKind::kSlice ||
             (message.kind == MessageKind::kSeal && way_ % 5 == 0)) {
    message.payload = Altered(message.payload);
  } else if (message.kind == MessageKind::kVouch && way_ % 2 == 0) {
    std::optional<ordered::State> state =
        ordered::ReadState(message.payload.bytes(), stage_->plan().nodes());
    if (!state.has_value()) return;
    // Its own pieces fit where it lies about the sessions alone.
    if (way_ % 4 == 0) ++state->sum.bytes[0];
    ++state->sessions[victim_.value()].seq;
    message.payload = Payload(WriteState(*state));
  } else {
    return;
  }
  stage_->Count(FaultName::kFalseAnswer);
}

void Tricks::ChooseFalsely(const Replica& replica,
                           std::vector<Message>& said) const {
  stage_->Count(FaultName::kFalseDelivery);
  Message& message = said.front();
  const auto choice = ReadNumbers<ordered::Choice>(message.digest);
  const NodeId liar = replica.config().self;
  const Place place =
      Shortened(ordered::Inspector(replica.replicator()).chain(), choice.index,
                1 + way_ % 3);
  std::string payload = ordered::WriteSigned(
      {place, Sign(liar, Purpose::kOrder, choice.view, place)});
  // With the true statements, or with none.
  if (way_ % 4 != 0)
    payload += std::string(message.payload.bytes().substr(payload.size()));
  message = Tell(ordered::Choice{choice.view, place.index}, message.instance,
                 Payload(std::move(payload)));
  said.push_back(SafeOf(liar, choice.view, place));
}

void Tricks::BeginFalsely(const Replica& replica,
                          std::vector<Message>& said) const {
  stage_->Count(FaultName::kFalseDelivery);
  const ordered::Inspector engine(replica.replicator());
  ordered::Beginning begun = engine.begun();
  begun.view = ReadNumbers<ordered::Left>(said.front().digest).view;
  if (way_ % 3 != 0) {
    begun.place = Shortened(engine.chain(), engine.decided(), 1);
    begun.safes.clear();
    for (const NodeId liar : stage_->plan().liars) {
      begun.safes.emplace_back(
          liar, Sign(liar, Purpose::kSafe, begun.view, begun.place));
    }
    if (way_ % 3 == 2) begun.safes.push_back(begun.safes.back());
  }
  std::string payload;
  AppendBeginning(payload, begun);
  said.push_back(Tell(ordered::Begun{begun.view, begun.place.index},
                      said.front().instance, Payload(std::move(payload))));
}

void Tricks::TakeBack(const Replica& replica, std::vector<Message>& said) {
  const ordered::Inspector engine(replica.replicator());
  const ordered::Beginning& begun = engine.begun();
  const NodeId liar = replica.config().self;
  if (engine.notary().quorums.LeaderOf(begun.view) != liar ||
      engine.decided() >= begun.place.index) {
    return;
  }
  stage_->Count(FaultName::kOtherStory);
  // It opens one session after the other, as it can sign nothing of others.
  constexpr uint32_t kFirstLife = 1'000'000;

  false_log_.clear();
  false_end_ = engine.chain().PlaceAt(engine.decided());
  for (uint32_t life = kFirstLife; false_end_.index <= engine.chain().last();
       ++life) {
    AppendOpening(liar, begun.view, life);
  }
  said.push_back(SealOf(liar, begun.view, false_end_));
}

void Tricks::AppendOpening(NodeId liar, View view, uint32_t session) {
  const InstanceId id = stage_->IdOf(liar, Seq(0));
  std::string bytes = ordered::WriteOpening(0, session, /*has_new_disk=*/false);
  const Place content{0, stage_->DigestOf(id, Payload(bytes))};
  ordered::AppendSignature(bytes,
                           Sign(liar, Purpose::kWrite, session, content));
  const Payload entry(std::move(bytes));
  false_end_ = {false_end_.index + 1,
                ordered::Extend(*stage_->digester(), false_end_.digest,
                                stage_->DigestOf(id, entry))};
  false_log_.push_back(Tell(
      ordered::Order{.view = view, .life = session, .index = false_end_.index},
      id, entry));
}

void Tricks::Pad(const Replica& replica, NodeId to,
                 std::vector<Message>& said) {
  constexpr Index kEntriesMax = 64;
  const Message message = said.front();
  const bool is_initial = way_ % 2 == 0;
  if (message.kind != (is_initial ? MessageKind::kChoice : MessageKind::kSeal))
    return;
  const ordered::Inspector engine(replica.replicator());
  const NodeId liar = replica.config().self;
  const ordered::Quorums quorums = engine.notary().quorums;
  // Both kinds begin alike.
  const auto [view, index] = ReadNumbers<ordered::Seal>(message.digest);
  ByteReader reader(message.payload.bytes());
  const Place head = ordered::ReadSigned(index, reader).place;
  if (quorums.LeaderOf(view) != liar || !engine.chain().Has(head)) return;
  if (!is_initial &&
      (to != victim_ || std::exchange(padded_view_, view) == view))
    return;
  stage_->Count(FaultName::kOtherStory);
  false_log_.clear();
  false_end_ = head;
  const sequence::Log& log = engine.log();
  for (Index i = log.base() + 1; is_initial && i <= head.index; ++i) {
    const sequence::Entry& entry = log.At(i);
    false_log_.push_back(
        Tell(ordered::Order{.view = view, .life = entry.life, .index = i},
             entry.instance, entry.payload));
  }
  // A whole window, or more than a correct node may take.
  const Index count = std::min(
      kEntriesMax, ordered::UncommittedEntriesMax(replica.config(), quorums) *
                       (way_ % 3 == 0 ? 16 : 1));
  for (uint32_t i = 1; i <= count; ++i)
    AppendOpening(liar, view, log.SessionOf(liar).life + i);
  const Message seal = SealOf(liar, view, false_end_);
  if (is_initial) {
    said.front() =
        Tell(ordered::Choice{view, false_end_.index}, message.instance,
             Payload(absl::StrCat(seal.payload.bytes(),
                                  reader.ReadBytes(reader.remaining()))));
    said.push_back(SafeOf(liar, view, false_end_));
  } else {
    said.insert(said.end(), false_log_.begin(), false_log_.end());
    said.push_back(seal);
  }
}

}  // namespace distdb::sim
