// ScanCursors: from a SCAN's cursor to the key at which it goes on.
//
// A cursor must be a number, and where a scan goes on is a key. So a cursor is
// a hash of the key: the same at every node and after every restart, and it can
// be resolved wherever the key is. Places that were handed out or met before
// are remembered. A node that is asked for another one looks through the keys:
//
//   ScanSearch search(&cursors, cursor);
//   while (cursors.Find(cursor) == nullptr && !search.over())
//     search.Take(Read(search.NextPage()), interval);
//
// So that this is rare, scans of many keys pause at *landmarks* only: one in
// `interval` keys, which the hash chooses, so that all nodes agree on them. One
// look through all keys then finds every place at which any scan may pause, and
// there are few enough to remember them all.
//
// Bounds: kPlacesMax places of kKeyBytesHeldMax bytes; the oldest are forgotten
// first, and found again. A place is lost only where its key is not, or no
// longer, there. That any two places of a store share a cursor, so that a scan
// could go on at the wrong one, has a probability of about 2^-23.
//
// Cursors fit into the 53 bits that JavaScript's numbers keep.

#ifndef DISTDB_NODE_REDIS_COMMANDS_SCAN_CURSORS_H_
#define DISTDB_NODE_REDIS_COMMANDS_SCAN_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"

namespace distdb {

class ScanSearch;

class ScanCursors {
 public:
  static constexpr size_t kPlacesMax = 64 * 1024;
  static constexpr size_t kKeyBytesHeldMax = 32 * 1024 * 1024;
  // About so many landmarks there are in a large store, or up to twice as many.
  static constexpr size_t kLandmarks = 16 * 1024;

  // The cursor that goes on at `key`.
  static uint64_t CursorOf(absl::string_view key);
  // What CursorOf may return. Others need not be looked for.
  static bool IsCursor(uint64_t cursor);

  // One in how many keys is a landmark, in a store of `keys`. A power of two.
  static uint64_t Interval(size_t keys);
  static bool IsLandmark(absl::string_view key, uint64_t interval);

  // Returns its cursor.
  uint64_t Remember(std::string key);

  // The key at which `cursor` goes on, valid until the next Remember; null
  // where it is not, or no longer, known.
  const std::string* Find(uint64_t cursor) const;

 private:
  friend class ScanSearch;

  // Of the searches, which go through all keys, round after round.
  struct Position {
    uint64_t round = 0;
    std::string key;

    friend auto operator<=>(const Position&, const Position&) = default;
  };

  absl::flat_hash_map<uint64_t, std::string> places_;
  std::deque<uint64_t> oldest_;  // The cursors of `places_`.
  size_t key_bytes_ = 0;
  // The search that reads for all that are under way; null: none does.
  const ScanSearch* reader_ = nullptr;
  Position position_;
  // What they look for, and how many do.
  absl::flat_hash_map<uint64_t, int> wanted_;
};

// One scan's search for its place. Of those that are under way together one
// reads the keys, and the others look on.
class ScanSearch {
 public:
  // `cursors` outlives the search.
  ScanSearch(ScanCursors* cursors, uint64_t cursor);
  ~ScanSearch();
  ScanSearch(const ScanSearch&) = delete;
  ScanSearch& operator=(const ScanSearch&) = delete;

  // What to read next.
  List NextPage();
  // Its answer.
  void Take(const Reply& page, uint64_t interval);
  // Every key has been looked at since the search began.
  bool over() const { return cursors_->position_ >= end_; }

 private:
  ScanCursors* cursors_;
  uint64_t cursor_;
  ScanCursors::Position end_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_SCAN_CURSORS_H_
