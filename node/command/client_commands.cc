#include "node/command/client_commands.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/codec/json.h"
#include "node/api/token.h"
#include "node/command/catch_up.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/sign_in.h"
#include "node/command/size_flag.h"
#include "node/logging/format.h"

ABSL_FLAG(
    std::string, at_least, "",
    "A token printed by put: wait until the node has applied that write.");
ABSL_FLAG(bool, stale, false,
          "Modes raft and ordered: a serializable read of the local replica, "
          "which may lag. With backup, in all modes: succeed even if the node "
          "may lack acknowledged writes.");
ABSL_FLAG(
    bool, raw, false,
    "Print keys and values byte for byte, and add no newline to a value.");
ABSL_FLAG(bool, escaped, false,
          "Print backslashes and non-printable bytes as C-style escapes, one "
          "entry per line.");

ABSL_FLAG(absl::optional<distdb::Size>, max_size, absl::nullopt,
          "The size limit of the MVCC history, such as 4GiB; 0 restores the "
          "default.");
ABSL_FLAG(absl::optional<absl::Duration>, max_age, absl::nullopt,
          "Compact MVCC history older than this, such as 30m or 72h.");
ABSL_FLAG(absl::optional<absl::Duration>, expires_in, absl::nullopt,
          "The key's time to live, such as 250ms, 30s or 24h; by default it "
          "never expires.");

ABSL_FLAG(bool, json, false, "Print the result as JSON.");

namespace distdb {
namespace {

// Connects and runs `ask`, which returns the exit code or an error.
template <typename Ask>
int WithClient(Ask ask) {
  const DatabaseClient::Freshness freshness{
      .at_least = absl::GetFlag(FLAGS_at_least),
      .stale = absl::GetFlag(FLAGS_stale)};
  if (!freshness.at_least.empty()) {
    const absl::StatusOr<Dot> token = ParseToken(freshness.at_least);
    if (!token.ok()) return BadFlag("at_least", token.status());
    if (freshness.stale) {
      return BadFlag("stale",
                     absl::InvalidArgumentError(
                         "cannot be combined with --at_least, which waits for "
                         "a specific write; pass only one of them"));
    }
  }
  absl::StatusOr<DatabaseClient> client = ConnectToData();
  if (!client.ok()) return FailToConnect(client.status());
  const absl::StatusOr<int> code = ask(*client, freshness);
  return code.ok() ? *code : Fail(kExitFailed, code.status());
}

void Print(absl::string_view bytes) {
  std::fwrite(bytes.data(), 1, bytes.size(), stdout);
}

void PrintLine(absl::string_view line) {
  Print(line);
  Print("\n");
}

// How a read is written: as --raw or --escaped say, or else as suits people and
// their tools.
enum class Form { kFitting, kRaw, kEscaped, kJson };

absl::StatusOr<Form> ReadFormFlags() {
  const bool raw = absl::GetFlag(FLAGS_raw);
  const bool escaped = absl::GetFlag(FLAGS_escaped);
  if (absl::GetFlag(FLAGS_json)) {
    if (!raw && !escaped) return Form::kJson;
    return absl::InvalidArgumentError(
        "--json cannot be combined with --raw or --escaped; pass only one");
  }
  if (raw && escaped) {
    return absl::InvalidArgumentError(
        "--raw and --escaped are mutually exclusive; pass only one of them");
  }
  return raw ? Form::kRaw : escaped ? Form::kEscaped : Form::kFitting;
}

void PrintValue(absl::string_view value, Form form) {
  if (form == Form::kRaw) return Print(value);
  if (form == Form::kEscaped) return PrintLine(Escaped(value));
  // Escapes are for people: a file that was put is the same file again.
  if (isatty(STDOUT_FILENO) == 1) return PrintLine(Printable(value));
  Print(FileText(value));
}

// One line, so that lists can be taken apart, unless --raw is given.
void PrintEntry(const KeyValue& entry, Form form) {
  switch (form) {
    case Form::kRaw:
      return PrintLine(absl::StrCat(entry.key, "\t", entry.value));
    case Form::kEscaped:
      return PrintLine(
          absl::StrCat(Escaped(entry.key), "\t", Escaped(entry.value)));
    case Form::kFitting:
      return PrintLine(FormatEntry(entry));
    case Form::kJson:
      return Print(JsonObject("key", JsonBytes{entry.key}, "value",
                              JsonBytes{entry.value})
                       .Finish());
  }
}

void PrintEntries(const std::vector<KeyValue>& entries, Form form) {
  if (form == Form::kJson) Print("[");
  for (const KeyValue& entry : entries) {
    if (form == Form::kJson && &entry != entries.data()) Print(",");
    PrintEntry(entry, form);
  }
  if (form == Form::kJson) PrintLine("]");
}

// What --expires_in says in milliseconds; nothing: it was not given.
absl::StatusOr<absl::optional<int64_t>> ReadExpiryFlag() {
  constexpr absl::Duration kMax = absl::Hours(24 * 365 * 100);
  const absl::optional<absl::Duration> given = absl::GetFlag(FLAGS_expires_in);
  if (!given.has_value()) return absl::optional<int64_t>();
  if (*given < absl::Milliseconds(1) || *given > kMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("--expires_in=", absl::FormatDuration(*given),
                     " is out of range; use 1ms to 876000h, which is 100 "
                     "years; without the flag the key never expires"));
  }
  return absl::ToInt64Milliseconds(*given);
}

// What is longer is no value of any server's.
constexpr size_t kInputMax = size_t{512} * 1024 * 1024;

absl::StatusOr<std::string> ReadInput() {
  std::string bytes;
  char buffer[64 * 1024];
  while (bytes.size() <= kInputMax) {
    const ssize_t count = read(STDIN_FILENO, buffer, sizeof(buffer));
    if (count == 0) return bytes;
    if (count < 0 && errno != EINTR) {
      return absl::UnavailableError(
          absl::StrCat("cannot read standard input: ", std::strerror(errno)));
    }
    if (count > 0) bytes.append(buffer, static_cast<size_t>(count));
  }
  return absl::InvalidArgumentError(
      "standard input exceeds 512 MiB, which is too large for a value");
}

// The value of `put KEY < FILE`, or of a pipe in its place. Where none was
// meant one was forgotten: at a terminal, at /dev/null, at an empty pipe, and
// at a file that is being read already, as in a loop of the shell.
absl::StatusOr<std::string> ReadValue() {
  struct stat input {};
  fstat(STDIN_FILENO, &input);
  const bool file =
      S_ISREG(input.st_mode) && lseek(STDIN_FILENO, 0, SEEK_CUR) == 0;
  if (file || S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)) {
    absl::StatusOr<std::string> value = ReadInput();
    if (!value.ok() || file || !value->empty()) return value;
  }
  return absl::InvalidArgumentError(
      "an argument is missing; usage: `distdb put KEY VALUE`, or `distdb put "
      "KEY < FILE`");
}

}  // namespace

