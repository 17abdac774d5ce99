#include "net/http/grpc_encoding.h"

#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/str_format.h"

namespace distdb {

std::string EscapeGrpcMessage(absl::string_view text) {
  std::string escaped;
  for (const char letter : text) {
    if (letter < ' ' || letter > '~' || letter == '%') {
      absl::StrAppendFormat(&escaped, "%%%02X",
                            static_cast<unsigned char>(letter));
    } else {
      escaped += letter;
    }
  }
  return escaped;
}

bool Gunzip(std::string& message, size_t bytes_max) {
  google::protobuf::io::ArrayInputStream source(
      message.data(), static_cast<int>(message.size()));
  google::protobuf::io::GzipInputStream gzip(&source);
  std::string plain;
  const void* piece = nullptr;
  int bytes = 0;
  while (plain.size() <= bytes_max && gzip.Next(&piece, &bytes)) {
    plain.append(static_cast<const char*>(piece), static_cast<size_t>(bytes));
  }
  message = std::move(plain);
  return gzip.ZlibErrorCode() >= 0;
}

}  // namespace distdb
