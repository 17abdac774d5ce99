// The file in which a node keeps a proof against a leader: the line below, and then the
// fields of core/ordered/equivocation.h.

#ifndef DISTDB_NODE_RUN_PROOF_FILE_H_
#define DISTDB_NODE_RUN_PROOF_FILE_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/payload.h"
#include "core/types.h"
#include "net/event_loop.h"
#include "node/config/key_file.h"
#include "node/members/background_saver.h"
#include "node/tell/narrator.h"

namespace distdb {

inline constexpr absl::string_view kProofMagic = "distdb equivocation 1\n";

inline std::string ProofPath(const std::string& data_dir, NodeId accused) {
  return absl::StrCat(data_dir, "/equivocation-of-", accused.value() + 1);
}

// Writes these files off the event loop, and repeats that until the disk takes them.
class ProofFiles {
 public:
  ProofFiles(const std::string& data_dir, EventLoop* loop, Narrator* narrator)
      : data_dir_(data_dir),
        saver_(
            loop, kSecond,
            [this] {
              return [files = files_] {
                absl::Status status;
                for (const auto& [path, bytes] : files)
                  status.Update(ReplaceFile(path, bytes, {.mode = 0666}));
                return status;
              };
            },
            [narrator](const absl::Status& why) {
              narrator->Error("proof", why.message());
            }) {}

  // The last one stays, as the number may have gone to another machine.
  void Save(NodeId accused, const Payload& proof) {
    files_[ProofPath(data_dir_, accused)] =
        absl::StrCat(kProofMagic, proof.bytes());
    saver_.NoteChange();
  }

 private:
  const std::string data_dir_;
  std::map<std::string, std::string> files_;  // By path.
  BackgroundSaver saver_;                     // After what it saves.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PROOF_FILE_H_
