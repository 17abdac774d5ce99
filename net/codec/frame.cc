#include "net/codec/frame.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "google/protobuf/arena.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"
#include "net/codec/vitals.h"
#include "net/codec/wire.pb.h"

namespace distdb {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};
template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

void Fill(const Ping& from, wire::Ping& to) {
  const Vitals& vitals = from.vitals;
  to.set_nonce(from.nonce);
  if (vitals.disk_is_full) to.set_disk_is_full(true);
  if (vitals.disk_hangs) to.set_disk_hangs(true);
  if (vitals.disk_is_nearly_full) to.set_disk_is_nearly_full(true);
  if (vitals.log_time != WallTime(0)) to.set_log_time(vitals.log_time.value());
  if (vitals.wall_now != WallTime(0)) {
    to.set_wall_now(vitals.wall_now.value());
  }
  if (!vitals.release.empty()) to.set_release(vitals.release);
  if (vitals.memory_max != 0) to.set_memory_max(vitals.memory_max);
  if (vitals.memory_used != 0) to.set_memory_used(vitals.memory_used);
  if (!vitals.http_url.empty()) to.set_http_url(vitals.http_url);
  if (vitals.founding != FoundingState::kHasData)
    to.set_founding(static_cast<uint32_t>(vitals.founding));
  if (vitals.sync_time != 0) to.set_sync_time(vitals.sync_time);
  if (vitals.uptime != 0) to.set_uptime(vitals.uptime);
  for (const Seq seq : vitals.delivered) to.add_delivered(seq.value());
  for (const Accusation& accusation : vitals.accusations) {
    wire::Ping::Accusation& added = *to.add_accusations();
    added.set_key(accusation.key);
    added.set_kind(static_cast<uint32_t>(accusation.kind));
    added.set_withstands(static_cast<uint32_t>(accusation.withstands));
  }
  for (const StateMark& state : vitals.states) {
    to.add_states(state.position);
    to.add_states(state.checksum);
  }
}

std::vector<StateMark> ReadStates(const wire::Ping& from) {
  std::vector<StateMark> states;
  for (int i = 0; i + 1 < from.states_size(); i += 2) {
    if (states.size() == StateMarks::kMarksMax) break;
    states.push_back({from.states(i), from.states(i + 1)});
  }
  return states;
}

std::vector<Seq> ReadDelivered(const wire::Ping& from) {
  std::vector<Seq> delivered;
  for (const uint64_t seq : from.delivered()) {
    if (delivered.size() == kNodesMax) break;
    delivered.emplace_back(seq);
  }
  return delivered;
}

std::vector<Accusation> ReadAccusations(const wire::Ping& from) {
  constexpr size_t kLongerThanAnyKey = 128;
  std::vector<Accusation> accusations;
  for (const wire::Ping::Accusation& each : from.accusations()) {
    if (accusations.size() == kNodesMax) break;
    accusations.push_back(
        {each.key().substr(0, kLongerThanAnyKey), FaultKindOf(each.kind()),
         static_cast<int>(std::min<uint32_t>(each.withstands(), kNodesMax))});
  }
  return accusations;
}

Ping ReadPing(const wire::Ping& from) {
  return {.nonce = from.nonce(),
          .vitals = {.disk_is_full = from.disk_is_full(),
                     .disk_hangs = from.disk_hangs(),
                     .disk_is_nearly_full = from.disk_is_nearly_full(),
                     .wall_now = WallTime(from.wall_now()),
                     .log_time = WallTime(from.log_time()),
                     .release = from.release().substr(0, kReleaseBytesMax),
                     .memory_max = from.memory_max(),
                     .memory_used = from.memory_used(),
                     .http_url = from.http_url().substr(0, kUrlBytesMax),
                     .states = ReadStates(from),
                     .founding = static_cast<FoundingState>(std::min(
                         from.founding(),
                         static_cast<uint32_t>(FoundingState::kWaiting))),
                     .delivered = ReadDelivered(from),
                     .uptime = from.uptime(),
                     .sync_time = from.sync_time(),
                     .accusations = ReadAccusations(from)}};
}

