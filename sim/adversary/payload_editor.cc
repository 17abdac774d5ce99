#include "sim/adversary/payload_editor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/signer.h"
#include "sim/choice/about.h"

namespace distdb::sim {
namespace {

constexpr size_t kDigestSize = sizeof(Digest::bytes);
constexpr size_t kSignatureSize = sizeof(Signature::bytes);

absl::string_view BytesOf(const auto& value) {
  return {reinterpret_cast<const char*>(value.bytes.data()),
          value.bytes.size()};
}

// A signature of DigestSigner is a digest, padded with zeros.
bool LooksSigned(absl::string_view text) {
  constexpr int kZerosMax = 2;
  return text.size() >= kSignatureSize && text[kDigestSize - 1] != 0 &&
         text.find_first_not_of('\0', kDigestSize) >= kSignatureSize &&
         std::count(text.begin(), text.begin() + kDigestSize, 0) <= kZerosMax;
}

}  // namespace

Digest PayloadEditor::Compute(const InstanceId& id,
                              absl::string_view payload) const {
  const Digest digest = digester_.Compute(id, payload);
  const bool is_signature = id.epoch == Epoch(0);
  if (seen_
          .try_emplace(WordAt(BytesOf(digest), 0),
                       is_signature ? id.origin : kNobody)
          .second &&
      !is_signature) {
    digests_.push_back(digest);
  }
  return digest;
}

PayloadEditor::Layout PayloadEditor::LayoutOf(absl::string_view payload) const {
  Layout layout;
  for (size_t at = 0; at < payload.size();) {
    const absl::string_view rest = payload.substr(at);
    const auto seen = seen_.find(WordAt(rest, 0));
    const bool is_known = seen != seen_.end() && rest.size() >= kDigestSize;
    const bool is_padded =
        rest.size() >= kSignatureSize &&
        rest.find_first_not_of('\0', kDigestSize) >= kSignatureSize;
    if (is_known ? seen->second != kNobody && is_padded : LooksSigned(rest)) {
      layout.signatures.push_back(at);
      at += kSignatureSize;
    } else if (is_known) {
      layout.digests.push_back(at);
      at += kDigestSize;
    } else {
      if (rest[0] != 0) layout.bytes.push_back(at);
      ++at;
    }
  }
  return layout;
}

void PayloadEditor::Edit(std::string& payload, absl::string_view other,
                         NodeId key, Dice& dice) const {
  enum Way : uint8_t {
    kStep,
    kExtreme,
    kDigest,
    kSigner,
    kSplice,
    kRepeat,
    kTruncate,
    kWays
  };
  if (payload.empty()) {
    payload = std::string(other);
    return;
  }
  const Layout layout = LayoutOf(payload);
  const auto one_of = [&](const std::vector<size_t>& offsets) {
    return offsets.empty() || dice.Roll(8) == 0
               ? dice.Roll(payload.size())
               : offsets[dice.Roll(offsets.size())];
  };
  const auto overwrite = [&](size_t at, absl::string_view bytes) {
    bytes.copy(&payload[at], payload.size() - at);
  };
  // Signed records usually end with their signature.
  const auto boundary = [&] {
    return std::min(one_of(layout.signatures) + kSignatureSize, payload.size());
  };
  switch (dice.Roll(kWays)) {
    case kStep: {
      char& byte = payload[one_of(layout.bytes)];
      byte = static_cast<char>(byte + (dice.Roll(2) == 0 ? 1 : -1));
      return;
    }
    case kExtreme: {
      const size_t width = size_t{1} << dice.Roll(4);
      const std::string bytes(width, dice.Roll(2) == 0 ? '\0' : '\xff');
      return overwrite(one_of(layout.bytes), bytes);
    }
    case kDigest: {
      const Digest& digest = digests_[dice.Recent(digests_.size())];
      return overwrite(one_of(layout.digests), BytesOf(digest));
    }
    case kSigner:
      return overwrite(one_of(layout.signatures),
                       BytesOf(DigestSigner(this, key).Sign("")));
    case kSplice: {
      const size_t at = dice.Roll(2) == 0 ? boundary() : one_of(layout.digests);
      payload = absl::StrCat(payload.substr(0, at),
                             other.substr(std::min(at, other.size())));
      return;
    }
    case kRepeat: {
      // One record takes the place of the next: a quorum with a duplicate.
      const auto [from, to] = std::minmax({boundary(), boundary()});
      return overwrite(to, payload.substr(from, to - from));
    }
    default:
      payload.resize(dice.Roll(2) == 0 ? boundary() : one_of(layout.bytes));
  }
}

void PayloadEditor::SignAgain(std::string& payload, uint64_t context) const {
  PairMixer message;
  message.Add(context, 0);
  MixBytes(payload, message);
  for (const size_t at : LayoutOf(payload).signatures) {
    const auto seen = seen_.find(WordAt(payload, at));
    if (seen == seen_.end() || !absl::c_linear_search(keys_, seen->second)) {
      continue;
    }
    const Signature signature =
        signatures_.Defer(seen->second, Mix64(message.Low() + at));
    BytesOf(signature).copy(&payload[at], kSignatureSize);
  }
}

}  // namespace distdb::sim
