#include "sim/trace/trace_lines.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/plan/run_options.h"

namespace distdb::sim {

absl::string_view TracedName(MessageKind kind) {
  switch (kind) {
    case MessageKind::kSend:
      return "send";
    case MessageKind::kEcho:
      return "echo";
    case MessageKind::kReady:
      return "ready";
    case MessageKind::kDelivered:
      return "delivered";
    case MessageKind::kPull:
      return "pull";
    case MessageKind::kPayload:
      return "payload";
    default:
      return "";
  }
}

std::string DigestName(size_t index) {
  std::string name(1, static_cast<char>('a' + index % 26));
  if (index >= 26) absl::StrAppend(&name, index / 26);
  return name;
}

std::string TraceLine(const ResetLine& reset) {
  JsonArray liars;
  for (const NodeId node : reset.liars) liars.Add(node.value());
  JsonObject line("event", "reset", "run", reset.run, "instance",
                  reset.instance);
  line.Add("nodes", reset.nodes, "origin", reset.origin.value());
  line.Add("liars", std::move(liars));
  line.Add("quorum_policy", QuorumPolicyName(reset.policy));
  return line.Finish() + "\n";
}

std::string TraceLine(const HandlerLine& handler) {
  JsonObject line("event", handler.event, "node", handler.node.value());
  line.Add("from", handler.from.value());
  if (handler.digest) line.Add("digest", *handler.digest);
  line.Add("asks_echo", handler.asks_echo);
  line.Add("asks_ready", handler.asks_ready);
  line.Add("asks_delivered", handler.asks_delivered);
  line.Add("turn", handler.turn);
  line.Add("conflict", handler.conflict);
  line.Add("echoed", handler.echoed);
  line.Add("readied", handler.readied);
  line.Add("decided", handler.decided);
  return line.Finish() + "\n";
}

std::string TraceLine(const EarlyLine& early) {
  return EventLine("early", early.node, "way", early.way);
}

std::string TraceLine(const DiskLine& disk) {
  return EventLine(disk.event, disk.node, "echo", disk.echo, "ready",
                   disk.ready, "delivered", disk.delivered);
}

std::string TraceLine(const TransmissionLine& transmission) {
  return EventLine(transmission.event, transmission.node, "from",
                   transmission.from.value(), "digest", transmission.digest,
                   "kind", transmission.kind, "why", transmission.why);
}

std::string TraceLine(const DeliverLine& deliver) {
  return EventLine("deliver", deliver.node, "digest", deliver.digest, "turn",
                   deliver.turn);
}

std::string TraceLine(const SayLine& say) {
  return EventLine("say", say.node, "kind", say.kind, "digest", say.digest,
                   "at_once", say.at_once);
}

}  // namespace distdb::sim
