// Kinds: what those who do not know a protocol know of its kinds of messages, or of
// records. distdb's own are in a table each (message.h, record.h). A program that brings
// a protocol of its own adds its kinds with the row of its mode (modes.h).

#ifndef DISTDB_CORE_PROTOCOL_KINDS_H_
#define DISTDB_CORE_PROTOCOL_KINDS_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/numbers.h"

namespace distdb {

struct Message;
class PayloadLayout;

template <typename Kind>
struct KindRow {
  Kind kind{};
  absl::string_view name;  // "PROMISE"
  // Stands for a message in narrow diagrams.
  char letter = '?';
  uint8_t traits = 0;  // See message.h and record.h.
  // What it carries in place of a digest, if it does (numbers.h).
  NumberFields numbers = {};
  // The fields of a message's payload, or null (payload_layout.h).
  void (*layout)(const Message& message, PayloadLayout& layout) = nullptr;
};

template <typename Kind>
class Kinds {
 public:
  template <size_t N>
  explicit Kinds(const KindRow<Kind> (&rows)[N]) {
    for (const KindRow<Kind>& row : rows) Add(row);
  }

  void Add(const KindRow<Kind>& row) {
    KindRow<Kind>& place = rows_[static_cast<uint8_t>(row.kind)];
    if (place.name == row.name) return;  // Two modes speak alike.
    DISTDB_CHECK(place.name.empty(), "a kind has a number of its own");
    place = row;
    all_.insert(std::upper_bound(all_.begin(), all_.end(), row.kind), row.kind);
  }

  // Of one that is there.
  void NoteFields(const KindRow<Kind>& row) {
    DISTDB_CHECK(Has(row.kind), "a kind has a row before its fields are told");
    KindRow<Kind>& place = rows_[static_cast<uint8_t>(row.kind)];
    place.numbers = row.numbers;
    place.layout = row.layout;
  }

  // Its name is "?" where no kind has this number.
  const KindRow<Kind>& Row(Kind kind) const {
    static constexpr KindRow<Kind> kNone{.name = "?"};
    const KindRow<Kind>& row = rows_[static_cast<uint8_t>(kind)];
    return row.name.empty() ? kNone : row;
  }
  bool Has(Kind kind) const {
    return !rows_[static_cast<uint8_t>(kind)].name.empty();
  }
  absl::Span<const Kind> all() const { return all_; }  // Ascending.

 private:
  std::array<KindRow<Kind>, 256> rows_{};
  std::vector<Kind> all_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_KINDS_H_
