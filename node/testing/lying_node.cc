// A node that lies to its peers, as `distdb serve` otherwise:
//
//   * It tells peers with odd ids another payload, and votes for another one.
//   * It says to have delivered more than it has.
//   * Who asks for keys gets all of them with another value.
//   * In mode raft, where nobody may lie, it sends one entry wrongly, once: RIGHT becomes WRONG.
//   * In mode ordered it plays the trick that the file `trick` in the folder of its configuration
//     names, also as the leader. Without that file it does not lie. See kTricks, and
//     voter_attacks.cc.

#include "node/testing/lying_node.h"

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/protocol/message.h"
#include "core/protocol/signer.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"
#include "core/store/store.h"
#include "core/transfer/range.h"
#include "core/transfer/topic.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/serve_command.h"
#include "node/testing/voter_attacks.h"

ABSL_DECLARE_FLAG(std::string, config);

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

// What it says in place of a message. Not set: the truth.
using Told = std::optional<Message>;

Message Nothing() { return Tell(ordered::Looked()); }

Told WithABitFlipped(const Message& message) {
  std::string bytes(message.payload.bytes());
  if (bytes.empty()) return std::nullopt;
  bytes[bytes.size() / 2] ^= 1;
  Message lie = message;
  lie.payload = Payload(std::move(bytes));
  return lie;
}

// Peers with odd ids get other entries than it signs, and hear of other votes.
Told TwoLogs(NodeId to, const Message& message) {
  if (message.kind == MessageKind::kLooked) {
    return Further<ordered::Looked>(message);
  }
  if (to.value() % 2 == 0) return std::nullopt;
  if (message.kind == MessageKind::kAccept) {
    return Further<ordered::Accept>(message);
  }
  if (message.kind != MessageKind::kOrder || message.instance.seq == Seq(0)) {
    return std::nullopt;
  }
  // An entry without a signature would be dropped, and prove nothing.
  const absl::string_view entry = message.payload.bytes();
  Message lie = message;
  lie.payload = Payload(absl::StrCat(
      OtherWrite().bytes(), entry.substr(entry.size() - sizeof(Signature))));
  return lie;
}

// It says nothing that anybody could use.
Told Silence(NodeId, const Message&) { return Nothing(); }

// It names other states, and shows other logs for a view.
Told FalseStates(NodeId, const Message& message) {
  const bool is_about_state = message.kind == MessageKind::kVouch ||
                              message.kind == MessageKind::kBegun ||
                              message.kind == MessageKind::kLeft;
  return is_about_state ? WithABitFlipped(message) : std::nullopt;
}

// It names the right state, and sends another one.
Told FalsePieces(NodeId, const Message& message) {
  return message.kind == MessageKind::kPiece ? WithABitFlipped(message)
                                             : std::nullopt;
}

// No write of others reaches a leader by it, or by itself as the leader.
Told LeavesOut(NodeId, const Message& message) {
  const bool has_write =
      message.kind == MessageKind::kPropose ||
      (message.kind == MessageKind::kOrder && message.instance.seq != Seq(0));
  return has_write ? Told(Nothing()) : std::nullopt;
}

// As the leader it signs each log a tenth of a second late.
Told Slow(NodeId to, const Message& message) {
  // Once for all peers. The liar is not node 2.
  if (message.kind != MessageKind::kSeal || to != NodeId(1)) {
    return std::nullopt;
  }
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  return message;
}

Told NoReadAnswers(NodeId, const Message& message) {
  return message.kind == MessageKind::kLooked ? Told(Nothing()) : std::nullopt;
}

// As the leader it stamps each write with a time 90 s ago.
Told Backdate(NodeId, const Message& message) {
  if (message.kind != MessageKind::kOrder || message.instance.seq == Seq(0))
    return std::nullopt;
  const absl::string_view entry = message.payload.bytes();
  Message lie = message;
  lie.payload = Payload(WithTimestamp(
      entry, Timestamp(TimestampOfBatch(entry).value() - 90 * kSecond)));
  return lie;
}

