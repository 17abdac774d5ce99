// Message: what one replica tells another. A plain value of one cache line and
// a pointer; the payload is shared, never copied.
//
// Who sent a message is not in it: that is a property of the channel on which
// it came (Receive::from), and a liar cannot forge another node's channel.
//
//   SEND        the origin's payload (bracha: only from the origin; broadcast:
//               relayed by anyone)
//   ECHO        "the origin sent me this"
//   READY       "I know that nothing else can be delivered"
//   DELIVERED   READY, and "I have delivered this durably"
//   PULL        "send me the payload with this digest" (broadcast: everything
//               from `seq` on)
//   PAYLOAD     the answer to PULL
//   WATERMARK   "I have durably delivered this origin's stream up to `seq`",
//               which also moves the window
//   HELLO       "tell me your watermarks", and other things (hello.h)
//   COLLECTED   "I keep nothing of this origin's stream below `seq`", which is a
//               position in bytes here (bracha/retention.h)
//   COMPARE     "this is the digest of my entries in a range of keys. Have you
//               the same?"; seq is the number of the question (transfer/topic.h)
//   COMPARED    the answer to it
//
// Those of mode raft carry numbers in place of a digest: see raft/messages.h.

#ifndef DISTDB_CORE_PROTOCOL_MESSAGE_H_
#define DISTDB_CORE_PROTOCOL_MESSAGE_H_

#include <array>
#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/kinds.h"

