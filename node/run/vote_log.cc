#include "node/run/vote_log.h"

#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/bracha/describe.h"
#include "node/api/token.h"

namespace distdb {

void LogVotes(const Replica& replica, const Event& event,
              const Effects& effects, Narrator& narrator) {
  if (!narrator.is_debug() || !replica.replicator().MaySkip()) return;
  const auto counts = [&](const InstanceId& id,
                          const Digest& digest) -> std::string {
    if (replica.config().mode != Mode::kBracha) return "";
    return ": " + bracha::DescribeVotes(replica.replicator(), id, digest);
  };
  if (const auto* const receive = std::get_if<Receive>(&event)) {
    const Message& message = receive->message;
    const InstanceId& id = message.instance;
    const bool is_vote = message.kind == MessageKind::kEcho ||
                         message.kind == MessageKind::kReady ||
                         message.kind == MessageKind::kDelivered;
    if (is_vote || message.kind == MessageKind::kSend) {
      const absl::string_view phase = MessageKindName(message.kind);
      narrator.Phase(phase, id,
                     absl::StrCat("Received ", phase, " ",
                                  FormatToken({id.origin, id.seq}), " from ",
                                  receive->from.value() + 1,
                                  is_vote ? counts(id, message.digest) : ""));
    }
  }
  for (const Record& record : effects.persist) {
    const bool decides = record.kind == RecordKind::kDelivered;
    if (!decides && record.kind != RecordKind::kReady) continue;
    const InstanceId& id = record.instance;
    narrator.Phase(decides ? "delivering" : "READY", id,
                   absl::StrCat(decides ? "Decided " : "Voting READY ",
                                FormatToken({id.origin, id.seq}),
                                counts(id, record.digest)));
  }
}

}  // namespace distdb
