// Writes JSON (RFC 8259) on one line, with RapidJSON.
//
//   JsonObject("node", 1, "peers", JsonArray(2, 3)).Finish()
//
// A value is a bool, a number, text, an optional (null if it is unset), a range
// of values, or an object or array that is moved in. In text, each byte that is
// not UTF-8 becomes U+FFFD.

#ifndef DISTDB_NET_CODEC_JSON_H_
#define DISTDB_NET_CODEC_JSON_H_

#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/string_view.h"

namespace distdb {

// Text that is JSON already.
struct RawJson {
  absl::string_view text;
};

// Bytes that must not change: a string if they are UTF-8, and otherwise {"base64": "…"}.
struct JsonBytes {
  absl::string_view bytes;
};

bool IsJson(absl::string_view text);

class JsonWriter {
 public:
  JsonWriter(const JsonWriter&) = delete;
  JsonWriter& operator=(const JsonWriter&) = delete;
  ~JsonWriter();

  // To be called once.
  std::string Finish();

 protected:
  explicit JsonWriter(bool is_object);

  template <typename T>
  void Write(T&& value) {
    using Plain = std::remove_cvref_t<T>;
    if constexpr (std::is_base_of_v<JsonWriter, T>) {
      Put(RawJson{value.Finish()});
    } else if constexpr (std::is_convertible_v<T, absl::string_view>) {
      Put(absl::string_view(value));
    } else if constexpr (requires { value.has_value(); }) {
      value.has_value() ? Write(*value) : Put(RawJson{"null"});
    } else if constexpr (requires { value.begin(); }) {
      JsonWriter array(/*is_object=*/false);
      for (const auto& element : value) array.Write(element);
      Write(std::move(array));
    } else if constexpr (std::is_integral_v<Plain> &&
                         !std::is_same_v<Plain, bool>) {
      Put(std::conditional_t<std::is_signed_v<Plain>, int64_t, uint64_t>{
          value});
    } else {
      Put(value);
    }
  }

 private:
  struct Output;

  void Put(bool value);
  void Put(int64_t value);
  void Put(uint64_t value);
  void Put(double value);
  void Put(absl::string_view text);
  void Put(RawJson json);
  void Put(JsonBytes json);

  const bool is_object_;
  const std::unique_ptr<Output> output_;
};

// Names and values alternate.
class JsonObject : public JsonWriter {
 public:
  template <typename... Fields>
  explicit JsonObject(Fields&&... fields) : JsonWriter(/*is_object=*/true) {
    Add(std::forward<Fields>(fields)...);
  }
  template <typename... Fields>
  void Add(Fields&&... fields) {
    static_assert(sizeof...(fields) % 2 == 0);
    (Write(std::forward<Fields>(fields)), ...);
  }
};

class JsonArray : public JsonWriter {
 public:
  template <typename... Values>
  explicit JsonArray(Values&&... values) : JsonWriter(/*is_object=*/false) {
    Add(std::forward<Values>(values)...);
  }
  template <typename... Values>
  void Add(Values&&... values) {
    (Write(std::forward<Values>(values)), ...);
  }
};

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_JSON_H_
