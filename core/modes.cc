#include "core/modes.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/bracha/engine.h"
#include "core/bracha/memory_bound.h"
#include "core/bracha/quorum.h"
#include "core/broadcast/broadcast.h"
#include "core/ordered/engine.h"
#include "core/ordered/messages.h"
#include "core/ordered/quorums.h"
#include "core/raft/engine.h"

namespace distdb {
namespace {

static_assert(std::variant_size_v<Command> == 5, "each has a bit in modes.h");

// It applies payloads as they come, loses what is lost, and believes the peer
// that it synchronizes with, and what that one tells of keys. But it gets all that
// this peer has; and a read waits until what it asks for has been applied, whatever
// that is.
constexpr PropertyClaim kBroadcastClaims[] = {
    {"Agreement", ClaimedWhile::kNobodyLies},
    {"ReadYourWrites", ClaimedWhile::kAlways},
    {"LastWriteWins", ClaimedWhile::kNobodyLies},
    {"TrueReplies", ClaimedWhile::kNobodyLies},
    {"NodeLinearizability", ClaimedWhile::kNobodyLies},
    {"CatchUp", ClaimedWhile::kAlways},
    {"PayloadsKept", ClaimedWhile::kNobodyLies},
    {"NoFalseConviction", ClaimedWhile::kAlways},
    {"Liveness", ClaimedWhile::kNobodyLies},
    {"MemoryBound", ClaimedWhile::kNobodyLies},
};

constexpr PropertyClaim kBrachaClaims[] = {
    {"Agreement", ClaimedWhile::kAtMostFFail},
    {"Integrity", ClaimedWhile::kAtMostFFail},
    {"Validity", ClaimedWhile::kAtMostFFail},
    {"Totality", ClaimedWhile::kAtMostFFail},
    {"Convergence", ClaimedWhile::kAtMostFFail},
    {"ReadYourWrites", ClaimedWhile::kAtMostFFail},
    {"LastWriteWins", ClaimedWhile::kAtMostFFail},
    {"TrueReplies", ClaimedWhile::kAtMostFFail},
    {"NodeLinearizability", ClaimedWhile::kAtMostFFail},
    {"NoFalseConviction", ClaimedWhile::kAtMostFFail},
    {"Recovery", ClaimedWhile::kAtMostFFail},
    {"Liveness", ClaimedWhile::kAtMostFFail},
    {"MemoryBound", ClaimedWhile::kAtMostFFail},
    {"PayloadsKept", ClaimedWhile::kAtMostFFail},
    {"WindowRespected", ClaimedWhile::kAtMostFFail},
};

// A node may take a while to hear what others have committed, also after a
// restart. What it answers is as if it had not.
//
// It does not claim Integrity, as a node may deliver again after a restart; nor
// Validity, as who crashes may lose what it has not answered; nor LastWriteWins, as
// the log decides which write is the last.
constexpr PropertyClaim kRaftClaims[] = {
    {"Agreement", ClaimedWhile::kAtMostFFail},
    {"Totality", ClaimedWhile::kAtMostFFail},
    {"Convergence", ClaimedWhile::kAtMostFFail},
    {"ReadYourWrites", ClaimedWhile::kAtMostFFail},
    {"TrueReplies", ClaimedWhile::kAtMostFFail},
    {"NodeLinearizability", ClaimedWhile::kAtMostFFail},
    {"Linearizability", ClaimedWhile::kAtMostFFail},
    {"NoFalseConviction", ClaimedWhile::kAtMostFFail},
    {"Recovery", ClaimedWhile::kAtMostFFail},
    {"Liveness", ClaimedWhile::kAtMostFFail},
    {"ElectionSafety", ClaimedWhile::kAtMostFFail},
    {"LogMatching", ClaimedWhile::kAtMostFFail},
    {"CommittedIsDurable", ClaimedWhile::kAtMostFFail},
    {"StateMachineSafety", ClaimedWhile::kAtMostFFail},
    {"LeaderCompleteness", ClaimedWhile::kAtMostFFail},
    {"CommitsOwnTermOnly", ClaimedWhile::kAtMostFFail},
    {"SnapshotOfOneIndex", ClaimedWhile::kAtMostFFail},
    {"LogTime", ClaimedWhile::kAtMostFFail},
    {"TrueHistory", ClaimedWhile::kAtMostFFail},
    {"EtcdLinearizable", ClaimedWhile::kAtMostFFail},
    {"EtcdWatches", ClaimedWhile::kAtMostFFail},
    {"EtcdLeases", ClaimedWhile::kAtMostFFail},
    {"EtcdPermissions", ClaimedWhile::kAtMostFFail},
    {"EtcdProgress", ClaimedWhile::kAtMostFFail},
    {"OneListPerNumber", ClaimedWhile::kAtMostFFail},
    {"ChangesEnd", ClaimedWhile::kAtMostFFail},
    {"ConfigurationIsInLog", ClaimedWhile::kAtMostFFail},
    {"FreshReads", ClaimedWhile::kAtMostFFail},
    {"QuorumEvidence", ClaimedWhile::kAtMostFFail},
    {"MemoryBound", ClaimedWhile::kAtMostFFail},
    {"NoEarlyExpiry", ClaimedWhile::kAtMostFFail},
};

// As mode raft, though some nodes lie.
constexpr PropertyClaim kOrderedClaims[] = {
    {"Agreement", ClaimedWhile::kAtMostFFail},
    {"Totality", ClaimedWhile::kAtMostFFail},
    {"Convergence", ClaimedWhile::kAtMostFFail},
    {"ReadYourWrites", ClaimedWhile::kAtMostFFail},
    {"TrueReplies", ClaimedWhile::kAtMostFFail},
    {"NodeLinearizability", ClaimedWhile::kAtMostFFail},
    {"Linearizability", ClaimedWhile::kAtMostFFail},
    {"NoFalseConviction", ClaimedWhile::kAtMostFFail},
    {"Recovery", ClaimedWhile::kAtMostFFail},
    {"Liveness", ClaimedWhile::kAtMostFFail},
    {"SnapshotOfOneIndex", ClaimedWhile::kAtMostFFail},
    {"LogTime", ClaimedWhile::kAtMostFFail},
    {"TrueHistory", ClaimedWhile::kAtMostFFail},
    {"EtcdLinearizable", ClaimedWhile::kAtMostFFail},
    {"EtcdWatches", ClaimedWhile::kAtMostFFail},
    {"EtcdLeases", ClaimedWhile::kAtMostFFail},
    {"EtcdPermissions", ClaimedWhile::kAtMostFFail},
    {"EtcdProgress", ClaimedWhile::kAtMostFFail},
    {"OneLogPerView", ClaimedWhile::kAtMostFFail},
    {"DecidedFits", ClaimedWhile::kAtMostFFail},
    {"DecidedIsDurable", ClaimedWhile::kAtMostFFail},
    {"LockStands", ClaimedWhile::kAtMostFFail},
    {"AcceptedIsTold", ClaimedWhile::kAtMostFFail},
    {"SafeIsTrue", ClaimedWhile::kAtMostFFail},
    {"BeginsWithDecided", ClaimedWhile::kAtMostFFail},
    {"SameState", ClaimedWhile::kAtMostFFail},
    {"FreshReads", ClaimedWhile::kAtMostFFail},
    {"QuorumEvidence", ClaimedWhile::kAtMostFFail},
    {"AuthenticProofs", ClaimedWhile::kAtMostFFail},
    {"Authorized", ClaimedWhile::kAtMostFFail},
    {"WithinQuota", ClaimedWhile::kAtMostFFail},
    {"NotCensored", ClaimedWhile::kAtMostFFail},
    {"PeerBudgets", ClaimedWhile::kAtMostFFail},
    {"OneListPerNumber", ClaimedWhile::kAtMostFFail},
    {"ChangesEnd", ClaimedWhile::kAtMostFFail},
    {"MemoryBound", ClaimedWhile::kAtMostFFail},
    {"NoEarlyExpiry", ClaimedWhile::kAtMostFFail},
    {"FetchBound", ClaimedWhile::kAtMostFFail},
    {"InitialLogBound", ClaimedWhile::kAtMostFFail},
};

constexpr ModeRow kRows[] = {
    {
        .mode = Mode::kBracha,
        .name = "bracha",
        .faults_max = &bracha::FaultBudget,
        .survives_liars = true,
        .survives_lost_disks = true,
        .nodes_needed = &bracha::NodesNeeded,
        .make = &MakeReplicator<bracha::Engine>,
        .memory_bound = &bracha::MemoryBound,
        .may_ignore_sends = true,
        .claims = kBrachaClaims,
        .is_specified = true,
        .describe = &bracha::Engine::DescribeCluster,
    },
    {
        .mode = Mode::kBroadcast,
        .name = "broadcast",
        // It survives no failure for certain. Simulations let as many nodes
        // fail as in mode bracha, to compare the two.
        .faults_max = &bracha::FaultBudget,
        .nodes_needed = [](int) { return 1; },
        .make = &MakeReplicator<broadcast::Broadcast>,
        .claims = kBroadcastClaims,
    },
    {
        .mode = Mode::kOrdered,
        .name = "ordered",
        .faults_max = [](int nodes) { return ordered::Quorums(nodes).faults; },
        .survives_liars = true,
        .survives_lost_disks = true,
        .nodes_needed = [](int nodes) { return ordered::Quorums(nodes).most; },
        .make = &MakeReplicator<ordered::Engine>,
        .commands = kMayWrite | kMayGet | kMayList | kMayTransact,
        .claims = kOrderedClaims,
        .messages = ordered::kMessages,
    },
    {
        .mode = Mode::kRaft,
        .name = "raft",
        .faults_max = [](int nodes) { return (nodes - 1) / 2; },
        .survives_lost_disks = true,
        .nodes_needed = [](int nodes) { return nodes / 2 + 1; },
        .make = &MakeReplicator<raft::Engine>,
        .commands = kMayWrite | kMayGet | kMayList | kMayTransact,
        .claims = kRaftClaims,
    },
};

struct Table {
  Table() {
    for (const ModeRow& row : rows) {
      for (const MessageRow& kind : row.messages) NoteMessageNumbers(kind);
    }
  }

