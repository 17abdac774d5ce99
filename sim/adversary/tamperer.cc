#include "sim/adversary/tamperer.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "core/base/mix.h"
#include "core/modes.h"
#include "sim/observe/json_fields.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kRuleLengths[] = {~uint64_t{0}, 32, 4, 1};
// A node that lies in most kinds never gets to lead a view.
constexpr uint64_t kKindsPerRule[] = {4, 2, 8};
constexpr uint64_t kRuleSeeds = uint64_t{1} << 32;

std::vector<NodeId> KeysOfLiars(const Plan& plan) {
  std::vector<NodeId> keys;
  for (const NodeId liar : plan.liars) keys.push_back(SignerOfLiar(plan, liar));
  return keys;
}

}  // namespace

Tamperer::Tamperer(const Plan* plan, Chooser* chooser, const Digester* digester,
                   FaultCounters* faults)
    : plan_(*plan),
      chooser_(*chooser),
      faults_(*faults),
      forger_(digester, KeysOfLiars(*plan)),
      mutator_(plan->nodes()),
      rule_length_(kRuleLengths[chooser->Choose(
          {.decision = Decision::kTamperLength}, std::size(kRuleLengths))]),
      kinds_per_rule_(kKindsPerRule[chooser->Choose(
          {.decision = Decision::kTamperDensity}, std::size(kKindsPerRule))]) {}

std::optional<Tamperer::ActiveRule> Tamperer::NextRule(Decision direction,
                                                       NodeId liar, NodeId peer,
                                                       const Message& message) {
  uint32_t zeros = message.instance.seq == Seq(0) ? 1 : 0;
  for (const NumberField& field : NumbersOf(message.kind)) {
    zeros = 2 * zeros + (field.Read(message.digest) == 0 ? 1 : 0);
  }
  const Shape shape{direction, message.kind, zeros};
  const uint64_t count = counts_[{shape, liar.value(), peer.value()}]++;
  const uint64_t phase = count / rule_length_;
  const auto [found, is_new] = rules_.try_emplace({shape, phase});
  uint64_t& rule = found->second;
  if (is_new)
    rule = chooser_.Choose({.decision = direction,
                            .message = message.kind,
                            .digest_class = zeros,
                            .occurrence = phase},
                           kRuleSeeds);
  if (rule % kinds_per_rule_ != 1) return std::nullopt;
  Dice dice(rule);
  const Dice details(Mix64(rule) + (dice.OneIn(2) ? count : 0));
  const NodeSet victims = dice.OneIn(2)
                              ? plan_.Replicas()
                              : plan_.Replicas() & NodeSet(Mix64(~rule));
  return ActiveRule{dice, details, victims, forged_[shape]};
}

// A lie may provoke an answer that provokes two more lies. So that such a storm dies
// down, forgeries have a budget, which grows with time. Each shape has its own, or the
// frequent ones would leave nothing for the rare.
bool Tamperer::MayForge(const ActiveRule& active) const {
  constexpr int64_t kBurst = 16;
  constexpr int64_t kWhileFaultsLast = 32;
  const Duration one_more_each =
      AtScaleOf(plan_.config.mode, 100 * kMillisecond);
  const Duration faulty = std::min(now_, plan_.heal_at).value();
  const int64_t budget =
      kBurst + faulty / (plan_.heal_at.value() / kWhileFaultsLast + 1) +
      (now_.value() - faulty) / one_more_each;
  return active.forged < budget;
}

FieldMutator::Key Tamperer::KeyOf(NodeId liar) const {
  return {liar, forger_.Placeholder(SignerOfLiar(plan_, liar))};
}

