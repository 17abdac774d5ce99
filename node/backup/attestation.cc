#include "node/backup/attestation.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace distdb {
namespace {

constexpr absl::string_view kAttestationPrefix = "distdb backup 1 ";

}  // namespace

std::string BackupAttestation::SignedBy(const PrivateKey& key) const {
  const std::string text = absl::StrCat(kAttestationPrefix, cluster, " ", node,
                                        " ", time, " ", pages);
  return absl::StrCat(text, " ", absl::Base64Escape(key.Sign(text)));
}

std::optional<BackupAttestation> BackupAttestation::Read(absl::string_view line,
                                                         const PublicKey& key) {
  line = absl::StripAsciiWhitespace(line);
  const size_t last = line.rfind(' ');
  std::string signature;
  if (!absl::Base64Unescape(line.substr(last + 1), &signature) ||
      !Verify(key, line.substr(0, last), signature))
    return std::nullopt;
  return ReadUnverified(line);
}

std::optional<BackupAttestation> BackupAttestation::ReadUnverified(
    absl::string_view line) {
  line = absl::StripAsciiWhitespace(line);
  absl::string_view text = line.substr(0, line.rfind(' '));
  if (!absl::ConsumePrefix(&text, kAttestationPrefix)) return std::nullopt;
  const std::vector<std::string> words = absl::StrSplit(text, ' ');
  BackupAttestation read{.pages = words.back()};
  if (words.size() != 4 || !absl::SimpleAtoi(words[0], &read.cluster) ||
      !absl::SimpleAtoi(words[1], &read.node) ||
      !absl::SimpleAtoi(words[2], &read.time))
    return std::nullopt;
  return read;
}

}  // namespace distdb