std::vector<absl::string_view> ClientFlags() { return WithDataFlags(); }
std::vector<absl::string_view> PutFlags() {
  return WithDataFlags({"expires_in"});
}
std::vector<absl::string_view> ListFlags() {
  return WithDataFlags({"at_least", "stale", "raw", "escaped", "json"});
}
std::vector<absl::string_view> WatchFlags() {
  return WithDataFlags({"escaped"});
}
std::vector<absl::string_view> ReadFlags() {
  return WithDataFlags({"at_least", "stale", "raw", "escaped"});
}

int RunPut(const std::vector<std::string>& arguments) {
  const absl::StatusOr<absl::optional<int64_t>> expires_in = ReadExpiryFlag();
  if (!expires_in.ok()) return Fail(kExitBadUsage, expires_in.status());
  const absl::StatusOr<std::string> value =
      arguments.size() > 1 ? arguments[1] : ReadValue();
  if (!value.ok()) return Fail(kExitBadUsage, value.status());
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness&) -> absl::StatusOr<int> {
        const absl::StatusOr<std::string> token =
            client.Put(arguments[0], *value, *expires_in);
        if (!token.ok()) return token.status();
        PrintLine(*token);
        return kExitDone;
      });
}

int RunGet(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Form> form = ReadFormFlags();
  if (!form.ok()) return Fail(kExitBadUsage, form.status());
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness& freshness) -> absl::StatusOr<int> {
        const absl::StatusOr<absl::optional<std::string>> value =
            client.Get(arguments[0], freshness);
        if (!value.ok()) return value.status();
        if (value->has_value()) {
          PrintValue(**value, *form);
          return kExitDone;
        }
        if (*form == Form::kRaw) {
          return absl::NotFoundError(
              absl::StrCat(Printable(arguments[0]), " has no value"));
        }
        PrintLine("(nil)");
        return kExitFailed;
      });
}

