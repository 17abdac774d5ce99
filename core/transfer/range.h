// Ranges of keys as two nodes compare them: a question, and what a peer answers.
//
// A question names a *floor*: so much of each stream has been delivered by who
// answers. Of the entries in a range, those that come from writes up to the floor
// are what is compared. Others are newer: whoever asks will get them, or what has
// taken their place, from the streams. So they are only named.
//
// Pure functions over a store. A run is encoded as store/entries_codec.h says.

#ifndef DISTDB_CORE_TRANSFER_RANGE_H_
#define DISTDB_CORE_TRANSFER_RANGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/store/entry.h"
#include "core/store/store.h"
#include "core/transfer/collected.h"

namespace distdb::transfer {

// By origin.
using Floor = std::vector<Seq>;

// Whether the write with this version lies in the floor.
inline bool IsWithin(const Version& version, const Floor& floor) {
  const size_t origin = version.origin.value();
  return origin < floor.size() && version.seq <= floor[origin];
}

struct Range {
  std::string first;
  // Not set: all that follow.
  std::optional<std::string> last;
  // In milliseconds since the Unix epoch: what has expired by then counts as deleted, by
  // whatever clock.
  int64_t time = 0;

  bool HasExpired(const Entry& entry) const { return entry.expires_at <= time; }

  bool Contains(absl::string_view key) const {
    return key >= first && (!last.has_value() || key <= *last);
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(first, last, time);
  }
};

// What is left of an entry whose key is deleted.
Entry TombstoneOf(const Entry& entry);

// Whether a peer has told what the node holds. Where the peer's clock is ahead, a key has
// expired there that is still here.
inline bool IsAsTold(const Entry& held, const Entry& told) {
  return told == held || (told.version == held.version && told.deleted &&
                          held.expires_at != kNoExpiry);
}

// What a store holds of a key, as it counts in a range. Null: there is none.
class Held {
 public:
  Held(const Store& store, const Range& range, absl::string_view key)
      : entry_(store.entries().Find(key)) {
    if (entry_ == nullptr || !range.HasExpired(*entry_)) return;
    entry_ = EntryPtr(TombstoneOf(*entry_));
  }
  Held(const Held&) = delete;
  Held& operator=(const Held&) = delete;

  const EntryPtr& get() const { return entry_; }

 private:
  EntryPtr entry_;
};

// The smallest key that is greater.
inline std::string Next(std::string key) {
  key.push_back('\0');
  return key;
}

// What a COMPARE carries, beside the digest of what the sender has in the range,
// up to the floor.
struct Question {
  Floor floor;
  Range range;
  // Whether the sender needs RangeReply::positions, too.
  bool wants_positions = false;
  // What the sender has delivered, where that is more than the floor.
  Floor has;
  // Tombstones up to there do not count: the sender forgets them (tombstone_horizon.h).
  Timestamp forgotten;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(floor, range, wants_positions, has, forgotten);
  }
};

// Of a position that is not known.
inline constexpr uint64_t kNoPosition = ~uint64_t{0};

// What a COMPARED carries. In a state transfer, the sender's Collected follows if the receiver can
// read it (core/protocol/hello.h).
struct RangeReply {
  // "Up to the floor, I have the same as you."
  bool is_same = false;
  // The entries reach up to and with this key; not set: through all of the range.
  std::optional<std::string> last;
  // Those that are newer than the floor have no value. Where it has the same, no
  // others are here.
  std::string entries;
  // Of the keys that are in doubt there: the latest that it has heard of.
  std::string doubtful;
  // Where the floor lies, by origin (Streams::PositionAt).
  std::vector<uint64_t> positions;
  // How many keys there are in all, so that the node can say how far it is.
  uint64_t keys = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(is_same, last, entries, doubtful, positions, keys);
  }
};

// False where the bytes are no answer to a question about `range`.
bool ReadRangeReply(absl::string_view bytes, const Range& range,
                    RangeReply& answer, Collected* collected = nullptr);

// Entries of a store in a range, as many as fit.
struct Run {
  std::string within;               // The floor.
  std::string newer;                // Without their values.
  std::string doubtful;             // As in RangeReply.
  std::optional<std::string> last;  // As in RangeReply.
  uint64_t keys = 0;                // How many there are.
  size_t left_out = 0;              // Tombstones: see ReadRun.
};

// So many are left out of one run, which would otherwise take long for nothing.
inline constexpr size_t kLeftOutMax = 10'000;

// The run ends with the entry that takes one of its parts to `bytes`. The store may
// lack the latest writes of the keys in `doubtful`.
// Tombstones up to `forgotten` are left out.
Run ReadRun(const Store& store, const Floor& floor, const Range& range,
            size_t bytes, Timestamp forgotten = Timestamp(),
            const std::map<std::string, Version>& doubtful = {});

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_RANGE_H_
