#include "node/demo/shell.h"

#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "node/command/database_client.h"
#include "node/command/node_lines.h"
#include "node/command/status_form.h"
#include "node/demo/local_cluster.h"
#include "node/demo/write_trace.h"
#include "node/logging/format.h"

namespace distdb {
namespace {

Shell::Outcome Failed(absl::Status status) {
  return {std::move(status), "", false};
}

Shell::Outcome Done(std::string text) {
  return {absl::OkStatus(), std::move(text), false};
}

Shell::Outcome DoneOr(const absl::StatusOr<std::string>& text) {
  return text.ok() ? Done(*text) : Failed(text.status());
}

absl::Status UnfinishedQuote(absl::string_view part) {
  constexpr size_t kShownMax = 40;
  const bool is_double = part[0] == '"';
  return absl::InvalidArgumentError(absl::StrCat(
      "unterminated quote at ", Printable(part.substr(0, kShownMax)),
      part.size() > kShownMax ? "…" : "", "; close it with ", part.substr(0, 1),
      ", or enclose the whole argument between ",
      is_double ? "' and '" : "\" and \""));
}

// A line's first two words and the rest of it: a value may have spaces. In quotes, a key
// may have them, too. Quotes within a part are a part of it.
absl::StatusOr<std::vector<std::string>> Split(absl::string_view line) {
  constexpr size_t kPartsMax = 3;
  std::vector<std::string> parts;
  line = absl::StripAsciiWhitespace(line);
  while (!line.empty()) {
    const bool is_last = parts.size() + 1 == kPartsMax;
    const size_t closing = line[0] == '"' || line[0] == '\''
                               ? line.find(line[0], 1)
                               : absl::string_view::npos;
    const bool is_quoted =
        closing != absl::string_view::npos &&
        (closing + 1 == line.size() ||
         (!is_last && absl::ascii_isspace(line[closing + 1])));
    size_t end = line.size();
    if (is_quoted) {
      end = closing + 1;
    } else if (!is_last) {
      end = std::min(line.find_first_of(" \t"), end);
    }
    const absl::string_view part = line.substr(0, end);
    if ((part[0] == '"' || part[0] == '\'') &&
        part.find(part[0], 1) == absl::string_view::npos) {
      return UnfinishedQuote(part);
    }
    parts.emplace_back(is_quoted ? line.substr(1, closing - 1) : part);
    line = absl::StripLeadingAsciiWhitespace(line.substr(end));
  }
  return parts;
}

// `nodes` is asked again as long as it shows arrears, for half a second.
constexpr int kNodesAsked = 50;
constexpr Duration kNodesPause = 10 * kMillisecond;

// Whether a node that is up lacks, by these lines, what the asked one has.
bool ShowsArrears(const std::string& text) {
  const std::vector<NodeLine> lines = ParseNodeLines(text);
  const auto asked = std::find_if(lines.begin(), lines.end(),
                                  [](const NodeLine& l) { return l.asked; });
  if (asked == lines.end()) return false;
  const std::vector<uint64_t>& ours = asked->delivered;
  return std::any_of(lines.begin(), lines.end(), [&](const NodeLine& line) {
    for (size_t i = 0; line.up && i < ours.size(); ++i) {
      if (i >= line.delivered.size() || line.delivered[i] < ours[i]) {
        return true;
      }
    }
    return false;
  });
}

}  // namespace

const std::vector<Shell::Entry>& Shell::Entries() {
  static const auto& entries = *new std::vector<Entry>{
      {"put", "KEY VALUE", "write a key; prints the write's token", 2, 2,
       &Shell::Put},
      {"get", "KEY", "read a key; the result includes your own writes", 1, 1,
       &Shell::Get},
      {"delete", "KEY", "delete a key; prints the write's token", 1, 1,
       &Shell::Delete},
      {"list", "[PREFIX]", "list keys and their values", 0, 1, &Shell::List},
      {"trace", "KEY VALUE", "write a key, and show its messages at every node",
       2, 2, &Shell::Trace},
      {"nodes", "", "show each node's state", 0, 0, &Shell::Nodes},
      {"status", "[all]", "show health and remaining fault tolerance", 0, 1,
       &Shell::Status},
      {"kill", "N", "crash node N", 1, 1, &Shell::Kill},
      {"restart", "N", "restart node N from its disk", 1, 1, &Shell::Restart},
      {"wipe", "N",
       "restart node N with an empty disk; it recovers from its peers", 1, 1,
       &Shell::Wipe},
      {"add", "", "add a node; it fetches the data from its peers", 0, 0,
       &Shell::Add},
      {"remove", "N", "remove node N from the cluster", 1, 1, &Shell::Remove},
      {"help", "", "list the commands", 0, 0, &Shell::Help},
      {"quit", "", "stop the cluster and exit", 0, 0, &Shell::Quit},
      {"exit", "", "same as quit", 0, 0, &Shell::Quit},
  };
  return entries;
}

Shell::Outcome Shell::Run(absl::string_view line) {
  if (absl::StartsWith(absl::StripAsciiWhitespace(line), "#")) return Done("");
  absl::StatusOr<Words> split = Split(line);
  if (!split.ok()) return Failed(split.status());
  Words& words = *split;
  if (words.empty()) return Done("");
  const std::string name = words[0];
  words.erase(words.begin());
  for (const Entry& entry : Entries()) {
    if (entry.name != name) continue;
    if (words.size() < entry.arguments_min ||
        words.size() > entry.arguments_max) {
      return Failed(absl::InvalidArgumentError(absl::StrCat(
          "usage: `", entry.name, entry.arguments.empty() ? "" : " ",
          entry.arguments, "`")));
    }
    return (this->*entry.run)(words);
  }
  return Failed(absl::InvalidArgumentError(absl::StrCat(
      "unknown command \"", name, "\"; `help` lists the commands")));
}

Shell::Outcome Shell::PutAt(int id, const std::string& key,
                            const std::string& value) {
  absl::StatusOr<DatabaseClient> client = cluster_->Connect(id);
  if (!client.ok()) return Failed(client.status());
  std::optional<WriteTrace> trace;
  if (cluster_->logs_debug()) trace.emplace(cluster_);
  const absl::StatusOr<std::string> token = client->Put(key, value);
  if (!token.ok()) return Failed(token.status());
  Remember(*token);
  if (trace.has_value()) std::fputs(trace->Lines(*token).c_str(), stderr);
  return Done(absl::StrCat(*token, "\n"));
}

Shell::Outcome Shell::GetAt(int id, const std::string& key) {
  absl::StatusOr<DatabaseClient> client = cluster_->Connect(id);
  if (!client.ok()) return Failed(client.status());
  absl::Status waited = AwaitWrites(*client);
  if (!waited.ok()) return Failed(waited);
  const absl::StatusOr<absl::optional<std::string>> value =
      client->Get(key, {});
  if (!value.ok()) return Failed(value.status());
  if (value->has_value()) return Done(absl::StrCat(Printable(**value), "\n"));
  return {absl::NotFoundError(absl::StrCat(Printable(key), " has no value")),
          "(nil)\n", false};
}

Shell::Outcome Shell::Put(const Words& words) {
  const std::vector<int> running = cluster_->Serving();
  if (running.empty()) return Failed(NobodyRuns());
  return PutAt(running.front(), words[0], words[1]);
}

Shell::Outcome Shell::Trace(const Words& words) {
  if (cluster_->logs_debug()) return Put(words);  // Every write is traced.
  // The messages of earlier writes must not pass for those of this one.
  for (const int id : cluster_->Serving()) {
    absl::StatusOr<DatabaseClient> client = cluster_->Connect(id);
    const absl::Status waited =
        client.ok() ? AwaitWrites(*client) : client.status();
    if (!waited.ok()) return Failed(waited);
  }
  const WriteTrace trace(cluster_);
  Outcome put = Put(words);
  if (!put.status.ok()) return put;
  const std::string token(absl::StripAsciiWhitespace(put.text));
  return Done(trace.Lines(token) + put.text);
}

Shell::Outcome Shell::Get(const Words& words) {
  const absl::StatusOr<int> id = NextReader();
  return id.ok() ? GetAt(*id, words[0]) : Failed(id.status());
}

Shell::Outcome Shell::Delete(const Words& words) {
  const std::vector<int> running = cluster_->Serving();
  if (running.empty()) return Failed(NobodyRuns());
  absl::StatusOr<DatabaseClient> client = cluster_->Connect(running.front());
  if (!client.ok()) return Failed(client.status());
  std::optional<WriteTrace> trace;
  if (cluster_->logs_debug()) trace.emplace(cluster_);
  const absl::StatusOr<DatabaseClient::Deleted> deleted =
      client->Delete(words[0]);
  if (!deleted.ok()) return Failed(deleted.status());
  Remember(deleted->token);
  if (trace.has_value())
    std::fputs(trace->Lines(deleted->token).c_str(), stderr);
  return Done(absl::StrCat(deleted->token, "\n"));
}

Shell::Outcome Shell::List(const Words& words) {
  absl::StatusOr<DatabaseClient> client = ConnectToRead();
  if (!client.ok()) return Failed(client.status());
  absl::Status waited = AwaitWrites(*client);
  if (!waited.ok()) return Failed(waited);
  const absl::StatusOr<std::vector<KeyValue>> entries =
      client->List(words.empty() ? "" : words[0], {});
  if (!entries.ok()) return Failed(entries.status());
  std::string text;
  for (const KeyValue& entry : *entries) {
    absl::StrAppend(&text, FormatEntry(entry), "\n");
  }
  return Done(text);
}

Shell::Outcome Shell::Nodes(const Words&) {
  absl::StatusOr<DatabaseClient> client = ConnectToRead();
  if (!client.ok()) return Failed(client.status());
  absl::Status waited = AwaitWrites(*client);
  if (!waited.ok()) return Failed(waited);
  // What its peers have it is told a moment later: asked at once, it would show
  // nodes behind that are not.
  absl::StatusOr<std::string> text = client->Nodes();
  for (int i = 0; i < kNodesAsked && text.ok() && ShowsArrears(*text); ++i) {
    const timespec pause{0, kNodesPause};
    nanosleep(&pause, nullptr);
    text = client->Nodes();
  }
  return DoneOr(text);
}

Shell::Outcome Shell::Status(const Words& words) {
  const bool all = words.size() == 1 && words[0] == "all";
  if (!words.empty() && !all) {
    return Failed(
        absl::InvalidArgumentError("usage: `status` or `status all`"));
  }
  absl::StatusOr<DatabaseClient> client = ConnectToRead();
  if (!client.ok()) return Failed(client.status());
  const absl::StatusOr<std::string> text = client->Status();
  // At the prompt all of it would push the first line out of sight.
  if (!text.ok() || all || isatty(STDOUT_FILENO) != 1) return DoneOr(text);
  return Done(BriefStatus(*text));
}

Shell::Outcome Shell::Kill(const Words& words) {
  const absl::StatusOr<int> id = ParseNode(words[0]);
  if (!id.ok()) return Failed(id.status());
  if (!cluster_->IsRunning(*id)) {
    return Failed(absl::FailedPreconditionError(absl::StrCat(
        "node ", *id, " is not running; use `restart ", *id, "`")));
  }
  absl::Status killed = cluster_->Kill(*id);
  if (!killed.ok()) return Failed(killed);
  return Done(absl::StrCat("node ", *id, " is down\n"));
}

Shell::Outcome Shell::Restart(const Words& words) {
  const absl::StatusOr<int> id = ParseNode(words[0]);
  if (!id.ok()) return Failed(id.status());
  absl::Status status = EndIfRunning(*id);
  if (status.ok()) status = cluster_->Start(*id);
  if (!status.ok()) return Failed(status);
  return Done(absl::StrCat("node ", *id, " is up and has caught up\n"));
}

Shell::Outcome Shell::Wipe(const Words& words) {
  const absl::StatusOr<int> id = ParseNode(words[0]);
  if (!id.ok()) return Failed(id.status());
  absl::Status status = cluster_->CanSpareDisk(*id);
  if (status.ok()) status = EndIfRunning(*id);
  if (status.ok()) status = cluster_->LoseDisk(*id);
  if (status.ok()) status = cluster_->Start(*id);
  if (!status.ok()) return Failed(status);
  return Done(absl::StrCat(
      "node ", *id, " is up and has recovered its data by state transfer\n"));
}

Shell::Outcome Shell::Add(const Words&) { return DoneOr(cluster_->AddNode()); }

Shell::Outcome Shell::Remove(const Words& words) {
  const absl::StatusOr<int> id = ParseNode(words[0]);
  return id.ok() ? DoneOr(cluster_->RemoveNode(*id)) : Failed(id.status());
}

absl::Status Shell::EndIfRunning(int id) {
  return cluster_->IsRunning(id) ? cluster_->Kill(id) : absl::OkStatus();
}

Shell::Outcome Shell::Help(const Words&) {
  std::string text;
  for (const Entry& entry : Entries()) {
    absl::StrAppendFormat(
        &text, "%-15s %s\n",
        absl::StrCat(entry.name, entry.arguments.empty() ? "" : " ",
                     entry.arguments),
        entry.summary);
  }
  return Done(text);
}

Shell::Outcome Shell::Quit(const Words&) {
  return {absl::OkStatus(), "", true};
}

absl::StatusOr<int> Shell::NextReader() {
  const std::vector<int> running = cluster_->Serving();
  if (running.empty()) return NobodyRuns();
  // After the first, where the writes are.
  return running[++reads_ % running.size()];
}

absl::StatusOr<DatabaseClient> Shell::ConnectToRead() {
  const absl::StatusOr<int> id = NextReader();
  if (!id.ok()) return id.status();
  return cluster_->Connect(*id);
}

absl::Status Shell::AwaitWrites(DatabaseClient& client) {
  for (const auto& [node, token] : tokens_) {
    const absl::StatusOr<absl::optional<std::string>> read =
        client.Get("", {.at_least = token});
    if (!read.ok()) return read.status();
  }
  return absl::OkStatus();
}

absl::Status Shell::NobodyRuns() const {
  const int first = cluster_->FirstServer();
  return absl::UnavailableError(
      absl::StrCat("no ", cluster_->has_endpoints() ? "endpoint" : "node",
                   " is running; use `restart ", first, "`"));
}

void Shell::Remember(const std::string& token) {
  const std::vector<std::string> parts =
      absl::StrSplit(token, absl::MaxSplits(':', 1));
  tokens_[parts[0]] = token;
}

absl::StatusOr<int> Shell::ParseNode(const std::string& word) const {
  int id = 0;
  if (absl::SimpleAtoi(word, &id) && id >= 1 && id <= cluster_->nodes()) {
    if (std::ranges::count(cluster_->Members(), id) > 0) return id;
    return absl::InvalidArgumentError(
        absl::StrCat("node ", id, " was removed; `nodes` lists the members"));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", word, "\" is not a node ID; use 1 to ", cluster_->nodes()));
}

}  // namespace distdb
