#include "sim/adversary/ordered/forged_configuration.h"

#include <cstdint>
#include <string>

#include "core/base/node_set.h"
#include "core/protocol/entry_format.h"

namespace distdb::sim {
namespace {

void ForgeField(Members& members, int nodes, Dice& dice) {
  enum Way : uint8_t {
    kNumber,
    kChanged,
    kIsNew,
    kOtherRole,
    kSecondRole,
    kExtraMember,
    kKey,
    kAddress,
    kNoMachine,
    kGone,
    kLives,
    kGrant,
    kFormats,
    kWays
  };
  // A new field of Members fails to compile here until it has its way.
  auto& [number, changed, is_new_machine, voters, learners, observers, machines,
         gone, lives, formats, grants, changed_grant] = members;
  const NodeId any(static_cast<uint32_t>(dice.Roll(nodes)));
  const NodeId node = dice.OneIn(2) ? changed : any;
  const std::string key =
      machines.contains(any) && dice.OneIn(2) ? machines.at(any).key : "forged";
  switch (dice.Roll(kWays)) {
    case kNumber:
      number = dice.OneOf({number - 1, number + 1});
      return;
    case kChanged:
      changed = any;
      return;
    case kIsNew:
      is_new_machine = !is_new_machine;
      return;
    case kOtherRole:
      for (NodeSet* role : {&voters, &learners, &observers}) role->Erase(node);
      [[fallthrough]];
    case kSecondRole:
      dice.OneOf({&voters, &learners, &observers})->Insert(node);
      return;
    case kExtraMember:
      for (const NodeId extra : NodeSet::FirstN(nodes).Without(changed)) {
        if (!machines.try_emplace(extra, Machine{.key = key}).second) continue;
        dice.OneOf({&voters, &learners, &observers})->Insert(extra);
        break;
      }
      return;
    case kKey:
      machines[node].key = key;
      return;
    case kAddress:
      machines[node].place = "forged";
      return;
    case kNoMachine:
      machines.erase(node);
      if (dice.OneIn(2)) voters.Erase(node);
      return;
    case kGone:
      if (!gone.empty() && dice.OneIn(2)) {
        gone[dice.Roll(gone.size())] = key;
      } else {
        gone.push_back(key);
      }
      return;
    case kLives:
      lives[node] += dice.OneOf({1, 1'000'000});
      return;
    case kGrant:
      if (!grants.has_value()) grants.emplace();
      (*grants)["forged"] = {NodeSet::Of(any), {"k"}, 1'000'000};
      if (dice.OneIn(2)) changed_grant = "forged";
      return;
    default:
      formats[kLatestEntryFormat] = dice.Roll(2);
  }
}

}  // namespace

Members ForgeConfiguration(Members members, int nodes, Dice& dice) {
  ForgeField(members, nodes, dice);
  if (dice.OneIn(4)) ForgeField(members, nodes, dice);
  return members;
}

}  // namespace distdb::sim
