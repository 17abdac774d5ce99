// SnapshotHeader: the first record of a snapshot. It repeats all that recovery
// needs from the earlier records, which can then be discarded.
//
//   header = index entry_term term vote disk origins
//
// The index takes 8 bytes and the others 4, little-endian. sequence/log.h has the
// origins. The format is released, on disk and on the wire.

#ifndef DISTDB_CORE_RAFT_SNAPSHOT_HEADER_H_
#define DISTDB_CORE_RAFT_SNAPSHOT_HEADER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/protocol/members.h"
#include "core/raft/messages.h"

namespace distdb::raft {

// The log entry that a snapshot is of, and what the log says up to there.
struct SnapshotMetadata {
  sequence::Index index = 0;
  sequence::Term term = 0;
  std::vector<sequence::Session> sessions;
  std::optional<Members> members;  // Unset for those of the configuration file.

  void Fields(auto& archive) { archive(index, term, sessions, members); }
};

struct SnapshotHeader {
  static constexpr size_t kBytesBeforeOrigins = 24;

  SnapshotMetadata metadata;
  BallotRecord ballot;  // Of the node that wrote it.
};

inline std::string WriteSnapshotHeader(const SnapshotHeader& header,
                                       const Config& config) {
  const auto& [metadata, ballot] = header;
  std::string out;
  AppendNumbers(out, metadata.index, metadata.term, ballot.term, ballot.vote,
                static_cast<uint32_t>(ballot.disk));
  sequence::AppendOrigins(out, metadata.sessions, metadata.members,
                          NumbersAtFirst(config));
  return out;
}

inline std::optional<SnapshotHeader> ReadSnapshotHeader(absl::string_view bytes,
                                                        const Config& config) {
  if (bytes.size() <= SnapshotHeader::kBytesBeforeOrigins) return std::nullopt;
  ByteReader reader(bytes);
  SnapshotMetadata metadata{.index = reader.ReadU64(),
                            .term = reader.ReadU32()};
  const BallotRecord ballot{.term = reader.ReadU32(),
                            .vote = reader.ReadU32(),
                            .disk = reader.ReadU32()};
  metadata.sessions.resize(static_cast<size_t>(config.nodes));
  if (!sequence::ReadOrigins(bytes.substr(reader.offset()), metadata.sessions,
                             metadata.members)) {
    return std::nullopt;
  }
  return SnapshotHeader{std::move(metadata), ballot};
}

// A snapshot in the local write-ahead log.
struct StoredSnapshot {
  Seq number;
  sequence::Index index = 0;
  sequence::Term term = 0;
  std::vector<Token> records;  // The header, then the store's entries.

  void Fields(auto& archive) { archive(number, index, term, records); }
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_SNAPSHOT_HEADER_H_
