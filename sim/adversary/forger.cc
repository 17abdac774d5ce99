#include "sim/adversary/forger.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "core/base/mix.h"
#include "sim/choice/about.h"
#include "sim/observe/json_fields.h"

namespace distdb::sim {
namespace {

using Type = MessageField::Type;

constexpr size_t kDigestSize = sizeof(Digest::bytes);
constexpr size_t kLinkBytesMax = 4 * kDigestSize;
// A lie is traced through so many of the links that were computed before it.
constexpr size_t kLinksRevisited = 64;

absl::string_view BytesOf(const auto& value) {
  return {reinterpret_cast<const char*>(value.bytes.data()),
          value.bytes.size()};
}

}  // namespace

Digest Forger::Compute(const InstanceId& id, absl::string_view payload) const {
  const Digest digest = digester_.Compute(id, payload);
  const bool is_link =
      payload.size() % kDigestSize == 0 && payload.size() <= kLinkBytesMax;
  // See DigestSigner.
  const NodeId signer = id.epoch == Epoch(0) ? id.origin : kNobody;
  if (seen_.try_emplace(WordAt(BytesOf(digest), 0), signer).second && is_link) {
    links_.push_back({id, std::string(payload), std::string(BytesOf(digest))});
  }
  return digest;
}

std::string Forger::Placeholder(NodeId key) const {
  return std::string(BytesOf(signatures_.Sign(key, "placeholder")));
}

std::optional<NodeId> Forger::OwnSigner(const MessageField& signature) const {
  const auto seen = seen_.find(WordAt(signature.bytes, 0));
  if (seen == seen_.end() || !absl::c_linear_search(keys_, seen->second))
    return std::nullopt;
  return seen->second;
}

void Forger::SignWithin(MessageField& record, uint64_t& nonce) const {
  const auto is_foreign = [this](const MessageField& field) {
    return field.type == Type::kSignature && !OwnSigner(field).has_value();
  };
  if (absl::c_any_of(record.fields, is_foreign)) return;
  for (MessageField& field : record.fields) {
    SignWithin(field, nonce);
    if (field.type != Type::kSignature) continue;
    nonce = Mix64(nonce);
    field.bytes = std::string(
        BytesOf(signatures_.Defer(OwnSigner(field).value_or(kNobody), nonce)));
  }
}

Message Forger::SignAgain(MessageKind kind, MessageField fields) const {
  Message draft = MessageOfFields(kind, fields);
  if (!draft.payload.has_value()) return draft;
  PairMixer mixer;
  mixer.Add(draft.instance.seq.value(),
            uint64_t{draft.instance.origin.value()} << 8 |
                static_cast<uint8_t>(kind));
  MixBytes(BytesOf(draft.digest), mixer);
  MixBytes(draft.payload.bytes(), mixer);
  uint64_t nonce = mixer.Low();
  SignWithin(fields, nonce);
  return MessageOfFields(kind, fields);
}

void Forger::NoteJsonLie(Story& story, const Message& truth,
                         const Message& lie) {
  const MessageField after = FieldsOfMessage(lie);
  MessageField before = FieldsOfMessage(truth);
  for (MessageField& field : before.fields) {
    const MessageField* const other = after.Find(field.name);
    if (other != nullptr && *other != field && field.name != kSignerKey)
      story.fields.emplace_back(std::move(field), *other);
  }
}

void Forger::NoteLie(NodeId to, const Message& truth, const Message& lie) {
  if (CarriesJson(truth.kind)) return NoteJsonLie(stories_[to], truth, lie);
  const Digest was = digester_.Compute(truth.instance, truth.payload.bytes());
  const Digest is = digester_.Compute(lie.instance, lie.payload.bytes());
  if (was != is && seen_.contains(WordAt(BytesOf(was), 0))) {
    Story& story = stories_[to];
    story.payloads[was] = lie;
    story.digests[std::string(BytesOf(was))] = {std::string(BytesOf(is))};
    story.links = std::min(
        story.links, links_.size() - std::min(links_.size(), kLinksRevisited));
    return;
  }
  const MessageField before = FieldsOfMessage(truth);
  const MessageField after = FieldsOfMessage(lie);
  for (const MessageField& field : before.fields) {
    const MessageField* const other = after.Find(field.name);
    if (field.type != Type::kDigest || other == nullptr || *other == field)
      continue;
    const MessageField* const number = after.Find(field.goes_with);
    stories_[to].digests[field.bytes] = {
        other->bytes,
        number == nullptr ? std::nullopt : std::optional(number->number)};
  }
}

void Forger::Extend(Story& story) const {
  for (; story.links < links_.size(); ++story.links) {
    const Link& link = links_[story.links];
    std::string covered = link.covered;
    for (size_t at = 0; at < covered.size(); at += kDigestSize) {
      const auto found = story.digests.find(covered.substr(at, kDigestSize));
      if (found != story.digests.end())
        covered.replace(at, kDigestSize, found->second.digest);
    }
    if (covered == link.covered) continue;
    story.digests[link.digest] = {
        std::string(BytesOf(digester_.Compute(link.id, covered)))};
  }
}

bool Forger::Replace(const Story& story, MessageField& record) const {
  // In JSON, a change would only void another node's signature.
  const MessageField* const signer =
      story.fields.empty() ? nullptr : record.Find(kSignerKey);
  if (signer != nullptr &&
      !absl::c_linear_search(keys_,
                             NodeId(static_cast<uint32_t>(signer->number))))
    return false;
  bool has_changed = false;
  for (MessageField& field : record.fields) {
    for (const auto& [truth, lie] : story.fields) {
      if (field != truth) continue;
      field = lie;
      has_changed = true;
      break;
    }
    if (Replace(story, field)) has_changed = true;
    if (field.type != Type::kDigest) continue;
    const auto found = story.digests.find(field.bytes);
    if (found == story.digests.end()) continue;
    has_changed = true;
    field.bytes = found->second.digest;
    if (MessageField* const number = record.Find(field.goes_with)) {
      number->number = found->second.number.value_or(number->number);
    }
  }
  return has_changed;
}

Message Forger::Translate(NodeId to, const Message& message) {
  const auto found = stories_.find(to);
  if (found == stories_.end()) return message;
  Story& story = found->second;
  const auto told = story.payloads.find(
      digester_.Compute(message.instance, message.payload.bytes()));
  if (told != story.payloads.end())
    return {message.kind, told->second.instance, message.digest,
            told->second.payload};
  Extend(story);
  MessageField fields = FieldsOfMessage(message);
  return Replace(story, fields) ? SignAgain(message.kind, std::move(fields))
                                : message;
}

}  // namespace distdb::sim
