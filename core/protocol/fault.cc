#include "core/protocol/fault.h"

#include "absl/strings/string_view.h"

namespace distdb {

FaultKind FaultKindOf(uint32_t number) {
  for (const FaultKind kind : kAllFaultKinds) {
    if (static_cast<uint32_t>(kind) == number) return kind;
  }
  return FaultKind::kMalformedMessage;
}

absl::string_view DescribeFaultKind(FaultKind kind) {
  switch (kind) {
    case FaultKind::kConflictingSend:
      return "sent conflicting writes for the same position";
    case FaultKind::kConflictingEcho:
    case FaultKind::kConflictingReady:
      return "voted for two conflicting writes";
    case FaultKind::kForgedSend:
      return "sent a write in the name of another node";
    case FaultKind::kForgedWrite:
      return "forged a write, without a valid signature or a grant for it";
    case FaultKind::kMalformedPayload:
    case FaultKind::kMalformedMessage:
      break;
  }
  return "sent a malformed message";
}

absl::string_view FaultKindName(FaultKind kind) {
  switch (kind) {
    case FaultKind::kConflictingSend:
      return "conflicting SEND";
    case FaultKind::kConflictingEcho:
      return "conflicting ECHO";
    case FaultKind::kConflictingReady:
      return "conflicting READY";
    case FaultKind::kForgedSend:
      return "forged SEND";
    case FaultKind::kMalformedPayload:
      return "malformed payload";
    case FaultKind::kMalformedMessage:
      return "malformed message";
    case FaultKind::kForgedWrite:
      return "forged write";
  }
  return "?";
}

}  // namespace distdb
