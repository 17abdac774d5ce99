#include "node/command/undo_command.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "core/etcd/undo.h"
#include "net/resp/reply_parser.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/grant_command.h"
#include "node/command/sign_in.h"
#include "node/logging/format.h"
#include "node/redis/commands/undo_command.h"

ABSL_DECLARE_FLAG(bool, yes);
ABSL_FLAG(std::string, to_revision, "", "The revision to revert the keys to.");
ABSL_FLAG(std::string, to_time, "",
          "In place of --to_revision: a time, such as 2026-03-01T14:05:00Z, or "
          "\"2026-03-01 14:05\" in this machine's time zone.");
ABSL_FLAG(std::string, from_revision, "",
          "The last revision to undo; by default the current one. Keys "
          "modified after it are skipped.");
ABSL_FLAG(bool, assume_no_expiry, false,
          "Also write the old versions of which the node cannot tell whether "
          "they had a Redis expiry, because it has loaded them from a "
          "snapshot. They return without an expiry.");

namespace distdb {
namespace {

using etcd::UndoStep;

constexpr absl::Duration kUndoProgressInterval = absl::Seconds(2);

struct UndoReply {
  Revision revision = 0;
  etcd::UndoPage page;
};

absl::StatusOr<Revision> ParseRevisionFlag(absl::string_view name,
                                           const std::string& text) {
  int64_t revision = 0;
  if (absl::SimpleAtoi(text, &revision) && revision > 0)
    return static_cast<Revision>(revision);
  return absl::InvalidArgumentError(absl::StrCat(
      "--", name, text.empty() ? " is missing" : " is not a valid revision",
      "; pass a positive number. `distdb retention` shows the oldest and the "
      "current revision"));
}

absl::StatusOr<absl::Time> ParseTimeFlag(const std::string& text) {
  for (const char* const format :
       {absl::RFC3339_full, "%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, absl::LocalTimeZone(), &time, nullptr) &&
        time > absl::UnixEpoch() + absl::Seconds(1) && time <= absl::Now())
      return time;
  }
  return absl::InvalidArgumentError(
      "--to_time is not a time in the past; pass one like 2026-03-01T14:05:00Z "
      "or \"2026-03-01 14:05\"");
}

// Its `from` is 0 unless that flag is given, and its `to` with --to_time.
absl::StatusOr<etcd::Undo> ReadUndoFlags() {
  if (GivenPrefixes().size() != 1) {
    return absl::InvalidArgumentError(
        "pass exactly one --prefix; for all keys, pass --prefix=");
  }
  const std::string time = absl::GetFlag(FLAGS_to_time);
  const std::string revision = absl::GetFlag(FLAGS_to_revision);
  if (!time.empty() && !revision.empty())
    return absl::InvalidArgumentError("pass either --to_time or --to_revision");
  if (const auto parsed = ParseTimeFlag(time); !time.empty() && !parsed.ok())
    return parsed.status();
  const absl::StatusOr<Revision> to =
      time.empty() ? ParseRevisionFlag("to_revision", revision) : Revision{0};
  if (!to.ok()) return to.status();
  etcd::Undo undo{.prefix = *GivenPrefixes().begin(),
                  .to = *to,
                  .assumes_no_expiry = absl::GetFlag(FLAGS_assume_no_expiry)};
  const std::string given = absl::GetFlag(FLAGS_from_revision);
  if (given.empty()) return undo;
  const absl::StatusOr<Revision> from =
      ParseRevisionFlag("from_revision", given);
  if (!from.ok()) return from.status();
  if (*from < *to) {
    return absl::InvalidArgumentError(
        "--from_revision is before --to_revision; pass the later revision as "
        "--from_revision, or omit it");
  }
  undo.from = *from;
  return undo;
}

template <typename Enum>
bool ParseUndoName(absl::Span<const absl::string_view> names,
                   absl::string_view name, Enum& value) {
  const auto found = std::find(names.begin(), names.end(), name);
  value = static_cast<Enum>(found - names.begin());
  return found != names.end();
}

// OutOfRange: the history lacks one of the revisions.
absl::StatusOr<RespValue> AskUndo(DatabaseClient& client,
                                  const etcd::Undo& undo,
                                  const std::string& start,
                                  const std::string& mode) {
  std::vector<std::string> words{
      "DISTDB.UNDO",           undo.prefix, absl::StrCat(undo.to),
      absl::StrCat(undo.from), start,       mode};
  if (!undo.assumes_no_expiry) words.emplace_back("SKIPUNKNOWN");
  absl::StatusOr<RespValue> answer = client.CallIdempotent(words);
  absl::string_view error = answer.status().message();
  if (absl::ConsumePrefix(&error, kBadRevisionError))
    return absl::OutOfRangeError(error);
  // Release beb9458 has no SKIPUNKNOWN.
  if (absl::StartsWith(error, "ERR wrong number")) {
    return absl::FailedPreconditionError(
        "this node runs an older release, which cannot tell whether a key had "
        "a Redis expiry; upgrade it, select another node with --addr, or pass "
        "--assume_no_expiry");
  }
  return answer;
}

absl::Status UnexpectedUndoReply() {
  return absl::DataLossError("unexpected response; is this a distdb node?");
}

absl::StatusOr<UndoReply> AskUndoPage(DatabaseClient& client,
                                      const etcd::Undo& undo,
                                      const std::string& start, bool applies) {
  absl::StatusOr<RespValue> answer =
      AskUndo(client, undo, start, applies ? "APPLY" : "PLAN");
  if (!answer.ok()) return answer.status();
  std::vector<RespValue>& parts = answer->elements;
  if (parts.size() % 3 != 2) return UnexpectedUndoReply();
  UndoReply reply{.revision = static_cast<Revision>(parts[0].integer)};
  if (parts[1].type != RespType::kNil) {
    if (parts[1].text <= start) return UnexpectedUndoReply();
    reply.page.next = std::move(parts[1].text);
  }
  for (size_t i = 2; i < parts.size(); i += 3) {
    UndoStep step{.key = std::move(parts[i].text)};
    if (!ParseUndoName(kUndoActionNames, parts[i + 1].text, step.action) ||
        !ParseUndoName(kUndoStateNames, parts[i + 2].text, step.state))
      return UnexpectedUndoReply();
    reply.page.steps.push_back(std::move(step));
  }
  return reply;
}

// Null unless the key is skipped.
const char* WhySkipped(UndoStep::State state) {
  switch (state) {
    case UndoStep::State::kConflict:
      return "it has changed meanwhile";
    case UndoStep::State::kLeaseEnded:
      return "its lease has ended";
    case UndoStep::State::kHasExpiry:
      return "it has a Redis expiry, which a restore would remove";
    case UndoStep::State::kHadExpiry:
      return "it had a Redis expiry, and would return without one";
    case UndoStep::State::kExpiryUnknown:
      return "it may have had a Redis expiry";
    case UndoStep::State::kDenied:
      return "no permission for the key or its lease";
    default:
      return nullptr;
  }
}

// After the keys so far, where both streams go to one place.
void PrintUndoNote(const std::string& line) {
  std::fflush(stdout);
  std::fprintf(stderr, "%s\n", line.c_str());
}

// OutOfRange: the node cannot tell.
absl::StatusOr<Revision> RevisionAt(DatabaseClient& client, etcd::Undo undo,
                                    absl::Time time) {
  undo.from = 0;
  undo.to = static_cast<Revision>(absl::ToUnixMillis(time));
  const absl::StatusOr<RespValue> answer = AskUndo(client, undo, "", "TIME");
  if (!answer.ok()) return answer.status();
  const std::vector<RespValue>& parts = answer->elements;
  if (parts.size() != 2) return UnexpectedUndoReply();
  const auto revision = static_cast<Revision>(parts[0].integer);
  PrintUndoNote(absl::StrCat(
      "The revision at ",
      absl::FormatTime(absl::RFC3339_sec, time, absl::LocalTimeZone()), " was ",
      revision, "."));
  return revision;
}

// Adds up the replies to QUOTAS, which must come in the order of the pages.
class UndoDemand {
 public:
  // False: the reply is malformed.
  bool Add(const std::vector<RespValue>& parts) {
    constexpr size_t kFirstGrant = 8;
    constexpr size_t kPerGrant = 4;
    if (parts.size() < kFirstGrant ||
        (parts.size() - kFirstGrant) % kPerGrant != 0)
      return false;
    added_ += {parts[2].integer, parts[3].integer};
    room_ = {parts[5].integer, parts[6].integer};
    for (size_t i = kFirstGrant; i < parts.size(); i += kPerGrant) {
      Charge("grant " + Escaped(parts[i].text),
             {parts[i + 1].integer, parts[i + 2].integer},
             parts[i + 3].integer);
    }
    return true;
  }

