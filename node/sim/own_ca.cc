#include "node/sim/own_ca.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kLongLife = Duration{30} * 24 * 3'600 * kSecond;
// For clocks that are behind.
constexpr int64_t kBackdatedSeconds = 24 * 3'600;
constexpr int kMachinesMax = 32;

std::shared_ptr<BIO> Create(const std::string& path) {
  return {BIO_new_file(path.c_str(), "w"), &BIO_free};
}

std::string AllHosts() {
  std::string hosts = "IP:127.0.0.1";
  for (int i = 1; i <= kMachinesMax; ++i)
    absl::StrAppend(&hosts, ",IP:10.0.0.", i);
  return hosts;
}

}  // namespace

OwnCa::OwnCa(host::Dice dice, const std::string& path)
    : has_key_identifiers_(dice.OneIn(2)) {
  const Extensions of_ca{{NID_basic_constraints, "critical,CA:TRUE"}};
  const Identity root = Issue(nullptr, "root", kLongLife, of_ca);
  const Identity* const issuer = dice.OneIn(2) ? &root : nullptr;
  std::filesystem::create_directories(
      std::filesystem::path(path).parent_path());
  const std::shared_ptr<BIO> file = Create(path);
  for (int left = dice.OneOf({1, 2}); left > 0; --left) {
    own_ = Issue(issuer, "databases", kLongLife, of_ca);
    PEM_write_bio_X509(file.get(), own_.certificate.get());
  }
}

void OwnCa::IssueForServers(const std::string& stem) {
  Save(Issue(&own_, "server", kLongLife,
             {{NID_subject_alt_name, AllHosts()},
              {NID_ext_key_usage, "serverAuth"}}),
       stem);
}

void OwnCa::IssueAnyForServers(const std::string& stem, host::Dice dice) {
  Extensions extensions{{NID_subject_alt_name, AllHosts()}};
  if (!dice.OneIn(4)) {
    extensions[NID_ext_key_usage] = dice.OneOf(
        {"serverAuth", "serverAuth,clientAuth", "clientAuth", "codeSigning"});
  }
  if (dice.OneIn(3)) {
    extensions[NID_key_usage] = dice.OneOf(
        {"digitalSignature", "digitalSignature,keyAgreement", "cRLSign"});
  }
  Save(Issue(&own_, "server", dice.OneIn(8) ? -3'600 * kSecond : kLongLife,
             std::move(extensions)),
       stem);
}

void OwnCa::IssueForClient(const std::string& stem, const std::string& name,
                           Duration lifetime) {
  Save(Issue(&own_, name, lifetime, {{NID_ext_key_usage, "clientAuth"}}), stem);
}

OwnCa::Identity OwnCa::Issue(const Identity* issuer, const std::string& name,
                             Duration lifetime, Extensions extensions) {
  Identity made{{EVP_EC_gen("P-256"), &EVP_PKEY_free},
                {X509_new(), &X509_free}};
  X509* const x509 = made.certificate.get();
  const Identity& signer = issuer == nullptr ? made : *issuer;
  X509_set_version(x509, X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(x509), ++serial_);
  X509_gmtime_adj(X509_getm_notBefore(x509), -kBackdatedSeconds);
  X509_gmtime_adj(X509_getm_notAfter(x509), lifetime / kSecond);
  X509_NAME_add_entry_by_txt(
      X509_get_subject_name(x509), "CN", MBSTRING_ASC,
      reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  X509_set_issuer_name(x509, X509_get_subject_name(signer.certificate.get()));
  X509_set_pubkey(x509, made.key.get());
  if (has_key_identifiers_) extensions[NID_subject_key_identifier] = "hash";
  if (has_key_identifiers_ && issuer != nullptr)
    extensions[NID_authority_key_identifier] = "keyid";
  X509V3_CTX context;
  X509V3_set_ctx(&context, signer.certificate.get(), x509, nullptr, nullptr, 0);
  for (const auto& [id, value] : extensions) {
    X509_EXTENSION* const extension =
        X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
    DISTDB_CHECK(extension != nullptr && X509_add_ext(x509, extension, -1) == 1,
                 "the extension is valid");
    X509_EXTENSION_free(extension);
  }
  DISTDB_CHECK(X509_sign(x509, signer.key.get(), EVP_sha256()) != 0,
               "the certificate is complete");
  return made;
}

void OwnCa::Save(const Identity& identity, const std::string& stem) {
  namespace fs = std::filesystem;
  PEM_write_bio_X509(Create(stem + ".crt").get(), identity.certificate.get());
  PEM_write_bio_PrivateKey(Create(stem + ".key").get(), identity.key.get(),
                           nullptr, nullptr, 0, nullptr, nullptr);
  fs::permissions(stem + ".key",
                  fs::perms::owner_read | fs::perms::owner_write);
}

}  // namespace distdb::node_sim
