#include "node/etcd/parts.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "node/etcd/json.h"

namespace distdb {
namespace {

using etcdserverpb::DeleteRangeResponse;
using etcdserverpb::PutResponse;
using etcdserverpb::RangeResponse;
using etcdserverpb::ResponseHeader;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

// In an outline, a key with this mod_revision stands for those of a deferred range.
constexpr int64_t kPlaceholder = -1;

// Takes the keys out of `part`.
RangeResponse TakeKeys(service::RangePart& part) {
  RangeResponse message;
  ToMessage({.is = etcd::RangeAnswer{.kvs = std::move(part.answer.kvs)}},
            message);
  return message;
}

void SetTotals(const service::RangePart& part, const ResponseHeader& header,
               RangeResponse& message) {
  *message.mutable_header() = header;
  message.set_more(part.answer.more);
  message.set_count(part.answer.count);
}

std::unique_ptr<EtcdMessage> WithPlaceholders(const service::Outline& outline,
                                              const ResponseHeader& header) {
  etcd::Answer answer{.is = outline.is};
  etcd::ForEachDeferred(answer.is, [](auto& each) {
    AddKey(each,
           {.lineage = {.mod_revision = static_cast<Revision>(kPlaceholder)}});
  });
  std::unique_ptr<EtcdMessage> message = std::make_unique<TxnResponse>();
  if (std::holds_alternative<etcd::DeleteAnswer>(answer.is))
    message = std::make_unique<DeleteRangeResponse>();
  MutableHeader(*message) = header;
  ToMessage(*service::ToResponse(std::move(answer)), *message);
  return message;
}

// A serialized message with gaps for the keys of deferred ranges. Protobuf reads the fields of a
// message in any order.
class Gapped {
 public:
  // `gaps` are the sizes of those that follow, and it takes its own from them.
  Gapped(EtcdMessage& message, absl::Span<const size_t>& gaps) {
    if (auto* const txn = MessageAs<TxnResponse>(message)) {
      google::protobuf::RepeatedPtrField<ResponseOp> operations;
      operations.Swap(txn->mutable_responses());
      Append(*txn);
      for (ResponseOp& each : operations)
        Append(TxnResponse::kResponsesFieldNumber, Gapped(each, gaps));
    } else if (auto* const operation = MessageAs<ResponseOp>(message)) {
      const int field = operation->response_case();
      Append(field,
             Gapped(*operation->GetReflection()->MutableMessage(
                        operation,
                        ResponseOp::descriptor()->FindFieldByNumber(field)),
                    gaps));
    } else {
      const bool has_gap = TakePlaceholder(message);
      Append(message);
      if (!has_gap) return;
      pieces_.emplace_back();
      size_ += gaps.front();
      gaps.remove_prefix(1);
    }
  }

  // What stands before, between and after the gaps.
  std::vector<std::string> TakePieces() { return std::move(pieces_); }

 private:
  static bool TakePlaceholder(EtcdMessage& message) {
    if (auto* const put = MessageAs<PutResponse>(message)) {
      if (put->prev_kv().mod_revision() != kPlaceholder) return false;
      put->clear_prev_kv();
      return true;
    }
    auto* const range = MessageAs<RangeResponse>(message);
    auto* const deletion = MessageAs<DeleteRangeResponse>(message);
    if (range == nullptr && deletion == nullptr) return false;
    auto& kvs = range != nullptr ? *range->mutable_kvs()
                                 : *deletion->mutable_prev_kvs();
    if (kvs.empty() || kvs[0].mod_revision() != kPlaceholder) return false;
    kvs.Clear();
    return true;
  }

  void Append(const EtcdMessage& whole) {
    size_ += whole.ByteSizeLong();
    whole.AppendToString(&pieces_.back());
  }
  void Append(int field, Gapped nested) {
    using google::protobuf::io::CodedOutputStream;
    constexpr uint32_t kLengthDelimited = 2;
    uint8_t prefix[16];
    uint8_t* const end = CodedOutputStream::WriteVarint64ToArray(
        nested.size_,
        CodedOutputStream::WriteTagToArray(
            static_cast<uint32_t>(field) << 3 | kLengthDelimited, prefix));
    size_ += static_cast<size_t>(end - prefix) + nested.size_;
    pieces_.back().append(prefix, end).append(nested.pieces_.front());
    std::move(nested.pieces_.begin() + 1, nested.pieces_.end(),
              std::back_inserter(pieces_));
  }