void Fill(const Handshake& from, wire::Handshake& to) {
  to.set_protocol_version(from.protocol_version);
  to.set_cluster_id(from.cluster_id);
  to.set_node(from.node.value());
  to.set_epoch(from.epoch.value());
  to.set_nodes(from.nodes);
  to.set_introduction(from.introduction);
  if (from.process != 0) to.set_process(from.process);
  if (from.linked_process != 0) {
    to.set_linked_process(from.linked_process);
    to.set_linked_process_lives(from.linked_process_lives);
  }
  if (from.takes_parts) to.set_takes_parts(true);
  if (from.knows_history) to.set_knows_history(true);
  if (from.knows_members) to.set_knows_members(true);
  if (from.entry_format != kFirstEntryFormat)
    to.set_entry_format(from.entry_format);
  if (from.takes_slices) to.set_takes_slices(true);
}

// Tag and size of a field; and a message without the bytes of its payload.
constexpr size_t kSizeBytesMax = 1 + 5;
constexpr size_t kFieldsBytesMax = (1 + 5) + (1 + 5) + (1 + 5) + (1 + 10) +
                                   (kSizeBytesMax + sizeof(Digest::bytes)) +
                                   kSizeBytesMax;

// Writes tag and size of a field of bytes at `to`. Returns where these go.
uint8_t* WriteSize(int field, size_t size, uint8_t* to) {
  to = WireFormatLite::WriteTagToArray(
      field, WireFormatLite::WIRETYPE_LENGTH_DELIMITED, to);
  return CodedOutputStream::WriteVarint32ToArray(static_cast<uint32_t>(size),
                                                 to);
}

void AppendSize(int field, size_t size, std::string& to) {
  uint8_t head[kSizeBytesMax];
  to.append(reinterpret_cast<const char*>(head),
            static_cast<size_t>(WriteSize(field, size, head) - head));
}

CodedInputStream InputOf(absl::string_view bytes) {
  return CodedInputStream(reinterpret_cast<const uint8_t*>(bytes.data()),
                          static_cast<int>(bytes.size()));
}

// Takes what WriteSize has written off the front. None if `bytes` begins otherwise.
std::optional<size_t> TakeSize(int field, absl::string_view& bytes) {
  CodedInputStream input = InputOf(bytes.substr(0, kSizeBytesMax));
  int size = 0;
  if (!input.ExpectTag(WireFormatLite::MakeTag(
          field, WireFormatLite::WIRETYPE_LENGTH_DELIMITED)) ||
      !input.ReadVarintSizeAsInt(&size))
    return std::nullopt;
  bytes.remove_prefix(static_cast<size_t>(input.CurrentPosition()));
  return size;
}

// Where a message's payload field begins, if that is its last one.
std::optional<size_t> FindFinalPayload(absl::string_view fields) {
  CodedInputStream input = InputOf(fields.substr(0, kFieldsBytesMax));
  do {
    const auto at = static_cast<size_t>(input.CurrentPosition());
    absl::string_view rest = fields.substr(at);
    const std::optional<size_t> size =
        TakeSize(wire::Message::kPayloadFieldNumber, rest);
    if (size == rest.size()) return at;
  } while (WireFormatLite::SkipField(&input, input.ReadTag()));
  return std::nullopt;
}

// The field `last` of a Part.
absl::string_view EndOfPart(bool last) {
  static_assert(wire::Part::kLastFieldNumber == 2);
  return {last ? "\x10\x01" : "\x10\x00", 2};
}

absl::Status Missing(absl::string_view what, absl::string_view field) {
  return absl::InvalidArgumentError(absl::StrCat(what, " without ", field));
}

absl::StatusOr<Frame> ReadHandshake(const wire::Handshake& from) {
  constexpr absl::string_view kWhat = "a handshake";
  if (!from.has_protocol_version()) return Missing(kWhat, "protocol_version");
  if (!from.has_cluster_id()) return Missing(kWhat, "cluster_id");
  if (!from.has_node()) return Missing(kWhat, "node");
  if (!from.has_epoch()) return Missing(kWhat, "epoch");
  if (!from.has_nodes()) return Missing(kWhat, "nodes");
  if (!from.has_introduction()) return Missing(kWhat, "introduction");
  return Handshake{.protocol_version = from.protocol_version(),
                   .cluster_id = from.cluster_id(),
                   .node = NodeId(from.node()),
                   .epoch = Epoch(from.epoch()),
                   .nodes = from.nodes(),
                   .introduction = from.introduction(),
                   .process = from.process(),
                   .linked_process = from.linked_process(),
                   .linked_process_lives = from.linked_process_lives(),
                   .takes_parts = from.takes_parts(),
                   .knows_history = from.knows_history(),
                   .knows_members = from.knows_members(),
                   .entry_format = from.has_entry_format() ? from.entry_format()
                                                           : kFirstEntryFormat,
                   .takes_slices = from.takes_slices()};
}

