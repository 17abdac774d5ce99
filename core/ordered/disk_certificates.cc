#include "core/ordered/disk_certificates.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/little_endian.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {
namespace {

// The record, little-endian:  generation:4 id:8 {node:1 generation:4 id:8 signature:64}
void AppendCertificate(std::string& out, const DiskCertificate& certificate) {
  AppendNumbers(out, static_cast<uint8_t>(certificate.node.value()),
                certificate.generation, certificate.id);
  AppendSignature(out, certificate.signature);
}

DiskCertificate ReadCertificate(ByteReader& reader) {
  return {NodeId(reader.ReadU8()), reader.ReadU32(), reader.ReadU64(),
          ReadSignature(reader)};
}

std::optional<DiskCertificate> CertificateIn(const Message& message) {
  ByteReader payload(message.payload.bytes());
  const auto [place, signature] =
      ReadSigned(ReadNumbers<Safe>(message.digest).index, payload);
  const std::string digest = WriteDigest(place.digest);
  ByteReader reader(digest);
  const DiskCertificate certificate{
      .node = NodeId(reader.ReadU8()),
      .generation = static_cast<uint32_t>(place.index),
      .id = reader.ReadU64(),
      .signature = signature};
  if (!payload.ok() || certificate.AsPlace() != place) return std::nullopt;
  return certificate;
}

}  // namespace

Place DiskCertificate::AsPlace() const {
  std::string bytes;
  AppendNumbers(bytes, static_cast<uint8_t>(node.value()), id);
  Place place{.index = generation};
  std::copy(bytes.begin(), bytes.end(), place.digest.bytes.begin());
  return place;
}

bool IsDiskCertificate(const Message& message) {
  return message.kind == MessageKind::kSafe &&
         ReadNumbers<Safe>(message.digest).view == 0;
}

void DiskCertificates::Restore(const Payload& record) {
  ByteReader reader(record.bytes());
  own_generation_ = reader.ReadU32();
  own_id_ = reader.ReadU64();
  while (reader.ok() && reader.remaining() > 0) {
    const DiskCertificate certificate = ReadCertificate(reader);
    if (reader.ok()) held_[certificate.node] = certificate;
  }
  DropInvalid();
  // A checkpoint is complete only after the record that follows its start.
  recorded_in_ = wal_.snapshots().number();
}

bool DiskCertificates::IsValid(const DiskCertificate& certificate) const {
  return certificate.node.value() < static_cast<uint32_t>(node_.config.nodes) &&
         node_.notary().Verify(certificate.node, Purpose::kDisk, /*view=*/0,
                               certificate.AsPlace(), certificate.signature);
}

void DiskCertificates::DropInvalid() {
  std::erase_if(held_,
                [this](const auto& each) { return !IsValid(each.second); });
  refounded_ =
      refounded_.Where([this](NodeId peer) { return held_.contains(peer); });
}

DiskCertificates::Meaning DiskCertificates::Handle(NodeId from,
                                                   const Message& message) {
  const std::optional<DiskCertificate> certificate = CertificateIn(message);
  if (!certificate.has_value()) return Meaning::kNothing;
  const bool is_own = certificate->node == node_.self();
  // In another role, this node's number may stand for another machine's key.
  if ((is_own ? !node_.configuration.IsVoter() : certificate->node != from) ||
      !IsValid(*certificate)) {
    return Meaning::kNothing;
  }
  if (certificate->generation == 0)
    return is_own ? Meaning::kNothing : Meaning::kQuery;
  if (is_own) return HandleOwn(*certificate);

  const auto [first, is_first] = held_.emplace(from, *certificate);
  has_changed_ = has_changed_ || is_first;
  refounded_.Erase(from);
  if (certificate->id != 0 && certificate->id != first->second.id)
    refounded_.Insert(from);
  return Meaning::kNothing;
}

DiskCertificates::Meaning DiskCertificates::HandleOwn(
    const DiskCertificate& certificate) {
  has_past_ = true;
  const DiskStatus& disk = node_.disk;
  if (!disk.is_admitted()) return Meaning::kNothing;
  if (certificate.generation > disk.generation()) return Meaning::kOtherDisk;
  if (certificate.generation < disk.generation() || OwnId() == 0 ||
      certificate.id == OwnId()) {
    return Meaning::kNothing;
  }
  held_[node_.self()] = certificate;
  has_changed_ = true;
  return Meaning::kOtherDisk;
}

void DiskCertificates::Send(NodeSet to, const DiskCertificate& certificate,
                            Effects& effects) const {
  const Place place = certificate.AsPlace();
  node_.Send(to, Safe{.view = 0, .index = place.index}, effects,
             WriteSigned({place, certificate.signature}));
}

void DiskCertificates::SendOwn(NodeSet to, uint32_t generation, uint64_t id,
                               Effects& effects) const {
  DiskCertificate own{.node = node_.self(), .generation = generation, .id = id};
  own.signature =
      node_.notary().Sign(Purpose::kDisk, /*view=*/0, own.AsPlace());
  Send(to, own, effects);
}

void DiskCertificates::SendQuery(NodeSet to, Effects& effects) const {
  SendOwn(to, /*generation=*/0, /*id=*/0, effects);
}

void DiskCertificates::SendProof(NodeId peer, Effects& effects) const {
  const auto held = held_.find(peer);
  if (held != held_.end()) Send(NodeSet::Of(peer), held->second, effects);
}

void DiskCertificates::NoteLinkUp(NodeId peer, Effects& effects) {
  SendProof(peer, effects);
  // A second founder shows its certificate even once it has stopped, so that it stays ignored.
  if (node_.HasSession(node_.self()) && (node_.CanVote() || OwnId() != 0)) {
    SendOwn(NodeSet::Of(peer), node_.disk.generation(), OwnId(), effects);
  }
}

void DiskCertificates::NoteAdmitted(uint32_t generation, bool is_new,
                                    Effects& effects) {
  own_generation_ = generation;
  own_id_ = is_new ? node_.config.raft.process | uint64_t{1} << 63 : 0;
  is_published_ = false;
  Record(effects);
}

void DiskCertificates::Advance(Effects& effects) {
  if (!is_published_ && node_.CanVote() && node_.HasSession(node_.self())) {
    is_published_ = true;
    SendOwn(node_.others(), node_.disk.generation(), OwnId(), effects);
  }
  const bool is_discarded = recorded_in_ != wal_.snapshots().number() &&
                            (own_id_ != 0 || !held_.empty());
  if (has_changed_ || is_discarded) Record(effects);
}

void DiskCertificates::Record(Effects& effects) {
  has_changed_ = false;
  recorded_in_ = wal_.snapshots().number();
  std::string record;
  AppendNumbers(record, own_generation_, own_id_);
  for (const auto& [node, certificate] : held_) {
    AppendCertificate(record, certificate);
  }
  wal_.AppendCertificates(Payload(std::move(record)), effects);
}

}  // namespace distdb::ordered
