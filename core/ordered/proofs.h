// Proofs: what nodes of mode ordered sign, and show each other.
//
// Each text that is signed begins with what it is for, the cluster's epoch and the view.
// So no signature is worth anything elsewhere.

#ifndef DISTDB_CORE_ORDERED_PROOFS_H_
#define DISTDB_CORE_ORDERED_PROOFS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/ordered/choice.h"
#include "core/protocol/members.h"
#include "core/protocol/signer.h"

namespace distdb::ordered {

// What a signature is for.
enum class Purpose : uint8_t {
  kOrder = 1,      // A leader: "my log is this one".
  kSafe = 2,       // "The view may begin with this log."
  kStatement = 3,  // "This is what I have accepted."
  kWrite = 4,      // "This write is mine."
  kStampedWrite =
      5,      // The same in protocol 2, with its timestamp and the cluster id.
  kDisk = 6,  // "I have this disk." It also covers the cluster id.
};

struct Beginning;

// Whoever checks signatures, with what all of them are bound to.
struct Notary {
  const Signer& signer;
  const Digester& digester;
  Epoch epoch;
  Quorums quorums;
  // Where the members have changed, who they are now, and how their first view began. That
  // is decided by those before them, and needs no proof.
  const Members* members = nullptr;
  const Beginning* first = nullptr;
  uint64_t cluster_id = 0;

  Signature Sign(Purpose purpose, View view, const Place& place) const;
  bool Verify(NodeId node, Purpose purpose, View view, const Place& place,
              const Signature& signature) const;
};

// A log that somebody has signed.
struct SignedPlace {
  Place place;
  Signature signature;

  void Fields(auto& archive) { archive(place, signature); }
};

// With which log a view began: f + 1 nodes have found it safe. The first one needs no proof.
struct Beginning {
  View view = 1;
  Place place;
  std::vector<std::pair<NodeId, Signature>> safes;

  bool IsProven(const Notary& notary) const;

  void Fields(auto& archive) { archive(view, place, safes); }
};

// What a node shows as it leaves a view.
struct Statement {
  uint32_t disk = 1;
  Beginning begun;  // The last one.
  Place base;       // It knows that all up to there is decided.
  // What it has accepted since the view began, with the leader's word for that. So a leader
  // that has signed two logs is found out, also where one of them is decided.
  SignedPlace order;
  // Of what it has accepted, the entries behind the base: their own digests. So who reads them
  // computes the digests of the logs, and nobody can put a false one among them.
  std::vector<Digest> contents;
  Index locked = 0;
};

// The most `contents` of a statement. A CHOICE may hold those of all nodes, and has to fit into a
// frame of 8 MiB.
constexpr size_t ContentsMax(const Quorums& quorums) {
  constexpr size_t kAllBytes = 7 * 1024 * 1024;
  return kAllBytes / sizeof(Digest::bytes) /
         static_cast<size_t>(std::max(quorums.nodes, 4));
}

// What f + 1 nodes vouch for, so that another one can take it over.
struct State {
  Place place;  // After this entry.
  Digest sum;   // Of the store (state_sum.h).
  std::optional<uint64_t> size =
      {};                  // In protocol 2: of all that `sum` covers, in bytes.
  uint64_t log_bytes = 0;  // See VotedLog::applied_bytes.
  std::vector<sequence::Session> sessions;
  std::optional<Members> members;  // Where they have changed,
  Place listed;                    // and which entry says so.

  void Fields(auto& archive) {
    archive(place, sum, size, log_bytes, sessions, members, listed);
  }
};

// The end of a snapshot's header, and of a State:  [place] origins    (sequence/log.h). The
// place is that of the list, where there is one.
void AppendOrigins(std::string& out, const State& state);
bool ReadOrigins(absl::string_view bytes, State& state);

// A State sets this bit of `log_bytes` if `size` follows the sum.
inline constexpr uint64_t kStateHasSize = uint64_t{1} << 63;
std::string WriteState(const State& state);
std::optional<State> ReadState(absl::string_view bytes, int nodes);

// The digest of a log that goes on with an entry whose own digest is `content`.
Digest Extend(const Digester& digester, const Digest& before,
              const Digest& content);

// What stands before the signature at the end of a write; nothing where there is none.
inline absl::string_view BodyOf(absl::string_view signed_bytes) {
  constexpr size_t kSignature = sizeof(Signature::bytes);
  return signed_bytes.substr(
      0, signed_bytes.size() - std::min(signed_bytes.size(), kSignature));
}

// The body of an entry that opens a session. The digest of an entry covers its instance and its
// payload alone, so the life stands in here, too. Else a liar could pass it on with another one.
// In entry format 4 a new disk names the DiskVersion that it `replaces`. Before, that is 0.
std::string WriteOpening(uint64_t process, uint32_t life, bool has_new_disk,
                         uint32_t replaces = 0);
inline constexpr size_t kOpeningBodyBytesMax =
    sequence::kOpeningBytes + sizeof(uint64_t) + 1;
bool IsOpeningOf(uint32_t life, uint32_t replaces, absl::string_view body);

std::string WriteDigest(const Digest& digest);
void AppendDigest(std::string& out, const Digest& digest);
void AppendSignature(std::string& out, const Signature& signature);
Digest ReadDigest(ByteReader& reader);
Signature ReadSignature(ByteReader& reader);

std::string WriteSigned(const SignedPlace& at);
SignedPlace ReadSigned(Index index, ByteReader& reader);

void AppendBeginning(std::string& out, const Beginning& begun);
std::optional<Beginning> ReadBeginning(ByteReader& reader, int nodes);

// Signed by this node, for `view`.
std::string WriteStatement(const Notary& notary, View view,
                           const Statement& statement);
// What `node` shows for `view`; not set where anything in it is false.
std::optional<Witness> ReadStatement(const Notary& notary, NodeId node,
                                     View view, absl::string_view bytes);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PROOFS_H_
