#include "net/codec/utf8.h"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include "absl/strings/string_view.h"

namespace distdb {

CodePoint ReadUtf8(absl::string_view bytes) {
  rapidjson::MemoryStream stream(bytes.data(), bytes.size());
  unsigned value = 0;
  if (!rapidjson::UTF8<>::Decode(stream, &value)) return {};
  return {value, stream.Tell()};
}

}  // namespace distdb
