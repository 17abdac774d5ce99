// ExpectedContents: the digests of the entries that a long fetch has yet to receive.
//
// Only its last digest proves a log. Until then a Byzantine source could send any entries,
// as large as it likes. So, in protocol 2, a fetch that outgrows one answer first gets the
// remaining entries' own digests, 32 bytes each. If they lead to the known head, each
// entry can be checked as it arrives.

#ifndef DISTDB_CORE_ORDERED_EXPECTED_CONTENTS_H_
#define DISTDB_CORE_ORDERED_EXPECTED_CONTENTS_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {

inline constexpr size_t kDigestsPerAnswer = 8192;

class ExpectedContents {
 public:
  bool IsCollecting() const { return last_.index < head_.index; }
  bool IsProven() const { return head_.index > 0 && last_ == head_; }
  bool HasStarted() const { return head_.index > 0; }
  Index last() const { return last_.index; }

  // Requires IsProven(), and an index between the two places of Start.
  const Digest& At(Index index) const {
    return contents_[contents_.size() - 1 - (last_.index - index)];
  }

  void Start(const Place& drafted, const Place& head) {
    DISTDB_CHECK(!HasStarted() && drafted.index < head.index,
                 "some digests are missing");
    last_ = drafted;
    head_ = head;
  }

  void Add(const Digester& digester, absl::string_view digests) {
    for (ByteReader reader(digests);
         IsCollecting() && reader.remaining() >= sizeof(Digest::bytes);) {
      contents_.push_back(ReadDigest(reader));
      last_ = {last_.index + 1,
               Extend(digester, last_.digest, contents_.back())};
    }
  }

  void Fields(auto& archive) { archive(head_, last_, contents_); }

 private:
  Place head_;
  Place last_;
  std::vector<Digest> contents_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_EXPECTED_CONTENTS_H_
