#include "core/etcd/undo.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "gtest/gtest.h"

namespace distdb::etcd {
namespace {

using StepState = UndoStep::State;
using StepStates = std::map<std::string, StepState>;

class UndoStore {
 public:
  UndoStore() { Do(BeginAtOne()); }

  Version NextWrite() {
    store.BeginWrite();
    return {Timestamp(++position_), NodeId(0), Seq(1), 0};
  }
  Answer Do(const Request& request) {
    return Apply(request, NextWrite(), store);
  }
  Revision now() const { return store.history()->now(); }

  StepStates Commit(const UndoPage& page, const Undo& undo) {
    StepStates states;
    for (const UndoStep& step : page.steps) {
      states[step.key] = step.state == StepState::kPending
                             ? StateAfter(Do(step.txn), step.key, undo, store)
                             : step.state;
    }
    return states;
  }
  StepStates Run(const Undo& undo, const User* user = nullptr) {
    return Commit(PlanUndo(undo, "", user, store), undo);
  }

  Store store;

 private:
  uint64_t position_ = 0;
};

// Random writes to a store, and to a plain map that is their model.
class UndoModel {
 public:
  using Content = std::optional<std::pair<std::string, int64_t>>;
  using Contents = std::map<std::string, Content>;

  explicit UndoModel(unsigned seed) : random(seed) {
    for (const char* folder : {"a", "b", "b\xff", "c"}) {
      for (int i = 0; i < 4; ++i) contents[absl::StrCat(folder, i)];
    }
    for (const int64_t id : leases) real.Do(LeaseGrant{id, 100});
  }

  void Write(size_t count) {
    for (; count > 0; --count) {
      auto& [key, content] =
          *std::next(contents.begin(), std::ssize(contents) * Draw(64) / 64);
      const int64_t lease = Draw(8);
      if (Draw(30) == 0) {
        Revoke(lease);
      } else if (Draw(3) == 0) {
        real.Do(DeleteRange{{key}});
        if (content.has_value()) written.insert(key);
        content.reset();
      } else {
        // Few values, so that keys often change back.
        content = {absl::StrCat(Draw(3)), leases.contains(lease) ? lease : 0};
        real.Do(Put{key, content->first, content->second});
        written.insert(key);
      }
    }
  }

  Contents Stored() const {
    Contents stored;
    for (const auto& [key, content] : contents) stored[key];
    ValueReader reader;
    for (const KeyValueView& kv :
         Read({RangeOfPrefix("")}, real.store, reader).kvs)
      stored[std::string(kv.key)] = {std::string(kv.value), kv.lineage.lease};
    return stored;
  }

  int64_t Draw(int64_t count) { return static_cast<int64_t>(random()) % count; }

  std::mt19937 random;
  UndoStore real;
  Contents contents;
  std::set<int64_t> leases{1, 2, 3};
  std::set<std::string> written;