  std::vector<ModeRow> rows{std::begin(kRows), std::end(kRows)};
  bool is_closed = false;
};

Table& TheTable() {
  static Table table;
  return table;
}

}  // namespace

bool ModeRow::IsBestEffort() const {
  return std::none_of(claims.begin(), claims.end(),
                      [](const PropertyClaim& claim) {
                        return claim.when == ClaimedWhile::kAtMostFFail;
                      });
}

void AddMode(const ModeRow& row) {
  Table& table = TheTable();
  DISTDB_CHECK(!table.is_closed, "modes are added before anything else");
  DISTDB_CHECK(row.faults_max != nullptr && row.nodes_needed != nullptr &&
                   row.make != nullptr,
               "a row has all that each mode has");
  for (const ModeRow& other : table.rows) {
    DISTDB_CHECK(other.mode != row.mode && other.name != row.name,
                 "a mode has a number and a name of its own");
  }
  for (const MessageRow& kind : row.messages) AddMessageKind(kind);
  for (const RecordRow& kind : row.records) AddRecordKind(kind);
  const auto after =
      std::find_if(table.rows.begin(), table.rows.end(),
                   [&](const ModeRow& other) { return other.name > row.name; });
  const auto added = table.rows.insert(after, row);
  if (row.clients == nullptr) return;
  DISTDB_CHECK(row.clients->draw != nullptr && row.clients->answers != nullptr,
               "a model of clients has all of its functions");
  added->commands = kMayCall;
}

absl::Span<const ModeRow> Modes() {
  static const std::vector<ModeRow>& rows = [&]() -> std::vector<ModeRow>& {
    TheTable().is_closed = true;
    return TheTable().rows;
  }();
  return rows;
}

const ModeRow* FindMode(Mode mode) {
  for (const ModeRow& row : Modes()) {
    if (row.mode == mode) return &row;
  }
  return nullptr;
}

const ModeRow* FindMode(absl::string_view name) {
  for (const ModeRow& row : Modes()) {
    if (row.name == name) return &row;
  }
  return nullptr;
}

const ModeRow& RowOf(Mode mode) {
  const ModeRow* row = FindMode(mode);
  DISTDB_CHECK(row != nullptr, "a configuration's mode has a row");
  return *row;
}

std::string AnyOf(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < names.size(); ++i) {
    const char* const before = i == 0                  ? ""
                               : i + 1 == names.size() ? " or "
                                                       : ", ";
    absl::StrAppend(&text, before, names[i]);
  }
  return text;
}

std::string ModeNames(CommandSet commands) {
  std::vector<std::string> names;
  for (const ModeRow& row : Modes()) {
    if ((row.commands & commands) == commands) names.emplace_back(row.name);
  }
  return AnyOf(names);
}

}  // namespace distdb
