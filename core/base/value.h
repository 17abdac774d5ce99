// Value: a shared handle to a long value of the store, whose bytes stay in the write-ahead log.
//
// Entries, the MVCC history and snapshots pass the handle on, so an overwrite neither reads nor
// copies the bytes. Snapshots name a value by its digest. Where it lies is known only to the log,
// which may move it, and keeps it while a handle exists. Without a log it is in memory.
//
// Not thread-safe, as Payload.

#ifndef DISTDB_CORE_BASE_VALUE_H_
#define DISTDB_CORE_BASE_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"

namespace distdb {

class Value {
 public:
  class Source;
  struct Shared {
    Digest digest;
    uint32_t size = 0;
    uint32_t crc = 0;  // CRC-32C of the bytes.
    uint32_t holders = 0;
    // The rest belongs to the source. Without one, the bytes follow this struct.
    uint32_t slot : 31 = 0;
    uint32_t is_damaged : 1 = 0;
    Source* source = nullptr;
    uint64_t position = 0;
  };
  class Source {
   public:
    // Blocks on the disk. False if the bytes cannot be read, or fail their checksum.
    virtual bool Read(Shared& value, std::string& to) = 0;
    // Whether the last Read failed only because no file descriptor was free.
    virtual bool LacksDescriptor() const { return false; }
    // The last handle is gone.
    virtual void Release(Shared& value) = 0;
    // The replica cannot go on without a value that Read has just refused. Does not return.
    virtual void Exit() = 0;

   protected:
    ~Source() = default;
  };

  Value() = default;
  // Another handle.
  explicit Value(Shared* shared) : shared_(shared) {
    if (shared_ != nullptr) ++shared_->holders;
  }
  static Value InMemory(const Digest& digest, uint32_t crc,
                        absl::string_view bytes);
  // It has no bytes until a source has taken it.
  static Value Unplaced(const Digest& digest, uint32_t crc, size_t size);

  Value(const Value& other) : Value(other.shared_) {}
  Value(Value&& other) noexcept
      : shared_(std::exchange(other.shared_, nullptr)) {}
  Value& operator=(Value other) noexcept {
    std::swap(shared_, other.shared_);
    return *this;
  }
  ~Value() {
    if (shared_ != nullptr && --shared_->holders == 0) Delete();
  }

  bool has_value() const { return shared_ != nullptr; }
  // These require has_value().
  const Digest& digest() const { return shared_->digest; }
  size_t size() const { return shared_->size; }
  uint32_t crc() const { return shared_->crc; }
  // Whether a read has failed, and the value has not been repaired since.
  bool is_damaged() const { return shared_->is_damaged != 0; }
  bool Read(std::string& to) const;
  // Requires that Read has just failed. If true, the value is not damaged.
  bool LacksDescriptor() const { return shared_->source->LacksDescriptor(); }

  Shared* shared() const { return shared_; }

 private:
  void Delete();

  Shared* shared_ = nullptr;
};

Digest DigestOfValue(const Digester& digester, absl::string_view bytes);

// What the replica knows of the log that holds its values. It is injected, as Signer is.
class ValueLog {
 public:
  // From now on `value` is read at `offset` in the payload of that durable record. False if there
  // is no such record.
  virtual bool Place(const Value& value, Token record, size_t offset) = 0;
  virtual bool HasDamaged() const = 0;
  // Values that could not be read, after another try. Successive calls take turns among them.
  virtual std::vector<Value> Damaged(size_t count_max) = 0;
  // `bytes` have the value's digest. It is read from a copy of them once that is durable.
  virtual void Repair(const Value& value, absl::string_view bytes) = 0;

 protected:
  ~ValueLog() = default;
};

// The value of a key, which is either plain bytes or a Value. It holds neither.
class ValueView {
 public:
  ValueView() = default;
  // NOLINTBEGIN(google-explicit-constructor): as absl::string_view.
  ValueView(absl::string_view bytes) : bytes_(bytes) {}
  ValueView(const char* bytes) : bytes_(bytes) {}
  ValueView(const std::string& bytes) : bytes_(bytes) {}
  ValueView(const Value& stored) : stored_(stored.shared()) {}
  // NOLINTEND(google-explicit-constructor)

  size_t size() const { return is_stored() ? stored_->size : bytes_.size(); }
  bool empty() const { return size() == 0; }
  bool is_stored() const { return stored_ != nullptr; }
  // Empty if it is stored.
  absl::string_view inline_bytes() const { return bytes_; }
  // Without a value if it is not.
  Value stored() const { return Value(stored_); }

  // These three end the process if a value is damaged. For clients, use a ValueReader.
  std::string MustRead() const;  // Requires is_stored().
  explicit operator std::string() const {
    return is_stored() ? MustRead() : std::string(bytes_);
  }
  friend bool operator==(const ValueView& a, const ValueView& b) {
    return a.is_stored() || b.is_stored() ? AreEqual(a, b)
                                          : a.bytes_ == b.bytes_;
  }
  template <typename Text>
  requires(!std::is_same_v<Text, ValueView> &&
           std::is_convertible_v<Text, absl::string_view>) friend bool
  operator==(const ValueView& a, const Text& b) {
    return a == ValueView(absl::string_view(b));
  }

 private:
  static bool AreEqual(const ValueView& a, const ValueView& b);

  absl::string_view bytes_;
  Value::Shared* stored_ = nullptr;
};

// The same, which holds what it is.
class HeldValue {
 public:
  HeldValue() = default;
  // NOLINTBEGIN(google-explicit-constructor): it stands for the value.
  HeldValue(const ValueView& value)
      : bytes_(value.inline_bytes()), stored_(value.stored()) {}
  HeldValue(std::string bytes) : bytes_(std::move(bytes)) {}
  HeldValue(const char* bytes) : bytes_(bytes) {}
  operator ValueView() const { return view(); }
  // NOLINTEND(google-explicit-constructor)

  ValueView view() const {
    return stored_.has_value() ? ValueView(stored_) : ValueView(bytes_);
  }
  size_t size() const { return view().size(); }
  void Clear() {
    std::string().swap(bytes_);
    stored_ = Value();
  }

  void Fields(auto& archive) { archive(bytes_, stored_); }
  friend bool operator==(const HeldValue& a, const HeldValue& b) {
    return a.view() == b.view();
  }

 private:
  std::string bytes_;
  Value stored_;
};

// Reads the values of one response. After a failure the response must not be sent.
class ValueReader {
 public:
  // The store may be larger than memory, so no response holds more of the log.
  static constexpr size_t kBytesMax = 256 * 1024 * 1024;

  // It appends the stored values that it has read or compared to `read`, unless that is null.
  explicit ValueReader(std::vector<Value>* read = nullptr,
                       const Digester* digester = nullptr)
      : read_(read), digester_(digester) {}

  // Empty for a stored value once a read has failed.
  std::string Read(const ValueView& value) {
    return value.is_stored() ? ReadStored(value.stored())
                             : std::string(value.inline_bytes());
  }
  // With a digester this reads nothing, so it also works for a damaged value.
  bool Equals(const Value& value, absl::string_view bytes);
  bool ok() const { return status_.ok(); }
  // Unavailable for a value that cannot be read, or ResourceExhausted beyond kBytesMax.
  const absl::Status& status() const { return status_; }
  const Value& damaged() const { return damaged_; }

 private:
  std::string ReadStored(const Value& value);

  std::vector<Value>* read_;
  const Digester* digester_;
  absl::Status status_;
  Value damaged_;
  size_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_VALUE_H_
