#include "core/transfer/range.h"

#include <algorithm>
#include <utility>

#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"

namespace distdb::transfer {
namespace {

// Whether ReadRun could have made it. A snapshot has other items too.
bool HasOnlyEntries(absl::string_view run) {
  bool has_others = false;
  const absl::Status syntax = VisitEntries(run, [&](const EntryItem& item) {
    has_others |= item.kind > EntryKind::kExpires || item.stored_size > 0;
  });
  return syntax.ok() && !has_others;
}

}  // namespace

Entry TombstoneOf(const Entry& entry) {
  return {.version = entry.version, .deleted = true, .value = {}};
}

bool ReadRangeReply(absl::string_view bytes, const Range& range,
                    RangeReply& answer, Collected* collected) {
  FieldReader reader(bytes);
  reader(answer);
  Collected told = Collected::Unknown();
  if (reader.remaining() > 0) reader(told);
  if (collected != nullptr) *collected = std::move(told);
  // The next question starts after `last`, and must fit into a frame.
  const bool has_valid_end =
      !answer.last.has_value() ||
      (answer.last->size() <= kKeyBytesMax && range.Contains(*answer.last));
  return reader.ok() && reader.remaining() == 0 && has_valid_end &&
         answer.positions.size() <= size_t{kNodesMax} &&
         HasOnlyEntries(answer.entries) && HasOnlyEntries(answer.doubtful);
}

Run ReadRun(const Store& store, const Floor& floor, const Range& range,
            size_t bytes, Timestamp forgotten,
            const std::map<std::string, Version>& doubtful) {
  const Store::Map& entries = store.entries();
  Run run;
  std::optional<std::string> last;
  auto it = entries.lower_bound(range.first);
  auto end = entries.end();
  auto doubt = doubtful.lower_bound(range.first);
  auto doubts_end = doubtful.end();
  if (range.last.has_value()) {
    if (*range.last < range.first) return run;  // Only a liar asks so.
    end = entries.upper_bound(*range.last);
    doubts_end = doubtful.upper_bound(*range.last);
  }
  while (it != end || doubt != doubts_end) {
    const bool is_doubtful =
        doubt != doubts_end && (it == end || doubt->first <= it.key());
    const absl::string_view key =
        is_doubtful ? absl::string_view(doubt->first) : it.key();
    const bool is_full = std::max({run.within.size(), run.newer.size(),
                                   run.doubtful.size()}) >= bytes;
    if (last.has_value() &&
        (is_full ||
         run.left_out == Lowered(Knob::kTransferSkippedKeys, kLeftOutMax))) {
      run.last = *std::move(last);
      return run;
    }
    if (!is_doubtful && (it->entry.deleted || range.HasExpired(it->entry)) &&
        it->entry.version.timestamp <= forgotten) {
      last.emplace(key);
      ++run.left_out;
      ++it;
      continue;
    }
    if (is_doubtful) {
      AppendEntry(run.doubtful, key,
                  {.version = doubt->second, .deleted = true, .value = {}});
    } else if (!IsWithin(it->entry.version, floor)) {
      AppendEntry(run.newer, key, TombstoneOf(it->entry));
    } else if (range.HasExpired(it->entry)) {
      AppendEntry(run.within, key, TombstoneOf(it->entry));
    } else {
      AppendEntry(run.within, key, it->entry);
    }
    last.emplace(key);
    ++run.keys;
    if (!is_doubtful || (it != end && it.key() == key)) ++it;
    if (is_doubtful) ++doubt;
  }
  return run;
}

}  // namespace distdb::transfer