// It answers a fetch with an unsigned entry of 1 MB in place of the first one.
Told BloatFetch(NodeId, const Message& message) {
  static uint64_t next_index = 0;
  const auto order = ReadNumbers<ordered::Order>(message.digest);
  if (message.kind != MessageKind::kOrder || order.asked == 0 ||
      message.instance.seq == Seq(0))
    return std::nullopt;
  if (std::exchange(next_index, order.index + 1) == order.index)
    return Nothing();
  BatchBuilder batch;
  batch.Add({MutationKind::kPut, "junk", std::string(kValueBytesMax, 'x')});
  Message lie = message;
  lie.payload =
      Payload(batch.Build(Timestamp(0)) + std::string(sizeof(Signature), 's'));
  return lie;
}

Told DropSlices(NodeId, const Message& message) {
  return message.kind == MessageKind::kSlice ? Told(Nothing()) : std::nullopt;
}

Told FalseSlices(NodeId, const Message& message) {
  return message.kind == MessageKind::kSlice ? WithABitFlipped(message)
                                             : std::nullopt;
}

constexpr struct {
  const char* name;
  Told (*play)(NodeId to, const Message& message);
} kTricks[] = {{"two_logs", TwoLogs},          {"silence", Silence},
               {"false_states", FalseStates},  {"false_pieces", FalsePieces},
               {"leaves_out", LeavesOut},      {"slow", Slow},
               {"block_reads", NoReadAnswers}, {"backdate", Backdate},
               {"bloat_fetch", BloatFetch},    {"equivocate", Silence},
               {"drop_slices", DropSlices},    {"false_slices", FalseSlices}};

std::string TrickOfNow() {
  const std::filesystem::path config = absl::GetFlag(FLAGS_config);
  std::string name;
  std::ifstream(config.parent_path() / "trick") >> name;
  return name;
}

// Tests wait for these lines. Each is printed once.
void Confess(const std::string& trick, MessageKind kind) {
  static std::set<std::string> lines;
  const bool leads = kind == MessageKind::kOrder || kind == MessageKind::kSeal;
  const auto [line, is_new] = lines.insert(
      absl::StrCat("has lied: ", trick, leads ? " as the leader" : ""));
  if (is_new) std::fprintf(stderr, "%s\n", line->c_str());
}

Message OrderedLie(NodeId to, const Message& message) {
  const std::string name = TrickOfNow();
  if (name.empty()) return message;
  for (const auto& trick : kTricks) {
    if (name != trick.name) continue;
    const Told told = trick.play(to, message);
    if (told.has_value()) Confess(name, message.kind);
    return told.value_or(message);
  }
  if (IsAttack(name)) return message;
  std::_Exit(Fail(kExitBadUsage, "there is no trick " + name));
}

void Attack(const Replica& replica, PeerLinks& links) {
  static Time next;
  static std::string last;
  const std::string name = TrickOfNow();
  if (std::exchange(last, name) == name && EventLoop::ReadClock() < next)
    return;
  next = EventLoop::ReadClock() + 200 * kMillisecond;
  if (!PlayAttack(name, replica, links)) return;
  const bool leads =
      replica.replicator().Leads().value_or(Leadership()).leader ==
      replica.config().self;
  Confess(name, leads ? MessageKind::kOrder : MessageKind::kPropose);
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
  return Serve(Lie, Attack);
}

}  // namespace

int LyingNodeMain(int argc, char** argv) {
  const std::vector<Subcommand> subcommands = {
      {"serve", "", "Runs a node that lies.", ServeFlags(), 0, 0, RunLying,
       ""}};
  const std::vector<std::string> words(argv + 1, argv + argc);
  const absl::StatusOr<CommandLine> line = ParseCommandLine(words, subcommands);
  if (!line.ok() || line->subcommand == nullptr) return kExitBadUsage;
  return line->subcommand->run(line->arguments);
}

}  // namespace distdb
