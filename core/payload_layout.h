// PayloadLayout: the field list of a payload, as numbers.h has one for a message's
// numbers. With it the simulator prints a message, and attacks each of its fields:
//
//   struct Promise {
//     …
//     static void Layout(const Message&, PayloadLayout& layout) {
//       layout.List("votes", 4, [&] {
//         layout.Number("node", 1);
//         layout.Signature("signature", "node");
//       });
//     }
//   };
//
// Each call reads the next field. After a read beyond the end all numbers are 0. Give
// fields of one meaning the same name in all messages: the adversary swaps them.
//
// Public: see modes.h.

#ifndef DISTDB_CORE_PAYLOAD_LAYOUT_H_
#define DISTDB_CORE_PAYLOAD_LAYOUT_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace distdb {

class PayloadLayout {
 public:
  using Name = absl::string_view;  // A literal.
  using Fields = absl::FunctionRef<void()>;

  // As a width: no size or count precedes the field, which takes all that is left.
  static constexpr size_t kToEnd = 0;

  // Widths are in bytes, and numbers are little-endian.
  virtual uint64_t Number(Name name, size_t width) = 0;
  // `number` is a field of the same record that only makes sense with this one: the
  // index that has the digest, or the node that has signed.
  virtual void Digest(Name name, Name number = {}) = 0;
  virtual void Signature(Name name, Name number = {}) = 0;
  virtual void Bytes(Name name, size_t size_width) = 0;

  // Each element is a record with these fields.
  virtual void List(Name name, size_t count_width, Fields fields) = 0;
  virtual void Record(Name name, Fields fields) = 0;
  virtual void SizedRecord(Name name, size_t size_width, Fields fields) = 0;
  // A record that takes all but the last `trailer` bytes.
  virtual void RecordBefore(size_t trailer, Name name, Fields fields) = 0;
  // The size of the previous field.
  virtual void TrailingSize(size_t width) = 0;

  // What is left of the enclosing record.
  virtual absl::string_view rest() const = 0;

 protected:
  ~PayloadLayout() = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PAYLOAD_LAYOUT_H_