 private:
  void Revoke(int64_t lease) {
    if (leases.erase(lease) == 0) return;
    real.Do(LeaseRevoke{lease});
    for (auto& [key, content] : contents) {
      if (!content.has_value() || content->second != lease) continue;
      content.reset();
      written.insert(key);
    }
  }
};

// What becomes of a key that is to be written now.
StepState ExpectedState(const UndoModel& model, const std::string& key,
                        const UndoModel::Content& wanted) {
  if (model.written.contains(key)) {
    return model.contents.at(key) == wanted ? StepState::kAlreadyDone
                                            : StepState::kConflict;
  }
  const bool lease_ended = wanted.has_value() && wanted->second != 0 &&
                           !model.leases.contains(wanted->second);
  return lease_ended ? StepState::kLeaseEnded : StepState::kPending;
}

// Checks a page as planned, lets others write, commits it, and checks the outcome.
void CheckUndoPage(const UndoPage& page, const Undo& undo,
                   const UndoModel::Contents& wanted,
                   const UndoModel::Contents& base, UndoModel& model,
                   std::set<StepState>& seen) {
  for (const UndoStep& step : page.steps) {
    const UndoStep::Action put = base.at(step.key).has_value()
                                     ? UndoStep::Action::kRestore
                                     : UndoStep::Action::kRecreate;
    EXPECT_EQ(step.action, wanted.at(step.key).has_value()
                               ? put
                               : UndoStep::Action::kDelete);
    EXPECT_EQ(step.state, ExpectedState(model, step.key, wanted.at(step.key)));
  }
  model.Write(model.Draw(4));
  const StepStates states = model.real.Commit(page, undo);
  for (const UndoStep& step : page.steps) {
    seen.insert(states.at(step.key));
    if (step.state != StepState::kPending) continue;
    // A compare on absence cannot see that a key came and went.
    if (!base.at(step.key).has_value() && !model.contents[step.key].has_value())
      model.written.erase(step.key);
    StepState expected = ExpectedState(model, step.key, wanted.at(step.key));
    if (expected == StepState::kPending) {
      expected = StepState::kDone;
      model.contents[step.key] = wanted.at(step.key);
    }
    EXPECT_EQ(states.at(step.key), expected) << step.key;
  }
}

TEST(UndoTest, AgreesWithAModelUnderConcurrentWrites) {
  const char* const prefixes[] = {"", "b", "b\xff", "c3", "none"};
  std::set<StepState> seen;
  for (unsigned seed = 1; seed <= 1'000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    UndoModel model(seed);
    Undo undo{.prefix = prefixes[seed % 5]};
    model.Write(model.Draw(40));
    undo.to = model.real.now();
    const UndoModel::Contents wanted = model.contents;
    model.Write(model.Draw(40));
    undo.from = model.real.now();
    const UndoModel::Contents base = model.contents;
    model.written.clear();
    if (seed % 2 == 0) model.real.Do(Compact{static_cast<int64_t>(undo.to)});
    model.real.store.FreeCleared();

    std::vector<std::string> reported;
    for (std::optional<std::string> start = ""; start.has_value();) {
      model.Write(model.Draw(3));
      const UndoPage page = PlanUndo(undo, *start, nullptr, model.real.store,
                                     1 + model.Draw(2'000));
      CheckUndoPage(page, undo, wanted, base, model, seen);
      for (const UndoStep& step : page.steps) reported.push_back(step.key);
      start = page.next;
    }
    std::vector<std::string> differing;
    for (const auto& [key, content] : base) {
      if (key.starts_with(undo.prefix) && content != wanted.at(key))
        differing.push_back(key);
    }
    EXPECT_EQ(reported, differing);
    EXPECT_EQ(model.Stored(), model.contents);
  }
  EXPECT_EQ(seen, (std::set{StepState::kDone, StepState::kAlreadyDone,
                            StepState::kConflict, StepState::kLeaseEnded}));
}

TEST(UndoTest, ARepeatedPageWritesNothingAndIsNoConflict) {
  UndoStore real;
  real.Do(Put{"deleted", "old"});
  real.Do(Put{"updated", "old"});
  Undo undo{.to = real.now()};
  real.Do(Put{"created", "new"});
  real.Do(DeleteRange{{"deleted"}});
  real.Do(Put{"updated", "new"});
  undo.from = real.now();
  const UndoPage page = PlanUndo(undo, "", nullptr, real.store);
  real.Commit(page, undo);
  const Revision undone = real.now();
  const StepStates already{{"created", StepState::kAlreadyDone},
                           {"deleted", StepState::kAlreadyDone},
                           {"updated", StepState::kAlreadyDone}};
  // Planned before the first attempt committed, and after.
  EXPECT_EQ(real.Commit(page, undo), already);
  EXPECT_EQ(real.Run(undo), already);
  EXPECT_EQ(real.now(), undone);
}

TEST(UndoTest, APlannedPageSurvivesACompaction) {
  UndoStore real;
  real.Do(Put{"a", "old"});
  real.Do(Put{"b", "old"});
  const Undo undo{.to = real.now(), .from = real.now() + 1};
  real.Do(DeleteRange{RangeOfPrefix("")});
  const UndoPage page = PlanUndo(undo, "", nullptr, real.store);
  real.Do(Put{"a", "new"});
  real.Do(Compact{static_cast<int64_t>(real.now())});
  real.store.FreeCleared();
  EXPECT_EQ(real.Commit(page, undo),
            (StepStates{{"a", StepState::kConflict}, {"b", StepState::kDone}}));
}

TEST(UndoTest, AKeyKeepsItsRedisExpiryUnlessItIsDeleted) {
  UndoStore real;
  real.Do(Put{"updated", "old"});
  Undo undo{.to = real.now()};
  for (const char* key : {"created", "updated"})
    real.store.Put(key, real.NextWrite(), "new", /*expires_at=*/1'000);
  undo.from = real.now();
  EXPECT_EQ(real.Run(undo), (StepStates{{"created", StepState::kDone},
                                        {"updated", StepState::kHasExpiry}}));
}

TEST(UndoTest, NoVersionReturnsWithoutItsRedisExpiry) {
  UndoStore real;
  Store& store = real.store;
  for (const char* key : {"appended", "deleted", "expired", "replaced"})
    store.Put(key, real.NextWrite(), "old", /*expires_at=*/1'000);
  real.Do(Put{"given_one", "old"});
  real.Do(Put{"plain", "old"});
  Undo undo{.to = real.now(), .assumes_no_expiry = true};
  store.Change("appended", real.NextWrite(),
               [](std::string& value) { value += "!"; });
  store.SetExpiry("appended", real.NextWrite(), kNoExpiry);
  store.SetExpiry("given_one", real.NextWrite(), 1'000);
  real.Do(DeleteRange{{"deleted"}});
  real.Do(Put{"replaced", "new"});
  real.Do(DeleteRange{{"plain"}});
  store.LetTimeGoOn(2'000, real.NextWrite());
  undo.from = real.now();
  EXPECT_EQ(real.Run(undo), (StepStates{{"appended", StepState::kHadExpiry},
                                        {"deleted", StepState::kHadExpiry},
                                        {"expired", StepState::kHadExpiry},
                                        {"given_one", StepState::kHadExpiry},
                                        {"plain", StepState::kDone},
                                        {"replaced", StepState::kHadExpiry}}));
}

TEST(UndoTest, AVersionFromASnapshotReturnsOnlyOnTheOperatorsWord) {
  UndoStore real;
  real.store.RestoreChange(3, "deleted", /*deletes=*/true,
                           KeyVersionView{"old", {2, 2, 1}});
  real.store.RestoreRevisions(3, 2);
  real.Do(Put{"created", "new"});
  Undo undo{.to = 2, .from = real.now()};
  EXPECT_EQ(real.Run(undo),
            (StepStates{{"created", StepState::kDone},
                        {"deleted", StepState::kExpiryUnknown}}));
  undo.assumes_no_expiry = true;
  EXPECT_EQ(real.Run(undo), (StepStates{{"created", StepState::kAlreadyDone},
                                        {"deleted", StepState::kDone}}));
}

TEST(UndoTest, AUserCannotAttachToALeaseWithForeignKeys) {
  UndoStore real;
  real.Do(LeaseGrant{1, 100});
  real.Do(LeaseGrant{2, 100});
  real.Do(Put{"foreign", "", 1});
  real.Do(Put{"own/1", "", 1});
  real.Do(Put{"own/2", "", 2});
  const Undo undo{"own/", real.now(), real.now() + 1};
  real.Do(DeleteRange{RangeOfPrefix("own/")});
  const User user{.name = "u", .keys = {"own/*"}};
  EXPECT_EQ(real.Run(undo, &user), (StepStates{{"own/1", StepState::kDenied},
                                               {"own/2", StepState::kDone}}));
}

TEST(UndoTest, APageEndsAtALargeValueOrALongHistory) {
  UndoStore real;
  real.Do(Put{"a", std::string(kUndoPageBytes, 'v')});
  Undo undo{.to = real.now()};
  real.Do(DeleteRange{{"a"}});
  for (int i = 0; i < 20'000; ++i) real.Do(Put{"b", "v"});
  real.Do(Put{"c", "v"});
  undo.from = real.now();
  EXPECT_EQ(PlanUndo(undo, "", nullptr, real.store).next, "b");
  EXPECT_EQ(PlanUndo(undo, "b", nullptr, real.store).next, "c");
  EXPECT_EQ(PlanUndo(undo, "c", nullptr, real.store).next, std::nullopt);
}

TEST(UndoTest, APageEndsAmongManyUnchangedKeys) {
  UndoStore real;
  for (int i = 0; i < 100; ++i) real.Do(Put{std::to_string(i), "v"});
  const Undo undo{.to = real.now(), .from = real.now()};
  EXPECT_TRUE(
      PlanUndo(undo, "", nullptr, real.store, /*budget=*/500).next.has_value());
}

TEST(UndoTest, AStoredValueThatItReplacesAddsToTheHistoryButNotToItsMemory) {
  constexpr int64_t kBytes = 100'000;
  Store store;
  store.BeginHistory(1);
  store.Put("k", {.timestamp = Timestamp(2)},
            Value::InMemory({}, 0, std::string(kBytes, 'v')));
  const UndoBytes added =
      PlanUndo({.to = 1, .from = 2}, "", nullptr, store).added;
  EXPECT_GT(added.history, kBytes);
  EXPECT_LT(added.history_in_memory, kBytes / 100);
}

TEST(UndoTest, TheRangeOfAPrefixEndsAfterItsLastKey) {
  const std::string open(1, '\0');
  EXPECT_EQ(RangeOfPrefix("a/"), (KeyRange{"a/", "a0"}));
  EXPECT_EQ(RangeOfPrefix("a\xff"), (KeyRange{"a\xff", "b"}));
  EXPECT_EQ(RangeOfPrefix("\xff"), (KeyRange{"\xff", open}));
  EXPECT_EQ(RangeOfPrefix(""), (KeyRange{"", open}));
}

}  // namespace
}  // namespace distdb::etcd
