#include "node/salvage/sparse_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/raft/messages.h"

namespace distdb {
namespace {

template <typename Numbers>
Record RecordWith(const Numbers& numbers, const std::string& payload) {
  return {.kind = Numbers::kKind,
          .digest = WriteNumbers(numbers),
          .payload = Payload(payload)};
}

// The payloads, with a question mark after each one that may be uncommitted.
std::string SurvivorsOf(const std::vector<Record>& records) {
  const SparseLog log(records);
  std::string text;
  for (const auto& [index, record] : log.entries())
    absl::StrAppend(&text, record->payload.bytes(),
                    log.IsCommitted(index) ? "" : "?");
  return text;
}

TEST(SparseLogTest, ARaftEntryWhoseReplacementIsLostIsNotTakenAsCommitted) {
  using raft::EntryRecord;
  const Record first =
      RecordWith(EntryRecord{.entry_term = 1, .index = 1}, "a");
  const Record stale = RecordWith(
      EntryRecord{.entry_term = 1, .previous_term = 1, .index = 2, .commit = 1},
      "b");
  const auto later = [](uint64_t index) {
    return RecordWith(EntryRecord{.entry_term = 2,
                                  .previous_term = 2,
                                  .index = index,
                                  .commit = index},
                      "c");
  };
  EXPECT_EQ(SurvivorsOf({first, stale, later(3)}), "ac");
  EXPECT_EQ(SurvivorsOf({first, stale, later(4)}), "ab?c");
}

TEST(SparseLogTest, AProposedLogCountsOnlyOnceItsViewIsInstalled) {
  using ordered::HeldRecord;
  const Record old =
      RecordWith(HeldRecord{.view = 1, .begun = 1, .index = 1}, "a");
  const Record draft = RecordWith(
      HeldRecord{.view = 2, .begun = 1, .index = 1, .is_first = 1}, "b");
  std::string beginning;
  ordered::AppendBeginning(beginning, {.view = 2, .place = {.index = 1}});
  const Record begin = RecordWith(ordered::BeginRecord(), beginning);
  const Record next = RecordWith(
      HeldRecord{.view = 2, .begun = 2, .index = 2, .decided = 2}, "c");
  EXPECT_EQ(SurvivorsOf({old, draft}), "a?");
  EXPECT_EQ(SurvivorsOf({old, draft, begin, next}), "bc");
  EXPECT_EQ(SurvivorsOf({old, draft, next}), "b?c");
}

}  // namespace

}  // namespace distdb
