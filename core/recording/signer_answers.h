// What a signer answers during a step is an input of that step, as its event is. A recording keeps
// these answers. So it is played again without any key, and holds no secret one.
//
//   answers = (signature:64 | verdict:1)*        in the order of the questions

#ifndef DISTDB_CORE_RECORDING_SIGNER_ANSWERS_H_
#define DISTDB_CORE_RECORDING_SIGNER_ANSWERS_H_

#include <algorithm>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/base/types.h"
#include "core/protocol/signer.h"

namespace distdb {

// Asks another signer, and notes its answers.
class NotingSigner final : public Signer {
 public:
  // `signer` is not owned and outlives this.
  explicit NotingSigner(const Signer* signer) : signer_(*signer) {}

  // From now on answers are appended there. Null: nowhere.
  void NoteIn(std::string* answers) { answers_ = answers; }

  Signature Sign(absl::string_view text) const override {
    const Signature signature = signer_.Sign(text);
    if (answers_ != nullptr) {
      answers_->append(signature.bytes.begin(), signature.bytes.end());
    }
    return signature;
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return Noted(signer_.Verify(node, text, signature));
  }
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override {
    return Noted(signer_.VerifyBy(key, text, signature));
  }

 private:
  bool Noted(bool verdict) const {
    if (answers_ != nullptr) AppendU8(*answers_, verdict ? 1 : 0);
    return verdict;
  }

  const Signer& signer_;
  std::string* answers_ = nullptr;
};

// Gives the answers that were noted. Behind the last one it signs with zeros, and believes nothing.
class RecordedSigner final : public Signer {
 public:
  // Those of the next step, which they outlive.
  void SetAnswers(absl::string_view answers) { answers_ = ByteReader(answers); }

  Signature Sign(absl::string_view) const override {
    Signature signature;
    const absl::string_view bytes = answers_.ReadBytes(signature.bytes.size());
    std::copy(bytes.begin(), bytes.end(), signature.bytes.begin());
    return signature;
  }
  bool Verify(NodeId, absl::string_view, const Signature&) const override {
    return answers_.ReadU8() == 1;
  }
  bool VerifyBy(absl::string_view, absl::string_view,
                const Signature&) const override {
    return answers_.ReadU8() == 1;
  }

 private:
  mutable ByteReader answers_{absl::string_view()};
};

}  // namespace distdb

#endif  // DISTDB_CORE_RECORDING_SIGNER_ANSWERS_H_
