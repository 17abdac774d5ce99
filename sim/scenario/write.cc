#include "sim/scenario/write.h"

#include <cstddef>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "core/modes.h"
#include "core/store/batch.h"
#include "google/protobuf/descriptor.h"
#include "sim/narration/phrases.h"
#include "sim/observe/message_fields.h"
#include "sim/plan/adversary_names.h"
#include "sim/plan/settings.h"
#include "sim/scenario/scenario.pb.h"
#include "sim/scenario/words.h"
#include "sim/scenario/writer.h"

namespace distdb::sim {
namespace {

constexpr Duration kLinkDelay = kMillisecond;

// Settings for which the message has a field, and which are others in `is` than
// in `was`.
template <typename T>
void AddSettings(const google::protobuf::Descriptor* message,
                 absl::Span<const Setting<T>> settings, const T& is,
                 const T& was, Fields& fields) {
  for (const Setting<T>& setting : settings) {
    const int64_t value = setting.get(is);
    if (value == setting.get(was)) continue;
    if (message->FindFieldByName(setting.name) == nullptr) continue;
    if (setting.kind == Setting<T>::Kind::kTime) {
      fields.Time(setting.name, value);
    } else if (setting.kind == Setting<T>::Kind::kSwitch) {
      fields.Symbol(setting.name, value != 0 ? "true" : "false");
    } else {
      fields.Number(setting.name, static_cast<uint64_t>(value));
    }
  }
}

Fields NetworkOf(const Plan& plan) {
  const NetworkPlan& network = plan.network;
  const auto n = static_cast<size_t>(plan.nodes());
  // The delay of most links, which is that of the first one that has another
  // end.
  const Duration common = n > 1 ? network.link_delay[1] : kLinkDelay;
  Fields text;
  if (common != kLinkDelay) text.Time("delay", common);
  const auto of = [](const std::vector<Duration>& times, size_t i) {
    return times.empty() ? Duration{0} : times[i];
  };
  for (size_t i = 0; i < n * n; ++i) {
    const Duration delay = network.link_delay[i];
    const Duration slow_by = of(network.slow_by, i);
    const Duration byte_time = of(network.byte_time, i);
    const DelayShape shape = network.delay_shape.empty()
                                 ? DelayShape::kUniform
                                 : network.delay_shape[i];
    // (No message goes from a node to itself.)
    const bool differs = delay != common || slow_by > 0 || byte_time > 0 ||
                         shape != DelayShape::kUniform;
    if (i / n == i % n || !differs) continue;
    Fields link;
    link.Node("from", NodeId(static_cast<uint32_t>(i / n)));
    link.Node("to", NodeId(static_cast<uint32_t>(i % n)));
    if (delay != common) link.Time("delay", delay);
    if (slow_by > 0) link.Time("slow_by", slow_by);
    if (byte_time > 0) link.Time("byte_time", byte_time);
    if (shape != DelayShape::kUniform)
      link.Symbol("shape", scenario::Link::Shape_Name(static_cast<int>(shape)));
    text.Message("link", link);
  }
  if (network.backlog_max != NetworkPlan().backlog_max) {
    text.Time("backlog_max", network.backlog_max);
  }
  return text;
}

void AddNamed(absl::string_view field, absl::Span<const Setting<Plan>> rows,
              const Plan& plan, Fields& fields) {
  for (const Setting<Plan>& row : rows) {
    if (row.get(plan) == 0) continue;
    Fields named;
    named.Word("name", row.name);
    named.Number("value", static_cast<uint64_t>(row.get(plan)));
    fields.Message(field, named);
  }
}

void AddChance(const Scenario& scenario, Fields& fields) {
  if (!scenario.seed.has_value()) return;
  const Plan& plan = scenario.plan;
  Fields chance;
  chance.Number("seed", *scenario.seed);
  AddSettings(scenario::Chance::descriptor(), ChanceSettings(), plan,
              PlanOfEmptyFile(), chance);
  if (plan.liars_improvise)
    AddNamed("adversary", AdversarySettings(), plan, chance);
  AddNamed("rare_event", RareEventSettings(), plan, chance);
  fields.Message("chance", chance);
}

void AddClocks(const Scenario& scenario, Fields& fields) {
  const Plan& plan = scenario.plan;
  for (const NodeId node : NodeSet::FirstN(plan.nodes())) {
    // Without chance, a scenario lists what a Byzantine node says, and when.
    const bool is_byzantine = plan.liars.Contains(node);
    if (is_byzantine && !scenario.seed.has_value()) continue;
    const size_t i = node.value();
    Fields clock;
    clock.Node("node", node);
    if (plan.wall_offset[i] > 0) clock.Time("ahead", plan.wall_offset[i]);
    if (plan.wall_offset[i] < 0) clock.Time("behind", -plan.wall_offset[i]);
    if (plan.drift_ppm[i] != 0) {
      clock.Symbol("drift_ppm", absl::StrCat(plan.drift_ppm[i]));
    }
    if (plan.wall_offset[i] != 0 || plan.drift_ppm[i] != 0) {
      fields.Message("clock", clock);
    }
    if (is_byzantine) continue;
    Fields loop;
    loop.Node("node", node);
    if (plan.turn_time[i] > 0) loop.Time("turn_time", plan.turn_time[i]);
    if (plan.step_time[i] > 0) loop.Time("step_time", plan.step_time[i]);
    if (plan.turn_time[i] > 0 || plan.step_time[i] > 0) {
      fields.Message("loop", loop);
    }
  }
}

void AddImprovisation(const Scenario& scenario, Fields& fields) {
  const Plan& plan = scenario.plan;
  fields.Flag("liars_improvise", plan.liars_improvise);
  if (!plan.liars_improvise) return;
  if (plan.attack != Attack::kNone) {
    fields.Symbol("attack", scenario::Scenario::Attack_Name(
                                static_cast<int>(plan.attack)));
  }
  if (scenario.seed.has_value()) return;  // `chance` has the adversaries.
  bool is_default = true;
  const AdversarySet schemers = AdversarySet::Schemers();
  for (size_t i = 0; i < kAdversaries; ++i) {
    const AdversaryName name{static_cast<uint8_t>(i)};
    is_default = is_default && plan.adversaries.Has(name) == schemers.Has(name);
  }
  for (size_t i = 0; i < kAdversaries && !is_default; ++i) {
    const AdversaryName name{static_cast<uint8_t>(i)};
    if (plan.adversaries.Has(name)) {
      fields.Word("improvise", AdversaryText(name));
    }
  }
}

void AddLeftOut(const Plan& plan, Fields& fields) {
  static constexpr absl::string_view kHows[] = {
      "DOWN", "CUT_OFF", "MUTE", "DEAF", "ONE_LINK", "FULL_DISK"};
  for (const LeftOut& out : plan.left_out) {
    Fields left_out;
    left_out.Node("node", out.node);
    if (out.how != LeftOut::How::kDown) {
      left_out.Symbol("how", kHows[static_cast<size_t>(out.how)]);
    }
    fields.Message("left_out", left_out);
  }
}

// The batch that the value is, or its bytes.
Fields ValueOf(const std::string& name, const Payload& payload) {
  Fields text;
  text.Word("name", name);
  Fields writes;
  BatchBuilder again;
  const absl::StatusOr<BatchView> batch = DecodeBatch(payload.bytes());
  if (batch.ok()) {
    for (const bool puts : {true, false}) {
      for (const MutationView& mutation : batch->mutations) {
        if ((mutation.kind == MutationKind::kPut) != puts) continue;
        Fields write;
        write.Word("key", mutation.key);
        if (puts) write.Bytes("value", mutation.value);
        Expiry expiry;
        if (mutation.expires_at != kNoExpiry) {
          expiry = {Expiry::Kind::kAt, mutation.expires_at};
        }
        AddExpiry(expiry, write);
        writes.Message(puts ? "put" : "delete", write);
        again.Add({.kind = mutation.kind,
                   .key = std::string(mutation.key),
                   .value = std::string(mutation.value),
                   .expiry = expiry});
      }
    }
    if (again.Build(batch->timestamp) == payload.bytes()) {
      text.Append(writes);
      if (batch->timestamp != Timestamp(1)) {
        text.Number("timestamp", batch->timestamp.value());
      }
      return text;
    }
  }
  text.Bytes("bytes", payload.bytes());
  return text;
}

void AddMode(Mode mode, Fields& head) {
  if (mode == Config().mode) return;
  const absl::string_view name = RowOf(mode).name;
  const std::string word = absl::AsciiStrToUpper(name);
  scenario::Scenario::Mode known{};
  if (scenario::Scenario::Mode_Parse(word, &known)) {
    head.Symbol("mode", word);
  } else {
    head.Word("other_mode", name);
  }
}

// Decodes a value that the file holds as bytes, by the first message that carries it.
void CommentOnFields(const Payload& payload, Writer& writer) {
  for (const Action& action : writer.scenario().plan.actions) {
    const Say* const say = std::get_if<Say>(&action.body);
    if (say == nullptr || say->message.payload != payload ||
        RowOfKind(say->message.kind).layout == nullptr)
      continue;
    writer.Comment(absl::StrCat(MessageKindName(say->message.kind), " ",
                                DescribePayloadFields(say->message)));
    if (say->original.has_value())
      writer.Comment("The adversary changed " +
                     DescribeChanges(*say->original, say->message));
    return;
  }
}

}  // namespace

void WriteCluster(Writer& writer) {
  const Scenario& scenario = writer.scenario();
  const Plan& plan = writer.plan();
  Fields head;
  head.Word("name", scenario.name);
  if (!scenario.intent.empty()) head.Sentence("intent", scenario.intent);
  head.Number("nodes", static_cast<uint64_t>(plan.nodes()));
  if (!plan.config.members.empty()) head.Nodes("members", plan.config.members);
  AddMode(plan.config.mode, head);
  if (plan.config.bracha.quorum_policy == bracha::QuorumPolicy::kNMinus2F) {
    head.Symbol("quorum_policy", "N_MINUS_2F");
  }
  if (!scenario.mutant.empty()) head.Word("mutant", scenario.mutant);
  const google::protobuf::Descriptor* const file =
      scenario::Scenario::descriptor();
  const Plan empty = PlanOfEmptyFile();
  AddSettings(file, ConfigSettings(), plan.config, empty.config, head);
  if (!plan.liars.empty()) head.Nodes("liars", plan.liars);
  AddImprovisation(scenario, head);
  const Fields network = NetworkOf(plan);
  if (!network.empty()) head.Message("network", network);
  Fields disk;
  if (plan.disk.fsync_time != DiskPlan().fsync_time) {
    disk.Time("fsync_time", plan.disk.fsync_time);
  }
  disk.Flag("keeps_all", !plan.disk.discards);
  if (!disk.empty()) head.Message("disk", disk);
  Fields limits;
  AddSettings(scenario::Limits::descriptor(), ConfigSettings(), plan.config,
              empty.config, limits);
  if (!limits.empty()) head.Message("limits", limits);
  AddNamed("knob", KnobSettings(), plan, head);
  AddChance(scenario, head);
  if (plan.overload.IsOn()) {
    Fields overload;
    AddSettings(scenario::Overload::descriptor(), OverloadSettings(), plan,
                empty, overload);
    head.Message("overload", overload);
  }
  if (plan.later.has_value()) {
    Fields later;
    AddSettings(scenario::Later::descriptor(), ConfigSettings(), *plan.later,
                plan.config, later);
    head.Message("later", later);
  }
  if (!plan.false_clocks.empty()) {
    head.Nodes("false_clocks", plan.false_clocks);
  }
  AddClocks(scenario, head);
  AddSettings(file, EndingSettings(), plan, empty, head);
  AddLeftOut(plan, head);
  Fields transcript;
  if (scenario.told.from.has_value()) {
    transcript.Time("from", std::get<Time>(*scenario.told.from).value());
  }
  transcript.Flag("disks", scenario.told.disks);
  if (!transcript.empty()) head.Message("transcript", transcript);
  writer.Lines(head);
}

void WriteValues(Writer& writer) {
  if (writer.scenario().values.empty()) return;
  writer.Blank();
  for (const auto& [name, payload] : writer.scenario().values) {
    if (const auto batch = DecodeAnyBatch(payload.bytes()); batch.ok()) {
      for (const auto& each : batch->transactions) writer.CommentOnEtcd(each);
    }
    CommentOnFields(payload, writer);
    writer.Line("value", ValueOf(name, payload));
  }
}

std::string WriteScenario(const Scenario& scenario) {
  Writer writer(scenario);
  WriteCluster(writer);
  WriteValues(writer);
  WriteActions(writer);
  WriteFaults(writer);
  WriteExpectations(writer);
  return writer.Take();
}

}  // namespace distdb::sim
