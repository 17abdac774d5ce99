// Fault: a peer's misbehaviour, as data.
//
// A fault convicts: each kind is something that no correct node can do, however
// the network, the disk or a crash treated it. What a correct node may do (an
// ECHO for one digest and a READY for another, a vote that comes twice or
// beyond a window) is never a fault. How many of them are kept and reported is
// said in evidence.h.

#ifndef DISTDB_CORE_PROTOCOL_FAULT_H_
#define DISTDB_CORE_PROTOCOL_FAULT_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

enum class FaultKind : uint8_t {
  // The origin sent two payloads in one instance: `first` and `second`.
  kConflictingSend = 1,
  // The node echoed two digests in one instance: `first` and `second`.
  kConflictingEcho = 2,
  // The node readied two digests in one instance: `first` and `second`.
  kConflictingReady = 3,
  // A SEND on a channel that is not the origin's.
  kForgedSend = 4,
  // The payload is no well-formed batch of writes: `first` is its digest.
  kMalformedPayload = 5,
  // An origin that is no member, a seq of 0, or an unknown kind of message.
  kMalformedMessage = 6,
  // In mode ordered, an entry that its origin has not signed, or that no grant permits.
  kForgedWrite = 7,
};

inline constexpr FaultKind kAllFaultKinds[] = {
    FaultKind::kConflictingSend,  FaultKind::kConflictingEcho,
    FaultKind::kConflictingReady, FaultKind::kForgedSend,
    FaultKind::kMalformedPayload, FaultKind::kMalformedMessage,
    FaultKind::kForgedWrite};

struct Fault {
  NodeId node;
  FaultKind kind = FaultKind::kMalformedMessage;
  InstanceId instance;
  Digest first;
  Digest second;

  friend bool operator==(const Fault&, const Fault&) = default;
};

// What a node tells its peers of a machine that it has caught (membership/accusations.h).
struct Accusation {
  std::string key;
  FaultKind kind = FaultKind::kMalformedMessage;
  // The number of liars up to which it holds. Only a verdict that is passed on has a limit.
  int withstands = kNodesMax;

  friend bool operator==(const Accusation&, const Accusation&) = default;
};

// A number that this release does not know counts as kMalformedMessage.
FaultKind FaultKindOf(uint32_t number);
// In plain words, to follow the node's name: "sent a malformed message".
absl::string_view DescribeFaultKind(FaultKind kind);
// "conflicting SEND", …; "?" for a number that is no kind.
absl::string_view FaultKindName(FaultKind kind);

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_FAULT_H_
