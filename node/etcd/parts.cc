#include "node/etcd/parts.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "node/etcd/json.h"

namespace distdb {
namespace {

using etcdserverpb::RangeResponse;
using etcdserverpb::ResponseHeader;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

// Takes the keys out of `part`.
RangeResponse TakeKeys(service::RangePart& part) {
  RangeResponse message;
  ToMessage({.is = etcd::RangeAnswer{.kvs = std::move(part.answer.kvs)}},
            message);
  return message;
}

// Sets all but the keys. As in etcd, a range of a transaction has only a revision in its header.
void SetTotals(const service::RangePart& part, const ResponseHeader& header,
               RangeResponse& message) {
  if (part.txn == nullptr) *message.mutable_header() = header;
  message.mutable_header()->set_revision(header.revision());
  message.set_more(part.answer.more);
  message.set_count(part.answer.count);
}

TxnResponse TxnWithoutRanges(const service::TxnOutline& txn,
                             const ResponseHeader& header) {
  TxnResponse message;
  *message.mutable_header() = header;
  message.set_succeeded(txn.succeeded);
  return message;
}

// What precedes a nested message of that size.
std::string FieldPrefix(int field, size_t size) {
  using google::protobuf::io::CodedOutputStream;
  constexpr uint32_t kLengthDelimited = 2;
  uint8_t bytes[16];
  uint8_t* const end = CodedOutputStream::WriteVarint64ToArray(
      size, CodedOutputStream::WriteTagToArray(
                static_cast<uint32_t>(field) << 3 | kLengthDelimited, bytes));
  return {bytes, end};
}

// What precedes the keys of a range in a TxnResponse.
std::string RangePrefix(const service::RangeTotals& totals, int64_t revision) {
  RangeResponse range;
  range.mutable_header()->set_revision(revision);
  range.set_more(totals.more);
  range.set_count(totals.count);
  std::string bytes = range.SerializeAsString();
  for (const int field : {int{ResponseOp::kResponseRangeFieldNumber},
                          int{TxnResponse::kResponsesFieldNumber}})
    bytes.insert(0, FieldPrefix(field, bytes.size() + totals.bytes));
  return bytes;
}

}  // namespace

// Protobuf reads concatenated messages as one.
SerializedPart SerializePart(service::RangePart part,
                             const ResponseHeader& header) {
  RangeResponse message = TakeKeys(part);
  SerializedPart serialized{.bytes_after = part.bytes_after};
  if (part.txn != nullptr) {
    const std::vector<service::RangeTotals>& ranges = part.txn->ranges;
    if (part.is_first && part.range == 0)
      TxnWithoutRanges(*part.txn, header).AppendToString(&serialized.bytes);
    if (part.is_first)
      serialized.bytes += RangePrefix(ranges[part.range], header.revision());
    for (size_t i = part.range + 1; i < ranges.size(); ++i) {
      serialized.bytes_after +=
          RangePrefix(ranges[i], header.revision()).size() + ranges[i].bytes;
    }
  } else if (part.is_first) {
    SetTotals(part, header, message);
  }
  message.AppendToString(&serialized.bytes);
  return serialized;
}

std::string PartToJson(service::RangePart part, const ResponseHeader& header) {
  RangeResponse message = TakeKeys(part);
  SetTotals(part, header, message);
  // Neither the header nor base64 has a bracket, so these are the ones of `kvs`.
  std::string json = ToJson(message);
  if (part.bytes_after > 0) json.erase(json.rfind(']'));
  if (!part.is_first) json.replace(0, json.find('[') + 1, ",");
  if (part.txn == nullptr) return json;
  if (part.is_first) {
    std::string before = ",";
    if (part.range == 0) {
      before = ToJson(TxnWithoutRanges(*part.txn, header));
      before.replace(before.rfind('}'), 1, R"(,"responses":[)");
    }
    json.insert(0, before + R"({"response_range":)");
  }
  if (part.bytes_after == 0) json += part.IsLast() ? "}]}" : "}";
  return json;
}

etcdserverpb::RangeStreamResponse PartToChunk(service::RangePart part,
                                              const ResponseHeader& header) {
  etcdserverpb::RangeStreamResponse chunk;
  *chunk.mutable_range_response() = TakeKeys(part);
  if (part.IsLast()) SetTotals(part, header, *chunk.mutable_range_response());
  return chunk;
}

}  // namespace distdb
