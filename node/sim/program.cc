#include "node/sim/program.h"

#define OPENSSL_SUPPRESS_DEPRECATED
#include <crypt.h>
#include <malloc.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <sodium.h>
#include <sys/random.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "absl/base/internal/raw_logging.h"
#include "absl/flags/reflection.h"
#include "absl/synchronization/mutex.h"
#include "core/base/check.h"
#include "sim/host/interpose.h"

int DistdbMain(int argc, char** argv);

namespace distdb::node_sim {
namespace {

#if ABSL_LTS_RELEASE_VERSION < 20230000
namespace raw_log = absl::raw_logging_internal;
#else
namespace raw_log = absl::raw_log_internal;
#endif

// Flags are global variables, so they hold the values of one process at a time.
class OwnFlags {
 public:
  // An absl::FlagSaver saves the values when it is made, and restores them when it ends.
  void Install() {
    static OwnFlags* owner = nullptr;
    static auto* defaults = new absl::FlagSaver();
    if (owner == this) return;
    if (owner != nullptr) owner->saved_ = new absl::FlagSaver();
    owner = this;
    if (saved_ != nullptr) return delete std::exchange(saved_, nullptr);
    delete defaults;
    defaults = new absl::FlagSaver();
  }

 private:
  absl::FlagSaver* saved_ = nullptr;  // It must not end with this object.
};

int DrawBytes(unsigned char* to, int size) {
  return getrandom(to, static_cast<size_t>(size), 0) == size ? 1 : 0;
}

// Those that were made or verified in this run.
std::unordered_set<std::string>& ValidSignatures() {
  static auto& valid = *new std::unordered_set<std::string>();
  return valid;
}

// By signature and text.
std::map<std::string, EVP_PKEY*>& TlsSigners() {
  static auto& signers = *new std::map<std::string, EVP_PKEY*>();
  return signers;
}

EVP_PKEY* KeyOf(EVP_MD_CTX* context) {
  return EVP_PKEY_CTX_get0_pkey(EVP_MD_CTX_get_pkey_ctx(context));
}

std::string SignedText(const unsigned char* key, const unsigned char* signature,
                       const unsigned char* text, size_t size) {
  std::string all(key, key + crypto_sign_ed25519_PUBLICKEYBYTES);
  all.append(signature, signature + crypto_sign_ed25519_BYTES);
  return all.append(text, text + size);
}

}  // namespace

void PrepareProcess() {
  clearenv();  // The program takes flags from there.
  // Killed processes leave their real files open.
  if (rlimit files; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = std::min<rlim_t>(files.rlim_max, host::Host::kFirstFd);
    setrlimit(RLIMIT_NOFILE, &files);
  }
  // A run is short, and memory that it gave back would soon be faulted in again.
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  // The real machine's openssl.cnf would choose ciphers and curves, and so change each run.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  static constexpr RAND_METHOD kMethod{.bytes = &DrawBytes,
                                       .pseudorand = &DrawBytes,
                                       .status = [] { return 1; }};
  RAND_set_rand_method(&kMethod);
  // FlagSaver logs each flag that it restores.
  raw_log::RegisterInternalLogFunction([](absl::LogSeverity severity,
                                          const char* /*file*/, int /*line*/,
                                          const std::string& message) {
    DISTDB_CHECK(severity != absl::LogSeverity::kFatal, message.c_str());
  });
}

host::Process& SpawnDistdb(host::Host& host, host::Machine& machine,
                           const std::string& name,
                           std::vector<std::string> arguments,
                           int (*main)(int, char**)) {
  // A node reads its flags only when it starts, and for a reload.
  const bool is_node = main == nullptr && arguments[0] == "serve";
  if (main == nullptr) main = &DistdbMain;
  arguments.insert(arguments.begin(), "distdb");
  host::Process& process = host.Spawn(
      machine, name, [main, arguments = std::move(arguments)]() mutable {
        std::vector<char*> words;
        for (std::string& each : arguments) words.push_back(each.data());
        words.push_back(nullptr);
        return main(static_cast<int>(arguments.size()), words.data());
      });
  process.on_resume = [&process, is_node, flags = OwnFlags(),
                       has_run = false]() mutable {
    if (!std::exchange(has_run, true) || !is_node || !process.signals.empty())
      flags.Install();
  };
  return process;
}