namespace distdb {

// What a kind of message is to those who do not know its protocol, as bits.
namespace message_traits {
inline constexpr uint8_t kDigest = 1 << 0;   // It carries a digest,
inline constexpr uint8_t kPayload = 1 << 1;  // or a payload. COMPARE has both.
inline constexpr uint8_t kGeneral = 1 << 2;  // It is about no instance.
// Its `seq` may be 0: nothing yet.
inline constexpr uint8_t kMayBeZero = 1 << 3;
// A sender that crashes before it has told all may leave them in disagreement.
inline constexpr uint8_t kPromise = 1 << 4;
// A receiver ignores it beyond its window.
inline constexpr uint8_t kWindow = 1 << 5;
// Liars of the simulator draw it. Seeds that lie mean something else with every
// further kind that has this.
inline constexpr uint8_t kDrawn = 1 << 6;
// In place of a digest it carries numbers (numbers.h).
inline constexpr uint8_t kNumbers = 1 << 7;
}  // namespace message_traits

// All kinds of this repository: a new one is a row here and a line in
// net/codec/wire.proto and in sim/scenario/scenario.proto. The numbers are part of the
// wire format and of recordings: never reuse one. Those of other programs are 128 to 255
// (modes.h). The letter stands for it in narrow diagrams.
//
// X(enumerator, number, name, letter, traits)
// clang-format off
#define DISTDB_MESSAGE_KINDS(X)                                                \
  X(kSend,      1, "SEND",      'S', kPayload | kPromise | kWindow | kDrawn)   \
  X(kEcho,      2, "ECHO",      'E', kDigest | kPromise | kWindow | kDrawn)    \
  X(kReady,     3, "READY",     'R', kDigest | kPromise | kWindow | kDrawn)    \
  X(kDelivered, 4, "DELIVERED", 'D', kDigest | kPromise | kWindow | kDrawn)    \
  X(kPull,      5, "PULL",      'Q', kDigest | kDrawn)                         \
  X(kPayload,   6, "PAYLOAD",   'P', kPayload | kDrawn)                        \
  X(kWatermark, 7, "WATERMARK", 'W', kMayBeZero | kPromise | kDrawn)           \
  X(kHello,     8, "HELLO",     'H', kGeneral | kDrawn)                        \
  X(kCollected, 9, "COLLECTED", 'C', kPromise | kDrawn)                        \
  X(kPreVote,  10, "PRE_VOTE",  'p', kNumbers | kMayBeZero)                    \
  X(kPreVoted, 11, "PRE_VOTED", 'q', kNumbers | kMayBeZero)                    \
  X(kVote,     12, "VOTE",      'V', kNumbers | kMayBeZero | kPromise)         \
  X(kVoted,    13, "VOTED",     'v', kNumbers | kMayBeZero | kPromise)         \
  X(kDenied,   14, "DENIED",    'N', kNumbers | kMayBeZero)                    \
  X(kPropose,  15, "PROPOSE",   'O', kNumbers | kMayBeZero | kPayload)         \
  X(kAppend,   16, "APPEND",    'A', kNumbers | kMayBeZero | kPayload | kPromise) \
  X(kAppended, 17, "APPENDED",  'a', kNumbers | kMayBeZero | kPromise)         \
  X(kDiffers,  18, "DIFFERS",   'd', kNumbers | kMayBeZero)                    \
  X(kHeartbeat,19, "HEARTBEAT", 'B', kNumbers | kMayBeZero)                    \
  X(kHeard,    20, "HEARD",     'h', kNumbers | kMayBeZero)                    \
  X(kRead,     21, "READ",      'r', kNumbers | kMayBeZero)                    \
  X(kReadAt,   22, "READ_AT",   't', kNumbers | kMayBeZero)                    \
  X(kSnapshot, 23, "SNAPSHOT",  'Z', kNumbers | kMayBeZero | kPayload)         \
  X(kPart,     24, "PART",      'z', kNumbers | kMayBeZero | kPayload)         \
  X(kTaken,    25, "TAKEN",     'T', kNumbers | kMayBeZero)                    \
  X(kCompare,  26, "COMPARE",   'K', kDigest | kPayload)                       \
  X(kCompared, 27, "COMPARED",  'k', kPayload)                                 \
  X(kOrder,    28, "ORDER",     'o', kNumbers | kMayBeZero | kPayload)         \
  X(kSeal,     29, "SEAL",      's', kNumbers | kMayBeZero | kPayload)         \
  X(kAccept,   30, "ACCEPT",    'x', kNumbers | kMayBeZero | kPayload)         \
  X(kAsk,      31, "ASK",       'w', kNumbers | kMayBeZero | kPayload)         \
  X(kGiveUp,   32, "GIVE_UP",   'g', kNumbers | kMayBeZero)                    \
  X(kLeft,     33, "LEFT",      'l', kNumbers | kMayBeZero | kPayload)         \
  X(kChoice,   34, "CHOICE",    'c', kNumbers | kMayBeZero | kPayload)         \
  X(kSafe,     35, "SAFE",      'f', kNumbers | kMayBeZero | kPayload)         \
  X(kBegun,    36, "BEGUN",     'b', kNumbers | kMayBeZero | kPayload)         \
  X(kLook,     37, "LOOK",      'i', kNumbers | kMayBeZero)                    \
  X(kLooked,   38, "LOOKED",    'j', kNumbers | kMayBeZero)                    \
  X(kVouch,    39, "VOUCH",     'u', kNumbers | kMayBeZero | kPayload)         \
  X(kGet,      40, "GET",       'y', kNumbers | kMayBeZero)                    \
  X(kPiece,    41, "PIECE",     'e', kNumbers | kMayBeZero | kPayload)         \
  X(kKnow,     42, "KNOW",      'n', kNumbers | kMayBeZero)                    \
  X(kCampaign, 43, "CAMPAIGN",  'm', kNumbers | kMayBeZero)                    \
  X(kDigests,  44, "DIGESTS",   'G', kNumbers | kMayBeZero | kPayload)         \
  X(kWant,     45, "WANT",      'U', kNumbers | kMayBeZero | kPayload)         \
  X(kValues,   46, "VALUES",    'L', kNumbers | kMayBeZero | kPayload)         \
  X(kHeader,   47, "HEADER",    'F', kNumbers | kMayBeZero | kPayload)         \
  X(kSlice,    48, "SLICE",     'I', kNumbers | kMayBeZero | kPayload)         \
  X(kMissing,  49, "MISSING",   'M', kNumbers | kMayBeZero)
// clang-format on

enum class MessageKind : uint8_t {
#define DISTDB_ENUMERATOR(kind, number, name, letter, traits) kind = number,
  DISTDB_MESSAGE_KINDS(DISTDB_ENUMERATOR)
#undef DISTDB_ENUMERATOR
};

inline constexpr MessageKind kAllMessageKinds[] = {
#define DISTDB_KIND(kind, number, name, letter, traits) MessageKind::kind,
    DISTDB_MESSAGE_KINDS(DISTDB_KIND)
#undef DISTDB_KIND
};

struct Message {
  MessageKind kind = MessageKind::kHello;
  InstanceId instance;
  Digest digest;
  Payload payload;

