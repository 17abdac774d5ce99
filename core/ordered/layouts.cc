#include "core/ordered/layouts.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/consensus/log.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/protocol/members.h"
#include "core/protocol/signer.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"

namespace distdb::ordered {
namespace {

constexpr size_t kToEnd = PayloadLayout::kToEnd;

void PlaceFields(PayloadLayout& layout) {
  layout.Number("index", 8);
  layout.Digest("digest", "index");
}

void StatementFields(const Message& message, PayloadLayout& layout) {
  layout.Number("disk", 4);
  CertificateLayout(message, layout);
  layout.Record("committed", [&] { PlaceFields(layout); });
  layout.Record("accepted", [&] {
    layout.Number("index", 8);
    layout.Number("locked", 8);
    HeadLayout(message, layout);
  });
  layout.List("contents", 4, [&] { layout.Digest("content"); });
  layout.Signature("signature");
}

void SessionFields(PayloadLayout& layout) {
  layout.List("sessions", kToEnd, [&] {
    layout.Number("life", 4);
    layout.Number("seq", 8);
    layout.Number("disk", 4);
  });
}

// See AppendOrigins in proofs.h.
void OriginFields(PayloadLayout& layout) {
  constexpr size_t kTrailer = 4 + 1;
  const absl::string_view rest = layout.rest();
  if (rest.size() < kTrailer || !sequence::HasMembers(rest)) {
    return SessionFields(layout);
  }
  const size_t members =
      ByteReader(rest.substr(rest.size() - kTrailer)).ReadU32();
  layout.Record("reconfigured", [&] { PlaceFields(layout); });
  layout.RecordBefore(members + kTrailer, "origins",
                      [&] { SessionFields(layout); });
  layout.RecordBefore(kTrailer, "members", [&] { MembersLayout(layout); });
  layout.TrailingSize(4);
  layout.Number("has_members", 1);
}

}  // namespace

void EntryLayout(const Message& message, PayloadLayout& layout) {
  constexpr size_t kTrailer = sizeof(Signature::bytes);
  const uint32_t session =
      message.kind == MessageKind::kOrder
          ? ReadNumbers<Order>(message.digest).life
          : ReadNumbers<sequence::Propose>(message.digest).life;
  if (message.instance.seq != Seq(0)) {
    layout.RecordBefore(kTrailer, "batch", [&] { BatchLayout(layout); });
  } else if (session == 0) {
    layout.RecordBefore(kTrailer, "members", [&] { MembersLayout(layout); });
  } else {
    layout.RecordBefore(kTrailer, "opening", [&] {
      layout.Number("life", 4);
      layout.Number("process", 4);
      if (layout.rest().size() > 8) layout.Number("replaces", 8);
      layout.Bytes("has_new_disk", kToEnd);
    });
  }
  layout.Signature("signature", "origin");
}

void HeaderLayout(const Message&, PayloadLayout& layout) {
  layout.Digest("content");
}

void SliceLayout(const Message&, PayloadLayout& layout) {
  layout.Bytes("slice", kToEnd);
}

void HeadLayout(const Message& message, PayloadLayout& layout) {
  DigestLayout(message, layout);
  layout.Signature("signature");
}

void DigestLayout(const Message&, PayloadLayout& layout) {
  layout.Digest("digest", "index");
}

void ContentsLayout(const Message&, PayloadLayout& layout) {
  layout.List("contents", kToEnd, [&] { layout.Digest("content"); });
}

void ViewChangeLayout(const Message& message, PayloadLayout& layout) {
  layout.Record("statement", [&] { StatementFields(message, layout); });
}

void NewViewLayout(const Message& message, PayloadLayout& layout) {
  HeadLayout(message, layout);
  layout.List("statements", kToEnd, [&] {
    layout.Number("node", 1);
    layout.SizedRecord("statement", 4,
                       [&] { StatementFields(message, layout); });
  });
}

void CertificateLayout(const Message&, PayloadLayout& layout) {
  layout.Record("certificate", [&] {
    layout.Number("view", 4);
    PlaceFields(layout);
    layout.List("endorsements", 1, [&] {
      layout.Number("node", 1);
      layout.Signature("signature", "node");
    });
  });
}

void StateLayout(const Message&, PayloadLayout& layout) {
  layout.Record("state", [&] {
    layout.Number("index", 8);
    const uint64_t log_bytes = layout.Number("log_bytes", 8);
    layout.Digest("digest", "index");
    layout.Digest("sum");
    if (log_bytes >= kStateHasSize) layout.Number("size", 8);
    OriginFields(layout);
  });
}

void PieceLayout(const Message&, PayloadLayout& layout) {
  EntriesLayout(layout);
}

}  // namespace distdb::ordered
