#include "node/etcd/request_size.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/etcd/json.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

// Returns false where the decoder would stop too, or once the count is beyond the limit.
bool CountFields(const google::protobuf::Descriptor& type,
                 google::protobuf::io::CodedInputStream& in, size_t& count) {
  using Wire = google::protobuf::internal::WireFormatLite;
  while (const uint32_t tag = in.ReadTag()) {
    if (++count > kJsonValuesMax) return false;
    const Wire::WireType kind = Wire::GetTagWireType(tag);
    // The fields of a group count like the others.
    if (kind == Wire::WIRETYPE_START_GROUP || kind == Wire::WIRETYPE_END_GROUP)
      continue;
    const auto* const field =
        type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
    if (kind != Wire::WIRETYPE_LENGTH_DELIMITED || field == nullptr ||
        field->message_type() == nullptr) {
      const int start = in.CurrentPosition();
      if (!Wire::SkipField(&in, tag)) return false;
      if (field != nullptr && field->is_packable())
        count += static_cast<size_t>(in.CurrentPosition() - start);
      continue;
    }
    const auto outer = in.ReadLengthAndPushLimit();
    if (!in.IncrementRecursionDepth() ||
        !CountFields(*field->message_type(), in, count))
      return false;
    in.DecrementRecursionDepth();
    in.PopLimit(outer);
  }
  return true;
}

}  // namespace

absl::Status CheckFieldCount(const google::protobuf::Descriptor& type,
                             absl::string_view bytes) {
  if (bytes.size() <= kJsonValuesMax) return absl::OkStatus();
  google::protobuf::io::CodedInputStream in(
      reinterpret_cast<const uint8_t*>(bytes.data()),
      static_cast<int>(bytes.size()));
  size_t count = 0;
  CountFields(type, in, count);
  if (count <= kJsonValuesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      &type == etcdserverpb::TxnRequest::descriptor()
          ? "etcdserver: too many operations in txn request"
          : absl::StrCat("the request has more than ", kJsonValuesMax,
                         " fields; send each field once"));
}

}  // namespace distdb
