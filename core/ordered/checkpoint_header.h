// CheckpointHeader: the first record of a checkpoint. It repeats all that
// recovery needs from the earlier records, which can then be discarded.
//
//   header = index base view accepted locked read_index log_bytes disk beginning
//            accepted_head [count beginning{count}] origins
//   base   = index digest
//
// The list of beginnings is present once the membership has changed. proofs.h
// has the encoding of the parts. The format is released.

#ifndef DISTDB_CORE_ORDERED_CHECKPOINT_HEADER_H_
#define DISTDB_CORE_ORDERED_CHECKPOINT_HEADER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/consensus/index.h"
#include "core/ordered/choice.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

struct CheckpointHeader {
  State state;  // Its two digests are in the checkpoint's last record instead.
  Place base;   // The entries after this one stay in the write-ahead log.
  View view = 0;
  Beginning installed;
  Index accepted_index = 0;
  SignedPlace accepted_head;
  Index locked_index = 0;
  Index read_index = 0;
  uint32_t disk = 0;  // The disk's generation, or 0 if the node must not vote.
  std::map<uint32_t, Beginning> configurations;
};

std::string WriteCheckpointHeader(const CheckpointHeader& header);
// Returns nothing unless the bytes are a header for this many node numbers.
std::optional<CheckpointHeader> ReadCheckpointHeader(absl::string_view bytes,
                                                     int nodes);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHECKPOINT_HEADER_H_