absl::StatusOr<MessageKind> ReadKind(const wire::Message& from) {
  if (!from.has_kind()) return Missing("a message", "kind");
  const auto number = static_cast<int>(from.kind());
  const auto kind = static_cast<MessageKind>(number);
  if (number != static_cast<uint8_t>(number) || !IsMessageKind(kind)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a message of unknown kind ", number));
  }
  return kind;
}

// Whether `from` has all fields that `kind` carries, and no other.
absl::Status CheckFields(MessageKind kind, const wire::Message& from) {
  const absl::string_view name = MessageKindName(kind);
  if (!from.has_epoch()) return Missing(name, "epoch");
  if (!from.has_origin()) return Missing(name, "origin");
  if (!from.has_seq()) return Missing(name, "seq");
  if (FillsDigest(kind) && !from.has_digest()) return Missing(name, "digest");
  if (CarriesPayload(kind) && !from.has_payload()) {
    return Missing(name, "payload");
  }
  if (!FillsDigest(kind) && from.has_digest()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " with an unexpected digest"));
  }
  if (!CarriesPayload(kind) && from.has_payload()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " with an unexpected payload"));
  }
  return absl::OkStatus();
}

// Takes the payload's bytes out of `from`.
absl::StatusOr<Message> TakeMessage(wire::Message& from) {
  const absl::StatusOr<MessageKind> kind = ReadKind(from);
  if (!kind.ok()) return kind.status();
  const absl::Status fields = CheckFields(*kind, from);
  if (!fields.ok()) return fields;

  Message to;
  to.kind = *kind;
  to.instance = {Epoch(from.epoch()), NodeId(from.origin()), Seq(from.seq())};
  if (FillsDigest(*kind)) {
    if (from.digest().size() != to.digest.bytes.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat(MessageKindName(*kind), " with a digest of ",
                       from.digest().size(), " bytes, expected 32"));
    }
    std::copy(from.digest().begin(), from.digest().end(),
              to.digest.bytes.begin());
  }
  if (CarriesPayload(*kind)) {
    // What is let in can be passed on.
    if (from.payload().size() > kFramePayloadBytesMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          MessageKindName(*kind), " with a payload of ", from.payload().size(),
          " bytes, more than ", kFramePayloadBytesMax));
    }
    to.payload = Payload(std::move(*from.mutable_payload()));
  }
  return to;
}

// A release to come may add some to a message,
constexpr size_t kFieldsPerMessageMax = 16;
// and to what else a frame can be. Most has one of address records.
constexpr size_t kOtherFieldsMax = 2 * kAddressRecordsMax;

// What a frame holds, counted before anything is allocated for it: two bytes
// can announce a message, a record, or a field that nobody knows.
struct Contents {
  size_t messages = 0;
  size_t fields = 0;  // Of the frame, and of what it is.
  bool records = false;
  bool packs_numbers =
      false;  // Each byte may then take eight, once it is parsed.
  // A group, which may hold any number of fields; no release has one.
  bool has_group = false;

  bool HasTooManyFields() const {
    return has_group ||
           fields > kOtherFieldsMax + messages * kFieldsPerMessageMax;
  }
};

// Each returns false where the rest cannot be read.
bool SkipField(uint32_t tag, CodedInputStream& input, Contents& contents) {
  ++contents.fields;
  if (WireFormatLite::GetTagWireType(tag) ==
      WireFormatLite::WIRETYPE_START_GROUP) {
    contents.has_group = true;
    return false;
  }
  return !contents.HasTooManyFields() && WireFormatLite::SkipField(&input, tag);
}

