// Modes: the ways to replicate that this program knows, a row for each.
//
// A mode is a folder with a Replicator in it, and a row. Nobody asks which mode
// it is: what others need to know of one stands in its row. Those of this
// repository are in modes.cc. Another program adds its own before it does
// anything else:
//
//   constexpr ModeRow kPrimary = {
//       .mode = Mode{200}, .name = "primary",
//       .faults_max = …, .nodes_needed = …,
//       .make = &MakeReplicator<Primary>, …};
//   int main(int argc, char** argv) {
//     AddMode(kPrimary);
//     …
//   }
//
// The first look at the table closes it, so that it is the same for everything
// that a process does.
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_CORE_MODES_H_
#define DISTDB_CORE_MODES_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/client/command.h"
#include "core/client_model.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/replicator.h"

namespace distdb {

// When a mode keeps what it claims.
enum class ClaimedWhile : uint8_t {
  kNobodyLies,
  kAtMostFFail,
  kAlways,
};

// `property` is one that a simulation checks, by its name there.
struct PropertyClaim {
  absl::string_view property;
  ClaimedWhile when;
};

// Sets of commands: bit i stands for the i-th kind of Command.
using CommandSet = uint32_t;
inline constexpr CommandSet kMayWrite = 1 << 0;
inline constexpr CommandSet kMayGet = 1 << 1;
inline constexpr CommandSet kMayList = 1 << 2;
// Only where there is one order of all writes.
inline constexpr CommandSet kMayTransact = 1 << 3;
// Only where there is a ClientModel.
inline constexpr CommandSet kMayCall = 1 << 4;

// What is null or not said is not there.
struct ModeRow {
  // Part of recordings: never use one again. Those of other programs begin at
  // 128.
  Mode mode{};
  // What users write and read: "bracha".
  absl::string_view name;

  // f: how many of `nodes` may fail. One that is down for good has failed, but not one that
  // comes back with its disk; the next two say what else counts.
  int (*faults_max)(int nodes) = nullptr;
  bool survives_liars = false;
  bool survives_lost_disks = false;
  // How many nodes must be up, the one that is asked included, so that a write
  // can be answered.
  int (*nodes_needed)(int nodes) = nullptr;

  // A replicator from the records that survived, ascending by token. What they
  // say was delivered is appended to `recovered`, in order. `well_formed` says
  // whether a payload may be voted for. DataLoss where the records contradict
  // each other or the configuration, which is valid.
  absl::StatusOr<std::unique_ptr<Replicator>> (*make)(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records,
      std::vector<Delivery>& recovered) = nullptr;

  // The most memory that a replica takes, whatever others send it.
  MemoryUse (*memory_bound)(const Config& config) = nullptr;

  // Whether a node may ignore a SEND of its origin, as if it were lost: it
  // comes again, or is pulled where others deliver it.
  bool may_ignore_sends = false;

  // What clients may ask for.
  CommandSet commands = kMayWrite | kMayGet | kMayList;

  absl::Span<const PropertyClaim> claims;

  // Whether spec/ describes it: its runs can be written as traces for TLC, and
  // its schedules explored.
  bool is_specified = false;

  // What a transcript says of a cluster, behind the name.
  std::string (*describe)(const Config& config) = nullptr;

  // Where clients ask in words of the mode's own: how they behave. They then have no
  // other commands, whatever `commands` says. Not owned.
  const ClientModel* clients = nullptr;

  // The kinds of a protocol of another program, which it may send and store beside those of
  // distdb: messages have numbers from 128 to 255, records from 64 to 127. Liars draw from
  // these.
  absl::Span<const MessageRow> messages = {};
  absl::Span<const RecordRow> records = {};

  // How many of so many nodes may lie.
  int Liars(int nodes) const { return survives_liars ? faults_max(nodes) : 0; }
  // Whether nothing of what it claims holds up to f failures.
  bool IsBestEffort() const;
  // Whether a node may start again with an empty disk, and gets its data from the others.
  bool FillsDisks() const { return IsBestEffort() || survives_lost_disks; }
  // Of so many nodes that tell the same one does not lie. Where nothing is promised
  // if one lies, each is believed.
  int Proof(int nodes) const {
    return IsBestEffort() ? 1 : faults_max(nodes) + 1;
  }
};

// ModeRow::make for a class that has such a function Create.
template <typename T>
absl::StatusOr<std::unique_ptr<Replicator>> MakeReplicator(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  return T::Create(config, well_formed, records, recovered);
}

// Adds a row. To be called before anyone looks at the table, and with a number
// and a name that no other row has.
void AddMode(const ModeRow& row);

// All rows, ascending by name.
absl::Span<const ModeRow> Modes();

// Null: there is no such mode.
const ModeRow* FindMode(Mode mode);
const ModeRow* FindMode(absl::string_view name);

// Requires a mode that there is.
const ModeRow& RowOf(Mode mode);

// f of this cluster: see ModeRow::faults_max.
inline int FaultBudget(const Config& config) {
  return RowOf(config.mode).faults_max(MembersOf(config).size());
}

// "a, b or c".
std::string AnyOf(const std::vector<std::string>& names);

// "bracha, broadcast or raft": all modes that have these commands.
std::string ModeNames(CommandSet commands = 0);

}  // namespace distdb

#endif  // DISTDB_CORE_MODES_H_
