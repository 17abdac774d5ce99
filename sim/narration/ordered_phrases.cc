#include "sim/narration/ordered_phrases.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "core/base/little_endian.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// " in view 2".
std::string ViewPhrase(uint32_t view) {
  return absl::StrCat(" in view ", view);
}

std::string OrderPhrase(const Message& message, ValueNames& names) {
  const auto order = ReadNumbers<ordered::Order>(message.digest);
  const InstanceId& id = message.instance;
  const std::string what =
      id.seq == Seq(0) && order.life == 0 ? "a configuration"
      : id.seq == Seq(0)
          ? absl::StrCat("session ", order.life, " of ", Describe(id.origin))
          : absl::StrCat(Describe(id.origin), ":", id.seq.value(), " = ",
                         names.Name(id, message.payload));
  return absl::StrCat(" ", order.index, ViewPhrase(order.view), ", ", what,
                      order.asked != 0 ? ", on request" : "");
}

// What follows the kind of the message.
std::string Rest(const Message& message, ValueNames& names) {
  const Digest& numbers = message.digest;
  switch (message.kind) {
    case MessageKind::kOrder:
      return OrderPhrase(message, names);
    case MessageKind::kHeader: {
      const auto header = ReadNumbers<ordered::Header>(numbers);
      return absl::StrCat(" ", header.index, ViewPhrase(header.view), ", ",
                          Describe(message.instance.origin), ":",
                          message.instance.seq.value(), " of ", header.bytes,
                          " bytes");
    }
    case MessageKind::kSlice: {
      const auto slice = ReadNumbers<ordered::Slice>(numbers);
      return absl::StrCat(" ", slice.number, " of entry ", slice.index,
                          ViewPhrase(slice.view));
    }
    case MessageKind::kMissing: {
      const auto missing = ReadNumbers<ordered::Missing>(numbers);
      return absl::StrCat(" ", missing.index, ViewPhrase(missing.view));
    }
    case MessageKind::kDigests:
      return absl::StrCat(" after ",
                          ReadNumbers<ordered::Digests>(numbers).after);
    case MessageKind::kSeal: {
      const auto seal = ReadNumbers<ordered::Seal>(numbers);
      return absl::StrCat(" up to ", seal.index, ViewPhrase(seal.view));
    }
    case MessageKind::kAccept: {
      const auto accept = ReadNumbers<ordered::Accept>(numbers);
      return absl::StrCat(" up to ", accept.index, ViewPhrase(accept.view),
                          ", committed up to ", accept.decided,
                          accept.locked > accept.decided
                              ? absl::StrCat(", locked up to ", accept.locked)
                              : "");
    }
    case MessageKind::kAsk: {
      const auto ask = ReadNumbers<ordered::Ask>(numbers);
      if (ask.index == 0) return " for the start of the view";
      if (ByteReader reader(message.payload.bytes());
          ordered::ReadDigest(reader) == Digest())
        return absl::StrCat(" which log is committed up to ", ask.index);
      if (ask.after == ask.index) {
        return absl::StrCat(" for all after ", ask.after);
      }
      return absl::StrCat(" for ", ask.after + 1, " to ", ask.index);
    }
    case MessageKind::kLook:
      return "";
    case MessageKind::kLooked:
      return absl::StrCat(" ", ReadNumbers<ordered::Looked>(numbers).index);
    case MessageKind::kGiveUp: {
      const auto said = ReadNumbers<ordered::GiveUp>(numbers);
      if (said.view == 0) return " withdrawn";
      if (said.transferee == 0) return ViewPhrase(said.view);
      return absl::StrCat(ViewPhrase(said.view), " for p", said.transferee - 1);
    }
    case MessageKind::kLeft:
      return absl::StrCat(" for view ",
                          ReadNumbers<ordered::Left>(numbers).view);
    case MessageKind::kVouch:
      return absl::StrCat(message.payload.size() == 0 ? " compacted up to "
                                                      : " for checkpoint ",
                          ReadNumbers<ordered::Vouch>(numbers).index);
    case MessageKind::kGet: {
      const auto get = ReadNumbers<ordered::Get>(numbers);
      if (get.index == 0 || get.index == ordered::kWhichCheckpoints.index)
        return " available checkpoints";
      return absl::StrCat(" checkpoint ", get.index, " from piece ", get.piece);
    }
    case MessageKind::kKnow: {
      const uint32_t answer = ReadNumbers<ordered::Know>(numbers).answer;
      return answer == ordered::Know::kAsks      ? " (query)"
             : answer == ordered::Know::kIsKnown ? " (known)"
                                                 : " (unknown)";
    }
    case MessageKind::kPiece: {
      const auto piece = ReadNumbers<ordered::Piece>(numbers);
      return absl::StrCat(" ", piece.piece, " of checkpoint ", piece.index);
    }
    default: {  // All say with which log a view begins.
      const auto begun = ReadNumbers<ordered::Begun>(numbers);
      if (message.kind == MessageKind::kSafe && begun.view == 0) {
        return begun.index == 0 ? " (query)"
                                : absl::StrCat(" for disk ", begun.index);
      }
      return absl::StrCat(" up to ", begun.index, " for view ", begun.view);
    }
  }
}

}  // namespace

bool IsOfModeOrdered(MessageKind kind) {
  if (kind == MessageKind::kPropose) return false;  // Mode raft has it, too.
  return std::any_of(std::begin(ordered::kMessages),
                     std::end(ordered::kMessages),
                     [&](const MessageRow& row) { return row.kind == kind; });
}

bool IsOfModeOrdered(RecordKind kind) {
  return kind == RecordKind::kHeld || kind == RecordKind::kSealed ||
         kind == RecordKind::kView || kind == RecordKind::kBegin;
}

std::string OrderedPhrase(const Message& message, ValueNames& names) {
  return absl::StrCat(MessageKindName(message.kind), Rest(message, names));
}

std::string OrderedPhrase(const Record& record) {
  const std::string name(RecordKindName(record.kind));
  if (record.kind == RecordKind::kHeld) {
    const auto held = ReadNumbers<ordered::HeldRecord>(record.digest);
    return absl::StrCat(name, " ", held.index, ViewPhrase(held.view));
  }
  if (record.kind == RecordKind::kView) {
    return absl::StrCat(name, " ",
                        ReadNumbers<ordered::ViewRecord>(record.digest).view);
  }
  const auto seal = ReadNumbers<ordered::SealRecord>(record.digest);
  return absl::StrCat(name, " up to ", seal.index, ViewPhrase(seal.view));
}

}  // namespace distdb::sim