  // Empty if all pages fit.
  std::string WhyNotMet() const {
    for (const auto& [grant, quota] : quotas_) {
      if (quota.missing <= 0) continue;
      return absl::StrCat("at its peak the undo exceeds the quota of ", grant,
                          " by ", (quota.missing + 1023) / 1024,
                          " KiB; raise it with `distdb grant --quota`");
    }
    return WhyNoRoom(added_, room_);
  }

 private:
  struct Quota {
    int64_t net = 0;      // Of the pages so far.
    int64_t missing = 0;  // At the worst of them.
  };

  void Charge(const std::string& grant, const etcd::UndoCharge& page,
              int64_t left) {
    Quota& quota = quotas_[grant];
    // A page that enlarges no key fits even into an exceeded quota.
    if (const int64_t peak = quota.net + page.growth;
        page.growth > 0 && peak > left)
      quota.missing = std::max(quota.missing, peak - left);
    quota.net += page.net;
  }

  etcd::UndoBytes added_;
  etcd::UndoBytes room_;
  std::map<std::string, Quota> quotas_;
};

// ResourceExhausted if the whole undo does not fit.
absl::Status CheckUndoRoom(DatabaseClient& client, const etcd::Undo& undo) {
  absl::Time progress_at = absl::Now() + kUndoProgressInterval;
  UndoDemand demand;
  for (std::string start;;) {
    absl::StatusOr<RespValue> answer = AskUndo(client, undo, start, "QUOTAS");
    if (!answer.ok()) return answer.status();
    std::vector<RespValue>& parts = answer->elements;
    if (!demand.Add(parts)) return UnexpectedUndoReply();
    if (parts[1].type == RespType::kNil) {
      const std::string why = demand.WhyNotMet();
      return why.empty()
                 ? absl::OkStatus()
                 : absl::ResourceExhaustedError(why + "; nothing was written");
    }
    if (parts[1].text <= start) return UnexpectedUndoReply();
    start = std::move(parts[1].text);
    if (absl::Now() < progress_at) continue;
    PrintUndoNote(
        absl::StrCat("Checking that it fits, at ", Escaped(start), "."));
    progress_at = absl::Now() + kUndoProgressInterval;
  }
}

// Prints each key, and counts them.
class UndoReport {
 public:
  explicit UndoReport(bool applies) : applies_(applies) {}