bool SkipFieldsOfNext(CodedInputStream& input, Contents& contents) {
  ++contents.fields;
  uint32_t size = 0;
  if (!input.ReadVarint32(&size)) return false;
  const CodedInputStream::Limit before =
      input.PushLimit(static_cast<int>(size));
  for (uint32_t tag = input.ReadTag(); tag != 0; tag = input.ReadTag()) {
    if (!SkipField(tag, input, contents)) return false;
  }
  input.PopLimit(before);
  return true;
}

Contents Survey(absl::string_view bytes) {
  CodedInputStream input = InputOf(bytes);
  Contents contents;
  for (uint32_t tag = input.ReadTag(); tag != 0; tag = input.ReadTag()) {
    const int field = WireFormatLite::GetTagFieldNumber(tag);
    if (field == wire::Frame::kMessagesFieldNumber) ++contents.messages;
    if (field == wire::Frame::kAddressRecordsFieldNumber) {
      contents.records = true;
    }
    contents.packs_numbers |= field == wire::Frame::kPingFieldNumber ||
                              field == wire::Frame::kNeighboursFieldNumber;
    const bool is_known = field <= wire::Frame::kRelayedFieldNumber &&
                          WireFormatLite::GetTagWireType(tag) ==
                              WireFormatLite::WIRETYPE_LENGTH_DELIMITED;
    const bool goes_on = is_known ? SkipFieldsOfNext(input, contents)
                                  : SkipField(tag, input, contents);
    if (!goes_on || contents.messages > kBatchMessagesMax ||
        contents.HasTooManyFields())
      break;
  }
  return contents;
}

absl::StatusOr<Frame> TakeMessages(wire::Frame& from) {
  MessageBatch batch;
  batch.messages.reserve(from.messages_size());
  for (wire::Message& item : *from.mutable_messages()) {
    absl::StatusOr<Message> message = TakeMessage(item);
    if (!message.ok()) return message.status();
    batch.messages.push_back(*std::move(message));
  }
  return batch;
}

absl::StatusOr<Frame> TakeRecords(wire::AddressRecords& from) {
  const int count = from.records_size();
  if (count < 1 || count > static_cast<int>(kAddressRecordsMax)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a frame of ", count, " address records, expected 1 to ",
                     kAddressRecordsMax));
  }
  AddressRecords to;
  for (std::string& record : *from.mutable_records()) {
    if (record.empty() || record.size() > kAddressRecordBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("an address record of ", record.size(),
                       " bytes, expected 1 to ", kAddressRecordBytesMax));
    }
    to.records.push_back(std::move(record));
  }
  return to;
}

}  // namespace

std::string EncodeFrame(const Frame& frame) {
  std::string bytes;
  std::visit(
      Overloaded{[&](const Handshake& handshake) {
                   wire::Frame to;
                   Fill(handshake, *to.mutable_handshake());
                   to.AppendToString(&bytes);
                 },
                 [&](const MessageBatch& batch) {
                   DISTDB_CHECK(!batch.messages.empty() &&
                                    batch.messages.size() <= kBatchMessagesMax,
                                "a batch has its size");
                   for (const Message& message : batch.messages) {
                     AppendMessage(message, bytes);
                   }
                 },
                 [&](const Ping& ping) {
                   wire::Frame to;
                   Fill(ping, *to.mutable_ping());
                   to.AppendToString(&bytes);
                 },
                 [&](const Pong& pong) {
                   wire::Frame to;
                   to.mutable_pong()->set_nonce(pong.nonce);
                   to.AppendToString(&bytes);
                 },
                 [&](const AddressRecords& records) {
                   wire::Frame to;
                   for (const std::string& record : records.records) {
                     to.mutable_address_records()->add_records(record);
                   }
                   to.AppendToString(&bytes);
                 },
                 [&](const Part& part) {
                   AppendPart(part.bytes, "", part.last, bytes);
                 },
                 [&](const UnderWay& under_way) {
                   wire::Frame to;
                   to.mutable_under_way()->set_payloads(under_way.payloads);
                   to.AppendToString(&bytes);
                 },
                 [&](const Neighbours& neighbours) {
                   wire::Frame to;
                   // Also where there are none.
                   to.mutable_neighbours();
                   for (const uint64_t link : neighbours.links) {
                     to.mutable_neighbours()->add_links(link);
                   }
                   to.AppendToString(&bytes);
                 },
                 [&](const Relayed& relayed) {
                   wire::Frame to;
                   wire::Relayed& fields = *to.mutable_relayed();
                   fields.set_node(relayed.node.value());
                   fields.set_link(relayed.link);
                   fields.set_arrived(relayed.arrived);
                   fields.set_messages(relayed.messages);
                   fields.set_has_payload(relayed.has_payload);
                   to.AppendToString(&bytes);
                 }},
      frame);
  return bytes;
}

