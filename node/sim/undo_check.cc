#include "node/sim/undo_check.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/sim/etcd_client.h"
#include "node/sim/state.h"

namespace distdb::node_sim {
namespace {

State KeysWithStem(const State& all, const std::string& stem) {
  State some;
  for (const auto& each : all.keys) {
    if (each.first.starts_with(stem)) some.keys.insert(each);
  }
  return some;
}

// Each key is put, deleted or left alone. The first and the last lie outside the prefix.
service::Transact AnyChanges(Dice& dice, const std::string& stem,
                             int64_t lease) {
  service::Transact call;
  for (const char* const end : {".", "/", "/a", "/b", "/c", "/d", "0"}) {
    if (dice.OneIn(4)) {
      call.txn.success.push_back({etcd::DeleteRange{{stem + end, ""}}});
    } else if (!dice.OneIn(4)) {
      call.txn.success.push_back({etcd::Put{
          stem + end, std::string(dice.OneOf<size_t>({0, 1, 2'000}), 'u'),
          dice.OneIn(3) ? lease : 0}});
    }
  }
  return call;
}

// Only the new revisions are taken from `actual`, since other clients write too.
State Undone(const State& good, const State& bad, const State& actual,
             const std::string& prefix, Revision from) {
  State expected = bad;
  std::erase_if(expected.keys, [&](const auto& each) {
    return each.first.starts_with(prefix) && !good.keys.contains(each.first);
  });
  for (const auto& [key, was] : good.keys) {
    if (!key.starts_with(prefix)) continue;
    sim::PlainKey& is = expected.keys[key];
    if (bad.keys.contains(key) && is.value == was.value &&
        is.lineage.lease == was.lineage.lease)
      continue;
    is.value = was.value;
    is.lineage.lease = was.lineage.lease;
    is.lineage.mod_revision =
        std::max(from + 1, actual.keys.contains(key)
                               ? actual.keys.at(key).lineage.mod_revision
                               : 0);
    if (++is.lineage.version == 1)
      is.lineage.create_revision = is.lineage.mod_revision;
  }
  return expected;
}

// Both the response and the watch's revision take several slices.
absl::Status DeleteMany(EtcdClient& client, Dice& dice, const State& state) {
  const etcd::KeyRange keys{kBulkPrefix, absl::StrCat(kBulkPrefix, "0400")};
  const auto start = static_cast<int64_t>(state.revision + 1);
  const etcd::DeleteRange deletion{keys, /*prev_kv=*/true};
  absl::Status status = client.Call(dice.OneOf<service::Request>(
      {deletion,
       service::Transact{{.success = {{etcd::Range{keys}}, {deletion}}}}}));
  if (!status.ok()) return status;
  client
      .Watch({.keys = keys,
              .start_revision = start,
              .prev_kv = true,
              .fragment = dice.OneIn(2)},
             state.revision)
      .IgnoreError();
  return status;
}

}  // namespace

void UndoAndCheck(const Plan& plan, Dice dice, bool is_large,
                  const Node& server, Operator& commands, Reference& reference,
                  Story& story) {
  const std::string prefix =
      is_large ? kBulkPrefix : absl::StrCat("undo-", story.NewNumber(), "-/");
  const std::string stem = prefix.substr(0, prefix.size() - 1);
  const State& now = reference.state();
  EtcdClient client(plan, server, AnyTransport(dice), Dice(0), &reference,
                    &story);
  const auto change = [&] {
    return client.Call(AnyChanges(dice, stem, client.LeaseGrant().id)).ok();
  };
  // A write that has failed may still take effect, also after the undo.
  if (!client.Call(client.LeaseGrant()).ok() || !change()) return;
  const State good = KeysWithStem(now, stem);
  Operator::Words words{"undo", "--prefix=" + prefix,
                        absl::StrCat("--to_revision=", now.revision),
                        "--assume_no_expiry"};
  if (!change() || !change() ||
      (is_large && !DeleteMany(client, dice, now).ok()))
    return;
  const State bad = KeysWithStem(now, stem);
  const Revision from = now.revision;
  if (!is_large && dice.OneIn(2)) {
    commands.Run(words);
    const std::string written = FindDifference(KeysWithStem(now, stem), bad);
    story.Expect(Own().whole_state, written.empty(),
                 "the preview of an undo has written" + written);
    words.push_back(absl::StrCat("--from_revision=", from));
  }
  words.emplace_back("--yes");
  const host::Process* undo = nullptr;
  int tries = 0;
  // Clients and full memory compact the history.
  const bool has_ended = Persist(plan, [&] {
    undo = &commands.Run(words, /*may_kill=*/++tries <= 3);
    return undo->status == 0 ||
           absl::StrContains(LastLineOf(*undo), "compacted");
  });
  story.Expect(Property::kLiveness, has_ended,
               "the command undo never succeeds: " + LastLineOf(*undo));
  // A Byzantine node may have answered the undo before any correct one has applied it.
  if (undo->status != 0 || !client.Call(client.LeaseGrant()).ok()) return;
  const State actual = KeysWithStem(now, stem);
  const std::string difference =
      FindDifference(actual, Undone(good, bad, actual, prefix, from));
  story.Expect(
      Own().whole_state, difference.empty(),
      "an undo has succeeded, but the keys are not as they were" + difference);
}

}  // namespace distdb::node_sim
