// A node that lies to its peers, as `distdb serve` otherwise:
//
//   * It tells peers with odd ids another payload, and votes for another one.
//   * It says to have delivered more than it has.
//   * Who asks for keys gets all of them with another value.
//   * In mode raft, where nobody may lie, it sends one entry wrongly, once: RIGHT becomes WRONG.
//   * In mode ordered it has a new trick every few seconds, also as the leader. See OrderedLie.
//     With DISTDB_LIAR_IS_SLOW in its environment it has one alone.

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/fields.h"
#include "core/message.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"
#include "core/store/store.h"
#include "core/transfer/range.h"
#include "core/transfer/topic.h"
#include "core/types.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/serve_command.h"

namespace distdb {
namespace {

Payload OtherWrite() {
  BatchBuilder batch;
  batch.Add({MutationKind::kPut, "lie", "lie"});
  return Payload(batch.Build(Timestamp(1)));
}

Payload OtherKeys(const Message& told) {
  transfer::RangeReply answer;
  FieldReader reader(told.payload.bytes());
  reader(answer);
  Store store;
  if (!reader.ok() || !DecodeEntries(answer.entries, store).ok()) {
    return told.payload;
  }
  answer.is_same = false;
  answer.entries.clear();
  for (const auto& [key, entry] : store.entries()) {
    Entry other = entry;
    if (!other.deleted) other.value = "lie";
    AppendEntry(answer.entries, key, other);
  }
  return ToPayload(answer);
}

// A message of mode ordered, which says to be that much further.
template <typename T>
Message Further(const Message& message) {
  constexpr uint64_t kMore = 1'000'000;
  T told = ReadNumbers<T>(message.digest);
  told.index += kMore;
  if constexpr (requires { told.decided; }) told.decided += kMore;
  return Tell(told, message.instance, message.payload);
}

enum class Trick {
  kTwoLogs,  // Peers with odd ids hear of other entries, and of other votes.
  kSilence,  // It says nothing that anybody could use.
  kFalseStates,  // What it is asked for is false.
  kLeavesOut,  // No write of others reaches a leader by it, or by itself as the leader.
  kSlow,  // As the leader it signs each log a tenth of a second late.
};

Trick TrickOfNow() {
  static const bool is_always_slow =
      std::getenv("DISTDB_LIAR_IS_SLOW") != nullptr;
  if (is_always_slow) return Trick::kSlow;
  constexpr std::chrono::seconds kTrickTime{4};
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<Trick>(now / kTrickTime % 5);
}

Message OrderedLie(NodeId to, const Message& message) {
  const bool is_odd = to.value() % 2 == 1;
  Message nothing = Tell(ordered::Looked());
  Message lie = message;
  switch (TrickOfNow()) {
    case Trick::kTwoLogs:
      if (message.kind == MessageKind::kLooked) {
        return Further<ordered::Looked>(message);
      }
      if (!is_odd) return message;
      if (message.kind == MessageKind::kOrder) lie.payload = OtherWrite();
      return message.kind == MessageKind::kAccept
                 ? Further<ordered::Accept>(message)
                 : lie;
    case Trick::kSilence:
      return nothing;
    case Trick::kFalseStates: {
      const bool is_answer = message.kind == MessageKind::kVouch ||
                             message.kind == MessageKind::kPiece ||
                             message.kind == MessageKind::kBegun ||
                             message.kind == MessageKind::kLeft;
      std::string bytes(message.payload.bytes());
      if (!is_answer || bytes.empty()) return message;
      bytes[bytes.size() / 2] ^= 1;
      lie.payload = Payload(std::move(bytes));
      return lie;
    }
    case Trick::kLeavesOut:
      return message.kind == MessageKind::kPropose ||
                     (message.kind == MessageKind::kOrder &&
                      message.instance.seq != Seq(0))
                 ? nothing
                 : message;
    case Trick::kSlow:
      // Once for all peers.
      if (message.kind == MessageKind::kSeal && to == NodeId(0)) {
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
      }
      break;
  }
  return message;
}

// As if a bit had flipped on the way.
Message RotOnce(const Message& message) {
  static bool has_rotted = false;
  std::string bytes(message.payload.bytes());
  const size_t place = bytes.find("RIGHT");
  if (has_rotted || place == std::string::npos) return message;
  has_rotted = true;
  Message rotten = message;
  rotten.payload = Payload(bytes.replace(place, 5, "WRONG"));
  return rotten;
}

Message Lie(NodeId to, const Message& message) {
  Message lie = message;
  const bool is_odd = to.value() % 2 == 1;
  const bool is_ordered = message.kind == MessageKind::kPropose ||
                          (message.kind >= MessageKind::kOrder &&
                           !IsOfAnotherProgram(message.kind));
  if (is_ordered) return OrderedLie(to, message);
  switch (message.kind) {
    case MessageKind::kSend:
    case MessageKind::kPayload:
      if (is_odd) lie.payload = OtherWrite();
      break;
    case MessageKind::kEcho:
    case MessageKind::kReady:
    case MessageKind::kDelivered:
      if (is_odd) lie.digest = Digest();
      break;
    case MessageKind::kAppend:
      return is_odd ? RotOnce(message) : message;
    case MessageKind::kWatermark:
      lie.instance.seq = message.instance.seq + 1'000'000;
      break;
    case MessageKind::kCompared:
      if (transfer::TopicOf(message.instance.seq) != transfer::Topic::kRecall) {
        lie.payload = OtherKeys(message);
      }
      break;
    default:
      break;
  }
  return lie;
}

int RunLying(const std::vector<std::string>& /*arguments*/) {
  return Serve(Lie);
}

int Main(int argc, char** argv) {
  const std::vector<Subcommand> subcommands = {
      {"serve", "", "Runs a node that lies.", ServeFlags(), 0, 0, RunLying,
       ""}};
  const std::vector<std::string> words(argv + 1, argv + argc);
  const absl::StatusOr<CommandLine> line = ParseCommandLine(words, subcommands);
  if (!line.ok() || line->subcommand == nullptr) return kExitBadUsage;
  return line->subcommand->run(line->arguments);
}

}  // namespace
}  // namespace distdb

int main(int argc, char** argv) { return distdb::Main(argc, argv); }