// As wire::Frame would write it, without making one: each message that a node says
// comes through here, and its payload may be large.
absl::string_view AppendMessageHead(const Message& message,
                                    std::string& frame) {
  DISTDB_CHECK(message.payload.size() <= kFramePayloadBytesMax,
               "a payload fits into a frame");
  const InstanceId& id = message.instance;
  uint8_t fields[kFieldsBytesMax];
  uint8_t* end = fields;
  end = WireFormatLite::WriteEnumToArray(wire::Message::kKindFieldNumber,
                                         static_cast<int>(message.kind), end);
  end = WireFormatLite::WriteUInt32ToArray(wire::Message::kEpochFieldNumber,
                                           id.epoch.value(), end);
  end = WireFormatLite::WriteUInt32ToArray(wire::Message::kOriginFieldNumber,
                                           id.origin.value(), end);
  end = WireFormatLite::WriteUInt64ToArray(wire::Message::kSeqFieldNumber,
                                           id.seq.value(), end);
  if (FillsDigest(message.kind)) {
    const auto& digest = message.digest.bytes;
    end = WriteSize(wire::Message::kDigestFieldNumber, digest.size(), end);
    end = std::copy(digest.begin(), digest.end(), end);
  }
  absl::string_view payload;
  if (CarriesPayload(message.kind)) {
    payload = message.payload.bytes();
    end = WriteSize(wire::Message::kPayloadFieldNumber, payload.size(), end);
  }
  const auto size = static_cast<size_t>(end - fields);
  AppendSize(wire::Frame::kMessagesFieldNumber, size + payload.size(), frame);
  frame.append(reinterpret_cast<const char*>(fields), size);
  return payload;
}

void AppendMessage(const Message& message, std::string& frame) {
  const absl::string_view payload = AppendMessageHead(message, frame);
  frame.append(payload.data(), payload.size());
}

void AppendPart(absl::string_view first, absl::string_view second, bool last,
                std::string& frame) {
  const size_t size = first.size() + second.size();
  const absl::string_view end = EndOfPart(last);
  AppendSize(wire::Frame::kPartFieldNumber,
             1 + WireFormatLite::LengthDelimitedSize(size) + end.size(), frame);
  AppendSize(wire::Part::kBytesFieldNumber, size, frame);
  for (const absl::string_view piece : {first, second, end})
    frame.append(piece.data(), piece.size());
}

std::optional<PartView> ViewPart(absl::string_view frame) {
  const std::optional<size_t> outer =
      TakeSize(wire::Frame::kPartFieldNumber, frame);
  if (outer != frame.size()) return std::nullopt;
  const size_t size =
      TakeSize(wire::Part::kBytesFieldNumber, frame).value_or(0);
  if (size == 0 || size > frame.size()) return std::nullopt;
  const bool last = frame.substr(size) == EndOfPart(true);
  if (frame.substr(size) != EndOfPart(last)) return std::nullopt;
  return PartView{frame.substr(0, size), last};
}

size_t AnnouncedBytes(absl::string_view beginning) {
  const std::optional<size_t> size =
      TakeSize(wire::Frame::kMessagesFieldNumber, beginning);
  return size.has_value() ? kSizeBytesMax + *size : 0;
}