static bool RaisesOnlyTheAge(absl::string_view retention) {
  const auto age = absl::GetFlag(FLAGS_max_age);
  int64_t seconds = 0;
  return age.has_value() && !absl::GetFlag(FLAGS_max_size).has_value() &&
         ValueInStatus(retention, "follows_memory") == "yes" &&
         absl::SimpleAtoi(ValueInStatus(retention, "max_age_seconds"),
                          &seconds) &&
         *age > absl::Seconds(seconds);
}

std::vector<absl::string_view> RetentionFlags() {
  return WithDataFlags({"max_size", "max_age"});
}

int RunRetention(const std::vector<std::string>& /*arguments*/) {
  std::vector<std::string> words;
  if (const auto size = absl::GetFlag(FLAGS_max_size))
    words = {"BYTES", absl::StrCat(size->bytes)};
  if (const auto age = absl::GetFlag(FLAGS_max_age))
    words.insert(words.end(),
                 {"SECONDS", absl::StrCat(absl::ToInt64Seconds(*age))});
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness&) -> absl::StatusOr<int> {
        // A read makes the node catch up: it might not know yet that the history has begun.
        absl::StatusOr<std::string> text = client.Retention({});
        if (text.ok() && RaisesOnlyTheAge(*text)) {
          return absl::InvalidArgumentError(
              "the size limit follows the smallest node's memory, and may "
              "compact much younger history; also pass --max_size, which may "
              "be 0 to accept that");
        }
        if (text.ok() && !words.empty()) text = client.Retention(words);
        if (text.ok() && !words.empty()) text = client.Retention({});
        if (!text.ok()) return text.status();
        PrintLine(*text);
        return kExitDone;
      });
}

int RunDelete(const std::vector<std::string>& arguments) {
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness&) -> absl::StatusOr<int> {
        const absl::StatusOr<DatabaseClient::Deleted> deleted =
            client.Delete(arguments[0]);
        if (!deleted.ok()) return deleted.status();
        PrintLine(deleted->token);
        return kExitDone;
      });
}

int RunList(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Form> form = ReadFormFlags();
  if (!form.ok()) return Fail(kExitBadUsage, form.status());
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness& freshness) -> absl::StatusOr<int> {
        const std::string prefix = arguments.empty() ? "" : arguments[0];
        absl::StatusOr<std::vector<KeyValue>> entries =
            freshness.stale ? client.List(prefix, freshness)
                            : client.ListAtOnce(prefix, freshness);
        const absl::Status at_once = entries.status();
        if (absl::IsOutOfRange(at_once))
          entries = client.List(prefix, freshness);
        if (!entries.ok()) return entries.status();
        PrintEntries(*entries, *form);
        // Local reads promise no single state.
        if (at_once.ok() || ModeOfLocalReads(client) != nullptr)
          return kExitDone;
        return Fail(kExitFailed,
                    absl::StrCat("the list was read in pages, and may show a "
                                 "part of a write (",
                                 at_once.message(),
                                 "); use a longer prefix, or accept that with "
                                 "--stale"));
      });
}

int RunWatch(const std::vector<std::string>& arguments) {
  const Form form =
      absl::GetFlag(FLAGS_escaped) ? Form::kEscaped : Form::kFitting;
  const auto print = [form](const std::string& key,
                            const absl::optional<std::string>& value) {
    Print(value.has_value() ? "put\t" : "delete\t");
    if (value.has_value()) {
      PrintEntry({key, *value}, form);
    } else {
      PrintLine(form == Form::kEscaped ? Escaped(key) : Printable(key));
    }
    return std::fflush(stdout) == 0;
  };
  return WithClient(
      [&](DatabaseClient& client,
          const DatabaseClient::Freshness&) -> absl::StatusOr<int> {
        bool has_started = false;
        const auto start = [&] {
          has_started = true;
          std::fputs("Watching; Ctrl-C ends it.\n", stderr);
        };
        const absl::Status why = client.Watch(arguments[0], start, print);
        if (why.ok()) return kExitDone;
        if (!has_started) return why;
        return Fail(kExitFailed,
                    absl::StrCat("the watch has ended, and may have missed "
                                 "changes; list the keys, and watch again: ",
                                 why.message()));
      });
}

}  // namespace distdb
