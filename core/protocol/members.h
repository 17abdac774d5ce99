// Members: who belongs to a cluster, in a mode whose log says so.
//
// The first list is that of the configuration, and has the number 0. Each change makes the
// next one, and concerns one node: it comes, it goes, another machine takes its place, or it
// counts from now on. Or it switches the entry format, or changes one grant.

#ifndef DISTDB_CORE_PROTOCOL_MEMBERS_H_
#define DISTDB_CORE_PROTOCOL_MEMBERS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/payload_layout.h"
#include "core/protocol/grants.h"

namespace distdb {

// How the others recognize a machine and reach it, in words of the driver.
struct Machine {
  std::string key;
  std::string place;

  friend bool operator==(const Machine&, const Machine&) = default;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(key, place);
  }
};

struct Members {
  uint32_t number = 0;
  // Whom it changes. A new machine has come, or has taken the place of another one: what
  // that one had said counts no more.
  NodeId changed;
  bool is_new_machine = false;

  NodeSet voters;
  // They get all data, and do not count yet,
  NodeSet listeners;
  // or never will.
  NodeSet observers;
  // Of each. The first list has none: the configuration says it.
  std::map<NodeId, Machine> machines;
  // The keys of those that have gone, or made way for another one. None comes back.
  std::vector<std::string> gone;
  // In mode ordered: the last session that a number had as its machine came.
  std::map<NodeId, uint32_t> lives;
  // For each entry format that the cluster has switched to, the log index of that
  // switch. The entry itself has 0 there, since it is made before it has an index.
  std::map<uint32_t, uint64_t> formats;
  // Unset until the first grant, while every member may write all keys. Once set, it stays so.
  std::optional<Grants> grants;
  // The grant that it changes, if any. Then it changes nothing else, whichever configuration
  // it follows: a Byzantine node may have drafted what the operator signs.
  std::string changed_grant;

  // This list is the entry at `index`.
  void PlaceAt(uint64_t index);
  // The format that switches give the entry at `index`.
  uint32_t FormatAt(uint64_t index) const;
  // The format of the entries after this configuration, in a log that began with `first`.
  uint32_t NextFormat(uint32_t first) const;

  NodeSet All() const { return voters | listeners | observers; }
  // Whether the node may serve clients.
  bool Serves(NodeId node) const {
    return !grants.has_value() || GrantOf(*grants, node) != nullptr;
  }

  friend bool operator==(const Members&, const Members&) = default;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(number, changed, is_new_machine, voters, listeners, observers,
            machines, gone, lives, formats, grants);
    if (grants.has_value()) archive(changed_grant);
  }
};

// In the bytes of Members: whether a machine is new.
inline constexpr size_t kIsNewMachineAt = 8;

// Whether `next` is one change away from `last`.
bool MayFollow(const Members& last, const Members& next);
// Whether that change only lets a node count that listens.
bool OnlyLetsCount(const Members& last, const Members& next);

// What the operator signs of a list, in modes that survive liars.
std::string OperatorsText(Epoch epoch, absl::string_view members);

// As an entry of the log has them.
std::string WriteMembers(const Members& members);
// Not set: these are none.
std::optional<Members> ReadMembers(absl::string_view bytes);

void MembersLayout(PayloadLayout& layout);

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_MEMBERS_H_
