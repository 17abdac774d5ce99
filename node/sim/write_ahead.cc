#include "node/sim/write_ahead.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/record_codec.h"

namespace distdb::node_sim {
namespace {

// Bytes that a segment with this record must contain.
std::string BytesInSegment(const Record& record) {
  std::string bytes;
  // Reading it back would change the run.
  if (record.payload.is_on_disk()) return bytes;
  // The log gives a record that names stored values another kind.
  if (record.payload.values().empty()) {
    EncodeRecord(record, bytes);
  } else {
    bytes = std::string(record.payload.bytes());
  }
  bytes.resize(bytes.find_last_not_of('\0') + 1);
  return bytes;
}

// The newest comes first. The log of the next epoch begins in a subdirectory.
std::set<std::string, std::greater<>> NamedSegmentsOf(const Node& node) {
  std::set<std::string, std::greater<>> paths;
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(node.data_dir())) {
    if (absl::StartsWith(file.path().filename().string(), "log-0"))
      paths.insert(file.path());
  }
  return paths;
}

}  // namespace

const Node* WriteAhead::Caller() const {
  return cluster_.Find(host::Host::Current()->self());
}

void WriteAhead::BeforeStep(const Replica& replica, const Event& event) {
  const Node* const node = Caller();
  if (node == nullptr) return;
  Log& log = LogOf(*node, replica.config().epoch);
  CheckRenames(*node);
  if (const auto* const persisted = std::get_if<Persisted>(&event)) {
    CheckDurable(*node, log, persisted->token, "reports a sync to its replica");
  } else if (const auto* const failed = std::get_if<PersistFailed>(&event)) {
    std::erase_if(log.unchecked, [&](const Unchecked& each) {
      return each.token >= failed->token;
    });
    log.last = kRefused;
    for (auto& [key, needed] : log.needs) {
      if (needed >= failed->token) needed = kRefused;
    }
  }
}

void WriteAhead::AfterStep(const Replica& replica, const Event& /*event*/,
                           const Effects& effects) {
  const Node* const node = Caller();
  if (node == nullptr) return;
  Log& log = LogOf(*node, replica.config().epoch);
  for (const Record& record : effects.persist)
    log.unchecked.push_back(
        {record.token, record.kind, BytesInSegment(record)});
  if (!effects.persist.empty() &&
      std::exchange(log.last, effects.persist.back().token) == kRefused) {
    for (auto& [key, needed] : log.needs) needed = std::min(needed, log.last);
  }
  for (const auto& [to, message] : effects.send)
    log.needs[{message.kind, message.instance, message.digest.bytes}] =
        Token(0);
  for (const auto& [to, message] : effects.send_after_persist)
    log.needs.try_emplace(
        {message.kind, message.instance, message.digest.bytes}, log.last);
}

void WriteAhead::BeforeSend(const Message& message) {
  const Node* const node = Caller();
  if (node == nullptr) return;
  Log& log = LogOf(*node, message.instance.epoch);
  const auto found =
      log.needs.find({message.kind, message.instance, message.digest.bytes});
  if (found == log.needs.end() || found->second == Token(0)) return;
  const std::string action =
      absl::StrCat("sends ", MessageKindName(message.kind));
  story_.Expect(Own().durability, found->second != kRefused,
                absl::StrCat(node->name(), " ", action,
                             ", though its full disk has refused the record"));
  CheckDurable(*node, log, found->second, action);
}

void WriteAhead::CheckRenames(const Node& node) {
  const std::string directory = node.data_dir();
  for (const char* const name : {"/epoch", "/members", "/members.first"}) {
    if (!node.machine.disk.HasUnsyncedName(directory + name)) continue;
    story_.Expect(Own().durability, false,
                  absl::StrCat(node.name(), " has saved ", directory, name,
                               ", and goes on before the directory is synced"));
  }
}

void WriteAhead::CheckDurable(const Node& node, Log& log, Token last,
                              absl::string_view action) {
  for (; !log.unchecked.empty() && log.unchecked.front().token <= last;
       log.unchecked.pop_front()) {
    const Unchecked& record = log.unchecked.front();
    const bool is_durable = FindOnDisk(node, log, record.bytes);
    story_.Expect(
        Own().durability, is_durable,
        is_durable
            ? ""
            : absl::StrCat(node.name(), " ", action,
                           ", but a power failure could still lose its record ",
                           record.token.value(), " (",
                           RecordKindName(record.kind), ")"));
  }
}

bool WriteAhead::FindOnDisk(const Node& node, Log& log,
                            absl::string_view bytes) {
  const auto is_in = [&](const std::string& segment, size_t from) {
    const size_t at =
        node.machine.disk.DurableContent(segment).find(bytes, from);
    if (at == absl::string_view::npos) return false;
    log.segment = segment;
    log.offset = at + bytes.size();
    return true;
  };
  return bytes.empty() || is_in(log.segment, log.offset) ||
         std::ranges::any_of(
             NamedSegmentsOf(node),
             [&](const std::string& each) { return is_in(each, 0); });
}

}  // namespace distdb::node_sim