std::vector<Message> Tamperer::Forge(NodeId liar, MessageKind kind,
                                     const MessageField& original, bool is_own,
                                     ActiveRule& active) {
  Dice& dice = active.details;
  const int copies = active.strategy.OneOf({1, 1, 1, 1, 2, 4, 8, 16});
  // Each copy repeats the change to the one before, so that a number counts up.
  const bool counts = active.strategy.OneIn(4);
  const Dice first = dice;
  const FieldMutator::Key key = KeyOf(liar);
  std::vector<Message> lies;
  MessageField fields = original;
  for (int i = 0; i < copies; ++i) {
    if (counts) {
      dice = first;
    } else if (i > 0) {
      fields = original;
    }
    for (MessageField& field : fields.fields) {
      if (!is_own && field.type == MessageField::Type::kSignature &&
          dice.OneIn(2))
        field.bytes = key.signature;
    }
    for (int changes = dice.OneOf({is_own ? 1 : 0, 1, 1, 2, 3}); changes > 0;
         --changes) {
      mutator_.Mutate(fields, key, dice);
    }
    Message& lie =
        lies.emplace_back(dice.OneIn(16) ? MessageOfFields(kind, fields)
                                         : forger_.SignAgain(kind, fields));
    if (dice.OneIn(32) && lie.payload.size() > 0 && !CarriesJson(kind)) {
      lie.payload = Payload(std::string(
          lie.payload.bytes().substr(0, dice.Roll(lie.payload.size()))));
    }
    faults_.Count(FaultName::kMutatedField);
  }
  active.forged += copies;
  return lies;
}

std::vector<Message> Tamperer::Send(NodeId liar, NodeId to,
                                    const Message& message) {
  mutator_.Remember(message);
  const Message expected = forger_.Translate(to, message);
  std::optional<ActiveRule> active =
      NextRule(Decision::kTamperRule, liar, to, message);
  if (!active.has_value() || !active->victims.Contains(to)) return {expected};
  Dice& dice = active->strategy;
  if (dice.OneIn(5)) {
    faults_.Count(FaultName::kWithholding);
    return {};
  }
  if (!MayForge(*active)) return {expected};
  const Message* const earlier =
      dice.OneIn(5) ? mutator_.Earlier(message.kind, active->details) : nullptr;
  if (earlier != nullptr) faults_.Count(FaultName::kReplayedLie);
  std::vector<Message> lies =
      Forge(liar, message.kind,
            FieldsOfMessage(earlier != nullptr ? *earlier : expected),
            /*is_own=*/earlier == nullptr, *active);
  if (dice.OneIn(3)) {
    lies.insert(dice.OneIn(3) ? lies.begin() : lies.end(), expected);
  } else if (!dice.OneIn(4)) {
    forger_.NoteLie(to, message, lies.front());
  }
  return lies;
}

Tamperer::Reaction Tamperer::Receive(Time now, NodeId liar, NodeId from,
                                     const Message& message) {
  now_ = now;
  mutator_.Remember(message);
  std::optional<ActiveRule> active =
      NextRule(Decision::kTamperReaction, liar, from, message);
  if (!active.has_value()) return {};
  Dice& dice = active->strategy;
  if (dice.OneIn(8)) return {.is_ignored = active->victims.Contains(from)};
  if (dice.OneIn(2) || !MayForge(*active)) return {};
  const absl::Span<const MessageRow> kinds = RowOf(plan_.config.mode).messages;
  MessageKind kind = message.kind;
  MessageField fields = FieldsOfMessage(message);
  if (!kinds.empty() && !dice.OneIn(3)) {
    kind = kinds[active->details.Roll(kinds.size())].kind;
    const Message* const model = mutator_.Earlier(kind, active->details);
    // Only an example tells the fields of JSON.
    if (model == nullptr && CarriesJson(kind)) return {};
    const MessageField heard = std::exchange(
        fields, model != nullptr ? FieldsOfMessage(*model) : BlankFields(kind));
    FieldMutator::Adopt(heard, fields, active->details);
  }
  Reaction reaction{
      .to = dice.OneIn(2) ? NodeSet::Of(from) : active->victims,
      .messages = Forge(liar, kind, fields, /*is_own=*/false, *active)};
  active->forged += std::ssize(reaction.messages) * (reaction.to.size() - 1);
  return reaction;
}

std::vector<Message> Tamperer::Overhear(Time now, NodeId liar, NodeId to,
                                        const Message& message) {
  now_ = now;
  std::optional<ActiveRule> active =
      NextRule(Decision::kTamperRush, liar, to, message);
  if (!active.has_value() || !active->victims.Contains(to) ||
      !MayForge(*active))
    return {};
  return Forge(liar, message.kind, FieldsOfMessage(message), /*is_own=*/false,
               *active);
}

}  // namespace distdb::sim