  void Add(const UndoStep& step) {
    const std::string key = Escaped(step.key);
    if (const char* const why = WhySkipped(step.state)) {
      ++skipped_;
      if (step.state == UndoStep::State::kExpiryUnknown) ++unknown_;
      std::printf("skip\t%s\t%s\n", key.c_str(), why);
    } else if (step.state == UndoStep::State::kAlreadyDone) {
      ++already_done_;
      std::printf("already\t%s\n", key.c_str());
    } else {
      const auto action = static_cast<size_t>(step.action);
      ++by_action_[action];
      std::printf("%s\t%s\n", std::string(kUndoActionNames[action]).c_str(),
                  key.c_str());
    }
  }

  uint64_t writes() const { return restored() + recreated() + deleted(); }
  uint64_t skipped() const { return skipped_; }
  // Of those, the keys that may have had an expiry.
  uint64_t unknown() const { return unknown_; }

  std::string Counts() const {
    return absl::StrCat(
        restored(), applies_ ? " restored, " : " to restore, ", recreated(),
        applies_ ? " recreated, " : " to recreate, ", deleted(),
        applies_ ? " deleted, " : " to delete, ", skipped_,
        applies_ ? " skipped" : " to skip",
        already_done_ == 0
            ? ""
            : absl::StrCat(", ", already_done_, " already undone"));
  }

 private:
  uint64_t Of(UndoStep::Action action) const {
    return by_action_[static_cast<size_t>(action)];
  }
  uint64_t restored() const { return Of(UndoStep::Action::kRestore); }
  uint64_t recreated() const { return Of(UndoStep::Action::kRecreate); }
  uint64_t deleted() const { return Of(UndoStep::Action::kDelete); }

