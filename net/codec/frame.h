// Frame: the unit that travels on a link between two nodes, and its encoding
// (Protocol Buffers, wire.proto). Pure functions on bytes.
//
// Decoding is strict. What it lets through maps to core's Message one to one;
// everything else (an unknown kind, a digest that is not 32 bytes, a field that
// is missing or that the kind does not carry, two kinds of frame in one) is
// InvalidArgument with a message that names it. Whether the content makes
// sense (a node that does not exist, a seq of 0) is core's to judge.
//
// Encoding then decoding gives back the frame. The reverse does not hold:
// Protocol Buffers have many encodings of one value, so that no digest is ever
// taken over these bytes.

#ifndef DISTDB_NET_CODEC_FRAME_H_
#define DISTDB_NET_CODEC_FRAME_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/message.h"
#include "net/codec/vitals.h"

namespace distdb {

// Spoken by this build. Nodes of different versions do not talk.
inline constexpr uint32_t kProtocolVersion = 2;

// The largest frame, without its length prefix. A peer that announces more is
// cut off: for most clusters beyond kUsualFrameBytesMax, and beyond
// kFrameBytesMax where values may be larger.
inline constexpr size_t kUsualFrameBytesMax = 8 * 1024 * 1024;
inline constexpr size_t kFrameBytesMax = 20 * 1024 * 1024;

// The largest payload that fits into a frame, whatever the other fields are:
// Config::payload_bytes_max must not exceed it.
inline constexpr size_t kFramePayloadBytesMax = kFrameBytesMax - 128;

// The most messages in one frame, so that reading one takes memory in
// proportion to its bytes.
inline constexpr size_t kBatchMessagesMax = 16 * 1024;

// One per node of the largest cluster, and the largest of them.
inline constexpr size_t kAddressRecordsMax = 64;
inline constexpr size_t kAddressRecordBytesMax = 1024;
// A frame of all of them.
inline constexpr size_t kRecordsFrameBytesMax =
    kAddressRecordsMax * (kAddressRecordBytesMax + 4) + 8;

// Who speaks, and what must be equal on both sides of a link.
struct Handshake {
  uint32_t protocol_version = kProtocolVersion;
  std::string cluster_id;
  NodeId node;
  Epoch epoch;
  uint32_t nodes = 0;
  // Only to exchange address records.
  bool introduction = false;
  // Which process of the node speaks; 0: not told. And which one it is linked
  // with as the node that it speaks to; 0: none (see net/peer/claims.h).
  uint64_t process = 0;
  uint64_t linked_process = 0;
  bool linked_process_lives = false;
  // Always set, and read only by release beb9458.
  bool takes_parts = false;
  bool knows_history = false;
  // Whether its members may change, as its log says (core/protocol/members.h).
  bool knows_members = false;
  uint32_t entry_format = kFirstEntryFormat;  // The latest that it applies.
  bool takes_slices = false;  // See core/ordered/disseminator.h.

  friend bool operator==(const Handshake&, const Handshake&) = default;
};

// 1 … kBatchMessagesMax messages, in the order of sending.
struct MessageBatch {
  std::vector<Message> messages;

  friend bool operator==(const MessageBatch&, const MessageBatch&) = default;
};

struct Ping {
  uint64_t nonce = 0;
  Vitals vitals;  // Of the node that pings.

  friend bool operator==(const Ping&, const Ping&) = default;
};

struct Pong {
  uint64_t nonce = 0;

  friend bool operator==(const Pong&, const Pong&) = default;
};

// Signed, and opaque here: net/discovery reads them. 1 … kAddressRecordsMax,
// each of 1 … kAddressRecordBytesMax bytes.
struct AddressRecords {
  std::vector<std::string> records;

  friend bool operator==(const AddressRecords&,
                         const AddressRecords&) = default;
};

// A piece of a frame that is a MessageBatch.
struct Part {
  std::string bytes;  // 1 or more.
  bool last = false;

  friend bool operator==(const Part&, const Part&) = default;
};

// Whether payloads are on their way to the listener.
struct UnderWay {
  bool payloads = false;

  friend bool operator==(const UnderWay&, const UnderWay&) = default;
};

// The numbers of the speaker's links, by node; 0: none. At most kNodesMax.
struct Neighbours {
  std::vector<uint64_t> links;

  friend bool operator==(const Neighbours&, const Neighbours&) = default;
};

// Messages that a third node passes on (net/peer/routes.h).
struct Relayed {
  NodeId node;  // To whom; or from whom, where they have arrived.
  uint64_t link = 0;
  bool arrived = false;
  std::string messages;  // The encoding of a MessageBatch.
  bool has_payload = false;

  friend bool operator==(const Relayed&, const Relayed&) = default;
};

using Frame = std::variant<Handshake, MessageBatch, Ping, Pong, AddressRecords,
                           Part, UnderWay, Neighbours, Relayed>;

// The bytes of a frame, without length prefix. Requires messages that are as
// core/protocol/message.h says.
std::string EncodeFrame(const Frame& frame);

// Appends one message as it stands in a batch. The concatenation of such
// encodings is the encoding of the batch. Requires a payload of at most
// kFramePayloadBytesMax.
void AppendMessage(const Message& message, std::string& frame);

// The same without the bytes of its payload, which it returns. They must follow.
absl::string_view AppendMessageHead(const Message& message, std::string& frame);

// Appends the encoding of a Part whose bytes are these two, one after the other.
void AppendPart(absl::string_view first, absl::string_view second, bool last,
                std::string& frame);
// Of a frame that AppendPart has written; none for any other.
struct PartView {
  absl::string_view bytes;
  bool last = false;
};
std::optional<PartView> ViewPart(absl::string_view frame);
// The size of the first message in the frame that begins so, with its tag; 0 if unknown.
size_t AnnouncedBytes(absl::string_view beginning);

// Reads what EncodeFrame wrote. The frame shares nothing with `bytes`.
absl::StatusOr<Frame> DecodeFrame(absl::string_view bytes);
// The same, but the payload of a lone message stays in these bytes.
absl::StatusOr<Frame> TakeFrame(std::string bytes);

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_FRAME_H_
