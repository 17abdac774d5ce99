#include "node/command/found_command.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/node_set.h"
#include "core/membership/founding.h"
#include "core/membership/node_names.h"
#include "net/socket.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/look.h"
#include "node/command/sign_in.h"
#include "node/config/cluster_files.h"
#include "node/config/key_file.h"
#include "node/members/cluster_directory.h"
#include "node/status/status_text.h"

ABSL_DECLARE_FLAG(bool, yes);

namespace distdb {
namespace {

using membership::Founding;

// Services and pods take a while to start.
constexpr absl::Duration kFoundersWait = absl::Seconds(30);
constexpr absl::Duration kFoundersPause = absl::Milliseconds(50);

constexpr char kRestoreInstead[] =
    "; if too few nodes still have the data, restore a backup into a new "
    "cluster, from a fresh `distdb init`";

// What the nodes at the command's addresses report.
struct Founders {
  NodeSet In(Founding::State state) const {
    return answered.Where(
        [&](NodeId node) { return states.at(node) == NameOf(state); });
  }
  NodeSet Founded() const {
    return In(Founding::State::kHasData) | In(Founding::State::kRecovering);
  }

  NodeSet answered;
  std::map<NodeId, std::string> states;
  std::map<NodeId, Endpoint> addresses;
  int voters = 0;
  absl::Status failure;  // Of the first address without an answer.
};

absl::Status AskFounder(DatabaseClient::Access access, Founders& founders) {
  const Endpoint address = access.nodes.front();
  absl::StatusOr<DatabaseClient> node =
      DatabaseClient::Connect(std::move(access));
  const absl::StatusOr<std::string> status =
      node.ok() ? node->Status() : node.status();
  if (!status.ok()) return status.status();
  uint32_t id = 0;
  int voters = 0;
  const absl::string_view state = ValueInStatus(*status, "founding");
  if (!absl::SimpleAtoi(ValueInStatus(*status, "node"), &id) || id == 0 ||
      id > kNodesMax ||
      !absl::SimpleAtoi(ValueInStatus(*status, "nodes"), &voters) ||
      state.empty()) {
    return absl::UnavailableError(
        absl::StrCat("the node at ", ToString(address),
                     " is still starting, or runs an older release"));
  }
  const NodeId number(id - 1);
  founders.answered.Insert(number);
  founders.states[number] = std::string(state);
  founders.addresses[number] = address;
  founders.voters = std::max(founders.voters, voters);
  return absl::OkStatus();
}

DatabaseClient::Access OnlyAt(DatabaseClient::Access access,
                              const Endpoint& address) {
  access.nodes = {address};
  access.wait_max = kOtherNodeWait;
  return access;
}

// Asks all nodes until `is_done`, or for kFoundersWait. A refusal, as of a password, ends it too.
Founders AwaitFounders(const DatabaseClient::Access& access,
                       absl::FunctionRef<bool(const Founders&)> is_done) {
  const absl::Time began = absl::Now();
  for (bool has_told = false;; absl::SleepFor(kFoundersPause)) {
    Founders founders;
    for (const Endpoint& address : access.nodes)
      founders.failure.Update(AskFounder(OnlyAt(access, address), founders));
    const absl::Duration waited = absl::Now() - began;
    if (is_done(founders) || absl::IsAborted(founders.failure) ||
        waited >= kFoundersWait)
      return founders;
    if (waited >= absl::Seconds(1) && !std::exchange(has_told, true)) {
      std::fprintf(stderr, "Waiting up to %s for the voters …\n",
                   absl::FormatDuration(kFoundersWait).c_str());
    }
  }
}

// A voter that is not asked may be the only one that has kept its disk.
absl::Status CheckAllAnswered(const Founders& founders) {
  const int answered = founders.answered.size();
  if (answered >= founders.voters || absl::GetFlag(FLAGS_yes))
    return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "only ", answered, " of ", founders.voters, " voters answered",
      founders.failure.ok()
          ? "; pass --dir, or name them all in --addr"
          : absl::StrCat(" (", founders.failure.message(), "); start them all"),
      ", or pass --yes if you are sure that the others have no data"));
}

// Those of a local `init` that are still in its directory. All are, if the nodes run from copies.
std::vector<std::string> UnusedMarkers(const std::string& dir, int voters) {
  std::vector<std::string> paths;
  for (int id = 1; id <= voters; ++id) {
    std::string path =
        FoundingMarkerBeside(KeyPath(dir, static_cast<uint32_t>(id)));
    if (access(path.c_str(), F_OK) == 0) paths.push_back(std::move(path));
  }
  return paths;
}

absl::Status CheckIsNew(const std::string& dir, const Founders& founders) {
  if (!founders.Founded().empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster exists already, at ",
        membership::Names(founders.Founded()),
        "; the empty nodes recover once they reach enough voters with data",
        kRestoreInstead));
  }
  for (const std::string& path : {FoundedPath(dir), ConfirmedMembersIn(dir)}) {
    if (dir.empty() || access(path.c_str(), F_OK) != 0) continue;
    if (path == FoundedPath(dir) &&
        std::ssize(UnusedMarkers(dir, founders.voters)) == founders.voters)
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        path, " shows that this cluster was founded before", kRestoreInstead));
  }
  return CheckAllAnswered(founders);
}

absl::Status Found(const DatabaseClient::Access& access,
                   const std::string& dir) {
  using enum Founding::State;
  const Founders before = AwaitFounders(access, [](const Founders& now) {
    return now.failure.ok() ||
           (absl::GetFlag(FLAGS_yes) && !now.answered.empty());
  });
  if (before.answered.empty()) return before.failure;
  if (!before.In(kWaiting).empty()) {
    if (absl::Status is_new = CheckIsNew(dir, before); !is_new.ok())
      return is_new;
  }
  for (const NodeId node : before.In(kWaiting)) {
    absl::StatusOr<DatabaseClient> client =
        DatabaseClient::Connect(OnlyAt(access, before.addresses.at(node)));
    const absl::Status status =
        client.ok() ? client->Members({"FOUND"}).status() : client.status();
    if (status.ok()) continue;
    return absl::UnavailableError(
        absl::StrCat("node ", node.value() + 1, ": ", status.message(),
                     client.ok() ? "" : "; repeat the command"));
  }
  const Founders after = AwaitFounders(access, [&](const Founders& now) {
    return (now.In(kHasData) & before.answered) == before.answered ||
           !before.Founded().empty();
  });
  if (after.In(kHasData).empty()) {
    return absl::UnavailableError(
        "no voter is serving yet; start all of them, check that they reach "
        "each other's peer ports, and repeat the command");
  }
  std::fputs(before.Founded().empty()
                 ? "The cluster is founded.\n"
                 : "The cluster was founded before; nothing has changed.\n",
             stderr);
  if (dir.empty()) return absl::OkStatus();
  if (const absl::Status noted = WriteFounded(dir); !noted.ok())
    Warn(noted.message());
  // Nodes that did not wait may run from this directory, and delete their own markers.
  if (before.In(kWaiting).empty()) return absl::OkStatus();
  for (const std::string& path : UnusedMarkers(dir, before.voters))
    unlink(path.c_str());
  return absl::OkStatus();
}

}  // namespace

std::vector<absl::string_view> FoundFlags() {
  return WithConnectFlags({"dir", "yes"});
}

int RunFound(const std::vector<std::string>& /*arguments*/) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  const absl::StatusOr<DatabaseClient::Access> access = AccessAsAsked(dir);
  if (!access.ok()) return FailToConnect(access.status());
  const absl::Status status = Found(*access, dir);
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

}  // namespace distdb