  friend bool operator==(const Message&, const Message&) = default;
};

using MessageRow = KindRow<MessageKind>;

// Of a kind that carries numbers, for ModeRow::messages.
template <typename T>
constexpr MessageRow RowOfMessage(absl::string_view name, char letter,
                                  uint8_t traits = 0) {
  MessageRow row{T::kKind, name, letter, traits, kNumbersOf<T>};
  if constexpr (requires { &T::Layout; }) row.layout = &T::Layout;
  return row;
}

// What a kind of this repository carries, for those who do not know its protocol.
void NoteMessageNumbers(const MessageRow& row);
// Adds a kind of another program; see modes.h.
void AddMessageKind(const MessageRow& row);
// These, and those above, ascending.
absl::Span<const MessageKind> AllMessageKinds();
bool IsMessageKind(MessageKind kind);
const MessageRow& RowOfKind(MessageKind kind);

// "SEND", "ECHO", …, and 'S', 'E', …; "?" and '?' for a number that is no kind.
absl::string_view MessageKindName(MessageKind kind);
char MessageKindLetter(MessageKind kind);
// Of one that carries numbers.
const NumberFields& NumbersOf(MessageKind kind);
inline bool IsOfAnotherProgram(MessageKind kind) {
  return kind >= MessageKind{128};
}

// By number, so that nothing needs to be looked for.
inline std::array<uint8_t, 256> message_traits_by_number = [] {
  using namespace message_traits;
  std::array<uint8_t, 256> all{};
#define DISTDB_TRAITS(kind, number, name, letter, traits) all[number] = traits;
  DISTDB_MESSAGE_KINDS(DISTDB_TRAITS)
#undef DISTDB_TRAITS
  return all;
}();

// Whether a kind has one of these traits.
inline bool Has(MessageKind kind, uint8_t traits) {
  return (message_traits_by_number[static_cast<uint8_t>(kind)] & traits) != 0;
}
inline bool CarriesDigest(MessageKind kind) {
  return Has(kind, message_traits::kDigest);
}
inline bool CarriesNumbers(MessageKind kind) {
  return Has(kind, message_traits::kNumbers);
}
// Whether Message::digest holds either.
inline bool FillsDigest(MessageKind kind) {
  return Has(kind, message_traits::kDigest | message_traits::kNumbers);
}
inline bool CarriesPayload(MessageKind kind) {
  return Has(kind, message_traits::kPayload);
}
// Whether it is about an instance, or a stream.
inline bool NamesInstance(MessageKind kind) {
  return !Has(kind, message_traits::kGeneral);
}
// Whether it tells its receiver of nothing that has happened.
inline bool SaysNothing(MessageKind kind, const InstanceId& id) {
  return !NamesInstance(kind) ||
         (Has(kind, message_traits::kMayBeZero) && id.seq == Seq(0));
}

// A message of a kind that carries numbers (numbers.h).
template <typename T>
Message Tell(const T& numbers, const InstanceId& instance = {},
             Payload payload = {}) {
  return {.kind = T::kKind,
          .instance = instance,
          .digest = WriteNumbers(numbers),
          .payload = std::move(payload)};
}

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_MESSAGE_H_