  std::vector<std::string> pieces_{1};
  size_t size_ = 0;  // With the gaps.
};

// Whether the part has the previous values of a delete.
bool IsOfDelete(const service::RangePart& part) {
  size_t index = 0;
  bool is = false;
  etcd::ForEachDeferred(part.outline->is, [&](auto& each) {
    if (index++ == part.range) is = requires {
        each.deleted;
      };
  });
  return is;
}

// Puts what belongs to the outline around the encoded keys of the part.
std::string Surround(const service::RangePart& part, std::string keys) {
  const std::vector<std::string>& pieces = part.outline->encoded;
  DISTDB_CHECK(pieces.size() == part.outline->bytes.size() + 1,
               "each deferred range has one placeholder");
  if (part.is_first) keys.insert(0, pieces[part.range]);
  if (part.IsLast()) keys += pieces.back();
  return keys;
}

}  // namespace

// Protobuf reads concatenated messages as one.
SerializedPart SerializePart(service::RangePart part,
                             const ResponseHeader& header) {
  RangeResponse keys = TakeKeys(part);
  if (part.outline == nullptr) {
    if (part.is_first) SetTotals(part, header, keys);
    return {keys.SerializeAsString(), part.bytes_after};
  }
  service::Outline& outline = *part.outline;
  if (outline.encoded.empty()) {
    absl::Span<const size_t> gaps = outline.bytes;
    outline.encoded =
        Gapped(*WithPlaceholders(outline, header), gaps).TakePieces();
  }
  static_assert(int{PutResponse::kPrevKvFieldNumber} ==
                int{RangeResponse::kKvsFieldNumber});
  DeleteRangeResponse previous;
  if (IsOfDelete(part)) previous.mutable_prev_kvs()->Swap(keys.mutable_kvs());
  SerializedPart serialized{
      Surround(part, keys.SerializeAsString() + previous.SerializeAsString()),
      part.bytes_after};
  if (part.IsLast()) return serialized;
  for (size_t i = part.range + 1; i < outline.bytes.size(); ++i)
    serialized.bytes_after += outline.encoded[i].size() + outline.bytes[i];
  serialized.bytes_after += outline.encoded.back().size();
  return serialized;
}

std::string PartToJson(service::RangePart part, const ResponseHeader& header) {
  RangeResponse message = TakeKeys(part);
  if (part.outline == nullptr) SetTotals(part, header, message);
  // Neither the header nor base64 has a bracket, so these are the ones of `kvs`.
  std::string json = ToJson(message);
  if (part.bytes_after > 0 || part.outline != nullptr)
    json.erase(json.rfind(']'));
  if (!part.is_first || part.outline != nullptr)
    json.replace(0, json.find('[') + 1, part.is_first ? "" : ",");
  if (part.outline == nullptr) return json;
  if (part.outline->encoded.empty()) {
    etcdserverpb::KeyValue placeholder;
    placeholder.set_mod_revision(kPlaceholder);
    part.outline->encoded = absl::StrSplit(
        ToJson(*WithPlaceholders(*part.outline, header)), ToJson(placeholder));
  }
  return Surround(part, std::move(json));
}

std::string SerializePart(WatchPart part) {
  if (!part.is_first) {
    part.message.clear_header();
    part.message.clear_watch_id();
  }
  return part.message.SerializeAsString();
}

// The only brackets are those of `events`.
std::string PartToJson(const WatchPart& part) {
  std::string json = absl::StrCat("{\"result\":", ToJson(part.message), "}\n");
  if (part.bytes_after > 0) json.erase(json.rfind(']'));
  if (!part.is_first) json.replace(0, json.find('[') + 1, ",");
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
