#include "core/etcd/read.h"

#include <random>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/store/entries_codec.h"
#include "gtest/gtest.h"

namespace distdb::etcd {
namespace {

TEST(ReadTest, CountsAreThoseOfAScanAtEveryRevision) {
  std::mt19937 random(1);
  const auto key = [&] { return absl::StrCat(10'000 + random() % 20'000); };
  Store store;
  uint64_t position = 0;
  const auto next = [&] {
    store.BeginWrite();
    return Version{Timestamp(++position), NodeId(0), Seq(1), 0};
  };
  for (int i = 0; i < 5'000; ++i) store.Put(key(), next(), "");
  store.BeginHistory(position);
  const auto expect_counts = [&](const Store& of) {
    const KeyHistory& history = *of.history();
    for (int i = 0; i < 8; ++i) {
      const KeyRange keys{key(), i == 0 ? std::string(1, '\0') : key()};
      const Revision at =
          history.now() - random() % (history.now() - history.compacted() + 1);
      ValueReader reader;
      ASSERT_EQ(
          Count(keys, at, of),
          std::ssize(Read({.keys = keys, .revision = static_cast<int64_t>(at)},
                          of, reader)
                         .kvs))
          << keys.key << " to " << keys.end << " at " << at;
    }
  };
  for (int round = 1; round <= 40; ++round) {
    for (int i = 0; i < 1'500; ++i) {
      // A script may create and delete a key several times in one revision.
      const Version version = next();
      const std::string changed = key();
      do {
        random() % 3 == 0 ? store.Remove(changed, version)
                          : store.Put(changed, version, "");
      } while (random() % 3 == 0);
    }
    if (round % 5 == 0)
      Apply(DeleteRange{{round == 20 ? "" : key(), round == 20 ? "z" : key()}},
            next(), store);
    if (round % 7 == 0)
      store.history()->Compact(store.history()->now() - random() % 1'000);
    if (round == 33) store.Clear(next());
    store.FreeCleared();
    expect_counts(store);
    if (round % 6 != 0) continue;
    Store copy;
    store.past().Begin(Seq(round), position);
    for (bool last = false; !last;)
      ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store, last), copy).ok());
    expect_counts(copy);
  }
}

}  // namespace
}  // namespace distdb::etcd
