// The messages by which nodes of modes raft and ordered fetch stored values (core/base/value.h).
//
// A value is asked for by its digest, and verified by it. So it does not matter who sends it.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_MESSAGES_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_MESSAGES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/config.h"
#include "core/payload_layout.h"
#include "core/protocol/message.h"

namespace distdb {

// A node answers one request with at most so many values, and stops at this size.
inline constexpr size_t kWantedValuesMax = 4'096;
inline constexpr size_t kWantedBytesMax = 4 * 1024 * 1024;

// "Send me the values with these digests, which this run of your snapshot at `index` names."
// With index 0: "which are somewhere in your store." If `run` is not 0 then, the payload has so
// many digests, and after them where to look. An incomplete answer ends with an empty SomeValues.
//
//   payload = digest{run} (key_size key){run} zero*       a multiple of 32 bytes
//
// Earlier releases take all of that for digests, and search their store.
struct WantValues {
  static constexpr MessageKind kKind = MessageKind::kWant;
  uint64_t index = 0;
  uint64_t run = 0;

  constexpr void Numbers(auto& list) {
    list("index", index);
    list("run", run);
  }
  static void Layout(const Message&, PayloadLayout& layout) {
    layout.List("values", PayloadLayout::kToEnd,
                [&] { layout.Digest("value"); });
  }
};

// Some of those, each after its size in 4 bytes. None: "I do not have that snapshot."
struct SomeValues {
  static constexpr MessageKind kKind = MessageKind::kValues;
  uint64_t index = 0;

  constexpr void Numbers(auto& list) { list("index", index); }
  static void Layout(const Message&, PayloadLayout& layout) {
    layout.List("values", PayloadLayout::kToEnd,
                [&] { layout.Bytes("value", 4); });
  }
};

Message WantMessage(const Config& config, const WantValues& want,
                    const std::set<Digest>& digests);
using KeyedDigests = std::deque<std::pair<Digest, std::string>>;
Message WantByKeyMessage(const Config& config, const KeyedDigests& wanted);
// These ignore what is malformed, or beyond kWantedValuesMax.
std::set<Digest> ReadWanted(absl::string_view payload);
KeyedDigests ReadWantedByKey(uint64_t count, absl::string_view payload);
std::vector<absl::string_view> ReadValues(absl::string_view payload);

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_MESSAGES_H_
