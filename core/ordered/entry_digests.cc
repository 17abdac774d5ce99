#include "core/ordered/entry_digests.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {
namespace {

// Below this, a second pass costs less than the cache.
constexpr size_t kCachedBytesMin = 1024;

std::unique_ptr<const Payload::Digests> ComputeBoth(
    const Digester& digester, const InstanceId& id, absl::string_view body,
    Digester::Trailer signature) {
  auto both = std::make_unique<Payload::Digests>(&digester, id);
  both->whole =
      digester.ComputeWithTrailer(id, body, [&](const Digest& digest) {
        both->body = digest;
        return signature(digest);
      });
  return both;
}

const Payload::Digests& Cached(const Digester& digester, const InstanceId& id,
                               const Payload& payload) {
  auto& cached = payload.cached_digests();
  if (cached == nullptr || cached->digester != &digester ||
      cached->instance != id) {
    const absl::string_view body = BodyOf(payload.bytes());
    cached = ComputeBoth(digester, id, body, [&](const Digest&) {
      return payload.bytes().substr(body.size());
    });
  }
  return *cached;
}

}  // namespace

Digest BodyDigest(const Digester& digester, const InstanceId& id,
                  const Payload& payload) {
  return payload.size() < kCachedBytesMin
             ? digester.Compute(id, BodyOf(payload.bytes()))
             : Cached(digester, id, payload).body;
}

Digest ContentDigest(const Digester& digester, const InstanceId& id,
                     const Payload& payload) {
  return payload.size() < kCachedBytesMin
             ? digester.Compute(id, payload.bytes())
             : Cached(digester, id, payload).whole;
}

Payload AppendSigned(const Digester& digester, const InstanceId& id,
                     std::string body,
                     absl::FunctionRef<std::string(const Digest&)> sign) {
  std::unique_ptr<const Payload::Digests> both;
  std::string signature;
  if (body.size() < kCachedBytesMin) {
    signature = sign(digester.Compute(id, body));
  } else {
    both = ComputeBoth(digester, id, body, [&](const Digest& digest) {
      return absl::string_view(signature = sign(digest));
    });
  }
  Payload payload(std::move(body += signature));
  payload.cached_digests() = std::move(both);
  return payload;
}

}  // namespace distdb::ordered
