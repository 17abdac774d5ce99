#include "node/sim/frame_adversary.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "net/codec/frame.h"
#include "net/codec/wire.pb.h"
#include "sim/host/interpose.h"

namespace distdb::node_sim {
namespace {

constexpr size_t kEarlierFramesMax = 256;
constexpr size_t kUnsentBytesMax = 4 << 20;

FrameAdversary* adversary = nullptr;

}  // namespace

FrameAdversary::FrameAdversary(host::Dice dice)
    : dice_(dice),
      one_in_(dice_.OneOf<uint64_t>({3, 3, 10, 50})),
      spared_kinds_(dice_.OneIn(2) ? 0 : dice_.Next()) {
  DISTDB_CHECK(std::exchange(adversary, this) == nullptr,
               "there is one at a time");
}

FrameAdversary::~FrameAdversary() { adversary = nullptr; }

bool FrameAdversary::Write(SSL* ssl, absl::string_view bytes) {
  if (&host::Host::Current()->self().machine != machine_) return false;
  const auto [found, is_new] = links_.try_emplace(ssl);
  Link& link = found->second;
  // Clients have no certificate, or one of another algorithm.
  if (const X509* const other = SSL_get0_peer_certificate(ssl);
      is_new && other != nullptr)
    link.is_peer = EVP_PKEY_get_id(X509_get0_pubkey(other)) == EVP_PKEY_ED25519;
  if (!link.is_peer) return false;
  link.reader.Append(bytes);
  while (const auto frame = link.reader.Next().value())
    Pass(std::string(*frame), link);
  for (size_t written = 0; !link.unsent.empty();
       link.unsent.erase(0, written)) {
    if (DISTDB_REAL(SSL_write_ex)(ssl, link.unsent.data(), link.unsent.size(),
                                  &written) != 1)
      break;
  }
  return true;
}

void FrameAdversary::Pass(const std::string& frame, Link& link) {
  const auto send = [&](const std::string& bytes) {
    if (!bytes.empty() && link.unsent.size() < kUnsentBytesMax)
      AppendFramed(bytes, link.unsent);
  };
  (earlier_frames_.size() < kEarlierFramesMax
       ? earlier_frames_.emplace_back()
       : earlier_frames_[dice_.Below(kEarlierFramesMax)]) = frame;
  // A link has only one handshake.
  const uint64_t one_in = std::exchange(link.has_begun, true) ? one_in_ : 3;
  const int kind = static_cast<uint8_t>(frame.at(0)) >> 3;
  if (!is_striking_ || (spared_kinds_ >> kind & 1) != 0 || !dice_.OneIn(one_in))
    return send(frame);
  switch (dice_.Below(6)) {
    case 0:
      return;
    case 1:
      send(frame);
      return send(earlier_frames_[dice_.Below(earlier_frames_.size())]);
    case 2:
      send(frame);
      return send(Tamper(""));
    default:
      return send(Tamper(frame));
  }
}

std::string FrameAdversary::Tamper(const std::string& frame) {
  // A frame that does not decode only ends the link, so few of those are sent.
  for (int tries = 0; tries < 20; ++tries) {
    wire::Frame message;
    message.ParseFromString(frame);
    std::vector<const Field*> present;
    wire::Frame::GetReflection()->ListFields(message, &present);
    const auto kinds =
        static_cast<uint64_t>(wire::Frame::descriptor()->field_count());
    const Field& kind = present.empty()
                            ? *wire::Frame::descriptor()->field(
                                  static_cast<int>(dice_.Below(kinds)))
                            : *present[0];
    do {
      Change(message, kind);
    } while (dice_.OneIn(2));
    std::string bytes = message.SerializeAsString();
    if (DecodeFrame(bytes).ok() || dice_.OneIn(200)) return bytes;
  }
  return frame;
}

void FrameAdversary::ChangeAny(Proto& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  // Some fields mean something only together.
  if (dice_.OneIn(4)) return FillIn(message);
  Change(message, *type.field(static_cast<int>(
                      dice_.Below(static_cast<uint64_t>(type.field_count())))));
}

void FrameAdversary::FillIn(Proto& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const Field& field = *type.field(i);
    if ((field.is_repeated() ||
         !message.GetReflection()->HasField(message, &field)) &&
        !dice_.OneIn(8))
      Change(message, field);
  }
}

