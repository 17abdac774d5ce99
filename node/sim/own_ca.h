// OwnCa: an operator's certificate authority, in one of the shapes that companies have.
//
// It is a root or an intermediate, whose certificates have key identifiers or not. During a
// rotation its file also holds an earlier CA of the same name.

#ifndef DISTDB_NODE_SIM_OWN_CA_H_
#define DISTDB_NODE_SIM_OWN_CA_H_

#include <openssl/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/base/types.h"
#include "sim/host/dice.h"

namespace distdb::node_sim {

class OwnCa {
 public:
  // Writes the file that nodes and clients trust.
  OwnCa(host::Dice dice, const std::string& path);

  // Each writes STEM.crt and STEM.key.
  void IssueForServers(const std::string& stem);
  // As an operator might get it: with any usage, or expired.
  void IssueAnyForServers(const std::string& stem, host::Dice dice);
  void IssueForClient(const std::string& stem, const std::string& name,
                      Duration lifetime);

 private:
  struct Identity {
    std::shared_ptr<EVP_PKEY> key;
    std::shared_ptr<X509> certificate;
  };
  using Extensions = std::map<int, std::string>;  // By NID.

  // Without an issuer it signs itself.
  Identity Issue(const Identity* issuer, const std::string& name,
                 Duration lifetime, Extensions extensions);
  static void Save(const Identity& identity, const std::string& stem);

  const bool has_key_identifiers_;
  uint64_t serial_ = 0;
  Identity own_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_OWN_CA_H_
