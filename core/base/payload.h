// Payload: a shared, immutable buffer of bytes.
//
// A broadcast's content is read once from a client or a peer, and from then on
// only pointed to: by the instance, the log record, every message that carries
// it and the store's recent history. Copying a Payload copies a pointer.
//
// After a start it may stand for bytes that only the log has. Whoever looks at them
// has them read back.
//
// A run of a snapshot also carries the stored values that it names (value.h). They are
// local: no message has them.
//
// Not thread-safe: the count of holders is a plain integer, because a replica
// and its driver live on one thread. A driver that hands bytes to another
// thread hands it a copy of the bytes.

#ifndef DISTDB_CORE_BASE_PAYLOAD_H_
#define DISTDB_CORE_BASE_PAYLOAD_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/base/value.h"

namespace distdb {

class Payload;

// Has payloads that are not in memory.
class PayloadSource {
 public:
  virtual ~PayloadSource() = default;

  // Of the record with this token. What cannot be read is empty: the source says so to
  // who has made the payloads (log/recovered_payloads.h).
  virtual Payload Read(uint64_t token) = 0;
};

class Payload {
 public:
  // No payload at all; distinct from an empty one.
  Payload() = default;
  explicit Payload(std::string bytes)
      : buffer_(new Buffer{1, std::move(bytes)}) {}
  Payload(std::string bytes, std::vector<Value> values)
      : Payload(std::move(bytes)) {
    if (values.empty()) return;
    buffer_->values = std::make_unique<std::vector<Value>>(std::move(values));
  }

  // Of a record that `source` has. Nobody looks at it once that is gone.
  static Payload OnDisk(PayloadSource* source, uint64_t token, size_t size) {
    Payload payload;
    payload.buffer_ = new Buffer{1, Place{source, token, size}};
    return payload;
  }

  Payload(const Payload& other) : buffer_(other.buffer_) { Hold(); }
  Payload(Payload&& other) noexcept
      : buffer_(std::exchange(other.buffer_, nullptr)) {}
  Payload& operator=(const Payload& other) {
    Payload copy(other);
    std::swap(buffer_, copy.buffer_);
    return *this;
  }
  Payload& operator=(Payload&& other) noexcept {
    std::swap(buffer_, other.buffer_);
    return *this;
  }
  ~Payload() { Release(); }

  bool has_value() const { return buffer_ != nullptr; }

  // Valid as long as some holder of this buffer lives. Empty if none.
  absl::string_view bytes() const {
    if (buffer_ == nullptr) return {};
    const auto* bytes = std::get_if<std::string>(&buffer_->content);
    if (bytes != nullptr) return *bytes;
    const auto* range = std::get_if<Range>(&buffer_->content);
    return range != nullptr ? range->bytes : Fetch();
  }
  size_t size() const {
    return is_on_disk() ? std::get<Place>(buffer_->content).size
                        : bytes().size();
  }

  // What is on disk has them only through Borrow.
  absl::Span<const Value> values() const {
    if (buffer_ == nullptr || buffer_->values == nullptr) return {};
    return *buffer_->values;
  }
  Payload WithoutValues() const {
    return values().empty() ? *this : Payload(std::string(bytes()));
  }

  // For a single look: what is on disk does not stay in memory for the other holders.
  Payload Borrow() const {
    const Place* const place =
        buffer_ == nullptr ? nullptr : std::get_if<Place>(&buffer_->content);
    return place == nullptr
               ? *this
               : place->source->Read(place->token).Prefix(place->size);
  }
  // Its first bytes. What is on disk stays there.
  Payload Prefix(size_t count) const {
    if (count >= size()) return *this;
    const Place* const place = std::get_if<Place>(&buffer_->content);
    return place != nullptr ? OnDisk(place->source, place->token, count)
                            : Slice(0, count);
  }
  // A long slice shares the buffer, and keeps all of it alive. Requires offset <= size().
  Payload Slice(size_t offset, size_t count) const {
    const absl::string_view part = bytes().substr(offset, count);
    if (part.size() < kSharedBytesMin) return Payload(std::string(part));
    const auto* range = std::get_if<Range>(&buffer_->content);
    Buffer* const whole = range != nullptr ? range->whole : buffer_;
    Payload slice;
    slice.buffer_ = new Buffer{1, Range{whole, part}};
    ++whole->holders;
    return slice;
  }

  // Of a payload that ends with a signature: without it, and with it.
  struct Digests {
    const Digester* digester = nullptr;
    InstanceId instance;
    Digest body;
    Digest whole;
  };
  // A cache that all holders share. It is no part of the payload's value. Requires has_value().
  std::unique_ptr<const Digests>& cached_digests() const {
    return buffer_->digests;
  }

  bool is_on_disk() const {
    return buffer_ != nullptr &&
           std::holds_alternative<Place>(buffer_->content);
  }
  // Whether there is another holder.
  bool is_shared() const { return buffer_ != nullptr && buffer_->holders > 1; }

  // Same content; two absent payloads are equal.
  friend bool operator==(const Payload& a, const Payload& b) {
    return a.buffer_ == b.buffer_ ||
           (a.has_value() && b.has_value() && a.bytes() == b.bytes());
  }

 private:
  static constexpr size_t kSharedBytesMin = 1024;

  struct Buffer;
  struct Range {
    Buffer* whole;  // It holds a string.
    absl::string_view bytes;
  };
  struct Place {
    PayloadSource* source;
    uint64_t token;
    size_t size;
  };
  struct Buffer {
    uint64_t holders;
    std::variant<std::string, Place, Range> content;
    std::unique_ptr<std::vector<Value>> values = nullptr;
    std::unique_ptr<const Digests> digests = nullptr;
  };

  absl::string_view Fetch() const {
    const Payload read = Borrow();
    return buffer_->content.emplace<std::string>(read.bytes());
  }

  void Hold() {
    if (buffer_ != nullptr) ++buffer_->holders;
  }
  void Release() {
    if (buffer_ != nullptr && --buffer_->holders == 0) Delete(buffer_);
  }
  [[gnu::noinline]] static void Delete(Buffer* buffer) {
    const auto* range = std::get_if<Range>(&buffer->content);
    if (range != nullptr && --range->whole->holders == 0) delete range->whole;
    delete buffer;
  }

  Buffer* buffer_ = nullptr;
};

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_PAYLOAD_H_
