// Certificates that a node makes for its clients, without an authority elsewhere.
//
// The node is an authority itself: clients trust its root, and it shows them a certificate of
// the same key for which the root vouches, and which names all hosts where they reach it.

#ifndef DISTDB_NET_TLS_CERTIFICATE_H_
#define DISTDB_NET_TLS_CERTIFICATE_H_

#include <openssl/types.h>

#include <memory>
#include <string>
#include <vector>

#include "net/tls/keys.h"

namespace distdb {

struct Authority {
  std::shared_ptr<EVP_PKEY> key;
  std::shared_ptr<X509> root;
};

// With the node's own key. The bytes depend on the key and the hosts only.
Authority Ed25519AuthorityOf(const PrivateKey& key,
                             const std::vector<std::string>& hosts);
// With its key on P-256 (p256_key.h). ECDSA draws each signature, so the bytes differ each
// time. The name and the key do not, and clients find a root by these.
Authority P256AuthorityOf(const PrivateKey& key,
                          const std::vector<std::string>& hosts);

// What a server at these hosts shows.
std::shared_ptr<X509> MakeLeaf(const Authority& authority,
                               const std::vector<std::string>& hosts);

// A root for any key that names no host, and a leaf that it issues for another key.
Authority MakeAuthority(std::shared_ptr<EVP_PKEY> key, const std::string& name);
std::shared_ptr<X509> IssueLeaf(const Authority& authority, EVP_PKEY* key,
                                const std::vector<std::string>& hosts);

// The root of `other`, signed by `authority`. A server shows it behind a leaf of `other`, for
// clients that trust `authority` alone.
std::shared_ptr<X509> CrossSign(const Authority& other,
                                const Authority& authority);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_CERTIFICATE_H_
