#include "core/ordered/checkpoint_header.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/consensus/log.h"

namespace distdb::ordered {

std::string WriteCheckpointHeader(const CheckpointHeader& header) {
  std::string out;
  AppendNumbers(out, header.state.place.index, header.base.index);
  AppendDigest(out, header.base.digest);
  AppendNumbers(out, header.view, header.accepted_index, header.locked_index,
                header.read_index, header.state.log_bytes, header.disk);
  AppendBeginning(out, header.installed);
  AppendU64(out, header.accepted_head.place.index);
  out += WriteSigned(header.accepted_head);
  if (header.state.members.has_value()) {
    AppendU8(out, static_cast<uint8_t>(header.configurations.size()));
    for (const auto& [number, certificate] : header.configurations) {
      AppendBeginning(out, certificate);
    }
  }
  AppendOrigins(out, header.state);
  return out;
}

std::optional<CheckpointHeader> ReadCheckpointHeader(absl::string_view bytes,
                                                     int nodes) {
  ByteReader reader(bytes);
  CheckpointHeader header;
  header.state.place.index = reader.ReadU64();
  header.base.index = reader.ReadU64();
  header.base.digest = ReadDigest(reader);
  header.view = reader.ReadU32();
  header.accepted_index = reader.ReadU64();
  header.locked_index = reader.ReadU64();
  header.read_index = reader.ReadU64();
  header.state.log_bytes = reader.ReadU64();
  header.disk = reader.ReadU32();
  const std::optional<Beginning> installed = ReadBeginning(reader, nodes);
  if (!installed.has_value()) return std::nullopt;
  header.installed = *installed;
  const Index head = reader.ReadU64();
  header.accepted_head = ReadSigned(head, reader);
  const bool has_members = sequence::HasMembers(bytes.substr(reader.offset()));
  for (int count = has_members ? reader.ReadU8() : 0; count > 0; --count) {
    const std::optional<Beginning> certificate = ReadBeginning(reader, nodes);
    if (!certificate.has_value()) return std::nullopt;
    header.configurations[ListOf(certificate->view)] = *certificate;
  }
  header.state.sessions.resize(static_cast<size_t>(nodes));
  if (!reader.ok() ||
      !ReadOrigins(reader.ReadBytes(reader.remaining()), header.state)) {
    return std::nullopt;
  }
  return header;
}

}  // namespace distdb::ordered
