// The file in which a node keeps a proof against a leader: the line below, and then the
// fields of core/ordered/equivocation.h.

#ifndef DISTDB_NODE_RUN_PROOF_FILE_H_
#define DISTDB_NODE_RUN_PROOF_FILE_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/ordered/equivocation.h"

namespace distdb {

inline constexpr absl::string_view kProofMagic = "distdb equivocation 1\n";

inline std::string ProofPath(const std::string& data_dir, NodeId accused) {
  return absl::StrCat(data_dir, "/equivocation-of-", accused.value() + 1);
}

// Whether the machine with this public key has signed both logs.
bool IsProofAgainst(const ordered::Equivocation& proof, const std::string& key,
                    Epoch epoch);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PROOF_FILE_H_