void FrameAdversary::Change(Proto& message, const Field& field) {
  const google::protobuf::Reflection& fields = *message.GetReflection();
  const int size = field.is_repeated() ? fields.FieldSize(message, &field) : 0;
  const auto index =
      static_cast<int>(dice_.Below(static_cast<uint64_t>(std::max(size, 1))));
  switch (field.cpp_type()) {
    case Field::CPPTYPE_MESSAGE: {
      if (size > 0)
        return ChangeAny(
            *fields.MutableRepeatedMessage(&message, &field, index));
      if (!field.is_repeated() && fields.HasField(message, &field))
        return ChangeAny(*fields.MutableMessage(&message, &field));
      return FillIn(field.is_repeated()
                        ? *fields.AddMessage(&message, &field)
                        : *fields.MutableMessage(&message, &field));
    }
    case Field::CPPTYPE_STRING:
      return field.is_repeated()
                 ? fields.AddString(&message, &field, OtherBytes(""))
                 : fields.SetString(
                       &message, &field,
                       OtherBytes(fields.GetString(message, &field)));
    case Field::CPPTYPE_BOOL:
      return fields.SetBool(&message, &field, dice_.OneIn(2));
    case Field::CPPTYPE_ENUM:
      return fields.SetEnumValue(
          &message, &field,
          static_cast<int>(dice_.Below(
              static_cast<uint64_t>(field.enum_type()->value_count()))));
    case Field::CPPTYPE_UINT32:
      return fields.SetUInt32(&message, &field,
                              static_cast<uint32_t>(OtherNumber(
                                  fields.GetUInt32(message, &field))));
    case Field::CPPTYPE_INT64:
      return fields.SetInt64(
          &message, &field,
          static_cast<int64_t>(OtherNumber(
              static_cast<uint64_t>(fields.GetInt64(message, &field)))));
    case Field::CPPTYPE_UINT64:
      if (!field.is_repeated())
        return fields.SetUInt64(&message, &field,
                                OtherNumber(fields.GetUInt64(message, &field)));
      return size > 0 && !dice_.OneIn(4)
                 ? fields.SetRepeatedUInt64(&message, &field, index,
                                            OtherNumber(0))
                 : fields.AddUInt64(&message, &field, OtherNumber(0));
    default:
      DISTDB_CHECK(false,
                   "the adversary knows each type of field in wire.proto");
  }
}

uint64_t FrameAdversary::OtherNumber(uint64_t old) {
  return dice_.OneOf<uint64_t>(
      {dice_.Below(3), dice_.Below(6), dice_.Below(6), old + 1, old - 1,
       dice_.Next(),
       dice_.OneOf<uint64_t>({63, 64, UINT32_MAX, INT64_MAX, UINT64_MAX})});
}

std::string FrameAdversary::OtherBytes(std::string old) {
  if (old.empty() || dice_.OneIn(4))
    old = earlier_frames_[dice_.Below(earlier_frames_.size())];
  if (dice_.OneIn(8)) {
    old.resize(dice_.OneIn(20) ? kUsualFrameBytesMax - dice_.Below(200)
                               : dice_.OneOf<size_t>({0, 1, 32, old.size() - 1,
                                                      old.size() + 1}));
  } else if (!dice_.OneIn(3)) {
    // Digests hold little-endian numbers.
    char& byte = old[dice_.Below(old.size()) &
                     (dice_.OneIn(2) ? ~size_t{7} : ~size_t{0})];
    byte = static_cast<char>(byte ^ (1 << dice_.Below(8)));
  }
  return old;
}

// These take the place of OpenSSL's functions.
extern "C" {

int SSL_write_ex(SSL* ssl, const void* bytes, size_t size, size_t* written) {
  if (adversary == nullptr ||
      !adversary->Write(ssl, {static_cast<const char*>(bytes), size}))
    return DISTDB_REAL(SSL_write_ex)(ssl, bytes, size, written);
  *written = size;
  return 1;
}

void SSL_free(SSL* ssl) {
  if (adversary != nullptr) adversary->Forget(ssl);
  DISTDB_REAL(SSL_free)(ssl);
}

}  // extern "C"

}  // namespace distdb::node_sim
