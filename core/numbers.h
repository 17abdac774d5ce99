// Numbers: what a message or a record carries in the place of a digest, where its
// protocol votes for none. A protocol names them in a struct, a view of these 32 bytes:
//
//   struct Promise {  // "I follow no ballot below `ballot`"
//     static constexpr MessageKind kKind{130};
//     uint32_t ballot = 0;
//     uint64_t accepted = 0;
//
//     template <typename List>
//     constexpr void Numbers(List& list) {
//       list("ballot", ballot);
//       list("accepted", accepted);
//     }
//   };
//
//   effects.send.push_back({to, Tell(Promise{.ballot = 3})});
//   const auto promise = ReadNumbers<Promise>(message.digest);
//
// They stand in this order, little-endian and without gaps, or where the list says.
// Whoever does not know the protocol goes by the list: it prints them by their names, and
// draws lies from them.
//
// Public: see modes.h.

#ifndef DISTDB_CORE_NUMBERS_H_
#define DISTDB_CORE_NUMBERS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"

namespace distdb {

struct NumberField {
  absl::string_view name;
  uint8_t at = 0;
  uint8_t bytes = 0;

  uint64_t Read(const Digest& digest) const {
    uint64_t number = 0;
    for (int i = bytes; i-- > 0;) number = number << 8 | digest.bytes[at + i];
    return number;
  }
  void Write(uint64_t number, Digest& digest) const {
    for (int i = 0; i < bytes; ++i, number >>= 8) {
      digest.bytes[at + i] = static_cast<uint8_t>(number);
    }
  }
};

// Those of a kind.
class NumberFields {
 public:
  template <typename T>
  constexpr void operator()(absl::string_view name, const T&) {
    (*this)(name, T(), end_);
  }
  template <typename T>
  constexpr void operator()(absl::string_view name, const T&, size_t at) {
    static_assert(std::is_unsigned_v<T>, "numbers have no sign");
    end_ = at + sizeof(T);
    fields_.at(size_++) = {name, static_cast<uint8_t>(at), sizeof(T)};
  }

  constexpr const NumberField* begin() const { return fields_.data(); }
  constexpr const NumberField* end() const { return fields_.data() + size_; }
  constexpr size_t size() const { return size_; }
  // Behind the last one.
  constexpr size_t bytes() const { return end_; }

 private:
  std::array<NumberField, 8> fields_{};
  size_t size_ = 0;
  size_t end_ = 0;
};

template <typename T>
inline constexpr NumberFields kNumbersOf = [] {
  NumberFields fields;
  T().Numbers(fields);
  return fields;
}();

class NumberReader {
 public:
  explicit NumberReader(const Digest& from)
      : from_(reinterpret_cast<const char*>(from.bytes.data())) {}

  template <typename T>
  void operator()(absl::string_view name, T& number) {
    (*this)(name, number, end_);
  }
  template <typename T>
  void operator()(absl::string_view, T& number, size_t at) {
    number = LoadLittleEndian<T>(from_ + at);
    end_ = at + sizeof(T);
  }

 private:
  const char* from_;
  size_t end_ = 0;
};

class NumberWriter {
 public:
  explicit NumberWriter(Digest* to)
      : to_(reinterpret_cast<char*>(to->bytes.data())) {}

  template <typename T>
  void operator()(absl::string_view name, const T& number) {
    (*this)(name, number, end_);
  }
  template <typename T>
  void operator()(absl::string_view, const T& number, size_t at) {
    StoreLittleEndian(number, to_ + at);
    end_ = at + sizeof(T);
  }

 private:
  char* to_;
  size_t end_ = 0;
};

template <typename T>
T ReadNumbers(const Digest& digest) {
  static_assert(kNumbersOf<T>.bytes() <= sizeof(digest.bytes));
  T numbers;
  NumberReader reader(digest);
  numbers.Numbers(reader);
  return numbers;
}

template <typename T>
Digest WriteNumbers(T numbers) {
  static_assert(kNumbersOf<T>.bytes() <= sizeof(Digest::bytes));
  Digest digest;
  NumberWriter writer(&digest);
  numbers.Numbers(writer);
  return digest;
}

}  // namespace distdb

#endif  // DISTDB_CORE_NUMBERS_H_
