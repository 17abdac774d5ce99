// Doubts: the keys of which the store may hold less than this node has told to
// have delivered.
//
// A node that takes entries of the store from its peers skips a part of the
// streams. Where peers hold something newer of a key, it has not asked them for
// what stood there before: the streams will bring what beats it. Until then the
// store has an older value of that key, or none. Nobody may see that.
//
//   f + 1 peers have told what they hold of the key. One of them is correct, and
//   holds what the skipped part says, or what beats it. So once the store has all
//   of that, or something newer yet, the doubt is over.
//
// A node may also have answered a write of its own with OK, and lost the record that it
// was decided. Peers that have yet to deliver it know nothing of it. So that doubt is
// over only once the write is delivered here.
//
// Liars may name what never comes. So the node asks again, and other peers, about
// keys that stay in doubt (transfer.h).
//
// Bounded: where there is no room for another key, all from some key on are in
// doubt. If this node has answered a write of one of them, they are so until that is
// delivered, whatever peers tell.

#ifndef DISTDB_CORE_TRANSFER_DOUBTS_H_
#define DISTDB_CORE_TRANSFER_DOUBTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/store/entry.h"
#include "core/store/store.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

// By peer: the version of what it holds of a key.
using Holdings = std::map<std::optional<NodeId>, Version>;
// In the place of a peer: what this node may have answered.
inline constexpr std::nullopt_t kAnswered = std::nullopt;

struct Doubt {
  std::string key;
  Holdings holdings;
  // Those of the peers that do not hold it yet, but have heard of it.
  NodeSet in_doubt;

  // This is a stored format (snapshot_trailer.h).
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(key, holdings, in_doubt);
  }
};

class Doubts {
 public:
  // `proof`: one more than may lie.
  Doubts(int proof, size_t bytes_max) : proof_(proof), bytes_max_(bytes_max) {}

  bool empty() const { return keys_.empty() && !rest_.has_value(); }
  // Whether there are more than have room.
  bool is_full() const { return rest_.has_value(); }
  size_t size() const { return keys_.size(); }

  bool IsAbout(absl::string_view key) const;
  bool IsAbout(const Range& range) const;
  // Whether a read could see too old a value.
  bool IsAbout(const List& list) const;
  // The first key in doubt that is not less than `key`; not set: there is none.
  std::optional<std::string> FirstFrom(const std::string& key) const;

  // By key: the latest version that somebody holds, as it was told. A liar can
  // make it later than it is, and never earlier. Of the range, one more than a run of so
  // many bytes has room for: so that ends before the last one.
  std::map<std::string, Version> Latest(const Range& range, size_t bytes) const;

  // All of them; not set if it is full, or if they take more than `bytes_max`.
  std::optional<std::vector<Doubt>> ToList(size_t bytes_max) const;

  void Add(Doubt doubt);
  // All keys are in doubt.
  void AddAll();
  // Peers have been asked about a range: only these are in doubt there.
  void Replace(const Range& range, std::vector<Doubt> doubts);

  // What this node has written up to there is delivered here, or skipped.
  void NoteOwn(Seq delivered);
  // The same where keys have no room here; cheap.
  void NoteOwnOfRest(Seq delivered) {
    if (own_of_rest_ <= delivered) own_of_rest_ = Seq(0);
  }
  // Takes over from `earlier` what only this node knows.
  void KeepOwn(const Doubts& earlier);

  // The entry of `key` has changed.
  void Review(absl::string_view key, const Store& store);
  void ReviewAll(const Store& store);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(keys_, rest_, own_of_rest_, bytes_);
  }

 private:
  using Keys = std::map<std::string, Holdings>;

  static size_t BytesOf(const std::string& key, const Holdings& holdings);
  bool IsOver(const std::string& key, const Holdings& holdings,
              const Store& store) const;
  Keys::iterator Erase(Keys::iterator it);
  // A key with these is one of the rest.
  void AddToRest(const Holdings& holdings);
  // The last key becomes one of the rest, which begins there.
  void MoveLastToRest();
  // What is left of them without peers, in this range.
  std::vector<Doubt> OwnIn(const Range& range) const;

  int proof_;
  size_t bytes_max_;
  Keys keys_;                        // All less than `rest_`.
  std::optional<std::string> rest_;  // From here on all are in doubt.
  Seq own_of_rest_;  // The last write that this node may have answered there; or 0.
  size_t bytes_ = 0;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_DOUBTS_H_
