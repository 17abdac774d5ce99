#include "core/ordered/proofs.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"

namespace distdb::ordered {
namespace {

constexpr absl::string_view kWhose = "distdb ordered ";
// No log is so long. Sums of indexes up to here do not overflow.
constexpr Index kIndexMax = Index{1} << 62;

std::string TextOf(Purpose purpose, const Notary& notary, View view,
                   const Place& place) {
  std::string text(kWhose);
  AppendNumbers(text, static_cast<uint8_t>(purpose), notary.epoch.value(), view,
                place.index);
  AppendDigest(text, place.digest);
  if (purpose == Purpose::kStampedWrite || purpose == Purpose::kDisk)
    AppendU64(text, notary.cluster_id);
  return text;
}

absl::string_view BytesOf(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

template <typename T>
T ReadArray(ByteReader& reader) {
  T value;
  const absl::string_view bytes = reader.ReadBytes(value.bytes.size());
  std::copy(bytes.begin(), bytes.end(), value.bytes.begin());
  return value;
}

Place PlaceOfStatement(const Digester& digester, absl::string_view body) {
  return {body.size(), digester.Compute({}, body)};
}

}  // namespace

Signature Notary::Sign(Purpose purpose, View view, const Place& place) const {
  return signer.Sign(TextOf(purpose, *this, view, place));
}

bool Notary::Verify(NodeId node, Purpose purpose, View view, const Place& place,
                    const Signature& signature) const {
  const std::string text = TextOf(purpose, *this, view, place);
  if (members == nullptr || members->machines.empty() || node == kOperator) {
    return signer.Verify(node, text, signature);
  }
  const auto machine = members->machines.find(node);
  return machine != members->machines.end() &&
         signer.VerifyBy(machine->second.key, text, signature);
}

bool Beginning::IsProven(const Notary& notary) const {
  const View first = notary.first == nullptr ? 1 : notary.first->view;
  if (ListOf(view) != ListOf(first)) return false;  // Of other members.
  if (view <= first) {
    return view == first &&
           place == (notary.first == nullptr ? Place() : notary.first->place);
  }
  NodeSet nodes;
  for (const auto& [node, signature] : safes) {
    if (nodes.Contains(node) || !notary.quorums.voters.Contains(node) ||
        !notary.Verify(node, Purpose::kSafe, view, place, signature)) {
      return false;
    }
    nodes.Insert(node);
  }
  return nodes.size() > notary.quorums.faults;
}

Digest Extend(const Digester& digester, const Digest& before,
              const Digest& content) {
  std::string both;
  AppendDigest(both, before);
  AppendDigest(both, content);
  return digester.Compute({}, both);
}

std::string WriteOpening(uint64_t process, uint32_t life, bool has_new_disk,
                         uint32_t replaces) {
  std::string body;
  AppendNumbers(body, life, static_cast<uint32_t>(process));
  if (has_new_disk && replaces != 0) AppendU64(body, replaces);
  if (has_new_disk) AppendU8(body, 1);
  return body;
}

bool IsOpeningOf(uint32_t life, uint32_t replaces, absl::string_view body) {
  ByteReader reader(body);
  const bool is_of_life = reader.ReadU32() == life;
  reader.ReadU32();  // The process.
  if (!is_of_life || !reader.ok()) return false;
  if (reader.remaining() == 0) return true;
  if (replaces != 0 && reader.ReadU64() != replaces) return false;
  return reader.ok() && reader.remaining() == 1;
}

std::string WriteDigest(const Digest& digest) {
  return std::string(BytesOf(digest.bytes.data(), digest.bytes.size()));
}
void AppendDigest(std::string& out, const Digest& digest) {
  absl::StrAppend(&out, BytesOf(digest.bytes.data(), digest.bytes.size()));
}
void AppendSignature(std::string& out, const Signature& signature) {
  absl::StrAppend(&out,
                  BytesOf(signature.bytes.data(), signature.bytes.size()));
}
Digest ReadDigest(ByteReader& reader) { return ReadArray<Digest>(reader); }
Signature ReadSignature(ByteReader& reader) {
  return ReadArray<Signature>(reader);
}

std::string WriteSigned(const SignedPlace& at) {
  std::string bytes;
  AppendDigest(bytes, at.place.digest);
  AppendSignature(bytes, at.signature);
  return bytes;
}
SignedPlace ReadSigned(Index index, ByteReader& reader) {
  const Digest digest = ReadDigest(reader);
  return {{index, digest}, ReadSignature(reader)};
}

void AppendBeginning(std::string& out, const Beginning& begun) {
  AppendNumbers(out, begun.view, begun.place.index);
  AppendDigest(out, begun.place.digest);
  AppendU8(out, static_cast<uint8_t>(begun.safes.size()));
  for (const auto& [node, signature] : begun.safes) {
    AppendU8(out, static_cast<uint8_t>(node.value()));
    AppendSignature(out, signature);
  }
}

std::optional<Beginning> ReadBeginning(ByteReader& reader, int nodes) {
  Beginning begun;
  begun.view = reader.ReadU32();
  begun.place.index = reader.ReadU64();
  begun.place.digest = ReadDigest(reader);
  const int safes = reader.ReadU8();
  if (!reader.ok() || safes > nodes) return std::nullopt;
  for (int i = 0; i < safes; ++i) {
    const NodeId node(reader.ReadU8());
    if (node.value() >= static_cast<uint32_t>(nodes)) return std::nullopt;
    begun.safes.emplace_back(node, ReadSignature(reader));
  }
  if (!reader.ok()) return std::nullopt;
  return begun;
}

void AppendOrigins(std::string& out, const State& state) {
  if (state.members.has_value()) {
    AppendU64(out, state.listed.index);
    AppendDigest(out, state.listed.digest);
  }
  // So all nodes write the same, whatever their configurations say.
  sequence::AppendOrigins(
      out, state.sessions, state.members,
      static_cast<int>(sequence::NumbersInUse(state.sessions)));
}

bool ReadOrigins(absl::string_view bytes, State& state) {
  ByteReader reader(bytes);
  if (sequence::HasMembers(bytes)) {
    state.listed.index = reader.ReadU64();
    state.listed.digest = ReadDigest(reader);
  }
  return reader.ok() &&
         sequence::ReadOrigins(reader.ReadBytes(reader.remaining()),
                               state.sessions, state.members);
}

std::string WriteState(const State& state) {
  std::string bytes;
  AppendNumbers(bytes, state.place.index,
                state.log_bytes | (state.size.has_value() ? kStateHasSize : 0));
  AppendDigest(bytes, state.place.digest);
  AppendDigest(bytes, state.sum);
  if (state.size.has_value()) AppendU64(bytes, *state.size);
  AppendOrigins(bytes, state);
  return bytes;
}

std::optional<State> ReadState(absl::string_view bytes, int nodes) {
  ByteReader reader(bytes);
  State state;
  state.place.index = reader.ReadU64();
  state.log_bytes = reader.ReadU64();
  state.place.digest = ReadDigest(reader);
  state.sum = ReadDigest(reader);
  if (state.log_bytes >= kStateHasSize) {
    state.log_bytes -= kStateHasSize;
    state.size = reader.ReadU64();
  }
  state.sessions.resize(static_cast<size_t>(nodes));
  if (!reader.ok() ||
      !ReadOrigins(reader.ReadBytes(reader.remaining()), state)) {
    return std::nullopt;
  }
  return state;
}

std::string WriteStatement(const Notary& notary, View view,
                           const Statement& statement) {
  std::string body;
  AppendU32(body, statement.disk);
  AppendBeginning(body, statement.begun);
  AppendU64(body, statement.base.index);
  AppendDigest(body, statement.base.digest);
  AppendNumbers(body, statement.order.place.index, statement.locked);
  body += WriteSigned(statement.order);
  AppendU32(body, static_cast<uint32_t>(statement.contents.size()));
  for (const Digest& content : statement.contents) AppendDigest(body, content);
  AppendSignature(body, notary.Sign(Purpose::kStatement, view,
                                    PlaceOfStatement(notary.digester, body)));
  return body;
}

std::optional<Witness> ReadStatement(const Notary& notary, NodeId node,
                                     View view, absl::string_view bytes) {
  constexpr size_t kSignature = sizeof(Signature::bytes);
  if (bytes.size() < kSignature) return std::nullopt;
  const absl::string_view body = bytes.substr(0, bytes.size() - kSignature);
  ByteReader end(bytes.substr(body.size()));
  ByteReader reader(body);
  Witness witness{.node = node, .disk = reader.ReadU32()};
  // Those before them have signed how their first view began.
  const std::optional<Beginning> begun = ReadBeginning(
      reader,
      notary.first == nullptr
          ? static_cast<int>(std::bit_width(notary.quorums.voters.bits()))
          : kNodesMax);
  witness.base.index = reader.ReadU64();
  witness.base.digest = ReadDigest(reader);
  witness.ordered.index = reader.ReadU64();
  witness.locked = reader.ReadU64();
  witness.ordered.digest = ReadDigest(reader);
  const Signature order = ReadSignature(reader);
  const size_t accepted = reader.ReadU32();
  if (!begun.has_value() || begun->view >= view ||
      accepted > ContentsMax(notary.quorums) ||
      witness.base.index > kIndexMax ||
      accepted * sizeof(Digest::bytes) != reader.remaining()) {
    return std::nullopt;
  }
  witness.view = begun->view;
  witness.begun = begun->place;
  witness.signature = order;
  Digest last = witness.base.digest;
  for (size_t i = 0; i < accepted; ++i) {
    witness.contents.push_back(ReadDigest(reader));
    last = Extend(notary.digester, last, witness.contents.back());
    witness.accepted.push_back(last);
  }
  const bool is_its_own = notary.Verify(node, Purpose::kStatement, view,
                                        PlaceOfStatement(notary.digester, body),
                                        ReadSignature(end));
  if (!is_its_own || !begun->IsProven(notary)) return std::nullopt;
  const Place& ordered = witness.ordered;
  if (accepted > 0 && witness.LastPlace() != ordered) return std::nullopt;
  if (ordered.index == 0 || ordered == witness.begun) return witness;
  // It has accepted the log with which the view began, and what its leader has signed.
  const Index first = witness.begun.index;
  const bool has_begun = accepted == 0 || first <= witness.base.index ||
                         (first <= witness.last() &&
                          witness.accepted[first - witness.base.index - 1] ==
                              witness.begun.digest);
  const NodeId leader = notary.quorums.LeaderOf(witness.view);
  if (!has_begun ||
      !notary.Verify(leader, Purpose::kOrder, witness.view, ordered, order)) {
    return std::nullopt;
  }
  return witness;
}

}  // namespace distdb::ordered
