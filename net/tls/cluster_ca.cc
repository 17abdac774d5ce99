#include "net/tls/cluster_ca.h"

#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "net/socket.h"
#include "net/tls/certificate.h"
#include "net/tls/keys.h"
#include "net/tls/p256_key.h"

namespace distdb {
namespace {

using MemoryBio = std::unique_ptr<BIO, decltype(&BIO_free)>;

MemoryBio ReaderOf(absl::string_view text) {
  MemoryBio bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())),
                &BIO_free);
  DISTDB_CHECK(bio != nullptr, "there is memory to read a text");
  return bio;
}

// What `write` puts into the BIO that it is given.
template <typename Write>
std::string WrittenBy(Write write) {
  const MemoryBio bio(BIO_new(BIO_s_mem()), &BIO_free);
  const bool is_written = bio != nullptr && write(bio.get()) == 1;
  DISTDB_CHECK(is_written, "a key or certificate in memory can be encoded");
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return std::string(text, static_cast<size_t>(size));
}

}  // namespace

absl::StatusOr<ClusterCa> ClusterCa::Generate() {
  const absl::StatusOr<PrivateKey> seed = PrivateKey::Generate();
  if (!seed.ok()) return seed.status();
  // A client that trusts several CAs finds each by its name.
  const absl::string_view id(
      reinterpret_cast<const char*>(seed->public_key().bytes.data()), 8);
  return ClusterCa(
      MakeAuthority(P256KeyOf(*seed),
                    absl::StrCat("distdb CA ", absl::BytesToHexString(id))));
}

absl::StatusOr<ClusterCa> ClusterCa::FromPem(absl::string_view pem) {
  // OpenSSL would ask for a password on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  Authority read{
      {PEM_read_bio_PrivateKey(ReaderOf(pem).get(), nullptr, no_password,
                               nullptr),
       &EVP_PKEY_free},
      {PEM_read_bio_X509(ReaderOf(pem).get(), nullptr, no_password, nullptr),
       &X509_free}};
  const bool is_ca =
      read.key != nullptr && read.root != nullptr &&
      X509_check_private_key(read.root.get(), read.key.get()) == 1 &&
      X509_check_ca(read.root.get()) == 1 &&
      X509_get0_subject_key_id(read.root.get()) != nullptr;
  ERR_clear_error();
  if (is_ca) return ClusterCa(std::move(read));
  return absl::InvalidArgumentError(
      "expected a PEM private key with its CA certificate");
}

std::string ClusterCa::ToPem() const {
  return WrittenBy([this](BIO* bio) {
           return PEM_write_bio_PKCS8PrivateKey(bio, authority_.key.get(),
                                                nullptr, nullptr, 0, nullptr,
                                                nullptr);
         }) +
         CertificateToPem(certificate());
}

std::shared_ptr<X509> ClusterCa::Issue(
    const PrivateKey& node, const std::vector<std::string>& hosts) const {
  return IssueLeaf(authority_, P256KeyOf(node).get(), hosts);
}

std::string CertificateToPem(const X509& certificate) {
  return WrittenBy(
      [&](BIO* bio) { return PEM_write_bio_X509(bio, &certificate); });
}

std::string CertificateToBase64(const X509& certificate) {
  return absl::Base64Escape(
      WrittenBy([&](BIO* bio) { return i2d_X509_bio(bio, &certificate); }));
}

std::shared_ptr<X509> CertificateFromBase64(absl::string_view text) {
  std::string der;
  if (!absl::Base64Unescape(text, &der)) return nullptr;
  std::shared_ptr<X509> certificate(d2i_X509_bio(ReaderOf(der).get(), nullptr),
                                    &X509_free);
  ERR_clear_error();
  return certificate;
}

bool CertificateNames(X509& certificate, const std::string& host) {
  return (IsIpAddress(host) ? X509_check_ip_asc(&certificate, host.c_str(), 0)
                            : X509_check_host(&certificate, host.data(),
                                              host.size(), 0, nullptr)) == 1;
}

}  // namespace distdb
