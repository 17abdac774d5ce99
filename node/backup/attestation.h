// BackupAttestation: a node's signed word that it has sent a backup.
//
// It is a line of text beside the backup, whose format has no room for it:
//
//   distdb backup 1 CLUSTER NODE MILLISECONDS SHA256 SIGNATURE
//
// The digest is of the pages (PagesDigest), and the signature of the line up to there.

#ifndef DISTDB_NODE_BACKUP_ATTESTATION_H_
#define DISTDB_NODE_BACKUP_ATTESTATION_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/tls/keys.h"
#include "net/tls/sha256.h"

namespace distdb {

class PagesDigest {
 public:
  // A file leaves out empty pages.
  void Add(absl::string_view page) {
    if (page.empty()) return;
    digest_.Add(absl::StrCat(page.size(), ":"));
    digest_.Add(page);
  }
  std::string Finish() { return absl::BytesToHexString(digest_.Finish()); }

 private:
  Sha256 digest_;
};

struct BackupAttestation {
  std::string SignedBy(const PrivateKey& key) const;
  // Returns nothing unless `line` is an attestation that `key` has signed.
  static std::optional<BackupAttestation> Read(absl::string_view line,
                                               const PublicKey& key);
  // What `line` claims, whoever has signed it.
  static std::optional<BackupAttestation> ReadUnverified(
      absl::string_view line);

  uint64_t cluster = 0;
  uint32_t node = 0;  // From 1.
  int64_t time =
      0;  // The log's, as the backup ended; in milliseconds since 1970.
  std::string pages;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_ATTESTATION_H_
