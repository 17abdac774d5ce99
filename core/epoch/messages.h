// What `distdb members` and the nodes exchange to end an epoch. README.md has the protocol.
//
// The encoding is that of core/base/fields.h. Nodes and cluster directories store directives, so a
// change of their fields needs another kVersion, and a reader for this one.

#ifndef DISTDB_CORE_EPOCH_MESSAGES_H_
#define DISTDB_CORE_EPOCH_MESSAGES_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/protocol/members.h"
#include "core/protocol/signer.h"

namespace distdb::epoch {

inline constexpr uint8_t kVersion = 1;
// Reports and the closing batch travel in pages of this size.
inline constexpr size_t kPageBytes = 256 * 1024;

// One attempt of one command. The nonce sets apart commands that choose the same number.
struct Ballot {
  uint64_t number = 0;
  uint64_t nonce = 0;

  void Fields(auto& archive) { archive(number, nonce); }
  friend std::strong_ordering operator<=>(const Ballot&,
                                          const Ballot&) = default;
};

// How an epoch ends, and the next one begins.
struct Transition {
  Ballot
      sealed_by;  // A ballot has at most one closing batch, so this names it.
  std::vector<Seq> cut;
  uint64_t batch_bytes = 0;
  Members next;
  Seq start;  // For Config::start.

  void Fields(auto& archive) {
    archive(sealed_by, cut, batch_bytes, next, start);
  }
  friend bool operator==(const Transition&, const Transition&) = default;
};

struct Directive {
  enum class Kind : uint8_t { kDrain, kSeal, kPropose, kResume, kSwitch };

  std::pair<Ballot, Kind> rank() const { return {ballot, kind}; }

  uint64_t cluster_id = 0;
  uint32_t configuration = 0;  // Members::number of the epoch that is to end.
  Ballot ballot;
  Kind kind = Kind::kDrain;
  // The operator has declared these members dead for good.
  NodeSet excluded;
  std::optional<Transition> transition;  // In PROPOSE and SWITCH.
  Signature signature;                   // By the admin key.

  void Fields(auto& archive) {
    archive(cluster_id, configuration, ballot, kind, excluded, transition,
            signature);
  }
  friend bool operator==(const Directive&, const Directive&) = default;
};

// The number of the configuration that a SWITCH starts. Without one it is the founders'.
inline uint32_t NumberAfter(const std::optional<Directive>& last_switch) {
  return last_switch.has_value() ? last_switch->configuration + 1 : 0;
}

// The command polls each node with these. Any may be lost, repeated or replayed.
struct Query {
  uint64_t cluster_id = 0;
  uint64_t nonce = 0;
  uint64_t sequence = 0;
  std::optional<Directive> last_switch;
  std::optional<Directive> directive;
  // With `prepare`, `page` lies at `offset` in its closing batch. Otherwise `offset` says which
  // page of the node's report is wanted.
  std::optional<Transition> prepare;
  uint64_t offset = 0;
  std::string page;
  Signature signature;  // By the admin key.

  void Fields(auto& archive) {
    archive(cluster_id, nonce, sequence, last_switch, directive, prepare,
            offset, page, signature);
  }
};

// A page of a sealed node's pending mutations (closing_batch.h).
struct ReportPage {
  uint64_t total_bytes = 0;
  Digest digest;  // Of all pages.
  uint64_t offset = 0;
  std::string bytes;

  void Fields(auto& archive) { archive(total_bytes, digest, offset, bytes); }
};

struct Response {
  // Of the query.
  uint64_t nonce = 0;
  uint64_t sequence = 0;
  std::string key;
  std::optional<Directive> last_switch;
  // The rest is about the epoch in which the node runs.
  uint32_t configuration = 0;
  NodeSet members;
  std::optional<Directive> promised;
  std::optional<Directive> accepted;
  std::vector<Seq> watermarks;
  Seq last_proposal;
  bool is_idle = false;      // No client's write waits in its replica.
  bool has_data = false;     // Its log has all that its watermarks say.
  bool is_disputed = false;  // It is empty, and a peer claims to have data.
  bool has_disk_room = false;
  std::optional<ReportPage> report;
  uint64_t batch_received = 0;  // In bytes.
  // The receipt: it has stored the closing batch of this ballot, and has reached the cut.
  std::optional<Ballot> keeps;
  Signature signature;  // By `key`.

  void Fields(auto& archive) {
    archive(nonce, sequence, key, last_switch, configuration, members, promised,
            accepted, watermarks, last_proposal, is_idle, has_data, is_disputed,
            has_disk_room, report, batch_received, keeps, signature);
  }
};

// What a node keeps on disk, beside its log.
struct DurableState {
  std::optional<Directive>
      entered;                    // The SWITCH that began the epoch of its log.
  std::optional<Directive> next;  // A later SWITCH.
  std::optional<Directive> promised;  // The directive of the highest rank,
  std::optional<Directive> accepted;  // and the highest one that is no DRAIN.
  std::optional<Transition> prepared;
  std::string batch;  // Of `prepared`.

  void Fields(auto& archive) {
    archive(entered, next, promised, accepted, prepared, batch);
  }
};

// For Directive, Query, Response and DurableState. Decoding checks no signature.
template <typename Message>
std::string Encode(const Message& message);
template <typename Message>
std::optional<Message> Decode(absl::string_view bytes);

void Sign(const Signer& admin, Directive& directive);
void Sign(const Signer& admin, Query& query);
void Sign(const Signer& node, Response& response);
bool IsAuthentic(const Directive& directive, uint64_t cluster_id,
                 const Signer& verifier);
bool IsAuthentic(const Query& query, uint64_t cluster_id,
                 const Signer& verifier);
bool IsAuthentic(const Response& response, const Signer& verifier);

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_MESSAGES_H_
