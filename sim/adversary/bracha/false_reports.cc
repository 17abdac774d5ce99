#include "sim/adversary/bracha/false_reports.h"

#include <algorithm>
#include <utility>

#include "core/store/entry_codec.h"
#include "sim/adversary/named_signer.h"

namespace distdb::sim {

void FalseReports::Overhear(NodeId from, const std::string& bytes) {
  std::optional<epoch::Response> response =
      epoch::Decode<epoch::Response>(bytes);
  if (!response.has_value()) return;
  const uint32_t number = response->configuration;
  overheard_[number][from] = *std::move(response);
}

std::optional<epoch::Directive> FalseReports::OldDirective(Dice& dice) const {
  if (directives_.empty()) return std::nullopt;
  return directives_[dice.Recent(directives_.size())];
}

void FalseReports::Garble(epoch::Response& response, Dice& dice) const {
  switch (dice.Roll(7)) {
    case 0:
      response.watermarks[dice.Roll(response.watermarks.size())] =
          Seq(dice.OneOf<uint64_t>({0, 1, 1'000'000, ~uint64_t{0}}));
      break;
    case 1:
      response.watermarks.pop_back();
      break;
    case 2:
      response.last_proposal = Seq(~uint64_t{0});
      response.batch_received = ~uint64_t{0};
      break;
    case 3:
      response.report = {.total_bytes = 3, .bytes = "bad"};
      break;
    case 4:
      response.last_switch = OldDirective(dice);
      break;
    case 5:
      // The admin key has signed neither.
      response.promised = response.last_switch = OldDirective(dice);
      if (!response.promised.has_value()) break;
      response.promised->ballot.number = ~uint64_t{0};
      response.last_switch->kind = epoch::Directive::Kind::kSwitch;
      break;
    default:
      response.has_data = response.has_disk_room = false;
  }
}

FalseReports::Answer FalseReports::Respond(const std::string& key,
                                           const epoch::Query& query,
                                           Dice of_ballot, Dice dice) {
  for (const auto* const directive : {&query.last_switch, &query.directive}) {
    if (directive->has_value() &&
        std::ranges::count(directives_, **directive) == 0)
      directives_.push_back(**directive);
  }
  enum Tactic : uint8_t {
    kHide,
    kShowOld,
    kInvent,
    kNeverReport,
    kGarble,
    kReplay,
    kSilence
  };
  const Tactic tactic =
      of_ballot.OneOf({kHide, kHide, kHide, kShowOld, kInvent, kNeverReport,
                       kGarble, kReplay, kSilence});
  const auto& overheard = overheard_[epoch::NumberAfter(query.last_switch)];
  if (overheard.empty() || tactic == kSilence) return {};
  auto model = overheard.begin();
  for (uint64_t i = of_ballot.Roll(overheard.size()); i > 0; --i) ++model;
  epoch::Response response = model->second;
  if (tactic == kReplay) return {epoch::Encode(response)};

  response.nonce = query.nonce;
  response.sequence = query.sequence;
  response.key = key;
  response.last_switch = query.last_switch;
  response.promised = query.directive;
  response.accepted.reset();
  // Preferably a proposal, which the command might complete.
  for (int tries = 0; tactic == kShowOld && tries < 8; ++tries) {
    response.accepted = OldDirective(of_ballot);
    if (response.accepted.has_value() &&
        response.accepted->kind == epoch::Directive::Kind::kPropose)
      break;
  }
  response.last_proposal = Seq(0);
  response.is_idle = response.has_data = response.has_disk_room = true;
  response.report.reset();
  response.keeps.reset();
  if (tactic != kNeverReport && query.directive.has_value()) {
    std::string report;
    if (tactic == kInvent) {
      const Timestamp timestamp =
          of_ballot.OneOf({kTimestampsEnd - 1, Timestamp(1)});
      AppendEntry(
          report, kInventedKey,
          {.version = {timestamp, NodeId(0), Seq(1)}, .value = kInventedValue});
    }
    response.report = {.total_bytes = report.size(), .bytes = report};
    response.keeps = query.directive->ballot;
  }
  if (tactic == kGarble) Garble(response, dice);
  epoch::Sign(NamedSigner(digester_, key), response);
  return {epoch::Encode(response), tactic == kInvent};
}

}  // namespace distdb::sim