  const bool applies_;
  std::array<uint64_t, std::size(kUndoActionNames)> by_action_{};
  uint64_t skipped_ = 0;
  uint64_t unknown_ = 0;
  uint64_t already_done_ = 0;
};

absl::Status RunUndoPages(DatabaseClient& client, const etcd::Undo& undo,
                          bool applies, UndoReport& report) {
  absl::Time progress_at = absl::Now() + kUndoProgressInterval;
  for (std::optional<std::string> start = ""; start.has_value();) {
    if (absl::Now() >= progress_at) {
      PrintUndoNote(
          absl::StrCat("At ", Escaped(*start), ": ", report.Counts(), "."));
      progress_at = absl::Now() + kUndoProgressInterval;
    }
    absl::StatusOr<UndoReply> reply =
        AskUndoPage(client, undo, *start, applies);
    if (!reply.ok()) return reply.status();
    for (const UndoStep& step : reply->page.steps) report.Add(step);
    // An interrupted run must still have named the keys that it wrote.
    std::fflush(stdout);
    start = std::move(reply->page.next);
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<absl::string_view> UndoFlags() {
  return WithDataFlags({"prefix", "to_revision", "to_time", "from_revision",
                        "assume_no_expiry", "yes"});
}

int RunUndo(const std::vector<std::string>& /*arguments*/) {
  absl::StatusOr<etcd::Undo> undo = ReadUndoFlags();
  if (!undo.ok()) return Fail(kExitBadUsage, undo.status());
  absl::StatusOr<DatabaseClient> client = ConnectToData();
  if (!client.ok()) return FailToConnect(client.status());

  const auto fail = [](const absl::Status& status) {
    return Fail(absl::IsOutOfRange(status) ? kExitBadUsage : kExitFailed,
                status);
  };
  if (undo->to == 0) {
    if (absl::GetFlag(FLAGS_yes) && undo->from == 0) {
      return Fail(kExitBadUsage,
                  "--to_time relies on the clocks of the nodes; "
                  "run the command without --yes first, to see what it undoes");
    }
    const absl::StatusOr<Revision> to = RevisionAt(
        *client, *undo, *ParseTimeFlag(absl::GetFlag(FLAGS_to_time)));
    if (!to.ok()) return fail(to.status());
    undo->to = *to;
  }
  // This fixes the revisions before any write, so that every page can be repeated.
  const absl::StatusOr<UndoReply> first =
      AskUndoPage(*client, *undo, "", /*applies=*/false);
  if (!first.ok()) return fail(first.status());
  if (undo->from == 0) undo->from = first->revision;
  const std::string same_undo = absl::StrCat("--from_revision=", undo->from);
  const bool applies = absl::GetFlag(FLAGS_yes);
  if (applies) {
    if (const absl::Status room = CheckUndoRoom(*client, *undo); !room.ok())
      return fail(room);
    PrintUndoNote(absl::StrCat(
        "The revision before this undo is ", first->revision,
        ". To revert the undo, use --to_revision=", first->revision, "."));
  }

  UndoReport report(applies);
  const absl::Status status = RunUndoPages(*client, *undo, applies, report);
  PrintUndoNote(absl::StrCat("From revision ", undo->from, " to ", undo->to,
                             ": ", report.Counts(), "."));
  if (report.unknown() > 0) {
    PrintUndoNote(absl::StrCat(
        "For ", report.unknown(),
        " of the skipped keys this node cannot tell whether they had a Redis "
        "expiry, since no snapshot records that. If none had one, add: ",
        same_undo, " --assume_no_expiry"));
  }
  if (!status.ok()) {
    const bool may_resume = applies && !absl::IsOutOfRange(status);
    return Fail(
        kExitFailed,
        absl::StrCat(
            applies ? "the undo" : "the list",
            " is incomplete: ", status.message(),
            may_resume ? "; to resume, repeat it with " + same_undo : ""));
  }
  if (applies) return report.skipped() == 0 ? kExitDone : kExitFailed;
  if (report.writes() > 0) {
    if (const absl::Status room = CheckUndoRoom(*client, *undo); !room.ok())
      return fail(room);
    PrintUndoNote(absl::StrCat(
        "Nothing was written. To apply this, add: ", same_undo, " --yes"));
  }
  return kExitDone;
}

}  // namespace distdb