// These take the place of the libraries' functions.
extern "C" {

// Verifying takes half of a run's time, and what was signed in it is known to be valid.
int crypto_sign_ed25519_detached(unsigned char* signature,
                                 unsigned long long* signature_size,
                                 const unsigned char* text,
                                 unsigned long long size,
                                 const unsigned char* secret) {
  const int result = DISTDB_REAL(crypto_sign_ed25519_detached)(
      signature, signature_size, text, size, secret);
  ValidSignatures().insert(SignedText(secret + crypto_sign_ed25519_SEEDBYTES,
                                      signature, text, size));
  return result;
}

int crypto_sign_ed25519_verify_detached(const unsigned char* signature,
                                        const unsigned char* text,
                                        unsigned long long size,
                                        const unsigned char* key) {
  if (ValidSignatures().contains(SignedText(key, signature, text, size)))
    return 0;
  return DISTDB_REAL(crypto_sign_ed25519_verify_detached)(signature, text, size,
                                                          key);
}

// The same for the signatures of TLS handshakes.
int EVP_DigestSign(EVP_MD_CTX* context, unsigned char* signature, size_t* size,
                   const unsigned char* text, size_t text_size) {
  const int result =
      DISTDB_REAL(EVP_DigestSign)(context, signature, size, text, text_size);
  if (result == 1 && signature != nullptr) {
    EVP_PKEY_up_ref(KeyOf(context));
    TlsSigners()[std::string(signature, signature + *size)
                     .append(text, text + text_size)] = KeyOf(context);
  }
  return result;
}

int EVP_DigestVerify(EVP_MD_CTX* context, const unsigned char* signature,
                     size_t size, const unsigned char* text, size_t text_size) {
  const auto signer = TlsSigners().find(
      std::string(signature, signature + size).append(text, text + text_size));
  if (signer != TlsSigners().end() &&
      EVP_PKEY_eq(signer->second, KeyOf(context)) == 1)
    return 1;
  return DISTDB_REAL(EVP_DigestVerify)(context, signature, size, text,
                                       text_size);
}

// Parsing the peer's certificate is the largest part of a handshake, and a run has few of them.
X509* d2i_X509(X509** into, const unsigned char** bytes, long size) {
  static auto& parsed = *new std::map<std::string, X509*>();
  const std::string whole(*bytes, *bytes + size);
  const auto known = parsed.find(whole);
  if (known == parsed.end()) {
    const unsigned char* const end = *bytes + size;
    X509* const made = DISTDB_REAL(d2i_X509)(into, bytes, size);
    if (made != nullptr && *bytes == end && X509_up_ref(made) == 1)
      parsed[whole] = made;
    return made;
  }
  X509_up_ref(known->second);
  *bytes += size;
  if (into != nullptr) X509_free(std::exchange(*into, known->second));
  return known->second;
}

// With a seeded salt, and bcrypt's least cost.
char* crypt_gensalt_rn(const char* prefix, unsigned long /*cost*/,
                       const char* /*random*/, int /*random_size*/, char* to,
                       int size) noexcept {
  char salt[16];
  if (getentropy(salt, sizeof(salt)) != 0) return nullptr;
  return DISTDB_REAL(crypt_gensalt_rn)(prefix, 4, salt, sizeof(salt), to, size);
}

// jemalloc's statistics. The real ones would differ from run to run, and are those of all
// processes.
int mallctl(const char* name, void* to, size_t* /*size*/, void* /*next*/,
            size_t /*next_size*/) noexcept {
  static constexpr uint64_t kNone = 0;
  if (std::string_view(name).ends_with("allocatedp")) {
    *static_cast<const uint64_t**>(to) = &kNone;
  } else if (to != nullptr) {
    *static_cast<size_t*>(to) =
        host::Host::Current()->self().machine.heap_bytes;
  }
  return 0;
}

}  // extern "C"

}  // namespace distdb::node_sim
