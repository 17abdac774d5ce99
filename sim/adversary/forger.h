// Forger: makes the digests and signatures of a changed message fit again, without
// knowing the protocol.
//
// It is the digester of the Byzantine nodes' own replicas, and so learns what each
// digest covers and who has made each signature. Once a receiver has got another
// payload in place of the true one, all that it is sent later agrees with that: the
// payload's digest is replaced, and so is each digest of a chain that covers it.
// In JSON, a field keeps its false value wherever it has the same name and true value.

#ifndef DISTDB_SIM_ADVERSARY_FORGER_H_
#define DISTDB_SIM_ADVERSARY_FORGER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/protocol/message.h"
#include "sim/adversary/signatures.h"
#include "sim/observe/message_fields.h"

namespace distdb::sim {

class Forger final : public Digester {
 public:
  // `keys` are the signers that it may sign for. `digester` outlives this.
  Forger(const Digester* digester, std::vector<NodeId> keys)
      : digester_(*digester), keys_(std::move(keys)) {}

  Digest Compute(const InstanceId& id,
                 absl::string_view payload) const override;

  // A signature of `key` that SignAgain will make valid.
  std::string Placeholder(NodeId key) const;
  // Encodes the message, with its own signatures valid for whatever they now cover.
  // Those within a record that another node has signed stay as they are.
  Message SignAgain(MessageKind kind, MessageField fields) const;

  // `to` gets `lie` in place of `truth`.
  void NoteLie(NodeId to, const Message& truth, const Message& lie);
  // The message as it fits what `to` was told.
  Message Translate(NodeId to, const Message& message);

 private:
  // A digest of other digests.
  struct Link {
    InstanceId id;
    std::string covered;
    std::string digest;
  };
  struct Replacement {
    std::string digest;
    std::optional<uint64_t> number;  // That goes with it.
  };
  struct Story {
    std::map<Digest, Message> payloads;  // By the digest of the true one.
    std::map<std::string, Replacement> digests;
    std::vector<std::pair<MessageField, MessageField>>
        fields;        // Of JSON: true, false.
    size_t links = 0;  // So many are translated.
  };

  std::optional<NodeId> OwnSigner(const MessageField& signature) const;
  void SignWithin(MessageField& record, uint64_t& nonce) const;
  void Extend(Story& story) const;
  static void NoteJsonLie(Story& story, const Message& truth,
                          const Message& lie);
  bool Replace(const Story& story, MessageField& record) const;

  const Digester& digester_;
  const std::vector<NodeId> keys_;
  const Signatures signatures_{this};
  // By its first word: who has signed, or kNobody for a plain digest.
  mutable absl::flat_hash_map<uint64_t, NodeId> seen_;  // not iterated
  mutable std::vector<Link> links_;
  std::map<NodeId, Story> stories_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_FORGER_H_