absl::StatusOr<Frame> TakeFrame(std::string bytes) {
  const Payload whole(std::move(bytes));
  absl::string_view fields = whole.bytes();
  const std::optional<size_t> size =
      TakeSize(wire::Frame::kMessagesFieldNumber, fields);
  const std::optional<size_t> at =
      size == fields.size() ? FindFinalPayload(fields) : std::nullopt;
  if (!at.has_value()) return DecodeFrame(whole.bytes());
  // All else passes the usual checks, as a message whose payload is empty.
  std::string message(fields.substr(0, *at));
  AppendSize(wire::Message::kPayloadFieldNumber, 0, message);
  std::string head;
  AppendSize(wire::Frame::kMessagesFieldNumber, message.size(), head);
  absl::StatusOr<Frame> frame = DecodeFrame(head + message);
  fields.remove_prefix(*at);
  const size_t payload_bytes =
      *TakeSize(wire::Message::kPayloadFieldNumber, fields);
  if (!frame.ok() || payload_bytes > kFramePayloadBytesMax)
    return DecodeFrame(whole.bytes());
  std::get<MessageBatch>(*frame).messages.front().payload =
      whole.Slice(whole.size() - payload_bytes, payload_bytes);
  return frame;
}

absl::StatusOr<Frame> DecodeFrame(absl::string_view bytes) {
  const Contents contents = Survey(bytes);
  if (contents.messages > kBatchMessagesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a frame of more than ", kBatchMessagesMax, " messages"));
  }
  if (contents.records && bytes.size() > kRecordsFrameBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a frame of ", bytes.size(),
        " bytes of address records: ", "more than ", kRecordsFrameBytesMax));
  }
  if (contents.packs_numbers && bytes.size() > kRecordsFrameBytesMax)
    return absl::InvalidArgumentError(
        "a larger ping or list of neighbours than any release sends");
  if (contents.HasTooManyFields()) {
    return absl::InvalidArgumentError(
        "a frame with more fields than any release sends");
  }
  // Few messages need no more.
  alignas(std::max_align_t) char room[1024];
  google::protobuf::ArenaOptions options;
  options.initial_block = room;
  options.initial_block_size = sizeof(room);
  google::protobuf::Arena arena(options);
  auto* from = google::protobuf::Arena::CreateMessage<wire::Frame>(&arena);
  if (bytes.size() > kFrameBytesMax ||
      !from->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::InvalidArgumentError(
        "a frame that does not parse as wire.Frame");
  }
  const int kinds = int{from->has_handshake()} +
                    int{from->messages_size() > 0} + int{from->has_ping()} +
                    int{from->has_pong()} + int{from->has_address_records()} +
                    int{from->has_part()} + int{from->has_under_way()} +
                    int{from->has_neighbours()} + int{from->has_relayed()};
  if (kinds != 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a frame that sets ", kinds,
        " of handshake, messages, ping, pong, address records, part, "
        "under_way, neighbours and relayed, expected exactly one"));
  }
  if (from->has_handshake()) return ReadHandshake(from->handshake());
  if (from->messages_size() > 0) return TakeMessages(*from);
  if (from->has_ping()) {
    if (!from->ping().has_nonce()) return Missing("a ping", "nonce");
    return ReadPing(from->ping());
  }
  if (from->has_address_records()) {
    return TakeRecords(*from->mutable_address_records());
  }
  if (from->has_part()) {
    if (from->part().bytes().empty()) return Missing("a part", "bytes");
    return Part{.bytes = std::move(*from->mutable_part()->mutable_bytes()),
                .last = from->part().last()};
  }
  if (from->has_under_way()) return UnderWay{from->under_way().payloads()};
  if (from->has_neighbours()) {
    const auto& links = from->neighbours().links();
    if (links.size() > static_cast<int>(kAddressRecordsMax)) {
      return absl::InvalidArgumentError(
          "a frame with more neighbours than a cluster can have");
    }
    return Neighbours{{links.begin(), links.end()}};
  }
  if (from->has_relayed()) {
    wire::Relayed& relayed = *from->mutable_relayed();
    if (!relayed.has_node()) return Missing("a relayed frame", "node");
    return Relayed{.node = NodeId(relayed.node()),
                   .link = relayed.link(),
                   .arrived = relayed.arrived(),
                   .messages = std::move(*relayed.mutable_messages()),
                   .has_payload = relayed.has_payload()};
  }
  if (!from->pong().has_nonce()) return Missing("a pong", "nonce");
  return Pong{from->pong().nonce()};
}

}  // namespace distdb
