#include "sim/adversary/tamperer.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "core/kinds.h"
#include "core/mix.h"
#include "core/payload.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kRuleLengths[] = {~uint64_t{0}, 32, 4, 1};
// One kind in so many is attacked. More would keep the Byzantine nodes from ever
// leading a view.
constexpr uint64_t kKindsPerRule = 4;
constexpr uint64_t kRuleSeeds = uint64_t{1} << 32;
constexpr size_t kRememberedMax = 256;
// A lie may provoke an answer that provokes two more lies. So that such a storm
// dies down, only one in kThinning messages is changed after the first kBurst.
constexpr uint64_t kBurst = 256;
constexpr uint64_t kThinning = 16;

std::vector<NodeId> KeysOfLiars(const Plan& plan) {
  std::vector<NodeId> keys;
  for (const NodeId liar : plan.liars) keys.push_back(SignerOfLiar(plan, liar));
  return keys;
}

// Small steps get past most validation, so they come most often.
uint64_t Nearby(uint64_t number, uint64_t other, Dice& dice) {
  const uint64_t values[] = {number + 1,
                             number - 1,
                             number + 1 + dice.Roll(8),
                             number - 1 - dice.Roll(8),
                             other,
                             0,
                             number + (uint64_t{1} << dice.Roll(32)),
                             ~dice.Roll(2)};
  return values[dice.Roll(std::size(values))];
}

}  // namespace

Tamperer::Tamperer(const Plan* plan, Chooser* chooser, const Digester* digester,
                   FaultCounters* faults)
    : plan_(*plan),
      chooser_(*chooser),
      faults_(*faults),
      editor_(digester, KeysOfLiars(*plan)),
      rule_length_(kRuleLengths[chooser->Choose(
          {.decision = Decision::kTamperLength}, std::size(kRuleLengths))]) {}

void Tamperer::Remember(const Message& message) {
  std::vector<Message>& history = history_[message.kind];
  if (!history.empty() && history.back() == message) return;
  // The oldest ones stay: they are of earlier views and processes.
  if (history.size() == kRememberedMax) {
    history.erase(history.begin() + kRememberedMax / 4,
                  history.begin() + kRememberedMax / 2);
  }
  history.push_back(message);
}

uint64_t Tamperer::NextRule(NodeId from, NodeId to, MessageKind kind) {
  const uint64_t phase = sent_[{from, to, kind}]++ / rule_length_;
  const auto [rule, is_new] = rules_.try_emplace({kind, phase});
  if (is_new) {
    const uint64_t answer = chooser_.Choose({.decision = Decision::kTamperRule,
                                             .message = kind,
                                             .occurrence = phase},
                                            kRuleSeeds);
    rule->second = answer % kKindsPerRule == 1 ? answer : 0;
  }
  return rule->second;
}

std::vector<Message> Tamperer::Apply(NodeId from, NodeId to,
                                     const Message& message) {
  Remember(message);
  const uint64_t rule = NextRule(from, to, message.kind);
  Dice dice(rule);
  const bool spares = dice.Roll(3) != 0 && (Mix64(rule) >> to.value() & 1) != 0;
  if (rule == 0 || spares) return {message};
  if (dice.Roll(6) == 0) {
    faults_.Count(FaultName::kWithholding);
    return {};
  }
  const uint64_t sent = sent_.at({from, to, message.kind});
  if (sent > kBurst && sent % kThinning != 0) return {message};
  const std::vector<Message>& history = history_[message.kind];
  const Message& earlier = history[dice.Recent(history.size())];
  const uint64_t company = dice.Roll(4);
  const bool replays = dice.Roll(3) == 0;
  const uint64_t changes = dice.Roll(2) + (replays ? 0 : 1);
  const bool signs = changes > 0 && dice.Roll(8) != 0;
  faults_.Count(replays ? FaultName::kReplayedLie : FaultName::kMutatedField);
  Message lie = replays ? earlier : message;
  for (uint64_t i = 0; i < changes; ++i) {
    Mutate(from, lie, replays ? message : earlier, dice);
  }
  if (signs) SignAgain(lie);
  if (company == 0) return {lie, message};
  if (company == 1) return {message, lie};
  return {lie};
}

void Tamperer::Mutate(NodeId from, Message& message, const Message& other,
                      Dice& dice) const {
  const NumberFields& numbers = NumbersOf(message.kind);
  InstanceId& id = message.instance;
  if (message.payload.has_value() && dice.Roll(2) == 0) {
    std::string bytes(message.payload.bytes());
    editor_.Edit(bytes, other.payload.bytes(), SignerOfLiar(plan_, from), dice);
    message.payload = Payload(std::move(bytes));
  } else if (numbers.size() > 0 && dice.Roll(6) != 0) {
    const NumberField& field = numbers.begin()[dice.Roll(numbers.size())];
    field.Write(
        Nearby(field.Read(message.digest), field.Read(other.digest), dice),
        message.digest);
  } else if (CarriesDigest(message.kind) && dice.Roll(2) == 0) {
    message.digest = other.digest;
  } else if (dice.Roll(2) == 0) {
    id.origin = NodeId(
        static_cast<uint32_t>(Nearby(id.origin.value(), from.value(), dice)));
  } else {
    id.seq = Seq(Nearby(id.seq.value(), other.instance.seq.value(), dice));
  }
}

void Tamperer::SignAgain(Message& message) const {
  if (!message.payload.has_value()) return;
  uint64_t context =
      Mix64(message.instance.seq.value()) + message.instance.origin.value();
  for (const uint8_t byte : message.digest.bytes) {
    context = Mix64(context) + byte;
  }
  std::string bytes(message.payload.bytes());
  editor_.SignAgain(bytes, context);
  message.payload = Payload(std::move(bytes));
}

}  // namespace distdb::sim
