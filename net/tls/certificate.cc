#include "net/tls/certificate.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "net/tls/p256_key.h"

namespace distdb {
namespace {

using Certificate = std::shared_ptr<X509>;
// Its fields, as X.500 calls them, and their values.
using Name = std::vector<std::pair<const char*, std::string>>;

bool AddExtension(X509* certificate, X509* issuer, int id,
                  const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* const extension =
      X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
  const bool added =
      extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

std::string NamesOf(const std::vector<std::string>& hosts) {
  return absl::StrJoin(
      hosts, ",", [](std::string* out, const std::string& host) {
        absl::StrAppend(out, IsIpAddress(host) ? "IP:" : "DNS:", host);
      });
}

// For whom an authority may vouch: any address, as a node may get another one, and no name but
// those of its own hosts. So who makes a browser trust it need not trust it with other sites.
// (RFC 5280 wants this to be critical. Then clients that do not know it would refuse a node.)
std::string ConstraintsFor(const std::vector<std::string>& hosts) {
  std::string names =
      "permitted;IP:0.0.0.0/0.0.0.0,permitted;IP:0:0:0:0:0:0:0:0/"
      "0:0:0:0:0:0:0:0,permitted;DNS:localhost";
  for (const std::string& host : hosts) {
    if (!IsIpAddress(host)) absl::StrAppend(&names, ",permitted;DNS:", host);
  }
  return names;
}

bool SetSubject(X509* certificate, const Name& subject) {
  X509_NAME* const name = X509_get_subject_name(certificate);
  for (const auto& [field, value] : subject) {
    if (X509_NAME_add_entry_by_txt(
            name, field, MBSTRING_ASC,
            reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1,
            0) != 1) {
      return false;
    }
  }
  return true;
}

// Firefox refuses a certificate when it knows another one of the same issuer and number. So
// where signatures differ each time, numbers do, too.
bool SetNumber(X509* certificate, const EVP_PKEY* signer, uint64_t number) {
  if (EVP_PKEY_get_id(signer) != EVP_PKEY_ED25519 &&
      RAND_bytes(reinterpret_cast<unsigned char*>(&number), sizeof(number)) !=
          1) {
    return false;
  }
  return ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), number) ==
         1;
}

// Without an authority it signs itself, so that it can be trusted alone, and may be the
// authority of others, within the constraints if there are any.
Certificate MakeCertificate(EVP_PKEY* key, const Name& subject,
                            const std::vector<std::string>& hosts,
                            const Authority* authority = nullptr,
                            const std::string& constraints = "") {
  Certificate certificate(X509_new(), &X509_free);
  X509* const x509 = certificate.get();
  DISTDB_CHECK(x509 != nullptr, "there is memory for a certificate");
  const bool signs_itself = authority == nullptr;
  X509* const issuer = signs_itself ? x509 : authority->root.get();
  EVP_PKEY* const signer = signs_itself ? key : authority->key.get();
  const bool made =
      X509_set_version(x509, X509_VERSION_3) == 1 &&
      SetNumber(x509, signer, signs_itself ? 1 : 2) &&
      ASN1_TIME_set_string_X509(X509_getm_notBefore(x509), "20000101000000Z") ==
          1 &&
      ASN1_TIME_set_string_X509(X509_getm_notAfter(x509), "99991231235959Z") ==
          1 &&
      SetSubject(x509, subject) &&
      X509_set_issuer_name(x509, X509_get_subject_name(issuer)) == 1 &&
      X509_set_pubkey(x509, key) == 1 &&
      AddExtension(x509, issuer, NID_basic_constraints,
                   signs_itself ? "critical,CA:TRUE" : "critical,CA:FALSE") &&
      AddExtension(x509, issuer, NID_key_usage,
                   signs_itself ? "critical,digitalSignature,keyCertSign"
                                : "critical,digitalSignature") &&
      AddExtension(x509, issuer, NID_ext_key_usage, "serverAuth") &&
      AddExtension(x509, issuer, NID_subject_key_identifier, "hash") &&
      (signs_itself || AddExtension(x509, issuer, NID_authority_key_identifier,
                                    "keyid:always")) &&
      (hosts.empty() ||
       AddExtension(x509, issuer, NID_subject_alt_name, NamesOf(hosts))) &&
      (constraints.empty() ||
       AddExtension(x509, issuer, NID_name_constraints, constraints)) &&
      X509_sign(x509, signer, nullptr) != 0;
  DISTDB_CHECK(made, "a key and hosts make a certificate");
  return certificate;
}

// Where a client trusts several roots, it finds each by its name.
std::string NameOf(const PrivateKey& key) {
  return absl::StrCat("distdb node ", ToString(key.public_key()));
}

}  // namespace

Authority Ed25519AuthorityOf(const PrivateKey& key,
                             const std::vector<std::string>& hosts) {
  EVP_PKEY_up_ref(key.native());
  return {{key.native(), &EVP_PKEY_free},
          MakeCertificate(key.native(), {{"CN", NameOf(key)}}, hosts)};
}

Authority P256AuthorityOf(const PrivateKey& key,
                          const std::vector<std::string>& hosts) {
  std::shared_ptr<EVP_PKEY> own = P256KeyOf(key);
  Certificate root = MakeCertificate(
      own.get(), {{"O", "distdb for browsers"}, {"CN", NameOf(key)}}, hosts,
      nullptr, ConstraintsFor(hosts));
  return {std::move(own), std::move(root)};
}

std::shared_ptr<X509> MakeLeaf(const Authority& authority,
                               const std::vector<std::string>& hosts) {
  return IssueLeaf(authority, authority.key.get(), hosts);
}

Authority MakeAuthority(std::shared_ptr<EVP_PKEY> key,
                        const std::string& name) {
  Certificate root = MakeCertificate(key.get(), {{"CN", name}}, {});
  return {std::move(key), std::move(root)};
}

std::shared_ptr<X509> IssueLeaf(const Authority& authority, EVP_PKEY* key,
                                const std::vector<std::string>& hosts) {
  return MakeCertificate(key, {{"CN", "distdb node"}}, hosts, &authority);
}

std::shared_ptr<X509> CrossSign(const Authority& other,
                                const Authority& authority) {
  Certificate copy(X509_dup(other.root.get()), &X509_free);
  X509* const issuer = authority.root.get();
  const bool made =
      copy != nullptr && SetNumber(copy.get(), authority.key.get(), 3) &&
      X509_set_issuer_name(copy.get(), X509_get_subject_name(issuer)) == 1 &&
      AddExtension(copy.get(), issuer, NID_authority_key_identifier,
                   "keyid:always") &&
      X509_sign(copy.get(), authority.key.get(), nullptr) != 0;
  DISTDB_CHECK(made, "an authority vouches for another one");
  return copy;
}

}  // namespace distdb
